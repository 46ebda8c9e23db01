/**
 * Coverage probes: situations in which bugs are known to occur. The fuzzer reports the probes that it never reached.
 * A situation that is one branch of the code needs no probe, because the corpus is chosen by branches.
 */
import { syncSituations } from '../../checks/sync-situations.js'

export const probes = {
  // broadcast
  commit: 'a commit',
  twoInFlight: 'two proposals in flight',
  pipeline: 'a pipeline of five proposals or more',
  committedByOthers: 'a proposal commits before it is durable on the leader',
  deliveredBeforeSync: 'a follower delivers a transaction before its own copy is durable',
  thirdEpoch: 'a commit in a third epoch or later',
  // leadership
  uncommittedTail: 'leader change with an uncommitted tail',
  twoLeaders: 'an old and a new leader are active at the same time',
  leaderCrash: 'an established leader crashes',
  prospectiveCrash: 'a leader crashes before it is established',
  // election and discovery
  threeRounds: 'a server goes through three rounds of election before it serves',
  // synchronization
  snapUnderLoad: 'SNAP while proposals are in flight',
  snapshotAbandoned: 'a learner leaves its leader between SNAP and NEWLEADER',
  lateStart: 'an epoch starts after a later epoch has started',
  // large epochs and counters
  largeZxid: 'a commit of a zxid above 2^53',
  signChanges: 'the zxid counter of one epoch passes 2^31',
  countersEnd: 'a leader steps down because its zxid counter is exhausted',
  // disks
  window: 'a server crashes after persisting its history but before persisting currentEpoch',
  promiseLost: 'a crash loses an unsynced acceptedEpoch',
  suffixLost: 'a crash loses un-synced log records',
  damagedDisk: 'a restart with a damaged history',
  emptyDisk: 'a restart with an empty disk',
  incompleteVotes: 'an incomplete server helps to elect a leader',
  // reconfiguration
  reconfigured: 'a reconfiguration commits',
  commitsAcross: 'one step commits a reconfiguration and a later proposal',
  joinerVotes: 'a joining server becomes a voter',
  observerVotes: 'an observer becomes a voter',
  leaderLeaves: 'a reconfiguration removes the leader from the voters',
  removedFollows: 'a removed server follows the leader as a non-voter',
  reconfigurationInterrupted: 'a leader crashes between the proposal of a reconfiguration and its commit',
  reconfigurationFinished: 'a new leader finishes a reconfiguration',
  reconfigurationCut: 'TRUNC discards a reconfiguration',
  newerHint: 'a server counts votes in a configuration that is newer than its own',
  earlyJoiner: 'a joiner sends a vote to a founder that has not logged the voters yet',
  observerFenced: 'an empty observer waits at the fence',
  // clients
  sessionMoved: 'a session moves to another server',
  laggingRefusesLocal: 'a lagging server with local sessions refuses a client that has seen more',
  laggingRefusesReadOnly: 'a lagging server in read-only mode refuses a client that has seen more',
  syncBehind: 'a lagging server receives a sync request',
  ...syncSituations,
  watchFired: 'a watch fires',
  watchesRestored: 'watches are restored on a new connection',
  missedChangeReported: 'a watch fires for a change made while its client was disconnected',
} as const satisfies Readonly<Record<string, string>>

export type Probe = keyof typeof probes

/** Records one hit of a probe. */
export type Hit = (probe: Probe) => void
