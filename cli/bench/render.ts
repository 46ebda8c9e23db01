/** A report as what is printed. Pure. */
import type { Machine } from './machine.js'
import { showMachine } from './machine.js'
import { summarize } from './metric.js'
import type { Phase } from './options.js'
import type { BenchReport } from './run.js'
import { renderMarkdown, renderText } from './table.js'

/** What of the command line the reader of a table has to know. */
export interface BenchSetting {
  readonly phases: ReadonlySet<Phase>
  readonly servers: number
  readonly observers: number
  readonly sessions: number
  readonly outstanding: number
  readonly size: number
  readonly write: 'create' | 'set'
  readonly seconds: number
  readonly operations: number
  readonly nodes: number
  readonly markdown: boolean
}

interface Rendered {
  readonly text: string
  readonly json: string
}

export const render = (report: BenchReport, machine: Machine, setting: BenchSetting): Rendered => {
  const notes = [showMachine(machine), describe(setting), ...report.written.flatMap(doubt), ...doubtOfDisk(report)]
  const text = setting.markdown
    ? renderMarkdown(report, notes)
    : `${renderText(report)}\n${notes.map((note) => `${note}\n`).join('')}`
  return { text, json: `${JSON.stringify(toJson(report, machine, setting), undefined, 2)}\n` }
}

/** Nothing of phases that did not run: `--only` names others. */
const describe = (setting: BenchSetting): string => {
  const { nodes, observers, outstanding, phases, servers, sessions, size, write } = setting
  const creates = `${nodes.toLocaleString('en-US')} creates`
  const said: readonly (readonly [about: readonly Phase[], text: string])[] = [
    [['memory', 'writes', 'reads'], `${sessions} sessions with ${outstanding} requests under way each`],
    [['memory', 'writes', 'reads', 'latency', 'restart', 'catch-up'], `nodes of ${size} bytes`],
    [['memory', 'writes', 'latency'], `a write is a ${write === 'create' ? 'create' : 'setData'}`],
    [['restart'], `${creates} before all are killed`],
    [['catch-up'], `${creates} while a follower is away`],
  ]
  const ensemble = `${servers} servers${observers === 0 ? '' : ` and ${observers} ${observers === 1 ? 'observer' : 'observers'}`}, fsync on`
  const ran = said.flatMap(([about, text]) => (about.some((phase) => phases.has(phase)) ? [text] : []))
  return `${[ensemble, ...ran].join('; ')}. Figures are medians.`
}

/** Said when servers have logged another number of writes than clients were told of. */
const doubt = ({ acknowledged, zxidGrowth }: BenchReport['written'][number]): readonly string[] =>
  acknowledged === zxidGrowth
    ? []
    : [`Doubtful: ${acknowledged} writes were acknowledged, while the zxid of the servers went up by ${zxidGrowth}.`]

const doubtOfDisk = ({ isInMemory }: BenchReport): readonly string[] =>
  isInMemory ? ['Doubtful: the data was on a file system in memory, where fsync does nothing.'] : []

const toJson = (report: BenchReport, machine: Machine, setting: BenchSetting) => {
  const { nodes, observers, operations, outstanding, seconds, servers, sessions, size, write } = setting
  const { ours, theirs } = report
  return {
    machine,
    setting: { servers, observers, sessions, outstanding, size, write, operations, seconds, nodes },
    isInMemory: report.isInMemory,
    ours: { medians: summarize(ours), samples: ours, written: report.written },
    theirs: theirs && { name: theirs.name, medians: summarize(theirs.samples), samples: theirs.samples },
  }
}
