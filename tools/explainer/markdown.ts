/** Renders the project's own Markdown for the explainer. Text from a run, such as a node's name, never comes here. */
import { Marked } from 'marked'
import { escapeText } from '../../src/text/markup.js'
import { readProjectFile } from '../../src/host/node/project.js'

/** Pages link to scenarios at the address of `npm run explain`. */
export const LOCAL_EXPLAINER = 'http://127.0.0.1:8765/'

/** The explainer is a single file that may be opened anywhere, so nothing may refer to another file of the project. */
const marked = new Marked({
  renderer: {
    // The page and its dialog have the first two levels.
    heading({ tokens, depth }) {
      return `<h${depth + 1}>${this.parser.parseInline(tokens)}</h${depth + 1}>`
    },
    link({ href, tokens }) {
      const label = this.parser.parseInline(tokens)
      return URL.canParse(href) ? `<a href="${escapeText(href.replace(LOCAL_EXPLAINER, ''))}">${label}</a>` : label
    },
    image: ({ href, text }) =>
      `<img alt="${escapeText(text)}" src="data:image/svg+xml,${encodeURIComponent(readProjectFile(`docs/${href}`))}">`,
  },
  // A wide table scrolls, so the keyboard must reach it.
  hooks: { postprocess: (html) => html.replaceAll('<table>', '<table tabindex="0">') },
})

/** Renders paragraphs, lists and other blocks. A picture must be an SVG file in docs. */
export const renderMarkdown = (markdown: string): string => marked.parse(markdown, { async: false })

/** Renders one line, without a paragraph around it. */
export const renderInline = (markdown: string): string => marked.parseInline(markdown, { async: false })
