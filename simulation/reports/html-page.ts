/** Self-contained HTML pages. They need no scripts or network access, so they stay readable as build artefacts. */
import { escapeText } from '../../src/text/markup.js'
import { STYLE } from './page-style.js'

export interface HtmlPage {
  readonly title: string
  /** HTML fragments. They are not escaped. */
  readonly body: readonly string[]
}

/** This Content Security Policy blocks scripts and all external resources. */
const POLICY = "default-src 'none'; style-src 'unsafe-inline'"

/** Returns a complete HTML document with inline styles. */
export const renderHtmlPage = ({ title, body }: HtmlPage): string =>
  [
    '<!doctype html>',
    '<html lang="en">',
    '<head>',
    '<meta charset="utf-8"/>',
    '<meta name="viewport" content="width=device-width, initial-scale=1"/>',
    `<meta http-equiv="Content-Security-Policy" content="${POLICY}"/>`,
    `<title>${escapeText(title)}</title>`,
    `<style>${STYLE}</style>`,
    '</head>',
    '<body>',
    '<main>',
    ...body,
    '</main>',
    '</body>',
    '</html>',
    '',
  ].join('\n')

/** Returns a section with a heading. Escapes `title`, but treats `body` as HTML. */
export const section = (title: string, body: string): string =>
  `<section>\n<h2>${escapeText(title)}</h2>\n${body}\n</section>`

/** Wraps a diagram in a region that can be scrolled by keyboard. `below` is HTML to add after the diagram. */
export const diagramRegion = ({ heads, body }: { readonly heads: string; readonly body: string }, below = ''): string =>
  `<div class="diagram" tabindex="0" role="region" aria-label="Diagram"><div class="heads">${heads}</div>\n${body}${below}</div>`
