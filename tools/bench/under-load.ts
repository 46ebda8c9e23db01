/**
 * Measures throughput, latency and CPU time per request. All ensembles stay up and take short turns, so a change in the
 * machine's speed affects them alike.
 */
import type { Ensemble } from './ensemble.js'
import { addressesOf, awaitLeader, pidsOf } from './ensemble.js'
import type { Job, LoadOperation, LoadOutcome } from './load/job.js'
import { type Load, startLoad } from './load-process.js'
import type { BenchOptions } from './options.js'
import { idleSessionsOf, watchersOf } from './options.js'
import { cpuUsOf } from './usage.js'
import { queryStatus } from '../../src/launcher/node/readiness.js'

/** The operation limit, relative to that of writes. Reads and syncs are faster, and large writes fill the disk. */
const RELATIVE_LIMITS: Readonly<Record<LoadOperation, number>> = {
  create: 1,
  set: 1,
  read: 20,
  sync: 20,
  'multi-read': 1,
  'large-write': 1 / 1000,
  'large-multi': 1 / 100,
}

interface Style {
  readonly title: string
  readonly turnSeconds: number
  readonly sessionsOf: (options: BenchOptions, ensemble: Ensemble) => number
}

/** One more session makes the changes. */
const herdSessionsOf = (options: BenchOptions): number => watchersOf(options) + 1

const STYLES: Readonly<Record<Job['kind'], Style>> = {
  // A pipeline needs a longer turn, because it takes time to fill and to drain.
  pipeline: { title: 'pipelined', turnSeconds: 1, sessionsOf: ({ sessions }) => sessions },
  // One session per server gives every server an equal share of the single requests.
  latency: { title: 'one at a time', turnSeconds: 0.2, sessionsOf: (_, { servers }) => servers.length },
  steady: { title: 'at a steady rate', turnSeconds: Infinity, sessionsOf: (_, { servers }) => 10 * servers.length },
  idle: { title: 'of idle sessions', turnSeconds: Infinity, sessionsOf: idleSessionsOf },
  discovery: { title: 'of a watched list', turnSeconds: 1, sessionsOf: herdSessionsOf },
  'large-value': { title: 'of a large watched value', turnSeconds: 1, sessionsOf: herdSessionsOf },
}

/** The totals of one ensemble's measured turns. */
export interface LoadResult extends Omit<LoadOutcome, 'errors' | 'steady'> {
  readonly ensemble: Ensemble
  /** The CPU time includes the turns of the other ensembles, because a server may defer work. */
  readonly serverCpuUs: number
  readonly leaderCpuUs: number
  readonly zxidGrowth: number
}

interface Participant {
  readonly ensemble: Ensemble
  readonly load: Load
  /** The outcomes of the turns so far. */
  readonly outcomes: LoadOutcome[]
}

/** Returns the job for a load client of this ensemble. */
export const jobOf = (ensemble: Ensemble, options: BenchOptions, kind: Job['kind']): Job => ({
  kind,
  addresses: addressesOf(ensemble),
  sessions: STYLES[kind].sessionsOf(options, ensemble),
  outstanding: options.outstanding,
  sizeBytes: options.sizeBytes,
})

/** Warms the ensembles up, measures them, and returns one result for each. Rejects if a request fails. */
export const measureUnderLoad = async (
  ensembles: readonly Ensemble[],
  options: BenchOptions,
  kind: Job['kind'],
  operation: LoadOperation,
): Promise<readonly LoadResult[]> => {
  options.progress.step(`${operation} requests, ${STYLES[kind].title}`)
  const participants: Participant[] = []
  try {
    for (const ensemble of ensembles) {
      const loaded = operation === 'sync' ? await withoutLeader(ensemble, options.stop) : ensemble
      participants.push({ ensemble, load: await startLoad(options, jobOf(loaded, options, kind)), outcomes: [] })
    }
    await warmUp(participants, options, kind, operation)
    const meters = await Promise.all(participants.map((each) => startMeter(each, options.stop)))
    const operations = options.operations * RELATIVE_LIMITS[operation]
    await takeTurns(participants, countTurns(options.seconds, options, kind, operation), ({ load }, share) =>
      load.run({ operation, operations: Math.ceil(share * operations), seconds: share * options.seconds }),
    )
    return await Promise.all(meters.map((finish) => finish()))
  } finally {
    await Promise.all(participants.map(({ load }) => load[Symbol.asyncDispose]()))
  }
}

/** A sync at the leader takes a shorter path, which would distort the percentiles. A single server stays. */
const withoutLeader = async (ensemble: Ensemble, stop: AbortSignal): Promise<Ensemble> => {
  const leader = await awaitLeader(ensemble, stop)
  const servers = ensemble.servers.filter((server) => server !== leader)
  return servers.length === 0 ? ensemble : { ...ensemble, servers }
}

/** Returns the number of turns in `seconds`. Each turn must get a request per server from the operation limit. */
const countTurns = (
  seconds: number,
  { operations, servers }: BenchOptions,
  kind: Job['kind'],
  operation: LoadOperation,
): number =>
  Math.ceil(Math.min(seconds / STYLES[kind].turnSeconds, (operations * RELATIVE_LIMITS[operation]) / servers))

/** Gives each participant `count` turns. The order rotates. `share` is one turn's part of the total. */
const takeTurns = async (
  participants: readonly Participant[],
  count: number,
  runTurn: (participant: Participant, share: number) => Promise<LoadOutcome>,
): Promise<void> => {
  for (let turn = 0; turn < count; turn += 1) {
    const first = turn % participants.length
    for (const participant of [...participants.slice(first), ...participants.slice(0, first)])
      participant.outcomes.push(await runTurn(participant, 1 / count))
  }
}

/**
 * Generates load for the whole warm-up time. Creates continue as updates after the operation limit, so that a faster
 * server does not end up with a larger tree. Large writes stop at their limit.
 */
const warmUp = (
  participants: readonly Participant[],
  options: BenchOptions,
  kind: Job['kind'],
  operation: LoadOperation,
): Promise<void> =>
  takeTurns(participants, countTurns(options.warmupSeconds, options, kind, operation), ({ load, outcomes }, share) => {
    const { operations, warmupSeconds } = options
    const seconds = share * warmupSeconds
    if (operation === 'large-write')
      return load.run({ operation, operations: Math.ceil(share * operations * RELATIVE_LIMITS[operation]), seconds })
    const createsLeft = operations - totalOf(outcomes, 'acknowledged')
    return operation === 'create' && createsLeft > 0
      ? load.run({ operation, operations: createsLeft, seconds })
      : load.run({
          operation: operation === 'create' ? 'set' : operation,
          operations: Number.MAX_SAFE_INTEGER,
          seconds,
        })
  })

/** Returns a function that sums up what the participant has done since this call. */
const startMeter = async (participant: Participant, stop: AbortSignal): Promise<() => Promise<LoadResult>> => {
  const { ensemble } = participant
  const leader = await awaitLeader(ensemble, stop)
  const sample = async () => ({
    cpuUs: cpuUsOf(pidsOf(ensemble)),
    leaderUs: cpuUsOf([leader.pid]),
    zxid: (await queryStatus(leader))?.zxid ?? 0n,
    turns: participant.outcomes.length,
  })
  const before = await sample()
  return async () => {
    const after = await sample()
    const outcomes = participant.outcomes.slice(before.turns)
    return {
      ensemble,
      acknowledged: totalOf(outcomes, 'acknowledged'),
      seconds: totalOf(outcomes, 'seconds'),
      cpuUs: totalOf(outcomes, 'cpuUs'),
      latenciesMs: outcomes.flatMap(({ latenciesMs }) => latenciesMs),
      serverCpuUs: after.cpuUs - before.cpuUs,
      leaderCpuUs: after.leaderUs - before.leaderUs,
      zxidGrowth: Number(after.zxid - before.zxid),
    }
  }
}

const totalOf = (outcomes: readonly LoadOutcome[], field: 'acknowledged' | 'seconds' | 'cpuUs'): number =>
  outcomes.reduce((sum, outcome) => sum + outcome[field], 0)
