/** Formats a benchmark report. */
import { cpus, platform, release, totalmem } from 'node:os'
import { summarize } from './metric.js'
import type { BenchOptions, Phase } from './options.js'
import type { BenchReport } from './run.js'
import { renderMarkdown, renderText } from './table.js'
import { pluralize, showCount } from '../../src/service/format.js'

/** Returns the report as a table with notes, or as JSON. */
export const render = (report: BenchReport, setting: BenchOptions, format: 'text' | 'markdown' | 'json'): string => {
  const machine = describeMachine()
  if (format === 'json') return `${JSON.stringify(toJson(report, machine, setting), undefined, 2)}\n`
  const notes = [
    showMachine(machine),
    describe(setting),
    ...report.written.flatMap(writeCountWarnings),
    ...diskWarnings(report),
  ]
  return format === 'markdown'
    ? renderMarkdown(report, notes)
    : `${renderText(report)}\n${notes.map((note) => `${note}\n`).join('')}`
}

/** Describes only the settings that apply to the selected phases. */
const describe = (setting: BenchOptions): string => {
  const { nodes, observers, outstanding, phases, servers, sessions, sizeBytes: size, write } = setting
  const creates = `${showCount(nodes)} creates`
  const details: readonly (readonly [about: readonly Phase[], text: string])[] = [
    [['memory', 'writes', 'reads'], `${sessions} sessions with ${outstanding} outstanding requests each`],
    [['memory', 'writes', 'reads', 'latency', 'restart', 'catch-up'], `nodes of ${size} bytes`],
    [['memory', 'writes', 'latency'], `a write is a ${write === 'create' ? 'create' : 'setData'}`],
    [['restart'], `${creates} before all servers are killed`],
    [['catch-up'], `${creates} while a follower is down`],
  ]
  const ensemble = `${servers} servers${observers === 0 ? '' : ` and ${pluralize(observers, 'observer')}`}, fsync on`
  const ran = details.flatMap(([about, text]) => (about.some((phase) => phases.has(phase)) ? [text] : []))
  return `${[ensemble, ...ran].join('; ')}. Figures are medians, with the range in parentheses.`
}

/** Warns if the number of logged writes differs from the number of acknowledged writes. */
const writeCountWarnings = ({ acknowledged, zxidGrowth }: BenchReport['written'][number]): readonly string[] =>
  acknowledged === zxidGrowth
    ? []
    : [`Warning: ${acknowledged} writes were acknowledged, but the zxid increased by ${zxidGrowth}.`]

const diskWarnings = ({ isInMemory }: BenchReport): readonly string[] =>
  isInMemory ? ['Warning: the data was on an in-memory file system, where fsync has no effect.'] : []

/**
 * Returns the value that `--json` prints. `ours` is this implementation, and `theirs` is the one it is compared with.
 */
const toJson = (report: BenchReport, machine: Machine, setting: BenchOptions) => {
  const { nodes, observers, operations, outstanding, seconds, servers, sessions, sizeBytes: size, write } = setting
  const { floor, ours, theirs } = report
  return {
    machine,
    setting: { servers, observers, sessions, outstanding, size, write, operations, seconds, nodes },
    isInMemory: report.isInMemory,
    ours: { medians: summarize(ours), samples: ours, written: report.written },
    theirs: theirs && { name: theirs.name, medians: summarize(theirs.samples), samples: theirs.samples },
    floor: { medians: summarize(floor), samples: floor },
  }
}

type Machine = ReturnType<typeof describeMachine>

/** Returns the current date and this machine's hardware and software versions. */
const describeMachine = () => ({
  date: new Date().toISOString().slice(0, 10),
  cores: cpus().length,
  processor: cpus()[0]?.model.trim() ?? 'unknown processor',
  memoryGiB: Math.round(totalmem() / 1024 ** 3),
  system: `${platform()} ${/^[\d.]*/.exec(release())?.[0] ?? ''}`,
  node: process.version,
})

/** Formats the machine description as one line. */
const showMachine = ({ cores, date, memoryGiB, node, processor, system }: Machine): string =>
  `${date}; ${cores} cores (${processor}), ${memoryGiB} GiB of memory, ${system}, Node ${node}; servers and load client share the machine.`
