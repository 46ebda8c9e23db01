/** The logs of servers, one below the other, as a picture in SVG that reads in light and in dark. Pure. */
import { escapeText } from '../../model/reports/markup.js'

// --- model

/** `committed`: a client may have been told. `open`: in the log, and nothing more is known of it. `cut`: taken away just now. */
export type Shade = 'committed' | 'open' | 'cut'

export interface Cell {
  readonly text: string
  readonly look: Shade
}

export interface Row {
  readonly name: string
  /** What the server is, in two or three words. */
  readonly role: string
  readonly cells: readonly Cell[]
  /** At the right end, short. */
  readonly says?: string
}

/** A frame around neighbouring rows, with what they have in common above the first or below the last of them. */
export interface Frame {
  readonly first: number
  readonly last: number
  readonly label: string
  readonly side: 'above' | 'below'
}

export interface Panel {
  readonly heading: string
  readonly rows: readonly Row[]
  readonly frames?: readonly Frame[]
}

export interface Picture {
  readonly title: string
  /** For those who do not see it: all that it shows. */
  readonly description: string
  readonly panels: readonly Panel[]
}

// --- operations

export const logsSvg = ({ title, description, panels }: Picture): string => {
  let y = 0
  const drawn = panels.flatMap((panel) => {
    const parts = drawPanel(panel, y)
    y += heightOf(panel)
    return parts
  })
  const looks = new Set(panels.flatMap(({ rows }) => rows.flatMap(({ cells }) => cells.map(({ look }) => look))))
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${y + LEGEND}" width="${WIDTH}" height="${y + LEGEND}" role="img" aria-labelledby="title description">`,
    `<title id="title">${escapeText(title)}</title>`,
    `<desc id="description">${escapeText(description)}</desc>`,
    `<style>${STYLE}</style>`,
    ...drawn,
    ...legend(
      (['committed', 'open', 'cut'] as const).filter((look) => looks.has(look)),
      y,
    ),
    '</svg>',
    '',
  ].join('\n')
}

// --- how

const WIDTH = 640
const HEADING = 34
/** Room for what stands above and below the rows. */
const LABEL = 24
const ROW = 50
const GAP = 14
const LEGEND = 30
const CELL = { width: 46, height: 28, gap: 6, padding: 8, left: 178 }
/** Of a monospaced letter. */
const LETTER = 8.5

const STYLE = `
svg{color:#1f2328;--accent:#0969da;--on-accent:#fff;--second:#9a6700;--quiet:#59636e}
@media (prefers-color-scheme:dark){svg{color:#e6edf3;--accent:#4493f8;--on-accent:#0d1117;--second:#d29922;--quiet:#9198a1}}
text{font:15px system-ui,sans-serif;fill:currentColor}
.heading{font-weight:600}.name{font-weight:600;font-size:17px}.role,.legend{fill:var(--quiet);font-size:13px}
.cell{font:14px ui-monospace,monospace}.says{font:14px ui-monospace,monospace}
rect{fill:none;stroke:currentColor;stroke-width:1.5}
.committed{fill:var(--accent);stroke:var(--accent)}.committed+.cell{fill:var(--on-accent)}
.cut{stroke-dasharray:3 3;stroke:var(--quiet)}.cut+.cell{fill:var(--quiet);text-decoration:line-through}
.above{stroke:var(--accent);stroke-width:2}.below{stroke:var(--second);stroke-width:2;stroke-dasharray:7 4}
text.above{fill:var(--accent);stroke:none}text.below{fill:var(--second);stroke:none}
`.trim()

const WORDS: Readonly<Record<Shade, string>> = {
  committed: 'committed',
  open: 'in the log, not committed',
  cut: 'truncated',
}

const heightOf = ({ rows, frames = [] }: Panel): number =>
  HEADING + rows.length * ROW + (frames.length === 0 ? 0 : 2 * LABEL) + GAP

const drawPanel = ({ heading, rows, frames = [] }: Panel, y: number): readonly string[] => {
  const top = y + HEADING + (frames.length === 0 ? 0 : LABEL)
  return [
    `<text class="heading" x="4" y="${y + 22}">${escapeText(heading)}</text>`,
    ...frames.map((frame) => drawFrame(frame, top)),
    ...rows.map((row, index) => drawRow(row, top + index * ROW)),
  ]
}

/** Frames that share a row are not of one width, so that both can be seen there. */
const drawFrame = ({ first, last, label, side }: Frame, top: number): string => {
  const inset = side === 'above' ? 2 : 9
  const [begin, end] = [top + first * ROW, top + (last + 1) * ROW]
  const [y, height] = side === 'above' ? [begin - LABEL, end - begin + LABEL - 3] : [begin + 3, end - begin + LABEL - 3]
  return (
    `<rect class="${side}" x="${inset}" y="${y}" width="${WIDTH - 2 * inset}" height="${height}" rx="8"/>` +
    `<text class="${side}" x="${inset + 12}" y="${side === 'above' ? y + 18 : y + height - 8}">${escapeText(label)}</text>`
  )
}

const drawRow = ({ name, role, cells, says }: Row, y: number): string =>
  [
    `<text class="name" x="22" y="${y + 31}">${escapeText(name)}</text>`,
    `<text class="role" x="44" y="${y + 30}">${escapeText(role)}</text>`,
    ...drawCells(cells, y),
    ...(says === undefined
      ? []
      : [`<text class="says" x="${WIDTH - 22}" y="${y + 30}" text-anchor="end">${escapeText(says)}</text>`]),
  ].join('')

const drawCells = (cells: readonly Cell[], y: number): readonly string[] => {
  let x = CELL.left
  return cells.map(({ text, look }) => {
    const at = x
    const width = Math.max(CELL.width, text.length * LETTER + 2 * CELL.padding)
    x += width + CELL.gap
    return (
      `<rect class="${look}" x="${at}" y="${y + 11}" width="${width}" height="${CELL.height}" rx="4"/>` +
      `<text class="cell" x="${at + width / 2}" y="${y + 30}" text-anchor="middle">${escapeText(text)}</text>`
    )
  })
}

const legend = (looks: readonly Shade[], y: number): readonly string[] => {
  let x = 22
  return looks.map((look) => {
    const at = x
    x += 48 + WORDS[look].length * 6.7
    return `<rect class="${look}" x="${at}" y="${y + 4}" width="20" height="14" rx="3"/><text class="legend" x="${at + 27}" y="${y + 16}">${WORDS[look]}</text>`
  })
}
