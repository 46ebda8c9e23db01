/** Tests the generated HTML page of the explainer. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { renderDocumentation } from '../../../tools/explainer/documentation.js'
import { buildExplainer, explainerPage } from '../../../tools/explainer/load-page.js'
import { renderMarkdown } from '../../../tools/explainer/markdown.js'
import { sharedDirectory } from '../../support/ensemble.js'

const folder = sharedDirectory()

it('links to the documentation site, or else embeds the first pages', () => {
  const built = (): string => readFileSync(join(folder, 'site', 'index.html'), 'utf8')
  buildExplainer(join(folder, 'site'))
  expect(built()).toContain(renderDocumentation())
  buildExplainer(join(folder, 'site'), '../index.html')
  expect(built()).toContain('<link rel="help" href="../index.html">')
  expect(built()).not.toContain('<template')
})

it('renders Markdown, and keeps only the links that work in a single file', () => {
  const links = '[a](../a.md) [b](http://127.0.0.1:8765/#scenario=snap) [c](https://example.org/)'
  expect(renderMarkdown(`## A < B\n\n${links}`).trim()).toBe(
    '<h3>A &lt; B</h3><p>a <a href="#scenario=snap">b</a> <a href="https://example.org/">c</a></p>',
  )
})

it('leaves no Markdown syntax in the embedded pages', () => {
  const prose = renderDocumentation().replaceAll(/<code[^<]*|<!--[^>]*/g, '')
  expect(prose.match(/[*`|\\]|\]\(|&lt;[!a-z]|^ *(?:-|\d+\.|#+) /gm)).toBeNull()
})

it('embeds a report, whose text cannot end its element', () => {
  const report = { token: 'zab1.abc', command: "zab fuzz --html '</script>$&'", seed: 1, verdict: 'violated: <b>' }
  const page = explainerPage(report)
  expect(page).toContain('violated: &lt;b&gt;</title>')
  expect(JSON.parse(/id="report">([^<]*)<\/script>/.exec(page)?.[1] ?? '')).toEqual(report)
})
