/**
 * Runs a schedule against whole production servers, and reports the result. runner.ts checks what their users can see.
 * Replication hides one server's mistakes from its users, so checks/table.ts also checks every step inside each server.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { RunReport } from '../checks/report.js'
import { checkWithZxids } from '../../model/consistency/check.js'
import { checkFreshness } from '../../model/consistency/checkers/freshness.js'
import { showCall } from '../../model/consistency/history/history.js'
import { all } from '../../model/consistency/verdict.js'
import { syncSituations, watchSyncs } from '../checks/sync-situations.js'
import { diagram } from '../world/reports/diagram.js'
import { hashOf } from '../world/reports/fingerprint.js'
import { renderNarrative } from '../world/reports/narrative.js'
import type { Violation } from '../world/state.js'
import { LOSS_EXCUSES } from './checks/contract/old-disks.js'
import { runSolo } from './checks/storage/solo.js'
import { tryClient } from './clients/recipes/trials.js'
import { Ensemble } from './ensemble/ensemble.js'
import { EventLoop, TooLong } from './system/event-loop.js'
import type { Excuse } from './ensemble/excuses.js'
import { MemberOperator } from './operator/member-operator.js'
import { PROCEDURES, type Procedures } from './operator/procedures.js'
import { Bench, type Trials } from './ports/bench.js'
import { tryPacedLink } from './ports/paced-link.js'
import { tryPorts } from './ports/trials.js'
import { SimulatedNetwork } from './system/network.js'
import { RunLog } from './ensemble/run-log.js'
import type { HostSchedule } from './schedule/schedule.js'
import type { HostPatch } from './ensemble/server.js'
import { Runner } from './runner.js'
import { selectCheckers } from '../checks/named-checks.js'
import { HOST_CHECKS, type HostChecker, type HostCheckSelection } from './checks/table.js'

export interface HostRun {
  /** The schedule without the commands that a violation has prevented. It replays this run. */
  readonly schedule: HostSchedule
  readonly violation: Violation | undefined
  /** The number of acknowledged creations. */
  readonly commits: number
  /** The names of the `hostProbes` that the run has reached. */
  readonly reached: ReadonlySet<string>
  /** The number of times that the run has used each excuse. */
  readonly excused: ReadonlyMap<Excuse, number>
  readonly report: RunReport
}

/**
 * Runs the commands and the final phase, ends all faults and checks the ensemble. The result depends only on the arguments.
 * Only one run may be active in a process.
 * @param checks omits or replaces some of the checks in checks/table.ts
 * @param injected the operator's procedures that have an injected bug
 */
export const runHostSchedule = async (
  schedule: HostSchedule,
  patch?: HostPatch,
  checks?: HostCheckSelection,
  injected: Partial<Procedures> = {},
): Promise<HostRun> => {
  const loop = new EventLoop(schedule.seed)
  const log = new RunLog(loop)
  const network = new SimulatedNetwork(loop, (schedule.networkMicros ?? 500) / 1000)
  const ensemble = new Ensemble(network, schedule, log, 'example', patch)
  network.slowdown = ensemble.slowdown
  network.onFirewallDrop = (from, to, port) =>
    log.note('helpful', `a firewall drops a packet from ${from.name} to ${to.name} on an old connection (port ${port})`)
  const clients = network.addNode('client')
  for (const checker of selectCheckers<HostChecker>(HOST_CHECKS, checks)) ensemble.hooks.push(checker(ensemble))
  ensemble.hooks.push({ beforeEffects: watchSyncs((situation) => log.reach(syncSituations[situation])) })
  const procedures = { ...PROCEDURES, ...injected }
  const operator = schedule.isGenerated && new MemberOperator(ensemble, procedures)
  const runner = new Runner(ensemble, network.viewOf(clients, loop.main), operator, procedures)
  const solo = schedule.soloStarts === undefined ? undefined : await runSolo(schedule.seed, schedule.soloStarts)
  if (solo === undefined) await play({ log, loop }, () => runner.play())
  else log.report(solo.clause, solo.what)
  // The history is complete only after the final reads, which an excused vote of a reverted disk prevents.
  if (log.violation === undefined && !LOSS_EXCUSES.some((excuse) => log.excused.has(excuse))) {
    const history = runner.workload.history()
    const verdict = all([checkWithZxids(history), checkFreshness(history)])
    if (verdict.kind === 'Violation')
      log.report(verdict.clause, [verdict.what, ...verdict.calls.map(showCall)].join('\n'))
    if (verdict.kind === 'Inconclusive') log.report('UNKNOWN', verdict.why)
  }
  const own = { log, loop, servers: ensemble.servers.map(({ id }) => id) }
  const trials = log.violation === undefined ? await findFailedTrial(schedule, patch, checks) : undefined
  const { descriptions, workload } = runner
  const report = reportOf(trials ?? own, descriptions)
  const executed = { ...schedule, commands: schedule.commands.slice(0, descriptions.length) }
  const { excused, reached } = log
  return {
    schedule: executed,
    violation: report.violation,
    commits: workload.acknowledged.size,
    reached,
    excused,
    report,
  }
}

/** One ensemble's run on its own clock. */
interface Run {
  readonly log: RunLog
  readonly loop: EventLoop
  readonly servers: readonly ServerId[]
}

/** Runs the program, and reports its exception. */
const play = ({ log, loop }: Omit<Run, 'servers'>, program: () => Promise<void>): Promise<void> =>
  loop.run(program).catch((error: unknown) => {
    if (error instanceof TooLong) log.report('UNKNOWN', String(error))
    else log.report('TOTAL', error instanceof Error ? (error.stack ?? '') : String(error))
  })

/** Runs the trials of the ports, by default all of them. */
export const runPortTrials = async (seed: number, patch?: HostPatch, trials?: Trials): Promise<Run> => {
  const loop = new EventLoop(seed)
  const log = new RunLog(loop)
  const bench = new Bench(loop, log, patch)
  await play({ log, loop }, () => tryPorts(bench, trials))
  return { log, loop, servers: bench.ensemble.servers.map(({ id }) => id) }
}

/** Runs a trial on its own clock. */
export const runTrial = async (seed: number, trial: (loop: EventLoop, log: RunLog) => Promise<void>): Promise<Run> => {
  const loop = new EventLoop(seed)
  const log = new RunLog(loop)
  await play({ log, loop }, () => trial(loop, log))
  return { log, loop, servers: [1] }
}

/** Runs the trials that follow the schedule, until one fails. A selection of checks keeps only those of the ports. */
const findFailedTrial = async (
  schedule: HostSchedule,
  patch?: HostPatch,
  checks?: HostCheckSelection,
): Promise<Run | undefined> => {
  const { final, recipes, seed, triesPorts } = schedule
  const ofPorts = triesPorts && (() => runPortTrials(seed, patch))
  const others = [
    (triesPorts ?? final) && (() => runTrial(seed, tryPacedLink)),
    recipes && (() => runTrial(seed, (loop, log) => tryClient(loop, log, schedule))),
  ]
  for (const trial of checks === undefined ? [ofPorts, ...others] : [ofPorts]) {
    const run = await trial?.()
    if (run?.log.violation !== undefined) return run
  }
  return undefined
}

const reportOf = ({ log: { items, violation }, loop, servers }: Run, commands: readonly string[]): RunReport => ({
  violation,
  servers,
  items,
  durationMs: Math.round(loop.nowMs),
  steps: loop.steps,
  // A violation may contain a stack trace, which depends on the build.
  fingerprint: hashOf(JSON.stringify([loop.steps, loop.nowMs, items.filter((item) => !('isViolation' in item))])) >>> 0,
  commands,
  summary: renderNarrative(items),
  diagram: diagram(servers, items),
})
