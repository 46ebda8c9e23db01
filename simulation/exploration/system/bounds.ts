/** The bounds that make the state space finite. */
import { MAX_BOUND } from '../engine/budget.js'

export interface Bounds {
  /** Number of voters. Their ids start at 1. */
  readonly servers: number
  /** Number of observers (default 0). Their ids follow those of the voters. */
  readonly observers?: number
  /**
   * Number of servers outside the initial configuration. They have the highest ids and start as non-voting followers
   * (RECFG-10).
   */
  readonly joiners?: number
  /** Maximum number of submitted transactions. */
  readonly transactions: number
  /** Maximum total number of dropped connections and of timeouts that make a server leave its role. */
  readonly timeouts: number
  /** Maximum number of restarts. Each crash loses an arbitrary suffix of the unsynced writes. */
  readonly restarts: number
  /**
   * The servers whose disks may be damaged or wiped at a restart (ELEC-10). If set, the model checks only that
   * delivered transactions survive (ledger.ts). The election oracle then stands for arbitrarily stale votes.
   */
  readonly damaged?: readonly number[]
  /** Maximum total number of attempts to lead. */
  readonly leaderships: number
  /**
   * Maximum total number of times that servers enter LOOKING, including at startup. If set, the model runs the core's
   * real election (fast-election.ts) instead of the abstract one (oracle.ts).
   */
  readonly elections?: number
  /**
   * Maximum number of servers that stop forever. If set, the model runs the real election with real deadlines
   * (timed.ts), and checks progress instead of safety. It then ignores `leaderships` and `elections`.
   */
  readonly stops?: number
  /** Maximum number of proposed reconfigurations (default 0). */
  readonly reconfigurations?: number
  /**
   * The voter sets that leaders may propose. Sets that differ only by swapping interchangeable servers are included
   * automatically. Defaults to all non-empty sets.
   */
  readonly reconfigureTo?: readonly (readonly number[])[]
  /**
   * Number of committed entries that a server keeps in memory to synchronize learners. Defaults to the core's limit.
   */
  readonly window?: number
}

/**
 * Returns bounds for the abstract election (oracle.ts). They allow one initial leader, plus one per failure and per
 * reconfiguration. A reconfiguration counts because it may remove the leader.
 */
export const boundsOf = ({
  servers,
  joiners = 0,
  transactions,
  timeouts,
  restarts,
  reconfigurations = 0,
}: Omit<Bounds, 'leaderships'>): Bounds => ({
  servers,
  ...(joiners === 0 ? {} : { joiners }),
  transactions,
  timeouts,
  restarts,
  leaderships: 1 + timeouts + restarts + reconfigurations,
  ...(reconfigurations === 0 ? {} : { reconfigurations }),
})

/**
 * Returns bounds for fast leader election. By default, every server can enter LOOKING at startup and after each
 * failure. `leaderships` is lower than `elections`, because some servers that enter LOOKING become followers.
 */
export const fastBoundsOf = (
  { servers, observers = 0, transactions, timeouts, restarts }: Omit<Bounds, 'leaderships' | 'elections'>,
  elections = Math.min(MAX_BOUND, (servers + observers) * (1 + timeouts + restarts)),
): Bounds => ({
  servers,
  ...(observers === 0 ? {} : { observers }),
  transactions,
  timeouts,
  restarts,
  // A leader needs a majority, so at least ⌊servers / 2⌋ of the servers that enter LOOKING follow instead.
  leaderships: elections - Math.floor(servers / 2),
  elections,
})

/** Returns the ids of the initial voters. */
export const votersOf = ({ servers }: Bounds): readonly number[] =>
  Array.from({ length: servers }, (_, index) => index + 1)

/** Returns the ids in the initial configuration: voters, then observers. */
export const membersOf = ({ servers, observers = 0 }: Bounds): readonly number[] =>
  Array.from({ length: servers + observers }, (_, index) => index + 1)

/** Returns all server ids: voters, then observers, then joiners. */
export const serversOf = ({ servers, observers = 0, joiners = 0 }: Bounds): readonly number[] =>
  Array.from({ length: servers + observers + joiners }, (_, index) => index + 1)

/** Returns true if the bounds allow reconfiguration (RECFG-1 to RECFG-10). */
export const hasReconfigurations = ({ reconfigurations = 0 }: Bounds): boolean => reconfigurations > 0

/** What the explorer checks each transition against: spec/protocol, spec/zab.ts, ledger.ts or progress.ts. */
export type CheckedSystem = 'protocol' | 'abstract' | 'ledger' | 'progress'

/**
 * Returns the most precise system that covers the bounds. The protocol has fixed quorums, and omits the incomplete
 * servers that support a leader (ELEC-10.3).
 */
export const systemFor = (bounds: Bounds): CheckedSystem => {
  if (bounds.stops !== undefined) return 'progress'
  if (bounds.damaged !== undefined) return 'ledger'
  return hasReconfigurations(bounds) ? 'abstract' : 'protocol'
}

/** Formats bounds, for example "2 servers, 1 transaction, no timeouts and 1 restart". */
export const showBounds = ({ servers, observers = 0, transactions, timeouts, restarts }: Bounds): string => {
  const parts = [
    count(servers, 'server'),
    ...(observers === 0 ? [] : [count(observers, 'observer')]),
    count(transactions, 'transaction'),
    count(timeouts, 'timeout'),
    count(restarts, 'restart'),
  ]
  return `${parts.slice(0, -1).join(', ')} and ${parts.at(-1) ?? ''}`
}

const count = (number: number, what: string): string =>
  `${number === 0 ? 'no' : number} ${number === 1 ? what : `${what}s`}`
