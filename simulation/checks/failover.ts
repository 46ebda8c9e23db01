/**
 * Checks two failovers of a healthy ensemble against tight time bounds: after a crash (LIVE-1), and after a graceful
 * stop (ELEC-14). This is the last phase of a run that has progress budgets.
 */
import type { ServerId } from '../../src/core/configuration.js'
import { lastZxid } from '../../src/core/history.js'
import type { Epoch } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import type { Server } from '../../src/server/state.js'
import { failoverMs, joinMs, longestOf, roundTripMs } from './budgets/budgets.js'
import { isQuorum } from './budgets/context.js'
import { MAX_DELAY_MS } from '../world/network/links.js'
import type { WorldOptions } from '../world/options.js'
import { livenessMsOf } from './progress.js'
import type { CheckedWorld } from './checked-world.js'
import { votersIn } from './members.js'

/** An upper bound on the number of transactions that a run commits. */
const SPARE_COUNTERS = 1_000_000

/** Waits until all members serve. Then crashes the leader, and shuts down its successor. */
export const checkFailover = (world: CheckedWorld, options: WorldOptions): void => {
  if (options.checks?.budgets !== true || options.failover !== true) return
  waitForRecovery(world)
  const first = world.isRecovering() ? undefined : planFailover(world, options)
  if (first === undefined) return
  checkCrash(world, options, first)
  const second = hasSeenReconfiguration(world, first) ? undefined : planFailover(world, options)
  // A voter without weight may keep the vote for itself, so no election is then sure to be unanimous.
  if (second !== undefined && options.groups === undefined) checkShutdown(world, options, second)
}

/**
 * Crashes the leader during a write. Only a minimal quorum survives, so the vote cannot split and one election must
 * suffice. The crashed servers must then rejoin without another election.
 */
const checkCrash = (world: CheckedWorld, options: WorldOptions, plan: FailoverPlan): void => {
  writeWithSlowDisk(world, plan.leader)
  // Wait for less than a round trip, so that the seed selects the stage of the write at which the leader crashes.
  writeAndWait(world, Math.abs(options.seed) % roundTripMs)
  if (hasSeenReconfiguration(world, plan)) return
  for (const server of world.servers) if (!plan.survivors.includes(server)) world.run({ kind: 'crash', server })
  expectServing(world, plan, plan.survivors, failoverMs, 'the leader crashed')
  for (const server of plan.members) world.run({ kind: 'restart', server })
  expectServing(world, plan, plan.members, joinMs, 'the crashed servers restarted')
}

/**
 * Shuts down the leader during a write. It must commit its proposals first. With its final vote, the other voters must
 * then serve again before their finalizeWait would have ended.
 */
const checkShutdown = (world: CheckedWorld, options: WorldOptions, plan: FailoverPlan): void => {
  const { leader, members } = plan
  writeAndWait(world, Math.abs(options.seed) % roundTripMs)
  const peer = world.stateOf(leader)?.peer
  if (peer === undefined || hasSeenReconfiguration(world, plan)) return
  world.run({ kind: 'shutDown', server: leader })
  for (let waitedMs = 0; waitedMs < joinMs && world.isUp(leader); waitedMs += 1) world.run({ kind: 'advance', ms: 1 })
  const proposed = lastZxid(peer.history)
  const isCommitted =
    proposed.epoch !== plan.epoch || world.committed().some(({ zxid }) => Zxids.equals(zxid, proposed))
  if (world.isUp(leader) || !isCommitted)
    world.report(
      'ELEC-14',
      `server ${leader} does not commit ${Zxids.show(proposed)} and then stop within ${joinMs} ms`,
    )
  // All learners notice the stop at once. A vote would be lost if its receiver still followed the old leader.
  for (const server of members) world.run({ kind: 'pause', server, ms: MAX_DELAY_MS })
  const voters = votersIn(peer.configuration.committed).filter((id) => id !== leader)
  expectServing(world, plan, voters, joinMs, 'the leader shut down')
}

/** Advances the time until no fault has effects any more, but at most until the deadline of liveness. */
const waitForRecovery = (world: CheckedWorld): void => {
  const ms = longestOf(world.timeouts(), 'heartbeatMs')
  for (let waitedMs = 0; waitedMs < livenessMsOf(world) && world.isRecovering(); waitedMs += ms)
    world.run({ kind: 'advance', ms })
}

/** The ensemble before the failover, and the servers that will stay up. */
interface FailoverPlan {
  readonly leader: ServerId
  readonly epoch: Epoch
  readonly configurationVersion: Zxids.Zxid
  readonly members: readonly ServerId[]
  readonly survivors: readonly ServerId[]
}

/** Chooses the survivors. Returns undefined unless the ensemble is healthy and has a quorum without its leader. */
const planFailover = (world: CheckedWorld, options: WorldOptions): FailoverPlan | undefined => {
  const leader = world.servers.map(world.stateOf).find((server) => server?.service.kind === 'Leader')
  // A leader that runs out of zxid counters steps down, which would cause an extra election.
  const mayExhaustCounters = (options.countersUsed ?? 0) > Zxids.MAX_COUNTER - SPARE_COUNTERS
  if (leader === undefined || mayExhaustCounters) return undefined
  const { self, currentEpoch: epoch, configuration } = leader.peer
  const members = configuration.committed.members.map(({ id }) => id)
  const learners = members.filter((id) => id !== self)
  const survivors = minimalQuorum(options, leader, learners)
  if (survivors === undefined) return undefined
  if (!members.every((id) => world.isSound(id) && isServing(world, id, epoch))) return undefined
  return { leader: self, epoch, configurationVersion: configuration.committed.version, members, survivors }
}

/** Returns whether a running member has seen a new configuration, which may cause extra elections. */
const hasSeenReconfiguration = (world: CheckedWorld, { members, configurationVersion }: FailoverPlan): boolean =>
  members.some((id) => {
    const lastSeen = world.stateOf(id)?.peer.configuration.lastSeen
    return lastSeen !== undefined && !Zxids.equals(lastSeen.version, configurationVersion)
  })

/** Waits for `ms`. The servers must then serve in the next epoch, unless a reconfiguration has intervened. */
const expectServing = (
  world: CheckedWorld,
  plan: FailoverPlan,
  ids: readonly ServerId[],
  ms: number,
  cause: string,
): void => {
  world.run({ kind: 'advance', ms })
  const nextEpoch = plan.epoch + 1
  const late = ids.find((id) => !isServing(world, id, nextEpoch))
  if (late !== undefined && !hasSeenReconfiguration(world, plan))
    world.report('LIVE-1', `server ${late} does not serve in epoch ${nextEpoch} within ${ms} ms after ${cause}`)
}

const writeAndWait = (world: CheckedWorld, ms: number): void => {
  world.run({ kind: 'request', client: 0, action: { op: 'createSequential', path: '/settled', value: 0 } })
  world.run({ kind: 'advance', ms })
}

/** Writes while the leader's disk is slow. The followers are a quorum, so the commit must not wait (BCAST-4). */
const writeWithSlowDisk = (world: CheckedWorld, server: ServerId): void => {
  // A healthy fsync takes at least 1 ms, so this factor makes it last at least two round trips.
  world.run({ kind: 'slowDisk', server, factor: 2 * roundTripMs })
  writeAndWait(world, joinMs)
  world.run({ kind: 'repair', server })
}

const isServing = (world: CheckedWorld, id: ServerId, epoch: Epoch): boolean => {
  const service = world.stateOf(id)?.service
  return service !== undefined && service.kind !== 'NotServing' && service.epoch === epoch
}

/** Returns a minimal quorum among `ids` in the leader's configuration, or undefined if they contain none. */
const minimalQuorum = (
  options: WorldOptions,
  leader: Server,
  ids: readonly ServerId[],
): readonly ServerId[] | undefined =>
  isQuorum(options, leader, ids)
    ? ids.reduce((kept, id) => {
        const fewer = kept.filter((other) => other !== id)
        return isQuorum(options, leader, fewer) ? fewer : kept
      }, ids)
    : undefined
