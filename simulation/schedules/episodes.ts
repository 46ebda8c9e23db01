/**
 * Builds workloads from episodes, in which nested arrays only group the commands. An episode is a short command
 * sequence with random participants and delays. It steers the ensemble into a situation that independent random
 * commands rarely reach.
 */
import * as fc from 'fast-check'
import type { ServerId } from '../../src/core/configuration.js'
import type { ClientAction, Command, Loss, Port } from '../world/command.js'
import { faultNames } from '../world/faults.js'
import type { WorldOptions } from '../world/options.js'
import { isReconfigurable, serversOf } from '../world/options.js'
import { between, objects, weighted } from './combinators.js'
import { action, command, swarm } from './commands.js'

/** A command of either level of simulation. */
interface Tagged {
  readonly kind: string
}

type Commands<C = Command> = fc.Arbitrary<readonly C[]>

/** Generates commands for a world. A workload of variable length generates at least `length`. */
export type Workload = (options: WorldOptions, length: number) => Commands

/** Generates exactly `length` independent commands, with a random subset of the world's faults. */
export const randomCommands: Workload = (options, length) => {
  const { clients, faults = faultNames } = options
  const shape = { servers: serversOf(options).length, clients }
  return swarm(faults.filter((name) => name !== 'reconfigure' || isReconfigurable(options))).chain((mix) =>
    fc.array(command(shape, mix), { minLength: length, maxLength: length }),
  )
}

/** The participants of an episode. */
export interface Participants {
  /** Three servers, which differ if the ensemble is large enough. They are usually voters. */
  readonly server: ServerId
  readonly other: ServerId
  readonly third: ServerId
  /** A voter or observer, chosen uniformly. */
  readonly anyServer: ServerId
  /** The voter with the highest id in the initial configuration. */
  readonly lastVoter: ServerId
  /** The server with the highest id. If some servers start outside the initial configuration, this is one of them. */
  readonly joiner: ServerId
  /** Two clients, which differ unless the world has only one. */
  readonly client: number
  readonly otherClient: number
  /** A random request from `client`. */
  readonly ownRequest: Steps
  /** A random request from any client. */
  readonly anyRequest: Steps
}

/** A command, an arbitrary for commands, or a list of both. */
export type Steps<C extends Tagged = Command> = C | fc.Arbitrary<C | readonly C[]> | readonly Steps<C>[]

export type Episode = (participants: Participants) => Steps

/** Returns a workload that concatenates random episodes until it has enough commands. */
export const episodes =
  (...choices: readonly Episode[]): Workload =>
  (options, length) => {
    const episode = using(fc.tuple(fc.constantFrom(...choices), participantsOf(options)), ([chosen, participants]) =>
      chosen(participants),
    )
    const extend = (commands: readonly Command[]): Commands =>
      commands.length >= length ? fc.constant(commands) : episode.chain((more) => extend([...commands, ...more]))
    return extend([])
  }

/** Returns a workload that runs each episode once, in a random order, so that one run reaches all their cases. */
export const everyEpisode =
  (...all: readonly Episode[]): Workload =>
  (options) =>
    using(fc.shuffledSubarray([...all], { minLength: all.length }), (shuffled) =>
      shuffled.map((episode) => using(participantsOf(options), episode)),
    )

/**
 * Makes `server` the leader before the episode starts, and `other` its successor. The last three voters restart with
 * equal histories, so the highest id wins the election.
 */
export const withKnownLeader =
  (episode: Episode): Episode =>
  (participants) => {
    const server = participants.lastVoter
    const [other, third] = [Math.max(1, server - 1), Math.max(1, server - 2)]
    const ids = [server, other, third]
    return [
      [wait(1000), ids.map((id) => crash(id)), ids.map(restart), wait(500)],
      episode({ ...participants, server, other, third }),
    ]
  }

/**
 * Generates the servers and clients of an episode. The three servers are neighbours in a ring of ids, in either
 * direction. The ring (`pool`) usually contains only the voters.
 */
const participantsOf = (options: WorldOptions): fc.Arbitrary<Participants> => {
  const { voters, clients } = options
  const servers = serversOf(options).length
  const anyClient = fc.nat(Math.max(0, clients - 1))
  return fc
    .record({
      pool: weighted([3, fc.constant(voters)], [1, fc.constant(servers)]),
      first: fc.nat(),
      direction: fc.constantFrom(1, -1),
      anyServer: between(1, servers),
      client: anyClient,
    })
    .map(({ pool, first, direction, anyServer, client }) => {
      // Adding `pool` keeps the step positive when the direction is -1. Server ids start at 1.
      const nth = (n: number): ServerId => ((first + n * (pool + direction)) % pool) + 1
      return {
        ...{ server: nth(0), other: nth(1), third: nth(2), anyServer, lastVoter: voters, joiner: servers },
        ...{ client, otherClient: (client + 1) % clients },
        ownRequest: objects({ kind: 'request', client }, { action }),
        anyRequest: objects({ kind: 'request' }, { client: anyClient, action }),
      }
    })
}

// --- combining steps

/** Generates the commands of the steps, in order. */
export const sequence = <C extends Tagged = Command>(steps: NoInfer<Steps<C>>): Commands<C> => {
  // Only a command has `kind`, and only an arbitrary has `generate`. Anything else is a list.
  if ('kind' in steps) return fc.constant([steps])
  if ('generate' in steps) return steps.map((drawn) => ('kind' in drawn ? [drawn] : drawn))
  return fc.tuple(...steps.map(sequence<C>)).map((parts) => parts.flat())
}

/** Draws a value that several steps share. */
export const using = <A>(arbitrary: fc.Arbitrary<A>, stepsOf: (value: A) => Steps): Commands =>
  arbitrary.chain((value) => sequence(stepsOf(value)))

/** Picks one of the alternatives. */
export const either = (...alternatives: readonly Steps[]): Commands => fc.oneof(...alternatives.map(sequence))

/** Includes the steps half of the time. */
export const maybe = (...steps: readonly Steps[]): Commands => either(steps, [])

/** Repeats the steps, with new random values each time. */
export const repeat = (count: number | fc.Arbitrary<number>, ...steps: readonly Steps[]): Steps =>
  typeof count === 'number' ? Array.from({ length: count }, () => steps) : using(count, (n) => repeat(n, ...steps))

// --- common steps

/** Waits for `ms` milliseconds, or for a random time from `ms` to `maximumMs`. */
export const wait = (ms: number, maximumMs = ms): Steps => objects({ kind: 'advance' }, { ms: between(ms, maximumMs) })
/** Waits for one of the given times. */
export const waitOneOf = (...timesMs: readonly number[]): Steps => either(...timesMs.map((ms) => wait(ms)))
/** Crashes a server. By default, a random prefix of its unsynced writes survives. */
export const crash = (server: ServerId, loss?: Loss): Command => ({ kind: 'crash', server, ...(loss && { loss }) })
export const shutDown = (server: ServerId): Command => ({ kind: 'shutDown', server })
export const restart = (server: ServerId): Command => ({ kind: 'restart', server })
/** Cuts all links of a server. */
export const isolate = (server: ServerId): Command => ({ kind: 'isolate', server })
/** Holds back the traffic in one direction on one port, until `heal`. */
export const cut = (from: ServerId, to: ServerId, port: Port): Command => ({ kind: 'cut', from, to, port })
/** Multiplies the fsync latency of a server. */
export const slowDisk = (server: ServerId, factor: number): Command => ({ kind: 'slowDisk', server, factor })
/** Completes the fsync in progress, however slow the disk is. */
export const flush = (server: ServerId): Command => ({ kind: 'flush', server })
/** Makes one direction of a link 20 times slower. */
export const slowLink = (from: ServerId, to: ServerId): Command => ({ kind: 'slowLink', from, to, factor: 20 })
/** Resets the connections between two servers, which drops the messages in flight. */
export const reset = (first: ServerId, second: ServerId): Command => ({ kind: 'reset', first, second })
export const heal: Command = { kind: 'heal' }
export const request = (client: number, sent: ClientAction): Command => ({ kind: 'request', client, action: sent })
/** Sends a write that always produces a transaction. */
export const append = (client: number): Command =>
  request(client, { op: 'createSequential', path: '/c', value: client })
/** Moves a client to a server, and allows time for it to connect. */
export const moveClient = (client: number, server: ServerId): Steps => [
  wait(1000),
  { kind: 'move', client, server },
  wait(300),
]
