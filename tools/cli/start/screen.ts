/** Displays an ensemble's status as a live table, as log lines or as JSON lines. */
import { alignColumns } from '../../../src/text/tables.js'
import { plainValue } from '../../../src/text/plain-text.js'
import { draw, type Output } from '../terminal.js'
import type { Status } from './status.js'

export type ScreenKind = 'terminal' | 'lines' | 'json'

export interface Screen {
  /** Reports an event. Only JSON output includes `event` and `facts`. */
  readonly report: (event: string, text: string, facts?: Readonly<Record<string, unknown>>) => void
  /** Shows the current status of all servers. An empty list clears the table. */
  readonly show: (statuses: readonly Status[]) => void
}

/** Creates a display of the given kind. */
export const makeScreen = (output: Output, kind: ScreenKind): Screen => {
  switch (kind) {
    case 'terminal':
      return makeTerminal(output)
    case 'lines':
      return {
        report: (_, text) => output.write(`${text}\n`),
        show: whenChanged((status) => output.write(`${renderChange(status)}\n`)),
      }
    case 'json': {
      const print = (value: Readonly<Record<string, unknown>>): unknown => output.write(`${JSON.stringify(value)}\n`)
      return {
        report: (event, text, facts = {}) => print({ event, text, ...facts }),
        show: whenChanged((status) => print({ event: 'status', ...status })),
      }
    }
  }
}

/** Returns a `show` function that prints a server's status only if its role, phase or epoch has changed. */
const whenChanged = (print: (status: Status) => unknown): Screen['show'] => {
  const shown = new Map<number, Status>()
  return (statuses) => {
    for (const status of statuses) {
      if (isChange(shown.get(status.id), status)) print(status)
      shown.set(status.id, status)
    }
  }
}

/** Creates a display that keeps the table at the bottom and prints messages above it. */
const makeTerminal = (output: Output): Screen => {
  let table: readonly string[] = []
  let drawnRows = 0
  /** Moves the cursor up over the previous table and erases it. Then prints the text `above` and the current table. */
  const redraw = (above: string): void => {
    const width = output.columns ?? 80
    // Truncate each line, because wrapping would make the next redraw start on the wrong row.
    const lines = table.map((line) => `${line.slice(0, width - 1)}\n`)
    draw(output, [{ kind: 'EraseRows', above: drawnRows }, above, ...lines])
    drawnRows = table.length
  }
  return {
    report: (_, text) => redraw(`${text}\n`),
    show: (statuses) => {
      const rows = renderTable(statuses).map(plainValue)
      table = statuses.length === 0 ? [] : ['', ...rows]
      redraw('')
    },
  }
}

/** Formats the header and one row per server. */
export const renderTable = (statuses: readonly Status[]): readonly string[] =>
  // One letter per column: `l` aligns left and `r` aligns right.
  alignColumns('rlllrrrr', [
    // The padding keeps the columns in place when the values change.
    ['server', 'address        ', 'role      ', 'phase     ', 'epoch', '     last zxid', 'sessions', 'requests/s'],
    ...statuses.map(({ id, address, role, phase, epoch, lastZxid, sessions, requestsPerSecond }) =>
      [id, address, role, phase, epoch, lastZxid, sessions, requestsPerSecond].map((value) => String(value ?? '-')),
    ),
  ])

/** Formats a server's role, phase and epoch as a log line. */
export const renderChange = ({ address, epoch, id, phase, role }: Status): string =>
  [
    `server ${id} (${address}): ${role}`,
    ...(phase === '-' ? [] : [`phase ${phase}`]),
    ...(epoch === undefined ? [] : [`epoch ${epoch}`]),
  ].join(', ')

/** Returns true for a server's first status, or if its role, phase or epoch has changed. */
export const isChange = (before: Status | undefined, after: Status): boolean =>
  before === undefined || renderChange(before) !== renderChange(after)
