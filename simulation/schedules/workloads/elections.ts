/** Workloads for leader changes. ../episodes.ts defines their steps. */
import * as fc from 'fast-check'
import type { ServerId } from '../../../src/core/configuration.js'
import { serversOf } from '../../world/options.js'
import { between, objects } from '../combinators.js'
import type { Episode, Steps, Workload } from '../episodes.js'
import { append, crash, cut, either, episodes, flush, heal, isolate, maybe, moveClient } from '../episodes.js'
import { repeat, reset, restart, shutDown, slowDisk, using, wait, waitOneOf, withKnownLeader } from '../episodes.js'

const briefly = waitOneOf(1, 3, 10, 30)
const forElection = waitOneOf(300, 1000, 3000)

/** Crashes or isolates a server shortly after two requests. */
export const frequentElections = episodes(({ anyServer: server, anyRequest }) => [
  repeat(2, anyRequest),
  briefly,
  either(isolate(server), objects({ kind: 'crash', server }, { effect: fc.nat(3) })),
  forElection,
  either(heal, restart(server)),
])

/** Isolates a server and then sends requests. An isolated leader rejoins with an uncommitted tail. */
export const uncommittedTails = episodes(({ anyServer: server, anyRequest }) => [
  forElection,
  isolate(server),
  repeat(3, anyRequest),
  briefly,
  either(crash(server), wait(30)),
  wait(3000),
  heal,
  restart(server),
])

/** Crashes a server and restarts it before its peers detect the failure. */
export const quickRestarts = episodes(({ anyServer: server, anyRequest }) => [
  anyRequest,
  forElection,
  crash(server),
  restart(server),
  briefly,
])

/**
 * While one server is down, the leader is isolated, catches up with its successor, and leads again. The highest id wins
 * an election between equal histories, so the last two voters usually take turns as leader. Needs five voters.
 */
export const returningLeader: Workload = (options, length) => {
  const [leader, successor] = [options.voters, Math.max(1, options.voters - 1)]
  return episodes(({ anyServer: server, anyRequest }) => [
    [wait(1000), crash(server), isolate(leader), maybe(anyRequest)],
    [wait(3000), anyRequest, wait(300), heal],
    [wait(3000), anyRequest, wait(300), crash(successor), restart(server)],
    [wait(3000), restart(successor)],
  ])(options, length)
}

/** An isolated leader logs proposals and crashes. It rejoins during discovery with a longer history than the leader. */
export const followerAhead: Episode = ({ server, other, third, client }) => [
  moveClient(client, server),
  [isolate(server), repeat(2, append(client)), wait(15)],
  // The slow disk of `third` prolongs discovery.
  [reset(server, other), reset(server, third), crash(server, 'none'), slowDisk(third, 1000), heal, wait(300, 900)],
  [restart(server), wait(500), slowDisk(third, 1), flush(third), wait(500)],
]

/** A follower acknowledges proposals that the leader has not synced. Both crash, and the leader loses the proposals. */
export const leaderLosesProposals: Episode = ({ server, other, third, client }) => [
  moveClient(client, server),
  [isolate(third), slowDisk(server, 1000), repeat(2, append(client)), wait(12, 30)],
  [reset(server, third), crash(server, 'all'), crash(other), heal],
  [slowDisk(server, 1), restart(server), wait(1500), append(client), wait(300)],
  [restart(other), wait(500)],
]

/** The leader and its observers promise epochs e and e+1, but its only follower persists neither promise. */
const promiseTwoEpochs: Episode = ({ server, other, third }) => {
  const crashBoth = [crash(server, 'none'), crash(other, 'all')]
  return [
    [crash(third), slowDisk(other, 1000)],
    repeat(2, crashBoth, restart(server), restart(other), wait(900)),
    [crashBoth, slowDisk(other, 1)],
  ]
}

/** The other voters establish epoch e. The former leader and its observers then rejoin with acceptedEpoch e+1. */
export const unusedPromises = withKnownLeader((all) => [
  [promiseTwoEpochs(all), restart(all.other), restart(all.third), wait(1000)],
  [restart(all.server), wait(1000)],
])

/** Like `unusedPromises`, but the former leader rejoins while a slow disk keeps its successor in discovery. */
export const unusedPromisesInDiscovery = withKnownLeader((all) => [
  [promiseTwoEpochs(all), slowDisk(all.third, 1000), restart(all.other), restart(all.third), wait(900)],
  [restart(all.server), wait(500), slowDisk(all.third, 1), flush(all.third), wait(1000)],
])

/**
 * Two servers crash repeatedly, while the slow disk of one loses its promises. Unlike in `unusedPromises`, no leader is
 * fixed beforehand, so that one may be the leader.
 */
export const lostPromises: Episode = (all) => [
  [wait(1000), promiseTwoEpochs(all), restart(all.other), restart(all.third), wait(1000)],
  [restart(all.server), wait(1000)],
]

/** An isolated leader with stalled timers remains leader while the other servers elect a new one. */
export const staleLeader: Episode = ({ server, ownRequest }) => [
  [ownRequest, isolate(server), { kind: 'stallTimers', server, ms: 6000 }, wait(3000, 6000)],
  [ownRequest, heal, wait(1000)],
]

/**
 * The ACKEPOCH of a leader's only follower is delayed. Meanwhile, that follower starts a later epoch with the third
 * server. The ACKEPOCH then arrives, and the first leader starts its obsolete epoch.
 */
export const lateStart: Episode = ({ server, other, third, client }) => {
  // The histories are equal, so the higher id wins the election.
  const [leader, follower] = [Math.max(server, other), Math.min(server, other)]
  return [
    // Elect `leader` without the third server. The slow disk delays the follower's promise, and so its ACKEPOCH.
    [wait(1000), crash(third), crash(leader), crash(follower)],
    [slowDisk(follower, 300), restart(leader), restart(follower), wait(400)],
    // Hold back the ACKEPOCH. The follower then loses the connection, but the leader does not notice.
    [cut(follower, leader, 'quorum'), wait(800)],
    { kind: 'halfOpen', first: follower, second: leader },
    // Hide the leader from the next election, which the other two servers complete.
    cut(leader, follower, 'election'),
    cut(leader, third, 'election'),
    [slowDisk(follower, 1), restart(third), wait(600, 1500)],
    // Deliver the ACKEPOCH, and send a write.
    [heal, append(client), wait(1500)],
  ]
}

/** One process lives through many restarts of its peers, elections and reconnections, and sometimes a long outage. */
export const longLife: Workload = (options, length) =>
  using(between(1, options.voters), (survivor) => {
    const others = serversOf(options).filter((id) => id !== survivor)
    const stop = (server: ServerId): Steps => (server === survivor ? [] : either(shutDown(server), crash(server)))
    const cycles = episodes(
      ({ anyServer: server, anyRequest }) => [
        repeat(2, anyRequest),
        wait(0, 10),
        stop(server),
        wait(100, 500),
        restart(server),
        wait(200),
      ],
      ({ server, other, anyRequest }) => [anyRequest, reset(server, other), wait(300)],
    )
    const outage = [others.map(stop), wait(10_000, 30_000), others.map(restart)]
    return [cycles(options, 3 * length), maybe(outage), cycles(options, 2 * length)]
  })

/**
 * The elected server fails to lead, so its followers must time out and exclude it (LIVE-2, ELEC-15). The highest id
 * wins an election between equal histories.
 */
export const failedLeaders = episodes(({ lastVoter: leader }) => {
  const followers = [Math.max(1, leader - 1), Math.max(1, leader - 2)]
  const all = [leader, ...followers]
  const some = (stepsOf: (follower: ServerId) => Steps): Steps =>
    using(fc.subarray(followers, { minLength: 1 }), (chosen) => chosen.map(stepsOf))
  const fault = either(
    some((follower) => cut(follower, leader, 'quorum')),
    some((follower) => cut(leader, follower, 'quorum')),
    slowDisk(leader, 10_000),
    some((follower) => slowDisk(follower, 10_000)),
    objects({ kind: 'pause', server: leader }, { ms: between(1000, 8000) }),
  )
  return [
    // The fault begins at any stage of the election, the discovery or the synchronization.
    [wait(300), all.map((id) => crash(id)), all.map(restart), wait(0, 40), fault, maybe(wait(0, 3000), fault)],
    [waitOneOf(3000, 7000, 20_000), heal, all.map((server) => ({ kind: 'repair', server }) as const)],
  ]
})
