/** Lists the kinds of evidence that reveal each bug in the museum. oracle/README.md summarizes this table. */
import type { ScenarioName } from '../../../oracle/runners/peer/scenarios/scenarios.js'
import type { CatalogueId } from '../../../simulation/museum/catalogue.js'

/** Messages between servers, data directories after a crash, or a live server under `zab conform`. */
export type Evidence = 'wire' | 'disks' | 'live'

/** Ids that start with ZK are Apache ZooKeeper issues. The other bugs are synthetic. */
export const refuted: readonly (readonly [CatalogueId, ...Evidence[]])[] = [
  ['ZK-335', 'wire', 'live'],
  ['ZK-962', 'wire', 'disks', 'live'],
  ['ZK-1154', 'wire', 'disks', 'live'],
  ['ZK-1156', 'wire', 'disks', 'live'],
  ['ZK-1277', 'wire', 'disks', 'live'],
  ['ZK-1282', 'wire', 'live'],
  ['ZK-1291', 'wire', 'live'],
  ['ZK-1319', 'wire', 'disks', 'live'],
  ['ZK-1551', 'disks'],
  ['ZK-2845', 'wire', 'disks', 'live'],
  ['ZK-2959', 'wire', 'live'],
  ['ZK-3104', 'disks', 'live'],
  ['ZK-3911', 'live'],
  ['ZK-4643', 'wire', 'disks', 'live'],
  ['promise-answered-early', 'wire', 'live'],
  ['entry-acknowledged-early', 'wire', 'disks', 'live'],
  ['leader-epoch-not-stored', 'wire', 'disks', 'live'],
  ['follower-ahead-ignored', 'wire', 'disks', 'live'],
  ['commit-without-quorum', 'wire', 'disks', 'live'],
  ['established-without-quorum', 'wire', 'disks', 'live'],
  ['discovery-without-quorum', 'live'],
  ['older-epoch-accepted', 'wire', 'live'],
  ['window-ignored', 'wire', 'disks', 'live'],
  ['epoch-promised-twice', 'wire', 'live'],
]

/**
 * These bugs show up in messages only if a server crashes between two disk writes. That is rare in random runs, so
 * script.test.ts covers them.
 */
export const scriptedBugs: readonly CatalogueId[] = ['ZK-1282', 'ZK-4643']

/** The `zab conform` scenario that detects each bug in a live server. */
export const refutedInScenario: readonly (readonly [CatalogueId, ScenarioName])[] = [
  ['ZK-335', 'later-epoch'],
  ['ZK-962', 'late-learners'],
  ['ZK-1154', 'late-learners'],
  ['ZK-1156', 'truncate-tail'],
  ['ZK-1277', 'late-learners'],
  ['ZK-1282', 'full-disk-epoch'],
  ['ZK-1291', 'full-disk-offer'],
  ['ZK-1319', 'late-learners'],
  ['ZK-2354', 'kill-before-epoch'],
  ['ZK-2845', 'truncate-tail'],
  // In `log-gap-3`, this mutant correctly sends SNAP. test/interop/findings checks that scenario on Apache ZooKeeper.
  ['ZK-2846', 'log-gap-5'],
  ['ZK-2959', 'incomplete-quorum'],
  ['ZK-3104', 'snapshot'],
  ['ZK-3911', 'full-disk-history'],
  ['ZK-4643', 'full-disk-history'],
  ['ZK-4925', 'commit-log-gap'],
  ['promise-answered-early', 'full-disk-promise'],
  ['entry-acknowledged-early', 'full-disk-proposal'],
  ['leader-epoch-not-stored', 'late-learners'],
  ['follower-ahead-ignored', 'longer-log'],
  ['commit-without-quorum', 'incomplete-quorum'],
  ['established-without-quorum', 'incomplete-quorum'],
  ['discovery-without-quorum', 'incomplete-quorum'],
  ['older-epoch-accepted', 'older-epoch'],
  ['window-ignored', 'late-learners'],
]

/** Returns a pair (bug, evidence) for each bug that one of the given kinds of evidence reveals. */
export const refutedBy = <E extends Evidence>(...evidence: readonly E[]): readonly (readonly [CatalogueId, E])[] =>
  refuted.flatMap(([id, ...all]) => evidence.flatMap((each) => (all.includes(each) ? [[id, each] as const] : [])))
