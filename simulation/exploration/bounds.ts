/** The bounds that make the state space finite. */
import type { ServerId } from '../../src/core/configuration.js'
import { pluralize } from '../../src/text/quantities.js'

/** The specification's tables have room for every epoch that the bounds allow, so more elections make each step slow. */
export const MAX_ELECTIONS = 15

export interface Bounds {
  /** The number of voters. Their ids start at 1. */
  readonly servers: number
  /** The number of observers. Their ids follow those of the voters. */
  readonly observers: number
  /** The maximum number of submitted transactions. */
  readonly transactions: number
  /** The maximum total number of dropped connections, and of timeouts that make a server leave its role. */
  readonly timeouts: number
  /** The maximum total number of crashes. The server restarts at once. */
  readonly restarts: number
  /** The maximum total number of attempts to lead, and therefore of epochs. */
  readonly leaderships: number
  /**
   * The maximum total number of times that servers enter LOOKING, including at startup. With this bound, the servers
   * run the real election. Without it, the election oracle chooses their leaders (setup.ts).
   */
  readonly elections?: number
  /** The number of committed entries that a server keeps in memory for its learners. Defaults to the core's limit. */
  readonly window?: number
}

export type GivenBounds = Pick<Bounds, 'servers'> & Partial<Bounds>

/** Completes the bounds. An omitted count is zero, and `leaderships` allows for a new leader after each fault. */
export const boundsOf = (given: GivenBounds): Bounds => {
  const { servers, observers = 0, transactions = 0, timeouts = 0, restarts = 0, ...others } = given
  const { elections } = others
  // A real election needs a majority, so at least ⌊servers / 2⌋ of the servers that enter LOOKING follow.
  const leaderships = elections === undefined ? 1 + timeouts + restarts : elections - Math.floor(servers / 2)
  return { servers, observers, transactions, timeouts, restarts, leaderships, ...others }
}

/** Returns the ids of all servers: the voters, and then the observers. */
export const serversOf = ({ servers, observers }: Bounds): readonly ServerId[] =>
  Array.from({ length: servers + observers }, (_, index) => index + 1)

export const votersOf = (bounds: Bounds): readonly ServerId[] => serversOf(bounds).slice(0, bounds.servers)

/** Formats bounds, for example "2 servers, 1 transaction, no timeouts and 1 restart". */
export const showBounds = ({ servers, observers, transactions, timeouts, restarts }: Bounds): string => {
  const members = [count(servers, 'server'), ...(observers === 0 ? [] : [count(observers, 'observer')])]
  const parts = [...members, count(transactions, 'transaction'), count(timeouts, 'timeout')]
  return `${parts.join(', ')} and ${count(restarts, 'restart')}`
}

const count = (number: number, noun: string): string => (number === 0 ? `no ${noun}s` : pluralize(number, noun))
