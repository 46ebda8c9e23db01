/** Historical replication bugs of Apache ZooKeeper, as mutants. The ids refer to its issue tracker. */
import type { Bug } from './bug.js'
import { faults } from '../bugs/catalogue.js'

/** A committed window small enough that most synchronizations need a snapshot. */
const SHORT_WINDOW = 2

export const bugs = {
  'ZK-335': {
    title: 'Histories are compared by zxid only',
    background:
      'Reported in 2009, before epochs were persisted. A long history from an old epoch won against a newer epoch ' +
      'that had no transactions, so discarded transactions reappeared. ZOOKEEPER-1081 and ZOOKEEPER-1082 are related.',
    breaks: ['ELEC-3', 'DISC-5'],
    kind: 'safety',
    variation: { ...faults['histories are compared by zxid only'], schedule: 'uncommittedTails' },
  },
  'ZK-1154': {
    title: 'The leader sends DIFF without checking that its log contains the last zxid of the learner',
    background:
      'Reported in 2011. The leader sent a DIFF to any learner whose last zxid was in the range of its committed ' +
      'window. The learner kept that transaction even if the leader did not have it.',
    breaks: ['SYNC-4'],
    kind: 'safety',
    variation: {
      ...faults['leader assumes that its window contains every zxid in its range'],
      schedule: 'uncommittedTails',
    },
  },
  'ZK-1156': {
    title: 'Truncation removes too many records',
    background:
      'Reported in 2011. The log reader miscounted its position, so truncation also removed the last ' +
      'record that it should have kept.',
    breaks: ['RECV-7', 'SYNC-9'],
    kind: 'safety',
    variation: { ...faults['learner truncates one record too many'], schedule: 'uncommittedTails' },
  },
  'ZK-962': {
    title: 'A follower misses a commit between synchronization and broadcast',
    background:
      'Reported in 2010. The leader read its committed log before it added the follower to the forwarding set. ' +
      'The follower never received the transactions that committed in between.',
    breaks: ['SYNC-7', 'SYNC-11'],
    kind: 'safety',
    variation: faults['sync batch omits the last committed transaction'],
  },
  'ZK-790': {
    title: 'A prospective leader reports ⟨e, 0⟩ as its last zxid',
    background:
      'Reported in 2010. The prospective leader of epoch e set its last zxid to ⟨e, 0⟩. It kept that zxid when the ' +
      'attempt failed, and then won elections against servers with newer transactions.',
    breaks: ['DISC-5', 'ELEC-1'],
    kind: 'safety',
    variation: {
      ...faults['prospective leader reports the start of its epoch as its last zxid'],
      schedule: 'cornerCases',
    },
  },
  'ZK-1282': {
    title: 'currentEpoch is written after the ACK of NEWLEADER',
    background:
      'Found in 2011, soon after the epoch files were introduced. A follower wrote currentEpoch only on UPTODATE. ' +
      'A crash could make it forget an epoch that its ACK had already helped to establish.',
    breaks: ['SYNC-2', 'RECV-4'],
    kind: 'safety',
    variation: faults['learner acknowledges NEWLEADER before currentEpoch is durable'],
  },
  'ZK-1291': {
    title: 'The leader offers an epoch before persisting it',
    background:
      'Found in 2011, soon after the epoch files were introduced. The leader wrote acceptedEpoch after it had offered ' +
      'the epoch. After a crash, it could offer the same epoch again.',
    breaks: ['DISC-3', 'RECV-1', 'DISC-7'],
    kind: 'safety',
    variation: { ...faults['leader sends LEADERINFO before acceptedEpoch is durable'], schedule: 'cornerCases' },
  },
  'ZK-1277': {
    title: 'The zxid counter overflows into the epoch',
    background:
      'Reported in 2011. When the counter overflowed, the leader issued zxids of the next epoch ' +
      'without an election.',
    breaks: ['BCAST-1'],
    kind: 'safety',
    variation: faults['zxid counter overflows after six transactions'],
  },
  'ZK-1319': {
    title: 'An empty server is treated as in sync',
    background:
      'Reported in 2011. Until its first proposal, a new leader compared each learner with zxid 0. An empty server ' +
      'received an empty DIFF and counted toward the quorum.',
    breaks: ['SYNC-4', 'SYNC-2'],
    kind: 'safety',
    variation: faults['leader treats an empty learner as in sync'],
  },
  'ZK-1367': {
    title: 'Sessions are not tracked during synchronization',
    background:
      'Reported in 2012. Transactions applied during synchronization did not update the session table. If the ' +
      'follower later became leader, it kept the ephemeral nodes of expired sessions.',
    breaks: ['SESS-1'],
    kind: 'service',
    variation: faults['learner does not track the sessions of a sync batch'],
  },
  'ZK-1419': {
    title: 'The vote comparison lacks a pair of parentheses',
    background:
      'Reported in 2012. Two votes from different epochs could each beat the other, so the election never ended.',
    breaks: ['ELEC-3'],
    kind: 'liveness',
    variation: {
      ...faults['server ids decide between equal zxids of different epochs'],
      options: { voters: 5 },
      schedule: 'frequentElections',
      checks: { votes: true },
    },
  },
  'ZK-1514': {
    title: 'A server becomes leader with votes from an earlier election round',
    background:
      'Reported in 2012. A restarted leader counted votes from an earlier round and resumed leading. It then ' +
      'waited for followers that did not connect.',
    breaks: ['ELEC-7'],
    kind: 'liveness',
    variation: { ...faults['server leads with votes from an earlier round'], schedule: 'quickRestarts' },
  },
  'ZK-2959': {
    title: 'Observers count toward quorums',
    background:
      'Reported in 2010, when observers were new, and again in 2017. Some quorum checks counted ' +
      'observers as voters. ZOOKEEPER-764 and ZOOKEEPER-769 are related.',
    breaks: ['OBS-1', 'QUO-1', 'DISC-2', 'DISC-5', 'SYNC-3'],
    kind: 'safety',
    variation: { ...faults['observers count toward quorums'], options: { observers: 2 } },
  },
  'ZK-1551': {
    title: 'An observer drops transactions received before UPTODATE',
    background:
      'Reported in 2012. Only followers applied the transactions queued during synchronization. An observer ' +
      'continued with a gap in its history.',
    breaks: ['OBS-3', 'SYNC-10', 'SYNC-11'],
    kind: 'safety',
    variation: {
      ...faults['observer drops INFORM before UPTODATE'],
      options: { observers: 1, committedWindow: SHORT_WINDOW },
      schedule: 'crashesDuringSync',
    },
  },
  'ZK-2845': {
    title: 'Stale in-memory state is kept across elections',
    background:
      'Reported in 2017 and caused by an optimization. A server entered an election with its last applied zxid, ' +
      'although its log could contain later transactions.',
    breaks: ['RECV-13', 'ELEC-1', 'SYNC-4'],
    kind: 'safety',
    variation: { ...faults['server reports its last applied zxid'], schedule: 'uncommittedTails' },
  },
  'ZK-3911': {
    title: 'NEWLEADER is acknowledged before the history is durable',
    background:
      'Reported in 2020. Followers logged the transactions of a DIFF only after UPTODATE. The leader served data that was durable only on its own disk.',
    breaks: ['SYNC-2', 'RECV-4'],
    kind: 'safety',
    variation: faults['learner acknowledges NEWLEADER before the history is durable'],
  },
  'ZK-4643': {
    title: 'currentEpoch is persisted before the history',
    background:
      'Reported in 2022. A follower wrote currentEpoch before the history. After a crash between the two writes, ' +
      'it could win an election with the new epoch and a stale history. ZOOKEEPER-4785 is related.',
    breaks: ['SYNC-2', 'RECV-3'],
    kind: 'safety',
    variation: faults['learner persists currentEpoch before the history'],
  },
  'ZK-3104': {
    title: 'NEWLEADER overtakes the end of the snapshot',
    background:
      'Reported in 2018. NEWLEADER was queued while the snapshot was still being written. An interruption at that ' +
      'point left the follower with the new epoch and an incomplete snapshot.',
    breaks: ['SYNC-8', 'SYNC-1', 'RECV-4'],
    kind: 'safety',
    variation: {
      ...faults['learner persists an incomplete snapshot'],
      options: { committedWindow: SHORT_WINDOW },
      schedule: 'crashesDuringSync',
    },
  },
  'ZK-2354': {
    title: 'A server refuses to start with a history newer than currentEpoch',
    background:
      'Reported in 2016, and still present in 3.9.6. A follower persists the history before currentEpoch. The startup ' +
      'code rejects the state that a crash between these writes leaves.',
    breaks: ['RECV-10', 'SYNC-14', 'LIVE-1'],
    kind: 'liveness',
    variation: { ...faults['server refuses a history newer than currentEpoch'], schedule: 'crashesInNewEpoch' },
  },
  'ZK-2846': {
    title: 'The old log is kept after a snapshot and later sent as a DIFF',
    background:
      'Reported in 2017, and still present in 3.9.6. After SNAP, the log has the old entries, an uncommitted tail and ' +
      'a gap. If the server becomes leader, it sends that log to a learner that is far behind.',
    breaks: ['SYNC-4', 'SYNC-11'],
    kind: 'safety',
    variation: {
      ...faults['learner keeps its old log after a snapshot'],
      options: { voters: 5 },
      schedule: 'returningLeader',
    },
  },
  'ZK-4925': {
    title: 'Transactions from a DIFF are missing from the committed window',
    background:
      'Reported in 2025, in release 3.9.3. A follower applied the transactions of a DIFF without adding them to its ' +
      'committed window. As leader, it later sent a DIFF with that gap.',
    breaks: ['SYNC-4', 'SYNC-11'],
    kind: 'safety',
    variation: {
      ...faults['learner omits a DIFF from its committed window'],
      options: { voters: 5 },
      schedule: 'returningLeader',
    },
  },
} as const satisfies Readonly<Record<string, Omit<Bug, 'id'>>>
