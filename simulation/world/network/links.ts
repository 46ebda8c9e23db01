/** The connectivity and latency of the directed links between servers. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Command, Port } from '../command.js'
import type { Random } from '../random.js'

export interface Links {
  /** Blocks the link on one port, or on both by default. */
  readonly cut: (from: ServerId, to: ServerId, port?: Port) => void
  readonly isCut: (from: ServerId, to: ServerId, port: Port) => boolean
  /** Sets the link's latency multiplier. */
  readonly slow: (from: ServerId, to: ServerId, factor: number) => void
  /** Draws a random latency for one message. */
  readonly delayMs: (from: ServerId, to: ServerId) => number
  /** Ends the faults of one link. */
  readonly repair: (from: ServerId, to: ServerId) => void
  readonly heal: () => void
  readonly hasFaults: () => boolean
}

const MIN_DELAY_MS = 1
/** Longest delay of a healthy link. */
export const MAX_DELAY_MS = 5

/** Packs a directed link into one number. Server ids are below 1024. */
export const linkKey = (from: ServerId, to: ServerId): number => from * 1024 + to

/** Creates a fully connected set of healthy links. */
export const makeLinks = (random: Random): Links => {
  const cuts: Readonly<Record<Port, Set<number>>> = { election: new Set(), quorum: new Set() }
  const factors = new Map<number, number>()
  return {
    cut: (from, to, port) => {
      for (const each of port === undefined ? (['election', 'quorum'] as const) : [port])
        cuts[each].add(linkKey(from, to))
    },
    isCut: (from, to, port) => cuts[port].size > 0 && cuts[port].has(linkKey(from, to)),
    slow: (from, to, factor) => {
      // Normal speed is not a fault, so `hasFaults` must not count it.
      if (factor === 1) factors.delete(linkKey(from, to))
      else factors.set(linkKey(from, to), factor)
    },
    delayMs: (from, to) => {
      const usual = random.between(MIN_DELAY_MS, MAX_DELAY_MS)
      return factors.size === 0 ? usual : usual * (factors.get(linkKey(from, to)) ?? 1)
    },
    repair: (from, to) => {
      for (const faults of [cuts.election, cuts.quorum, factors]) faults.delete(linkKey(from, to))
    },
    heal: () => {
      cuts.election.clear()
      cuts.quorum.clear()
      factors.clear()
    },
    hasFaults: () => cuts.election.size + cuts.quorum.size + factors.size > 0,
  }
}

/** Returns whether traffic between two servers is blocked, for each direction and port. */
export const cutsBetween = (links: Pick<Links, 'isCut'>, first: ServerId, second: ServerId): readonly boolean[] => [
  links.isCut(first, second, 'quorum'),
  links.isCut(second, first, 'quorum'),
  links.isCut(first, second, 'election'),
  links.isCut(second, first, 'election'),
]

type LinkFault = Extract<Command, { readonly kind: 'cut' | 'isolate' | 'partition' | 'slowLink' }>

/** Cuts or slows the links that the command names. */
export const impair = (links: Links, servers: readonly ServerId[], command: LinkFault): void => {
  switch (command.kind) {
    case 'cut':
      return links.cut(command.from, command.to, command.port)
    case 'slowLink':
      return links.slow(command.from, command.to, command.factor)
    case 'isolate':
      for (const other of servers.filter((each) => each !== command.server)) {
        if (command.direction !== 'in') links.cut(command.server, other)
        if (command.direction !== 'out') links.cut(other, command.server)
      }
      return
    case 'partition':
      for (const from of servers)
        for (const to of servers) if (command.group.includes(from) !== command.group.includes(to)) links.cut(from, to)
  }
}
