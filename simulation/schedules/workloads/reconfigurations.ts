/** A workload in which reconfigurations are interrupted, truncated, completed by a new leader or sent back to back. */
import * as fc from 'fast-check'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Command, Port, Reconfiguration } from '../../world/command.js'
import { joinersOf, serversOf, votersOf } from '../../world/options.js'
import { between } from '../combinators.js'
import { fault } from '../commands.js'
import type { Episode, Steps, Workload } from '../episodes.js'
import { append, crash, cut, either, episodes, heal, isolate, maybe, moveClient } from '../episodes.js'
import { flush, repeat, reset, restart, sequence, slowDisk, slowLink } from '../episodes.js'
import { using, wait, waitOneOf, withKnownLeader } from '../episodes.js'

const change = (client: number, members: Partial<Reconfiguration>): Command => ({
  ...{ kind: 'reconfigure', client, voters: [], observers: [], leaving: [] },
  ...members,
})
export const addVoter = (client: number, server: ServerId): Command => change(client, { voters: [server] })
export const removeServer = (client: number, server: ServerId): Command => change(client, { leaving: [server] })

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
  either(addVoter(client, joiner), removeServer(client, server), removeServer(client, other)),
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

/** An operator adds a server that is down or still synchronizing, or removes a voter that the quorum needs. */
const prematureChange: Episode = ({ server, other, joiner, client }) => [
  moveClient(client, server),
  either(
    [crash(joiner), maybe(restart(joiner)), wait(1, 40), addVoter(client, joiner)],
    [crash(other), wait(30), removeServer(client, server)],
  ),
  [wait(300), restart(joiner), restart(other), wait(1000)],
]

/** Stops a voter before it logs an addition. The leader refuses the addition if it has noticed that (RECFG-2). */
const missAddition = (voter: ServerId, addition: Command): Steps => [
  either(isolate(voter), isolate(voter), [crash(voter), wait(30)]),
  [addition, wait(300), crash(voter), heal],
]

/** A voter misses two changes, and then takes part in an election among voters that it does not all know (RECFG-7). */
const missedChanges: Episode = ({ server, other, third, joiner, client }) => [
  [moveClient(client, server), missAddition(third, addVoter(client, joiner))],
  [removeServer(client, other), waitOneOf(8, 300), crash(server), restart(third), wait(1000)],
  [restart(server), wait(1000), addVoter(client, other), wait(300)],
]

export const reconfigurations = episodes(
  prematureChange,
  missedChanges,
  replaceVoter,
  discardedReconfiguration,
  crashBeforeCommit,
  removeLeader,
  swapRoles,
)

/** A voter misses an addition, and perhaps a removal, and stays down. */
const laggingVoter: Episode = ({ server, other, third, joiner, client }) => [
  [moveClient(client, server), missAddition(third, addVoter(client, joiner))],
  [maybe(removeServer(client, other)), waitOneOf(8, 300)],
]

/** Only the leader logs a change. It restarts, and crashes again while its vote spreads. */
const abandonedHint: Episode = ({ server, other, third, joiner, client }) => [
  [moveClient(client, server), isolate(server)],
  [either(addVoter(client, joiner), removeServer(client, third)), wait(100)],
  [[server, other, third, joiner].map((id) => crash(id)), heal],
  [restart(server), restart(third), wait(30), crash(server)],
  [restart(other), wait(150, 400), crash(third)],
]

/** Ends while the servers have different configurations, so that a lasting fault meets them in that state (RECFG-7). */
export const unfinishedReconfiguration: Workload = (options, length) =>
  sequence([
    maybe(reconfigurations(options, length / 3)),
    episodes(laggingVoter, withKnownLeader(abandonedHint))(options, 1),
  ])

/**
 * Delays the founders' first election or first commit. Joiners start before that, during it, or after some
 * reconfigurations, and may then be partitioned from the founders (RECFG-9, RECFG-10).
 */
export const staggeredJoiners: Workload = (options, length) => {
  const [founders, joiners] = [votersOf(options), joinersOf(options)]
  const separateFounders = (port: Port): Steps => founders.map((from) => founders.map((to) => cut(from, to, port)))
  const startSome = joiners.map((id) => maybe(restart(id), wait(1, 30)))
  return sequence([
    maybe(joiners.map((id) => crash(id))),
    either(
      separateFounders('election'),
      separateFounders('quorum'),
      founders.map((id) => slowDisk(id, 30)),
    ),
    [startSome, waitOneOf(30, 300, 1000), heal, startSome, wait(1, 300)],
    maybe(
      { kind: 'partition', group: joiners },
      joiners.map((id) => [crash(id), restart(id)]),
      wait(1000),
      heal,
    ),
    founders.map((id) => slowDisk(id, 1)),
    [reconfigurations(options, length / 3), joiners.map(restart), reconfigurations(options, length / 3)],
  ])
}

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
