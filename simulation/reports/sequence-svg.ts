/** Renders a sequence diagram as SVG, with one column per server and time running downward. */
import type { ServerId } from '../../src/core/configuration.js'
import { escapeText } from '../../src/text/markup.js'
import type { SequenceItem } from './sequence.js'
import { wrap } from './columns.js'

/** The CSS class of a note: a server action, an injected fault, a client action or a violation. */
export type NoteStyle = 'server' | 'fault' | 'client' | 'wrong'

/** A row of the diagram. `when` is a short timestamp for the left margin. */
export type SvgItem =
  | (Extract<SequenceItem, { readonly kind: 'message' }> & { readonly when: string })
  | (Extract<SequenceItem, { readonly kind: 'note' }> & { readonly when: string; readonly style: NoteStyle })

/** The left and right margin in pixels. It leaves space for timestamps and long notes. */
const MARGIN = 90
const ROW = 24
const LINE = 15
const HEAD = 30
/** The width of one monospaced character at the stylesheet's font size, in pixels. */
const CHAR_WIDTH = 7.3
const MAX_LINES = 4

type Note = Extract<SvgItem, { readonly kind: 'note' }>
type ColumnCentre = (server: ServerId) => number

/**
 * Returns the column headers and the diagram body as separate SVG images, so that a page can pin the headers. `id`
 * identifies the title element and must be unique in the page.
 */
export const sequenceSvg = (
  servers: readonly ServerId[],
  items: readonly SvgItem[],
  id: string,
): { readonly heads: string; readonly body: string } => {
  // The column width in pixels. Large ensembles get narrower columns to fit the page.
  const column = servers.length <= 4 ? 270 : 210
  const width = 2 * MARGIN + column * servers.length
  const centreOf: ColumnCentre = (server) => MARGIN + column * (servers.indexOf(server) + 0.5)
  const { rows, height } = drawRows(items, centreOf, width)
  const heads = servers.map(
    (server) => `<text class="head" x="${centreOf(server)}" y="20" text-anchor="middle">server ${server}</text>`,
  )
  const columns = servers.map(
    (server) => `<line class="line" x1="${centreOf(server)}" y1="0" x2="${centreOf(server)}" y2="${height}"/>`,
  )
  const description = `Sequence diagram of servers ${servers.join(', ')}. The table on this page lists the same events.`
  const title = `<title id="${id}">${description}</title>`
  return {
    heads: picture(width, HEAD, 'aria-hidden="true"', heads),
    body: picture(width, height, `role="img" aria-labelledby="${id}"`, [title, ...columns, ...rows]),
  }
}

/** Draws one row per item from the top down, each with its timestamp. Returns the rows and their total height. */
const drawRows = (items: readonly SvgItem[], centreOf: ColumnCentre, width: number) => {
  const maxNoteChars = (width - 2 * MARGIN) / CHAR_WIDTH - 2
  const rows: string[] = []
  let y = 0
  for (const item of items) {
    const lines = item.kind === 'note' ? wrapNote(item.text, maxNoteChars) : []
    const time = `<text x="4" y="${y + ROW / 2 + 4}">${escapeText(item.when)}</text>`
    const shape = item.kind === 'message' ? arrow(item, centreOf, y + ROW / 2) : note(item, lines, centreOf, width, y)
    rows.push(`<g>${time}${shape}</g>`)
    y += ROW + LINE * Math.max(0, lines.length - 1)
  }
  return { rows, height: y }
}

/** Wraps SVG elements in an `<svg>` element of the given size. */
const picture = (width: number, height: number, attributes: string, parts: readonly string[]): string =>
  [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" ` +
      `width="${width}" height="${height}" ${attributes}>`,
    ...parts,
    '</svg>',
  ].join('\n')

/** Draws an arrow with a centred label. A long label is truncated, and a tooltip shows the full text. */
const arrow = (
  { from, to, text }: Extract<SvgItem, { readonly kind: 'message' }>,
  x: ColumnCentre,
  y: number,
): string => {
  const [start, end] = [x(from), x(to)]
  // The arrowhead's two strokes reach 7 pixels back from the tip and 4 pixels up and down.
  const back = end > start ? -7 : 7
  // Leave two characters of the arrow visible on each side of the label.
  const words = truncate(text, Math.abs(end - start) / CHAR_WIDTH - 4)
  const middle = (start + end) / 2
  const labelWidth = (words.length + 1) * CHAR_WIDTH
  return (
    `<title>${escapeText(`server ${from} to server ${to}: ${text}`)}</title>` +
    `<path class="arrow" d="M${start} ${y}H${end}M${end + back} ${y - 4}L${end} ${y}L${end + back} ${y + 4}"/>` +
    `<rect class="label" x="${middle - labelWidth / 2}" y="${y - 8}" width="${labelWidth}" height="16"/>` +
    `<text x="${middle}" y="${y + 4}" text-anchor="middle">${escapeText(words)}</text>`
  )
}

/**
 * Draws a note as a box of text at height `y`, centred on its server's column and kept inside the diagram's `width`.
 */
const note = (item: Note, lines: readonly string[], x: ColumnCentre, width: number, y: number): string => {
  // The width of the text in pixels, with 6 pixels of padding on each side.
  const textWidth = lines.reduce((max, line) => Math.max(max, line.length), 0) * CHAR_WIDTH + 12
  // A note without a server spans all columns.
  const boxWidth = item.server === undefined ? width - 2 * MARGIN : textWidth
  const middle = item.server === undefined ? width / 2 : x(item.server)
  const left = Math.max(MARGIN, Math.min(width - 4 - boxWidth, middle - boxWidth / 2))
  const words = lines.map(
    (line, index) =>
      `<tspan x="${left + (boxWidth - textWidth) / 2 + 6}" dy="${index === 0 ? 0 : LINE}">${escapeText(line)}</tspan>`,
  )
  return (
    `<rect class="${item.style}" x="${left}" y="${y + 2}" width="${boxWidth}" ` +
    `height="${ROW - 4 + LINE * (lines.length - 1)}" rx="3"/>` +
    `<text y="${y + ROW / 2 + 4}">${words.join('')}</text>`
  )
}

const truncate = (text: string, maxChars: number): string => {
  const max = Math.max(8, Math.floor(maxChars))
  return text.length <= max ? text : `${text.slice(0, max - 1)}…`
}

/** Wraps text at spaces. Truncates overlong words and any text beyond `MAX_LINES`. */
const wrapNote = (text: string, maxChars: number): readonly string[] => {
  const max = Math.floor(maxChars)
  const words = text.split(/\s+/).map((word) => truncate(word, max))
  const lines = wrap(words.join(' '), max)
  return lines.length <= MAX_LINES
    ? lines
    : [...lines.slice(0, MAX_LINES - 1), `${lines[MAX_LINES - 1]?.slice(0, max - 1) ?? ''}…`]
}
