/** Builds the report of a run: verdict, replay token, commands, narrative and sequence diagram. */
import type { ServerId } from '../../src/core/configuration.js'
import type { Remark } from '../reports/columns.js'
import type { Command } from '../world/command.js'
import { showCommand } from '../world/command.js'
import { diagram } from '../world/reports/diagram.js'
import type { JournalItem } from '../world/reports/journal.js'
import type { WorldOptions } from '../world/options.js'
import { plainOptions } from '../world/options.js'
import type { Run } from './schedule.js'
import { runSchedule } from './schedule.js'
import { renderNarrative } from '../world/reports/narrative.js'
import type { Violation } from '../world/state.js'
import { pluralize } from '../../src/text/quantities.js'

/** Returns a JSON replay token with the run's options and commands. */
export const tokenOf = (options: WorldOptions, commands: readonly Command[]): string =>
  JSON.stringify({ ...plainOptions(options), commands })

/** The data from which reports of a run are rendered. */
export interface RunReport {
  readonly violation: Violation | undefined
  /** The elapsed simulated time. */
  readonly durationMs: number
  /** The number of events that the servers have handled. */
  readonly steps: number
  readonly fingerprint: number
  readonly servers: readonly ServerId[]
  /** A one-line description of each command. */
  readonly commands: readonly string[]
  /** The main events, in at most twenty numbered lines. */
  readonly summary: string
  /** The Mermaid source of the sequence diagram. */
  readonly diagram: string
  readonly items: readonly JournalItem[]
  /** The items that explain the verdict on a program of `zab fuzz --node`. `facts` summarize them. */
  readonly trace?: { readonly facts: readonly Remark[]; readonly items: readonly JournalItem[] }
}

/** Returns the report data of a run. The run must have `isRecorded` set. */
export const runReportOf = ({ world, violation, commands }: Run): RunReport => ({
  violation,
  durationMs: world.nowMs(),
  steps: world.steps(),
  fingerprint: world.fingerprint(),
  servers: world.servers,
  commands: commands.map(showCommand),
  summary: renderNarrative(world.journal()),
  diagram: diagram(world.servers, world.journal()),
  items: world.journal(),
})

export const showVerdict = ({ violation, steps, durationMs }: RunReport): string =>
  violation === undefined
    ? `held: ${pluralize(steps, 'step')}, ${durationMs} ms of simulated time`
    : `violated: ${violation.clause} at ${violation.atMs} ms: ${violation.what}`

/** Replays the run with the journal enabled and returns a plain-text report. */
export const explain = (run: Run): string => {
  const report = runReportOf(runSchedule({ ...run.options, isRecorded: true }, run.commands))
  return [
    showVerdict(report),
    `replay: ${tokenOf(run.options, run.commands)}`,
    '',
    'commands:',
    ...report.commands.map((command, index) => `  ${index + 1}. ${command}`),
    '',
    'trace:',
    report.summary,
  ].join('\n')
}
