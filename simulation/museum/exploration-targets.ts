/** The smallest exploration bounds that expose each bug, or the reason why exploration cannot detect it. */
import type { FaultName } from '../bugs/catalogue.js'
import { faults } from '../bugs/catalogue.js'
import { noFault } from '../bugs/fault.js'
import type { Bounds, GivenBounds } from '../exploration/bounds.js'
import { boundsOf } from '../exploration/bounds.js'
import type { Exploration } from '../exploration/explore.js'
import { explore } from '../exploration/explore.js'
import type { Progress } from '../exploration/search.js'
import type { Bug } from './bug.js'
import type { CatalogueId } from './catalogue.js'

export interface Detectable {
  readonly kind: 'Detectable'
  /**
   * The smallest bounds that expose the bug. The bug does not appear with fewer servers, transactions, timeouts,
   * restarts or observers.
   */
  readonly bounds: Bounds
  /** A simpler version of the bug, if the explorer cannot run or reach the version that the simulator uses. */
  readonly fault?: FaultName
  /** The action, statement or message that the violation names. */
  readonly check: string
  /** The length of a shortest counterexample, including the violating step. */
  readonly steps: number
}

export interface Undetectable {
  readonly kind: 'Undetectable'
  readonly reason: string
}

export type ExplorationTarget = Detectable | Undetectable

/**
 * Describes a bug that violates `check` after `steps` steps within the given bounds. `fault` optionally names a simpler
 * version of the bug to inject.
 */
const detectable = (within: GivenBounds, check: string, steps: number, fault?: FaultName): Detectable => ({
  kind: 'Detectable',
  bounds: boundsOf(within),
  check,
  steps,
  ...(fault === undefined ? {} : { fault }),
})

const undetectable = (reason: string): Undetectable => ({ kind: 'Undetectable', reason })

export const explorationTargets: Readonly<Record<CatalogueId, ExplorationTarget>> = {
  'ZK-335': detectable({ servers: 2, timeouts: 1 }, 'startEpoch', 18),
  'ZK-1154': undetectable('the bug needs three servers and a change of leader, which is too large to explore'),
  'ZK-1156': detectable({ servers: 2, transactions: 2, timeouts: 1 }, 'synchronize', 32),
  'ZK-962': detectable({ servers: 3, transactions: 1 }, 'adopt', 29),
  'ZK-790': detectable({ servers: 2, timeouts: 1 }, 'zxid', 14),
  'ZK-1282': detectable({ servers: 2 }, 'ACK of NEWLEADER', 11),
  'ZK-1291': detectable({ servers: 2 }, 'LEADERINFO', 4),
  'ZK-1277': detectable({ servers: 1, transactions: 2 }, 'propose', 5, 'zxid counter overflows after one transaction'),
  'ZK-1319': detectable({ servers: 2, transactions: 1, restarts: 1 }, 'adopt', 28),
  'ZK-1367': undetectable('only the core is explored, and sessions are handled by the service layer'),
  'ZK-1419': detectable({ servers: 2, transactions: 1, timeouts: 1, restarts: 1, elections: 6 }, 'ELEC-3', 38),
  'ZK-1514': undetectable('the bug needs two real elections among three servers, which is too large to explore'),
  'ZK-2959': detectable({ servers: 2, observers: 1 }, 'startEpoch', 8),
  'ZK-1551': detectable({ servers: 1, transactions: 2, observers: 1 }, 'log', 20),
  'ZK-2845': detectable({ servers: 2, transactions: 1, timeouts: 1 }, 'ACKEPOCH', 23),
  'ZK-3911': detectable({ servers: 2 }, 'ACK of NEWLEADER', 11),
  'ZK-4643': detectable({ servers: 2, transactions: 1, restarts: 1 }, 'adopt', 30),
  'ZK-3104': detectable(
    { servers: 3, transactions: 1, window: 0 },
    'adopt',
    29,
    'learner acknowledges NEWLEADER before its snapshot is durable',
  ),
  'ZK-2354': undetectable('the bug needs three servers and a restart, which is too large to explore'),
  'ZK-2846': undetectable('the bug needs three epochs and three transactions, which is too large to explore'),
  'ZK-4925': undetectable('the bug needs two lagging servers and a new leader, which is too large to explore'),
  'promise-answered-early': detectable({ servers: 2 }, 'ACKEPOCH', 6),
  'entry-acknowledged-early': detectable({ servers: 1, transactions: 1 }, 'acknowledge', 4),
  'leader-epoch-not-stored': detectable({ servers: 1 }, 'establish', 2),
  'follower-ahead-ignored': detectable({ servers: 2, timeouts: 1 }, 'startEpoch', 18),
  'commit-without-quorum': detectable({ servers: 2, transactions: 1 }, 'commit', 15),
  'established-without-quorum': detectable({ servers: 2 }, 'establish', 9),
  'discovery-without-quorum': detectable({ servers: 2 }, 'startEpoch', 2),
  'older-epoch-accepted': detectable({ servers: 2, timeouts: 1 }, 'ACKEPOCH', 18),
  'window-ignored': detectable({ servers: 3, transactions: 1, window: 0 }, 'adopt', 29),
  'epoch-promised-twice': detectable({ servers: 2, timeouts: 1 }, 'ACKEPOCH', 18),
  'stale-trunc-obeyed': detectable({ servers: 2, transactions: 1, timeouts: 1 }, 'synchronize', 38),
  'delivered-before-uptodate': detectable({ servers: 2, transactions: 1, timeouts: 1 }, 'deliver', 31),
  'zxid-reused': detectable({ servers: 1, transactions: 2 }, 'proposals', 5),
  'stale-ack-counted': detectable({ servers: 2, transactions: 1, timeouts: 1 }, 'commit', 33),
  'delivery-skipped': detectable({ servers: 1, transactions: 2 }, 'deliveries', 6),
}

/** Explores the target's bounds with its bug. The search ends early if `shouldContinue` returns false. */
export const exploreBug = (
  { variation }: Bug,
  { bounds, fault }: Detectable,
  shouldContinue?: (progress: Progress) => boolean,
): Exploration => explore(bounds, { ...noFault, ...(fault === undefined ? variation : faults[fault]) }, shouldContinue)
