/** Checks liveness after all faults have ended, and while a minority of the voters stays faulty (LIVE-1…4). */
import type { ServerId } from '../../src/core/configuration.js'
import type { Peer } from '../../src/core/state.js'
import { type Epoch, isAfter } from '../../src/core/zxid.js'
import { configurationOf } from '../../src/service/configuration-node.js'
import type { PersistentFault, WorldOptions } from '../world/options.js'
import { isReconfigurable, votersOf } from '../world/options.js'
import { quorumPredicateOf } from '../world/quorums.js'
import { attemptMsOf, budgetsOf, longestOf } from './budgets/budgets.js'
import type { CheckedWorld } from './checked-world.js'
import { canElect } from './electability.js'
import { votersIn } from './members.js'

/** With the default timeouts, the deadline for a write to commit once no new faults are injected (LIVE-1…4). */
export const LIVENESS_MS = 60_000

/** Returns that deadline for a world. It grows with the longest attempt, because each failed election may last so long. */
export const livenessMsOf = (world: CheckedWorld): number => {
  const timeouts = Math.max(...world.servers.map((id) => world.stateOf(id)?.attemptLimit.timeouts ?? 0))
  return LIVENESS_MS * Math.max(1, attemptMsOf(longestOf(world.timeouts(), 'initMs'), timeouts) / budgetsOf({}).initMs)
}

const STEP_MS = 2_000

/** Ends all faults, restarts all stopped servers, and checks that a write then commits in time. */
export const settle = (world: CheckedWorld): void => {
  const limitMs = livenessMsOf(world)
  world.run({ kind: 'heal' })
  for (const server of world.servers) {
    world.run({ kind: 'repair', server })
    world.run({ kind: 'restart', server })
  }
  if (!awaitCommit(world, world.servers, limitMs))
    world.report('LIVENESS', `no write commits within ${limitMs} ms after the last fault; ${world.fatals().join('; ')}`)
}

/** Checks that every incomplete voter becomes complete in time (ELEC-10). Call this after `settle`. */
export const checkRepairs = (world: CheckedWorld, options: WorldOptions): void => {
  const limitMs = livenessMsOf(world)
  const incomplete = (): readonly ServerId[] =>
    votersOf(options).filter((voter) => world.stateOf(voter)?.peer.incomplete !== undefined)
  for (let waitedMs = 0; waitedMs < limitMs && incomplete().length > 0; waitedMs += STEP_MS)
    world.run({ kind: 'advance', ms: STEP_MS })
  for (const voter of incomplete())
    world.report('LIVE-1', `server ${voter} is still incomplete ${limitMs} ms after the last fault`)
}

/** Checks that the state of the servers shrinks to its idle size once their work is done. Call this after `settle`. */
export const checkMemory = (world: CheckedWorld): void => {
  const limitMs = livenessMsOf(world)
  for (let waitedMs = 0; waitedMs < limitMs && world.excesses().length > 0; waitedMs += STEP_MS)
    world.run({ kind: 'advance', ms: STEP_MS })
  for (const excess of world.excesses()) world.report('LIMITS', excess)
}

/**
 * Retries a write while keeping the given servers running. Returns true if the write commits before the deadline, or if
 * a violation ends the run.
 */
const awaitCommit = (world: CheckedWorld, servers: readonly ServerId[], limitMs: number): boolean => {
  // Only writes that are sent from now on count.
  const lastInvokedAt = world.history().calls.reduce((latest, call) => Math.max(latest, call.invoked), 0)
  for (let waitedMs = 0; waitedMs < limitMs; waitedMs += STEP_MS) {
    for (const server of servers) if (!world.isUp(server)) world.run({ kind: 'restart', server })
    // Send a new request each time, because the session may have expired.
    world.run({ kind: 'request', client: 0, action: { op: 'createSequential', path: '/settled', value: 0 } })
    world.run({ kind: 'advance', ms: STEP_MS })
    if (world.violation() !== undefined || hasCommitted(world, lastInvokedAt)) return true
  }
  return false
}

/** Returns whether a create that a client invoked after the logical time `after` has succeeded. */
const hasCommitted = (world: CheckedWorld, after: number): boolean =>
  world
    .history()
    .calls.some(
      (call) =>
        call.invoked > after &&
        call.operation.op === 'create' &&
        call.outcome.kind === 'ok' &&
        call.outcome.result.error === 'OK',
    )

/** The leader must stay stable for this time beyond `initLimit`, the interval at which it runs its admission check. */
const STABLE_MARGIN_MS = 1_000
const POLL_MS = 250

/**
 * Checks liveness with a persistent fault on a minority of the voters and no other faults (LIVE-4). A write must commit
 * in time, unless a reconfiguration has left the other servers unable to elect a leader. The leader must not change,
 * unless a connected voter has promised a higher epoch (DISC-2), or a reconfiguration has taken the leader's quorum.
 */
export const checkMinorityFault = (world: CheckedWorld, options: WorldOptions): void => {
  const { lasting: fault } = options
  const faulty = fault === undefined ? [] : minorityOf(world, options)
  if (fault === undefined || faulty.length === 0) return
  const healthy = world.servers.filter((server) => !faulty.includes(server))
  // End the faults of the schedule, so that only the persistent fault remains.
  world.driver.cancelCrashes()
  world.run({ kind: 'heal' })
  for (const server of world.servers) world.run({ kind: 'repair', server })
  for (const server of faulty) injectFault(world, server, fault)
  const why = `although the only fault is ${fault} on servers [${faulty.join(', ')}]`
  const keptRunning = fault === 'crash' ? healthy : world.servers
  // A server with a slow disk still communicates. The other faults disconnect it.
  const connected = fault === 'slowDisk' ? world.servers : healthy
  const limitMs = livenessMsOf(world)
  if (awaitCommit(world, keptRunning, limitMs)) checkLeaderIsStable(world, connected, why)
  else if (!isReconfigurable(options) || !connected.every(world.isUp) || canElect(peersOf(world, connected)))
    world.report('LIVE-4', `no write commits within ${limitMs} ms ${why}`)
}

/** Checks that the `connected` servers keep their leader. `why` ends the violation's message. */
const checkLeaderIsStable = (world: CheckedWorld, connected: readonly ServerId[], why: string): void => {
  const stableMs = longestOf(world.timeouts(), 'initMs') + STABLE_MARGIN_MS
  let last = sampleEpochs(world, connected)
  for (let watchedMs = 0; watchedMs < stableMs && world.violation() === undefined; watchedMs += POLL_MS) {
    world.run({ kind: 'advance', ms: POLL_MS })
    const now = sampleEpochs(world, connected)
    // A voter that has promised a higher epoch cannot follow this leader, which justifies a new election.
    const hadStableLeader = last.leaderEpoch !== undefined && last.promised <= last.leaderEpoch
    if (hadStableLeader && now.leaderEpoch !== last.leaderEpoch && !hasProposedFaultyQuorum(world, last, connected))
      return world.report('LIVE-4', `the leader of epoch ${last.leaderEpoch} loses leadership ${why}`)
    last = now
  }
}

/** Returns whether a delayed request has made a leader propose voters of which the connected ones are no quorum. */
const hasProposedFaultyQuorum = (
  world: CheckedWorld,
  { leaders }: EpochSample,
  connected: readonly ServerId[],
): boolean =>
  peersOf(world, leaders).some(
    ({ configuration: { committed, lastSeen } }) =>
      isAfter(lastSeen.version, committed.version) && !quorumPredicateOf(votersIn(lastSeen), undefined)(connected),
  )

/**
 * Returns a maximal set of voters that can fail while a quorum remains. The set must include all voters with damaged
 * disks. Returns an empty list if that is impossible. The seed selects the other voters.
 *
 * The last committed configuration defines the voters. Servers that it omits fail too, for half of the seeds.
 */
const minorityOf = (world: CheckedWorld, options: WorldOptions): readonly ServerId[] => {
  const configuration = world
    .committed()
    .flatMap(({ transaction }) => configurationOf(transaction) ?? [])
    .at(-1)
  const voters = configuration === undefined ? votersOf(options) : votersIn(configuration)
  const isQuorum = quorumPredicateOf(voters, options.groups)
  const from = options.seed % voters.length
  const rotated = [...voters.slice(from), ...voters.slice(0, from)]
  const unsound = rotated.filter((voter) => !world.isSound(voter))
  // Add each voter if the others still form a quorum. Damaged (`unsound`) voters go first.
  const faulty = [...unsound, ...rotated.filter(world.isSound)].reduce<readonly ServerId[]>((chosen, voter) => {
    const extended = [...chosen, voter]
    return isQuorum(voters.filter((other) => !extended.includes(other))) ? extended : chosen
  }, [])
  if (!unsound.every((voter) => faulty.includes(voter))) return []
  if (configuration === undefined || Math.floor(options.seed / voters.length) % 2 === 1) return faulty
  return [...faulty, ...world.servers.filter((server) => !configuration.members.some(({ id }) => id === server))]
}

/** The disk slowdown factor. It is small enough that a leader with a slow disk can still establish its epoch. */
const SLOW_FACTOR = 30

const injectFault = (world: CheckedWorld, server: ServerId, fault: PersistentFault): void => {
  switch (fault) {
    case 'crash':
      return world.run({ kind: 'crash', server })
    case 'isolation':
      return world.run({ kind: 'isolate', server })
    case 'inboundLoss':
      return world.run({ kind: 'isolate', server, direction: 'in' })
    case 'outboundLoss':
      return world.run({ kind: 'isolate', server, direction: 'out' })
    case 'slowDisk':
      return world.run({ kind: 'slowDisk', server, factor: SLOW_FACTOR })
  }
}

const peersOf = (world: CheckedWorld, servers: readonly ServerId[]): readonly Peer<unknown>[] =>
  servers.flatMap((server) => world.stateOf(server)?.peer ?? [])

interface EpochSample {
  /** The highest epoch that currently has an established leader, if any. */
  readonly leaderEpoch: Epoch | undefined
  readonly leaders: readonly ServerId[]
  readonly promised: Epoch
}

/** Returns the highest epoch with an established leader, and the highest acceptedEpoch, among the running servers. */
const sampleEpochs = (world: CheckedWorld, servers: readonly ServerId[]): EpochSample => {
  const peers = peersOf(world, servers)
  const epochs = peers.flatMap(({ service }) => (service.kind === 'Leader' ? [service.epoch] : []))
  return {
    leaderEpoch: epochs.length === 0 ? undefined : Math.max(...epochs),
    leaders: peers.flatMap(({ self, service }) => (service.kind === 'Leader' ? [self] : [])),
    promised: Math.max(0, ...peers.flatMap(promisesKnownTo)),
  }
}

/** Returns a server's own promise, and those of the voters that have registered with it, perhaps before their fault. */
const promisesKnownTo = ({ acceptedEpoch, role }: Peer<unknown>): readonly Epoch[] => [
  acceptedEpoch,
  ...(role.kind === 'Leading' ? role.learners : []).flatMap(({ isCounted, stage }) =>
    isCounted && stage.kind === 'Registered' ? [stage.acceptedEpoch] : [],
  ),
]
