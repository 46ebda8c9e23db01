/** Workloads in which servers fall behind, lose data and synchronize. ../episodes.ts defines their steps. */
import * as fc from 'fast-check'
import type { ServerId } from '../../../src/core/configuration.js'
import { votersOf } from '../../world/options.js'
import { between, objects } from '../combinators.js'
import type { Episode, Participants, Steps, Workload } from '../episodes.js'
import { append, crash, cut, either, episodes, flush, heal, isolate, maybe, moveClient } from '../episodes.js'
import { repeat, request, reset, restart, sequence, slowDisk, using, wait, waitOneOf } from '../episodes.js'
import { withKnownLeader } from '../episodes.js'

const burst = ({ ownRequest }: Participants): Steps => repeat(between(3, 12), ownRequest)

/** Sends bursts of requests, some of which exceed the leader's committed window. */
export const bursts = episodes(
  (all) => [burst(all), wait(1, 30)],
  (all) => [burst(all), wait(300, 3000)],
  // A server restarts during a burst and needs a snapshot under load.
  (all) => [crash(all.server), burst(all), wait(100, 3000), restart(all.server), wait(1, 20), burst(all), wait(1, 20)],
  // A slow disk makes a follower lag.
  (all) => [either(...[1, 100, 1000].map((factor) => slowDisk(all.server, factor))), burst(all), wait(1, 300)],
  // An isolated leader keeps running while the other servers elect a new one.
  (all) => [isolate(all.server), burst(all), wait(1, 3000), heal],
)

/** Restarts a server that has missed writes, then crashes it again during synchronization. */
export const crashesDuringSync = episodes(({ anyServer: server, anyRequest }) => [
  [crash(server), repeat(3, anyRequest), waitOneOf(30, 300, 3000)],
  [restart(server), waitOneOf(1, 3, 10, 30), wait(1, 30)],
  [objects({ kind: 'crash', server }, { effect: fc.nat(2) }), wait(10)],
  [restart(server), wait(300)],
])

/** Lets a server miss an election and a request, then crashes it after one of its first disk writes. */
export const crashesInNewEpoch = episodes(({ anyServer: server, anyRequest }) => [
  [crash(server), wait(3000), anyRequest, wait(300)],
  [restart(server), objects({ kind: 'next' }, { count: between(1, 40) })],
  [{ kind: 'crash', server, at: 'synced' }, wait(300)],
  [restart(server), wait(300)],
])

/** A follower holds the only durable copy of uncommitted proposals, and reconnects to the same leader. */
export const reconnectBeforeCommit: Episode = ({ server, other, third, client }) => [
  moveClient(client, server),
  [slowDisk(server, 1000), slowDisk(third, 1000), repeat(2, append(client)), wait(12, 30)],
  [reset(server, other), wait(500)],
  [slowDisk(server, 1), slowDisk(third, 1), wait(1000)],
]

/**
 * Like `reconnectBeforeCommit`, but the leader's own copy becomes durable while the follower is away. The ACKs of the
 * closed connection would then complete a quorum.
 */
export const reconnectsDuringFsync = episodes(
  withKnownLeader(({ server, other, third, client }) => [
    moveClient(client, server),
    [slowDisk(server, 1000), slowDisk(third, 1000), repeat(2, append(client)), wait(12, 30)],
    [reset(server, other), wait(5, 15), flush(server), wait(500)],
    [slowDisk(server, 1), slowDisk(third, 1), wait(1000)],
  ]),
)

/** Makes a server crash halfway through its next truncation, and restarts it. Without a truncation, it keeps running. */
const crashInTruncation = (server: ServerId): Steps => [
  [{ kind: 'crash', server, at: 'truncation' }, wait(700)],
  [restart(server), wait(500)],
]

/** A leader logs proposals alone, and a later epoch discards them. It crashes when it has truncated only some (SYNC-14). */
export const halfTruncatedLeader = withKnownLeader(({ server, other, third, client }) => [
  moveClient(client, server),
  [isolate(server), repeat(between(2, 5), append(client)), wait(15), crash(server, 'none')],
  [reset(server, other), reset(server, third), heal, wait(1000), restart(server)],
  crashInTruncation(server),
])

/** Like `reconnectBeforeCommit`, but the follower crashes while it truncates the proposals that it has acknowledged. */
export const halfTruncatedFollower = withKnownLeader(({ server, other, third, client }) => [
  moveClient(client, server),
  [slowDisk(server, 1000), slowDisk(third, 1000), repeat(between(2, 5), append(client)), wait(12, 30)],
  [reset(server, other), crashInTruncation(other)],
  [slowDisk(server, 1), slowDisk(third, 1), wait(1000)],
])

/** A learner crashes after persisting the initial history, but before persisting `currentEpoch`. */
export const betweenHistoryAndEpoch: Episode = ({ server, other, client }) => [
  moveClient(client, other),
  [crash(server), append(client), wait(1000)],
  // The learner writes its promise, the history and the epoch. The crash usually follows the second write.
  [slowDisk(server, 1000), restart(server), wait(300)],
  [repeat(fc.constantFrom(1, 2, 2, 2, 2, 3), flush(server), wait(20)), crash(server, 'all')],
  [slowDisk(server, 1), restart(server), wait(300)],
]

/**
 * A learner from an old epoch needs a snapshot. While the learner persists its promise, its link to the leader stalls.
 * The connection then breaks after delivering only part of the sync batch.
 */
export const interruptedSnapshot: Episode = ({ server, other, third, client }) => {
  const forOthers = (stepsOf: (peer: number) => Steps): Steps => [other, third].map(stepsOf)
  const breakAtRandomPacket = forOthers((second) => ({ kind: 'reset', first: server, second, partial: true }))
  const breakAfterSnap = [
    heal,
    forOthers((from) => [{ kind: 'arrive', from, to: server, port: 'quorum' }, reset(server, from)]),
  ]
  return [
    // While `server` is down, the others start a new epoch and commit writes. Either of them may lead.
    [wait(1000), crash(server), forOthers((peer) => [crash(peer), restart(peer)]), wait(1500)],
    [repeat(between(8, 30), append(client)), wait(300)],
    // The slow disk leaves time to stall the link before the leader sends the snapshot.
    [slowDisk(server, 300), restart(server), wait(200)],
    [forOthers((from) => cut(from, server, 'quorum')), wait(900)],
    // Break the connection after a random number of the held-back packets, or just after the first.
    either(breakAtRandomPacket, breakAfterSnap, breakAfterSnap),
    [slowDisk(server, 1), heal, wait(300, 2000)],
  ]
}

/** Damages the disk of a server in any way, and restarts the server. */
const damage = (server: ServerId): Steps =>
  either({ kind: 'replaceDisk', server }, objects({ kind: 'replaceDisk', server }, { lost: between(1, 10) }), [
    objects({ kind: 'flip', server }, { where: fc.constantFrom('log', 'snapshot') }),
    crash(server),
    restart(server),
  ])

/** Restarts servers with damaged or empty disks (ELEC-10), and after failed fsyncs (RECV-14). */
export const lostDisks = episodes(
  // A server restarts after a failed fsync and acknowledges the cached records. Then it loses power.
  ({ server, other, third, client }) => [
    [wait(1000), isolate(third), { kind: 'failDisk', server, error: 'EIO' }, repeat(2, append(client)), wait(5, 300)],
    [restart(server), wait(1, 2000), crash(other), crash(server), heal, restart(server), wait(1000), restart(other)],
  ],
  // A server loses a write that a lagging server never had. The only other copy is unavailable for a while.
  ({ server, other, third, client }) => [
    [moveClient(client, other), crash(third), wait(1000), repeat(2, append(client)), wait(5, 300)],
    [either(crash(other), isolate(other)), damage(server), restart(third), wait(1, 3000)],
    [heal, restart(other), wait(1, 2000)],
  ],
  // A server loses data during an election, possibly after it has promised an epoch.
  ({ server, other, third, client }) => [
    [wait(1000), append(client), crash(other), crash(third), restart(other), either([], restart(third))],
    [wait(1, 400), damage(server), restart(third), append(client), wait(1, 1000)],
  ],
  // A server loses all or part of its log. It recovers, and later elections rely on it.
  ({ server, other, third, client, ownRequest }) => [
    [wait(1000), ownRequest],
    damage(server),
    [append(client), wait(1, 1000)],
    [crash(other), restart(other), crash(third), restart(third), wait(2000), append(client)],
    [crash(server), restart(server), wait(2000), append(client)],
  ],
  // A server loses data again while it recovers from disk loss.
  ({ server, ownRequest }) => [
    [{ kind: 'replaceDisk', server }, repeat(2, ownRequest), wait(1, 500)],
    [objects({ kind: 'replaceDisk', server }, { lost: fc.constantFrom(1, 1, 2, 4) }), wait(1, 1000)],
  ],
)

/**
 * Runs rounds in which a majority writes, all voters crash, and up to two lose data. The voters then restart in a
 * random order, so incomplete servers meet lagging candidates and outdated votes (ELEC-10).
 *
 * Half of the schedules begin by emptying a voter's disk, because an incomplete server votes only in a first start.
 */
export const damagedRounds: Workload = (options, length) => {
  const voters = votersOf(options)
  const shuffled = fc.shuffledSubarray([...voters], { minLength: voters.length })
  const flip = (server: ServerId): Steps =>
    objects({ kind: 'flip', server, restorable: true }, { where: fc.constantFrom('log', 'log', 'snapshot') })
  const repair = (server: ServerId): Steps => ({ kind: 'repair', server })
  const emptyDisk = objects({ kind: 'replaceDisk' }, { server: fc.constantFrom(...voters) })
  const rounds = episodes(({ server, other, third, client }) => [
    // `third` usually misses the writes, and sometimes an epoch too.
    [wait(700), either([], crash(third), crash(third), crash(third)), maybe(crash(other), restart(other)), wait(700)],
    [{ kind: 'move', client, server }, wait(300), repeat(between(1, 3), append(client)), waitOneOf(5, 50, 50)],
    [crash(other), crash(third), either(damage(server), flip(server)), crash(server), maybe(flip(other))],
    using(shuffled, (order) => order.map((each) => [restart(each), waitOneOf(1, 30, 600)])),
    [wait(1, 700), voters.map(repair)],
  ])
  return sequence([maybe(emptyDisk), rounds(options, 2 * length)])
}

/** Creates and deletes the same few nodes in quick succession, so that a fuzzy snapshot mixes their versions. */
export const churn = episodes(({ client }) => {
  const op = fc.constantFrom('create', 'create', 'createContainer', 'createEphemeral', 'delete', 'delete', 'setData')
  const action = fc
    .record({ op, path: fc.constantFrom('/a', '/a/c', '/a/c', '/a/c/d') })
    .map(({ op, path }) => (op === 'delete' ? { op, path } : { op, path, value: 1 }))
  const write = objects({ kind: 'request', client }, { action })
  return [wait(500), repeat(between(10, 30), write), maybe(request(client, { op: 'closeSession' }))]
})
