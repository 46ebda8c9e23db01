/**
 * Renders the introductory pages of the documentation as HTML. The explainer is a single file that may be opened
 * anywhere, so it carries these pages unless it is part of the documentation site.
 */
import { readProjectFile } from '../../src/host/node/project.js'
import { renderInline, renderMarkdown } from './markdown.js'

const PAGES = ['zab-in-one-page.md', 'why-zab-is-safe.md', 'glossary.md']

/** Returns one collapsible section per page. */
export const renderDocumentation = (): string =>
  PAGES.map((file) => {
    const [heading = '', ...lines] = readProjectFile(`docs/${file}`).split('\n')
    const title = renderInline(heading.slice('# '.length))
    return `<details><summary>${title}</summary>${renderMarkdown(lines.join('\n'))}</details>`
  }).join('')
