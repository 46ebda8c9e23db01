/**
 * Draws server logs as an SVG image that supports light and dark themes.
 *
 * A picture is a stack of *panels*. A panel has one *row* per server, and a row has one *cell* per log entry. The draw
 * functions return SVG elements. All coordinates are in pixels, and `y` is the top edge.
 */
import { escapeText } from '../../../src/text/markup.js'

/** The state of a log entry. `open` means logged but uncommitted, and `cut` means truncated. */
export type Shade = 'committed' | 'open' | 'cut' | 'missing'

export interface Cell {
  readonly text: string
  readonly shade: Shade
}

export interface Row {
  readonly name: string
  /** The server's role, in two or three words. */
  readonly role: string
  readonly cells: readonly Cell[]
  /** A short note below the role. */
  readonly note?: string
  readonly isHighlighted?: boolean
}

/** A labelled border around adjacent rows. */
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
  /** A complete description for screen readers. */
  readonly description: string
  readonly panels: readonly Panel[]
}

/** Returns a standalone SVG document with the panels stacked above a legend. */
export const logsSvg = ({ title, description, panels }: Picture): string => {
  let y = 0
  const drawn = panels.flatMap((panel) => {
    const parts = drawPanel(panel, y)
    y += heightOf(panel)
    return parts
  })
  const shades = new Set(panels.flatMap(({ rows }) => rows.flatMap(({ cells }) => cells.map(({ shade }) => shade))))
  const legend = (['committed', 'open', 'cut', 'missing'] as const).filter((shade) => shades.has(shade))
  const height = y + legend.length * LABEL
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${height}" width="${WIDTH}" height="${height}" role="img" aria-labelledby="title description">`,
    `<title id="title">${escapeText(title)}</title>`,
    `<desc id="description">${escapeText(description)}</desc>`,
    `<style>${STYLE}</style>`,
    ...drawn,
    ...legend.map((shade, index) => drawLegendLine(shade, y + index * LABEL)),
    '</svg>',
    '',
  ].join('\n')
}

/** A picture is narrow, so that it stays legible when it shrinks to the width of a phone. */
const WIDTH = 432
const HEADING = 34
/** The height of a frame's label or a line of the legend, in pixels. */
const LABEL = 24
const ROW = 50
const GAP = 14
const CELL = { width: 42, height: 28, gap: 5, padding: 4, left: 166 }
/** The width of a monospaced character, in pixels. */
const LETTER = 8.5

const STYLE = `
svg{color:#1f2328;--accent:#0969da;--on-accent:#fff;--second:#9a6700;--quiet:#59636e}
@media (prefers-color-scheme:dark){svg{color:#e6edf3;--accent:#4493f8;--on-accent:#0d1117;--second:#d29922;--quiet:#9198a1}}
text{font:14px system-ui,sans-serif;fill:currentColor}
.heading{font-weight:600}.name{font-weight:600;font-size:17px}.role,.legend{fill:var(--quiet)}
.cell{font:14px ui-monospace,monospace}
rect{fill:none;stroke:currentColor;stroke-width:1.5}
.committed{fill:var(--accent);stroke:var(--accent)}.committed+.cell{fill:var(--on-accent)}
.cut{stroke-dasharray:3 3;stroke:var(--quiet)}.cut+.cell{fill:var(--quiet);text-decoration:line-through}
.missing{stroke-dasharray:3 3;stroke:var(--second)}.missing+.cell{fill:var(--second)}
.highlight{fill:#fc0;fill-opacity:.25;stroke:none}
.above{stroke:var(--accent);stroke-width:2}.below{stroke:var(--second);stroke-width:2;stroke-dasharray:7 4}
text.above{fill:var(--accent);stroke:none}text.below{fill:var(--second);stroke:none}
`.trim()

const LEGEND_LABELS: Readonly<Record<Shade, string>> = {
  committed: 'committed',
  open: 'in the log, not committed',
  cut: 'truncated',
  missing: 'committed, not in the log',
}

const heightOf = ({ rows, frames = [] }: Panel): number =>
  HEADING + rows.length * ROW + (frames.length === 0 ? 0 : 2 * LABEL) + GAP

/** Draws the heading, the frames and the rows. A panel with frames leaves room for a label above its rows. */
const drawPanel = ({ heading, rows, frames = [] }: Panel, y: number): readonly string[] => {
  const top = y + HEADING + (frames.length === 0 ? 0 : LABEL)
  return [
    `<text class="heading" x="4" y="${y + 22}">${escapeText(heading)}</text>`,
    ...frames.map((frame) => drawFrame(frame, top)),
    ...rows.map((row, index) => drawRow(row, top + index * ROW)),
  ]
}

/**
 * Draws a border around rows, extended on one side to hold its label. `top` is the top of the panel's first row.
 * Overlapping frames have different widths so that both borders are visible.
 */
const drawFrame = ({ first, last, label, side }: Frame, top: number): string => {
  const inset = side === 'above' ? 2 : 9
  const [begin, end] = [top + first * ROW, top + (last + 1) * ROW]
  // Both kinds add room for the label, and give up 3 pixels at the other edge to stay clear of adjacent rows.
  const [y, height] = side === 'above' ? [begin - LABEL, end - begin + LABEL - 3] : [begin + 3, end - begin + LABEL - 3]
  return (
    `<rect class="${side}" x="${inset}" y="${y}" width="${WIDTH - 2 * inset}" height="${height}" rx="8"/>` +
    `<text class="${side}" x="${inset + 12}" y="${side === 'above' ? y + 18 : y + height - 8}">${escapeText(label)}</text>`
  )
}

/** Draws an optional highlight, then the server's name, its role above its note, and its log entries. */
const drawRow = ({ name, role, cells, note, isHighlighted = false }: Row, y: number): string =>
  [
    isHighlighted
      ? `<rect class="highlight" x="13" y="${y + 7}" width="${WIDTH - 26}" height="${ROW - 14}" rx="5"/>`
      : '',
    `<text class="name" x="18" y="${y + 31}">${escapeText(name)}</text>`,
    `<text class="role" x="38" y="${y + (note === undefined ? 30 : 22)}">${escapeText(role)}</text>`,
    ...drawCells(cells, y),
    ...(note === undefined ? [] : [`<text x="38" y="${y + 38}">${escapeText(note)}</text>`]),
  ].join('')

/** Draws log entries from left to right, as boxes that are wide enough for their text. */
const drawCells = (cells: readonly Cell[], y: number): readonly string[] => {
  let x = CELL.left
  return cells.map(({ text, shade }) => {
    const at = x
    const width = Math.max(CELL.width, text.length * LETTER + 2 * CELL.padding)
    x += width + CELL.gap
    return (
      `<rect class="${shade}" x="${at}" y="${y + 11}" width="${width}" height="${CELL.height}" rx="4"/>` +
      `<text class="cell" x="${at + width / 2}" y="${y + 30}" text-anchor="middle">${escapeText(text)}</text>`
    )
  })
}

/** Draws a sample box and its label. */
const drawLegendLine = (shade: Shade, y: number): string =>
  `<rect class="${shade}" x="18" y="${y + 4}" width="20" height="14" rx="3"/>` +
  `<text class="legend" x="45" y="${y + 16}">${LEGEND_LABELS[shade]}</text>`
