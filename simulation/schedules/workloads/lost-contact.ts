/**
 * A workload in which a server keeps answering its clients after it has lost contact with the quorum. Locks (SESS-7),
 * syncs (READ-2) and resumed sessions (SESS-8) are at risk only then. The waits follow the world's timeouts.
 *
 * In each episode, `server` is the leader, and `other` and `third` are its followers.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Command } from '../../world/command.js'
import { MAX_DELAY_MS } from '../../world/network/links.js'
import type { WorldOptions } from '../../world/options.js'
import { isReconfigurable, serversOf, votersOf, worldTimingOf } from '../../world/options.js'
import { between } from '../combinators.js'
import type { Episode, Participants, Steps, Workload } from '../episodes.js'
import { append, crash, cut, either, episodes, heal, isolate, maybe, moveClient, repeat, request } from '../episodes.js'
import { reset, restart, sequence, slowDisk, using, wait, withKnownLeader } from '../episodes.js'
import { addVoter, removeServer } from './reconfigurations.js'

interface Setting extends Participants {
  readonly options: WorldOptions
  readonly tickMs: number
  readonly syncLimitMs: number
}

const move = (client: number, server: ServerId): Command => ({ kind: 'move', client, server })
const read = (client: number): Command => request(client, { op: 'getChildren', path: '/' })
const syncAndRead = (client: number): Steps => [request(client, { op: 'sync' }), read(client)]

/**
 * Takes a lock through `lockServer`, with a session that begins there. A leader keeps an inherited session for a while
 * anyway, and a non-member resumes no session of another server.
 */
const lock = ({ client, server }: Setting, lockServer: ServerId): Steps => [
  [
    move(client, server),
    wait(150),
    request(client, { op: 'closeSession' }),
    wait(20),
    move(client, lockServer),
    wait(150),
  ],
  [request(client, { op: 'createEphemeral', path: `/lock${client}`, value: 0 }), append(client), wait(30, 300)],
]

/** Waits for any part of a lease and the longest session. */
const outlast = ({ syncLimitMs, tickMs }: Setting): Steps => wait(syncLimitMs, syncLimitMs + 20 * tickMs)

/** Ends the faults, and waits until a deposed leader has given up. */
const recover = ({ syncLimitMs }: Setting): Steps => [heal, wait(syncLimitMs)]

/**
 * The followers see their connections break, so they elect a successor at once. The leader and the other learners see
 * nothing, and keep their leases.
 */
const depose = ({ options, server }: Setting): Steps => {
  const followers = votersOf(options).filter((id) => id !== server)
  return [
    followers.map((first) => [cut(server, first, 'election'), { kind: 'halfOpen', first, second: server }] as const),
    // A partition would also hold back the news of the broken connections.
    [wait(MAX_DELAY_MS), { kind: 'partition', group: followers }, wait(240, 280)],
  ]
}

/** Picks the leader, or the server with the highest id, which is no voter if the world has such servers. */
const onLeadersSide = ({ options, server }: Setting, stepsAt: (lockServer: ServerId) => Steps): Steps =>
  either(stepsAt(server), stepsAt(serversOf(options).length))

/** A client syncs and reads beside a deposed leader, while another client writes through its successor. */
const syncBesideDeposedLeader = (setting: Setting): Steps => {
  const { client, options, other, otherClient } = setting
  return [
    onLeadersSide(setting, (lockServer) => lock(setting, lockServer)),
    isReconfigurable(options) ? maybe(reconfigure(setting), wait(1, 10)) : [],
    [depose(setting), move(otherClient, other), wait(110)],
    repeat(3, append(otherClient), wait(20, 40), syncAndRead(client)),
    [maybe(outlast(setting)), recover(setting)],
  ]
}

/** A client leaves a write in flight at the successor, and resumes its session beside the deposed leader. */
const resumeBesideDeposedLeader = (setting: Setting): Steps => {
  const { client, other, third } = setting
  const setDisks = (factor: number): Steps => [slowDisk(other, factor), slowDisk(third, factor)]
  return [
    [moveClient(client, setting.server), depose(setting), setDisks(100)],
    [move(client, other), append(client), wait(110)],
    [
      onLeadersSide(setting, (lockServer) => move(client, lockServer)),
      read(client),
      wait(300),
      setDisks(1),
      recover(setting),
    ],
  ]
}

/** The followers restart while the leader's side keeps its leases. They may get other timeouts, and forget all but their disks. */
const restartBesideDeposedLeader = (setting: Setting): Steps => {
  const followers = votersOf(setting.options).filter((id) => id !== setting.server)
  return [
    onLeadersSide(setting, (lockServer) => lock(setting, lockServer)),
    [{ kind: 'partition', group: followers }, followers.map((id) => crash(id)), followers.map(restart)],
    // A second epoch begins before the leases of the first have lapsed.
    maybe(
      wait(300),
      followers.map((id) => crash(id)),
      followers.map(restart),
    ),
    [outlast(setting), recover(setting)],
  ]
}

/** The holder's server stops reporting. It may first pause, and then answer the PINGs that have waited. */
const loseLearner = (setting: Setting): Steps => {
  const { other, server, syncLimitMs } = setting
  return [
    lock(setting, other),
    maybe(using(between(1, syncLimitMs), (ms) => [{ kind: 'pause', server: other, ms }, wait(ms, ms + 20)])),
    [either(isolate(other), cut(other, server, 'quorum')), outlast(setting), recover(setting)],
  ]
}

/** The leases end, but every server keeps its role, because no timer fires. The outage must cost no session (SESS-7.6). */
const outliveLeases = (setting: Setting): Steps => {
  const { anyServer, client, options, otherClient, syncLimitMs, tickMs } = setting
  return using(between(syncLimitMs - tickMs, syncLimitMs + 2 * tickMs), (ms) => [
    [lock(setting, anyServer), serversOf(options).map((server) => ({ kind: 'stallTimers', server, ms }) as const)],
    [wait(ms - 10), read(client), read(otherClient), wait(2 * tickMs)],
  ])
}

/** An abandoned attempt to resume a session reaches the leader after the client has resumed it elsewhere. */
const resumeLate = (setting: Setting): Steps => {
  const { client, other, server, third } = setting
  return [
    [lock(setting, third), cut(other, server, 'quorum'), move(client, other), wait(110)],
    [either(move(client, third), move(client, server)), wait(110, 300), heal, outlast(setting)],
  ]
}

/** The holder's server is no member, so the leader forgets it when a follower reconnects. It then returns. */
const forgetNonMember = (setting: Setting): Steps => {
  const { joiner, other, server, syncLimitMs, tickMs } = setting
  return [
    // The other direction stays open, so that the leader sees the reset.
    [
      lock(setting, joiner),
      { kind: 'isolate', server: joiner, direction: 'in' },
      wait(syncLimitMs - tickMs, syncLimitMs),
    ],
    [reset(joiner, server), wait(10), reset(other, server), wait(150), heal, outlast(setting)],
  ]
}

const reconfigure = ({ joiner, other, otherClient, server }: Setting): Steps =>
  either(addVoter(otherClient, joiner), removeServer(otherClient, other), removeServer(otherClient, server))

/** Syncs wait while the quorum that must confirm them changes. Slow disks keep the reconfiguration pending. */
const syncDuringReconfiguration = (setting: Setting): Steps => {
  const { anyServer, client, options, otherClient } = setting
  return [
    [moveClient(client, anyServer), serversOf(options).map((id) => maybe(slowDisk(id, 10))), reconfigure(setting)],
    repeat(6, syncAndRead(client), maybe(append(otherClient)), wait(1, 20)),
    [serversOf(options).map((id) => slowDisk(id, 1)), wait(300)],
  ]
}

type TimedEpisode = (setting: Setting) => Steps

const workloadOf =
  (choicesOf: (options: WorldOptions) => readonly TimedEpisode[]): Workload =>
  (options, length) => {
    const { syncLimit, tickTimeMs: tickMs } = worldTimingOf(options)
    const episodeOf = (episode: TimedEpisode): Episode =>
      withKnownLeader((participants) => episode({ ...participants, options, tickMs, syncLimitMs: syncLimit * tickMs }))
    return episodes(...choicesOf(options).map(episodeOf))(options, length)
  }

/** Clients sync and resume their sessions beside a deposed leader. */
export const deposedLeader = workloadOf(() => [syncBesideDeposedLeader, resumeBesideDeposedLeader])

/** A holder's server has other timeouts than the leader that may expire its session. */
export const otherTerms = workloadOf(() => [restartBesideDeposedLeader, loseLearner])

/** An episode that is listed twice is taken more often. */
const inAnyWorld = workloadOf(() => [
  syncBesideDeposedLeader,
  syncBesideDeposedLeader,
  resumeBesideDeposedLeader,
  loseLearner,
  loseLearner,
  resumeLate,
  outliveLeases,
])

const withJoiners = workloadOf(() => [forgetNonMember, syncDuringReconfiguration])

/**
 * Mixes all episodes that suit the world. Few worlds are reconfigurable, so each of those gets one of their own
 * episodes. It comes last, because the others assume the first members.
 */
export const lostContact: Workload = (options, length) =>
  isReconfigurable(options)
    ? sequence([inAnyWorld(options, length), withJoiners(options, 1)])
    : inAnyWorld(options, length)
