/** A workload in which reconfigurations are interrupted, truncated, completed by a new leader or sent back to back. */
import fc from 'fast-check'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Command, Reconfiguration } from '../../world/command.js'
import { serversOf } from '../../world/options.js'
import { between } from '../combinators.js'
import { fault } from '../commands.js'
import type { Episode, Steps, Workload } from '../episodes.js'
import { append, crash, cut, either, episodes, everyEpisode, heal, isolate, maybe, moveClient } from '../episodes.js'
import { flush, repeat, reset, restart, sequence, slowDisk, slowLink } from '../episodes.js'
import { using, wait, waitOneOf, withKnownLeader } from '../episodes.js'

const change = (client: number, members: Partial<Reconfiguration>): Command => ({
  ...{ kind: 'reconfigure', client, voters: [], observers: [], leaving: [] },
  ...members,
})
const addVoter = (client: number, server: ServerId): Command => change(client, { voters: [server] })
const removeServer = (client: number, server: ServerId): Command => change(client, { leaving: [server] })

/** A new voter joins and an old server then leaves, with requests in between. */
const replaceVoter: Episode = ({ server, joiner, client, ownRequest }) => [
  [wait(1000), addVoter(client, joiner), ownRequest, waitOneOf(30, 300, 1000)],
  [removeServer(client, server), ownRequest, waitOneOf(30, 300, 3000)],
  [append(client), wait(1000)],
]

/** An isolated leader logs a reconfiguration, and rejoins after the other servers have elected a new leader. */
const discardedReconfiguration: Episode = ({ server, other, third, joiner, client }) => [
  [moveClient(client, server), isolate(server)],
  [either(addVoter(client, joiner), removeServer(client, other)), append(client), wait(8, 20)],
  [other, third, joiner].map((peer) => reset(server, peer)),
  [crash(server, 'none'), heal, wait(300, 1500)],
  // The old leader receives SNAP if the new epoch has a write, and TRUNC otherwise.
  [maybe(append(client), wait(300)), restart(server), wait(2000)],
]

/** The leader crashes after its followers log a reconfiguration, but before it sends the commit. */
const crashBeforeCommit: Episode = ({ server, other, third, joiner, client }) => [
  [moveClient(client, server), slowLink(other, server), slowLink(third, server)],
  either(addVoter(client, joiner), change(client, { voters: [joiner], leaving: [server] })),
  [append(client), wait(8, 25), crash(server, 'none'), heal, waitOneOf(300, 3000)],
  [restart(server), wait(1000)],
]

/** The leader is removed under load and is added again shortly afterwards. */
const removeLeader: Episode = ({ server, client, otherClient, ownRequest }) => [
  moveClient(client, server),
  [ownRequest, removeServer(client, server), ownRequest, append(client), wait(1, 1000)],
  [append(otherClient), addVoter(otherClient, server), waitOneOf(30, 1000, 3000)],
]

/** A voter becomes an observer and then a voter again, while still connected in its previous role. */
const swapRoles: Episode = ({ server, other, client }) => [
  [wait(1000), change(client, { observers: [server] }), wait(1, 300)],
  either(addVoter(client, server), change(client, { voters: [server], observers: [other] })),
  [waitOneOf(3, 30, 300), either(crash(server), append(client)), wait(1000)],
  [restart(server), addVoter(client, server), wait(1000)],
]

export const reconfigurations = episodes(
  replaceVoter,
  discardedReconfiguration,
  crashBeforeCommit,
  removeLeader,
  swapRoles,
)

/**
 * Only `third` stores a committed configuration. Its votes do not reach the next leader, which therefore first sees the
 * newer version in FOLLOWERINFO (DISC-8). The other servers stay disconnected, because they would report it earlier.
 */
const learnerWithNewerConfiguration: Episode = ({ server, other, third, joiner, client }) => {
  const separate: Command = { kind: 'partition', group: [server, other, third] }
  return [
    [moveClient(client, other), separate, slowDisk(server, 1000), slowDisk(third, 30)],
    // `other` receives the proposal but not the commit, and the leader stores neither.
    [change(client, { observers: [joiner] }), wait(25), cut(server, other, 'quorum'), wait(300)],
    [reset(server, other), crash(server, 'all'), crash(third), slowDisk(server, 1), slowDisk(third, 1)],
    [heal, separate, cut(third, server, 'election'), cut(third, other, 'election')],
    [restart(third), restart(server), wait(500), heal, wait(1000)],
  ]
}

/** Elects a leader with a stale configuration, while the voters are still known. Then runs `reconfigurations`. */
export const staleConfiguration: Workload = (options, length) =>
  sequence([
    everyEpisode(withKnownLeader(learnerWithNewerConfiguration))(options, 0),
    reconfigurations(options, length / 2),
  ])

/**
 * Sends a random reconfiguration in the middle of a pipeline of writes, while all disks stall. The disks then resume in
 * a random order. The old and the new quorum thus form at different times, and cover several proposals at once.
 */
export const pipelinedReconfigurations: Workload = (options, length) => {
  const servers = serversOf(options)
  const anyChange = fault({ servers: servers.length, clients: 1 }, [['reconfigure', 1]])
  const writes = repeat(between(0, 3), append(0))
  // The first fsync covers one proposal, and the second covers all others.
  const resume = (server: ServerId): Steps => [repeat(2, flush(server)), slowDisk(server, 1), waitOneOf(20, 150)]
  return episodes(() => [
    [wait(1000), servers.map((server) => slowDisk(server, 1000))],
    [writes, anyChange, writes, maybe(anyChange), wait(20)],
    using(fc.shuffledSubarray([...servers], { minLength: servers.length }), (order) => order.map(resume)),
  ])(options, 2 * length)
}
