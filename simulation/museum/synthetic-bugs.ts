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
} as const satisfies Readonly<Record<string, Omit<Bug, 'id'>>>
