/** Formats the table that shows how the time and memory of each feature grow with the size of its input. */
import { showCount } from '../../../src/text/quantities.js'
import { alignColumns } from '../../../src/text/tables.js'
import type { Machine } from '../machine.js'
import { showMachine } from '../machine.js'
import { endingWarnings } from '../tasks.js'
import type { Growth } from './growth.js'
import type { GrowthReport, RowOutcome } from './measure-rows.js'
import { titleOf } from './measure-rows.js'

const LEGEND = 'Each resource has its cost at the usual size, and its growth at ten times that size with the limit.'

const showGrowth = ({ factor, limit, usual }: Growth): readonly string[] => [
  showCount(usual),
  `×${factor.toFixed(1)} of ${showCount(limit)}`,
]

const cellsOf = (outcome: RowOutcome): readonly string[] =>
  outcome.kind === 'Failed' ? ['failed', '-', '-', '-'] : [outcome.cpuMs, outcome.peakMiB].flatMap(showGrowth)

/** Returns the header and the rows. An untitled column has the growth of its neighbour. Each interface is named once. */
const tableOf = ({ rows }: GrowthReport): readonly (readonly string[])[] => [
  ['Interface', 'Feature', 'Usual size', 'ms', '', 'MiB', ''],
  ...rows.map((row, index) => [
    row.interface === rows[index - 1]?.interface ? '' : row.interface,
    row.feature,
    `${showCount(row.usual)} ${row.unit}`,
    ...cellsOf(row.outcome),
  ]),
]

/** Returns one message per row that has failed or grows too much. */
export const problemsOf = ({ rows }: Pick<GrowthReport, 'rows'>): readonly string[] =>
  rows.flatMap(({ outcome, ...row }) => {
    if (outcome.kind === 'WithinLimit') return []
    const problem = outcome.kind === 'Failed' ? outcome.problem : 'grows more than its limit'
    return [`"${titleOf(row)}": ${problem}`]
  })

/** Returns the report in each format. The Markdown has no padding, because its lines are long. */
export const renderGrowth = (
  report: GrowthReport,
  machine: Machine,
): Readonly<Record<'text' | 'markdown' | 'json', string>> => {
  const table = tableOf(report)
  const alignment = 'lllrrrr'
  const rule = Array.from(alignment, (side) => (side === 'r' ? '--:' : '---'))
  const markdown = table.toSpliced(1, 0, rule).map((cells) => `|${cells.join('|')}|`)
  const notes = `${[showMachine(machine), LEGEND, ...endingWarnings(report.ending)].join('\n')}\n`
  return {
    text: `${alignColumns(alignment, table).join('\n')}\n\n${notes}`,
    markdown: `${notes}\n${markdown.join('\n')}\n`,
    json: `${JSON.stringify({ machine, ...report }, undefined, 2)}\n`,
  }
}
