/** Formats a benchmark report. */
import { STEADY_READS_PER_WRITE } from './load/steady.js'
import type { Machine } from './machine.js'
import { showMachine } from './machine.js'
import { type Samples, summarize } from './metric.js'
import type { BenchSize, Phase } from './options.js'
import { cachedLeavesOf, idleSessionsOf, steadySecondsOf, watchersOf, watchesPerClientOf } from './options.js'
import type { BenchReport } from './rounds.js'
import { renderMarkdown, renderText } from './table.js'
import { endingWarnings } from './tasks.js'
import { pluralize, showCount } from '../../src/text/quantities.js'

/** The command-line options that are printed with the results. */
export interface BenchSetting extends Omit<BenchSize, 'kills' | 'sizeBytes' | 'starts' | 'warmupSeconds'> {
  readonly phases: ReadonlySet<Phase>
  readonly size: number
  readonly markdown: boolean
}

interface Rendered {
  readonly text: string
  readonly json: string
}

/** Returns the report both as a table with notes and as JSON. */
export const render = (report: BenchReport, machine: Machine, setting: BenchSetting): Rendered => {
  const notes = [
    showMachine(machine),
    describe(setting),
    ...report.written.flatMap(writeCountWarnings),
    ...delayWarnings('zab', report.ours),
    ...(report.theirs ? delayWarnings(report.theirs.name, report.theirs.samples) : []),
    ...diskWarnings(report),
    ...endingWarnings(report.ending),
  ]
  const text = setting.markdown
    ? renderMarkdown(report, notes)
    : `${renderText(report)}\n${notes.map((note) => `${note}\n`).join('')}`
  return { text, json: `${JSON.stringify(toJson(report, machine, setting), undefined, 2)}\n` }
}

/** Describes only the settings that apply to the selected phases. */
const describe = (setting: BenchSetting): string => {
  const { nodes, observers, outstanding, phases, rate, servers, sessions, size, write } = setting
  const creates = `${showCount(nodes)} creates`
  const details: readonly (readonly [about: readonly Phase[], text: string])[] = [
    [
      ['memory', 'writes', 'reads', 'sync'],
      `${pluralize(sessions, 'session')} with ${pluralize(outstanding, 'outstanding request')} each`,
    ],
    [['memory', 'writes', 'reads', 'latency', 'restart', 'catch-up', 'steady', 'cache'], `nodes of ${size} bytes`],
    [['memory', 'writes', 'latency'], `a write is a ${write === 'create' ? 'create' : 'setData'}`],
    [['restart'], `${creates} before all servers are killed`],
    [['catch-up'], `${creates} while a follower is down`],
    [
      ['steady'],
      `${showCount(rate)} updates and ${showCount(rate * STEADY_READS_PER_WRITE)} reads per second on ${showCount(nodes)} nodes, for ${Number(steadySecondsOf(setting).toFixed(1))} s`,
    ],
    [['discovery', 'large-value', 'watch-failover'], `${showCount(watchersOf(setting))} clients with watches`],
    [['idle'], `${showCount(idleSessionsOf(setting))} idle sessions`],
    [['watch-failover'], `${showCount(watchesPerClientOf(setting))} watches per client in the failover`],
    [['cache'], `${showCount(cachedLeavesOf(setting))} leaves in the cached tree`],
  ]
  const ensemble = `${pluralize(servers, 'server')}${observers === 0 ? '' : ` and ${pluralize(observers, 'observer')}`}, fsync on`
  const ran = details.flatMap(([about, text]) => (about.some((phase) => phases.has(phase)) ? [text] : []))
  return `${[ensemble, ...ran].join('; ')}. Figures are medians, with the range in parentheses.`
}

/** Warns if the number of logged writes differs from the number of acknowledged writes. */
const writeCountWarnings = ({ acknowledged, zxidGrowth }: BenchReport['written'][number]): readonly string[] =>
  acknowledged === zxidGrowth
    ? []
    : [`Warning: ${acknowledged} writes were acknowledged, but the zxid increased by ${zxidGrowth}.`]

/** The load client's timers are precise to about a millisecond, so a shorter delay is normal. */
const MAX_DELAY_MS = 5

/** Warns if the load client fell behind its schedule in any round, because the latencies then include its delay. */
const delayWarnings = (name: string, { steadyDelayP99Ms = [] }: Samples): readonly string[] =>
  steadyDelayP99Ms.some((delayMs) => delayMs > MAX_DELAY_MS)
    ? [
        `Warning: the load client of ${name} fell behind, and sent 1 % of its requests more than ${MAX_DELAY_MS} ms late. Lower --rate.`,
      ]
    : []

const diskWarnings = ({ isInMemory }: BenchReport): readonly string[] =>
  isInMemory ? ['Warning: the data was on an in-memory file system, where fsync has no effect.'] : []

/**
 * Returns the value that `--json` prints. `ours` is this implementation, and `theirs` is the one it is compared with.
 */
const toJson = (report: BenchReport, machine: Machine, setting: BenchSetting) => {
  const { nodes, observers, operations, outstanding, rate, seconds, servers, sessions, size, write } = setting
  const { floor, ours, theirs } = report
  return {
    machine,
    ending: report.ending,
    setting: { servers, observers, sessions, outstanding, size, write, operations, seconds, nodes, rate },
    isInMemory: report.isInMemory,
    ours: { medians: summarize(ours), samples: ours, written: report.written },
    theirs: theirs && { name: theirs.name, medians: summarize(theirs.samples), samples: theirs.samples },
    floor: { medians: summarize(floor), samples: floor },
  }
}
