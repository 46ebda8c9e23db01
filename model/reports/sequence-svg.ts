/** A sequence diagram in SVG: a column a server, time goes down. Pure. */
import type { ServerId } from '../../src/core/configuration.js'
import { escapeText } from './markup.js'
import type { SequenceItem } from './sequence.js'

/** What a server does, what is done to the ensemble, what clients do, what is wrong. */
export type Look = 'server' | 'fault' | 'client' | 'wrong'

/** `when`: a few letters at the left edge. */
export type PictureItem =
  | (Extract<SequenceItem, { readonly kind: 'message' }> & { readonly when: string })
  | (Extract<SequenceItem, { readonly kind: 'note' }> & { readonly when: string; readonly look: Look })

/** Space at both sides, for times and long notes. */
const MARGIN = 90
const ROW = 24
const LINE = 15
const HEAD = 30
/** Of a monospaced letter of the size that the page gives. */
const LETTER = 7.3
const MAX_LINES = 4

type Note = Extract<PictureItem, { readonly kind: 'note' }>
type Place = (server: ServerId) => number

/**
 * Two pictures of one width: the heads of the columns, which a page may keep in sight, and what happens.
 * `id`: of its title; once in a page.
 */
export const sequenceSvg = (
  servers: readonly ServerId[],
  items: readonly PictureItem[],
  id: string,
): { readonly heads: string; readonly body: string } => {
  const column = servers.length <= 4 ? 270 : 210
  const width = 2 * MARGIN + column * servers.length
  const place: Place = (server) => MARGIN + column * (servers.indexOf(server) + 0.5)
  const rows: string[] = []
  let y = 0
  for (const item of items) {
    const lines = item.kind === 'note' ? wrapped(item.text, (width - 2 * MARGIN) / LETTER - 2) : []
    const height = ROW + LINE * Math.max(0, lines.length - 1)
    const time = `<text x="4" y="${y + ROW / 2 + 4}">${escapeText(item.when)}</text>`
    rows.push(
      item.kind === 'message'
        ? `<g>${time}${arrow(item, place, y + ROW / 2)}</g>`
        : `<g>${time}${note(item, lines, place, width, y)}</g>`,
    )
    y += height
  }
  const heads = servers.map(
    (server) => `<text class="head" x="${place(server)}" y="20" text-anchor="middle">server ${server}</text>`,
  )
  const columns = servers.map(
    (server) => `<line class="line" x1="${place(server)}" y1="0" x2="${place(server)}" y2="${y}"/>`,
  )
  return {
    heads: picture(width, HEAD, 'aria-hidden="true"', heads),
    body: picture(width, y, `role="img" aria-labelledby="${id}"`, [
      `<title id="${id}">Sequence diagram of servers ${servers.join(', ')}; the table of this page says the same in words</title>`,
      ...columns,
      ...rows,
    ]),
  }
}

const picture = (width: number, height: number, attributes: string, parts: readonly string[]): string =>
  [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" ${attributes}>`,
    ...parts,
    '</svg>',
  ].join('\n')

/** Its text stands in the middle of it; what is too long for it can be read when pointed at. */
const arrow = ({ from, to, text }: Extract<PictureItem, { readonly kind: 'message' }>, x: Place, y: number): string => {
  const [start, end] = [x(from), x(to)]
  const back = end > start ? -7 : 7
  const words = cut(text, Math.abs(end - start) / LETTER - 4)
  const middle = (start + end) / 2
  const room = (words.length + 1) * LETTER
  return (
    `<title>${escapeText(`server ${from} to server ${to}: ${text}`)}</title>` +
    `<path class="arrow" d="M${start} ${y}H${end}M${end + back} ${y - 4}L${end} ${y}L${end + back} ${y + 4}"/>` +
    `<rect class="label" x="${middle - room / 2}" y="${y - 8}" width="${room}" height="16"/>` +
    `<text x="${middle}" y="${y + 4}" text-anchor="middle">${escapeText(words)}</text>`
  )
}

const note = (item: Note, lines: readonly string[], x: Place, width: number, y: number): string => {
  const longest = lines.reduce((most, line) => Math.max(most, line.length), 0) * LETTER + 12
  // What concerns no single server goes across all columns.
  const box = item.server === undefined ? width - 2 * MARGIN : longest
  const middle = item.server === undefined ? width / 2 : x(item.server)
  const left = Math.max(MARGIN, Math.min(width - 4 - box, middle - box / 2))
  const words = lines.map(
    (line, index) =>
      `<tspan x="${left + (box - longest) / 2 + 6}" dy="${index === 0 ? 0 : LINE}">${escapeText(line)}</tspan>`,
  )
  return (
    `<rect class="${item.look}" x="${left}" y="${y + 2}" width="${box}" height="${ROW - 4 + LINE * (lines.length - 1)}" rx="3"/>` +
    `<text y="${y + ROW / 2 + 4}">${words.join('')}</text>`
  )
}

const cut = (text: string, letters: number): string => {
  const most = Math.max(8, Math.floor(letters))
  return text.length <= most ? text : `${text.slice(0, most - 1)}…`
}

/** In lines of at most so many letters, broken between words where that can be done. */
const wrapped = (text: string, letters: number): readonly string[] => {
  const most = Math.floor(letters)
  const lines: string[] = ['']
  for (const word of text.split(/\s+/).map((long) => cut(long, most))) {
    const line = lines.at(-1) ?? ''
    if (line !== '' && line.length + 1 + word.length > most) lines.push(word)
    else lines[lines.length - 1] = line === '' ? word : `${line} ${word}`
  }
  return lines.length <= MAX_LINES
    ? lines
    : [...lines.slice(0, MAX_LINES - 1), `${lines[MAX_LINES - 1]?.slice(0, most - 1) ?? ''}…`]
}
