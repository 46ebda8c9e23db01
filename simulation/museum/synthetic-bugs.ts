/** Synthetic bugs, not known from Apache ZooKeeper. Each one removes a rule that safety depends on. */
import type { Bug } from './bug.js'
import { faults } from '../bugs/catalogue.js'

export const syntheticBugs = {
  'promise-answered-early': {
    title: 'ACKEPOCH is sent before the promise is durable',
    background:
      'Synthetic bug: a follower replies before it persists acceptedEpoch. ZK-1291 is the same bug in the leader.',
    breaks: ['DISC-4', 'RECV-2'],
    kind: 'safety',
    variation: faults['learner sends ACKEPOCH before acceptedEpoch is durable'],
  },
  'entry-acknowledged-early': {
    title: 'ACK is sent before the proposal is durable',
    background: 'Synthetic bug: a server acknowledges a proposal as soon as it receives it.',
    breaks: ['BCAST-3', 'RECV-6'],
    kind: 'safety',
    variation: faults['follower acknowledges a proposal before it is durable'],
  },
  'leader-epoch-not-stored': {
    title: 'The leader does not persist currentEpoch',
    background:
      'Synthetic bug: the leader adopts its epoch without persisting it. ZK-1282 is a similar bug in followers.',
    breaks: ['DISC-6', 'RECV-5'],
    kind: 'safety',
    variation: faults['leader does not persist currentEpoch'],
  },
  'follower-ahead-ignored': {
    title: 'The leader ignores a follower that is ahead of it',
    background: 'Synthetic bug: the highest server id wins the election, and discovery does not compare histories.',
    breaks: ['DISC-5'],
    kind: 'safety',
    variation: { ...faults['histories are never compared'], schedule: 'uncommittedTails' },
  },
  'commit-without-quorum': {
    title: 'One ACK is enough to commit',
    background: 'Synthetic bug: the leader commits a proposal as soon as any voter acknowledges it.',
    breaks: ['BCAST-5', 'QUO-1'],
    kind: 'safety',
    variation: faults['one voter commits a proposal'],
  },
  'established-without-quorum': {
    title: 'One ACK of NEWLEADER establishes the leader',
    background: 'Synthetic bug: the leader starts serving as soon as any voter has adopted its epoch.',
    breaks: ['SYNC-3', 'QUO-1'],
    kind: 'safety',
    variation: faults['one voter establishes an epoch'],
  },
  'discovery-without-quorum': {
    title: 'Discovery does not wait for a quorum',
    background: 'Synthetic bug: the leader chooses its epoch and initial history without reports from a quorum.',
    breaks: ['DISC-2', 'DISC-5', 'QUO-1'],
    kind: 'safety',
    variation: { ...faults['one voter completes discovery'], schedule: 'uncommittedTails' },
  },
  'older-epoch-accepted': {
    title: 'A follower accepts an epoch older than its promise',
    background: 'Synthetic bug: a follower accepts any offered epoch, even one below its acceptedEpoch.',
    breaks: ['DISC-4'],
    kind: 'safety',
    variation: { ...faults['learner promises an older epoch'], schedule: 'uncommittedTails' },
  },
  'window-ignored': {
    title: 'DIFF is sent to a learner that lags too far to catch up from it',
    background:
      'Synthetic bug, related to ZK-1154: the leader sends a DIFF although it no longer has all the missing transactions.',
    breaks: ['SYNC-4', 'SYNC-11'],
    kind: 'safety',
    variation: { ...faults['leader sends DIFF to a learner behind its window'], options: { committedWindow: 2 } },
  },
  'epoch-promised-twice': {
    title: 'A follower promises the same epoch to two leaders',
    background:
      'Synthetic bug: a follower reports a repeated promise as a new one, so two leaders can start the same epoch.',
    breaks: ['DISC-4', 'DISC-7'],
    kind: 'safety',
    variation: { ...faults['learner promises the same epoch twice'], schedule: 'uncommittedTails' },
  },
  'stale-trunc-obeyed': {
    title: 'A follower obeys the TRUNC of a closed connection',
    background: 'Synthetic bug: a follower reconnects, and then obeys the TRUNC of its previous connection again.',
    breaks: ['SYNC-4', 'SYNC-9'],
    kind: 'safety',
    variation: { ...faults['learner obeys the TRUNC of a closed connection'], schedule: 'cornerCases' },
  },
  'delivered-before-uptodate': {
    title: 'A follower delivers before UPTODATE',
    background: 'Synthetic bug: a follower delivers the initial history before a quorum has stored it.',
    breaks: ['SYNC-3', 'SYNC-10'],
    kind: 'safety',
    variation: { ...faults['learner delivers before UPTODATE'], options: { voters: 5 } },
  },
  'zxid-reused': {
    title: 'A proposal does not get a later zxid than the previous one',
    background: 'Synthetic bug: the leader numbers each proposal from its last commit instead of its last proposal.',
    breaks: ['BCAST-1'],
    kind: 'safety',
    variation: faults['leader numbers proposals from its last commit'],
  },
  'stale-ack-counted': {
    title: 'The leader counts the ACKs of a closed connection',
    background:
      'Synthetic bug: the leader keeps the ACKs of a follower that reconnects, although TRUNC removes those proposals.',
    breaks: ['BCAST-3', 'BCAST-5'],
    kind: 'safety',
    variation: { ...faults['leader counts the ACKs of a closed connection'], schedule: 'reconnectsDuringFsync' },
  },
  'delivery-skipped': {
    title: 'A server skips an entry of its log',
    background: 'Synthetic bug: a server that delivers several entries at once omits the first of them.',
    breaks: ['BCAST-6'],
    kind: 'safety',
    variation: faults['server skips the first of several deliveries'],
  },
} as const satisfies Readonly<Record<string, Omit<Bug, 'id'>>>
