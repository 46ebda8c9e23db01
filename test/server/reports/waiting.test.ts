// A server that is not serving reports which peers have responded and which are missing.
import { describe, expect, it } from 'vitest'
import type { LeaderPhase, Learner, LearnerPhase, LearnerStage, Role } from '../../../src/core/state.js'
import * as Sequences from '../../../src/core/sequence.js'
import { ZERO, zxid } from '../../../src/core/zxid.js'
import {
  describeMissedRemoval,
  describeRemoval,
  missingVotesOf,
  type Wait,
  waitingFor,
  waitOf,
} from '../../../src/server/reports/waiting.js'
import { staticConfiguration } from '../../../src/core/configuration.js'
import { finalVote, looking, peer } from './waiting-peer.js'
import { integersIn, lineWith } from '../../support/messages.js'

const following = (phase: LearnerPhase<unknown>): Role<unknown> => ({
  kind: 'Following',
  leader: 3,
  finalVote,
  phase,
  activity: 'active',
})

const learner = (id: number, stage: LearnerStage, isCounted = true): Learner => ({
  id,
  isObserver: !isCounted,
  isCounted,
  stage,
  activity: 'active',
  isOverdue: false,
})

const leading = (phase: LeaderPhase, learners: readonly Learner[]): Role<unknown> => ({
  kind: 'Leading',
  finalVote,
  summary: { currentEpoch: 4, lastZxid: ZERO },
  phase,
  learners,
  committedFloor: ZERO,
  ownAck: ZERO,
  lagMark: ZERO,
  overdueMark: ZERO,
  lagMarkAge: 0,
})

const batch = { snapshot: undefined, entries: Sequences.empty<never>(), committedZxid: ZERO }
const acknowledged: LearnerStage = { kind: 'AcknowledgedEpoch', acceptedEpoch: 5, counts: true, lastZxid: ZERO }
const synced: LearnerStage = { kind: 'Synced', acked: ZERO }
const informed: LearnerStage = { kind: 'Registered', acceptedEpoch: 4 }

describe('waitOf and waitingFor', () => {
  it.each<readonly [Role<unknown>, Wait | undefined]>([
    [{ kind: 'Stopped' }, undefined],
    [looking([]), { kind: 'Votes', present: [1], missing: [2, 3] }],
    [looking([3, 1]), { kind: 'Votes', present: [1, 3], missing: [2] }],
    [looking([1, 2], [3]), { kind: 'Votes', present: [1, 2, 3], missing: [] }],
    // Votes from non-voters do not count.
    [looking([1, 9]), { kind: 'Votes', present: [1], missing: [2, 3] }],
    [following({ kind: 'Connecting', attemptsLeft: 3 }), { kind: 'Connection', leader: 3 }],
    [following({ kind: 'AwaitingLeaderInfo', attemptsLeft: 3 }), { kind: 'LeaderInfo', leader: 3 }],
    [following({ kind: 'AwaitingSync', epoch: 5 }), { kind: 'Synchronization', leader: 3, epoch: 5 }],
    [following({ kind: 'Receiving', epoch: 5, batch }), { kind: 'Synchronization', leader: 3, epoch: 5 }],
    [
      following({ kind: 'AwaitingUptodate', epoch: 5, committedZxid: ZERO }),
      { kind: 'Synchronization', leader: 3, epoch: 5 },
    ],
    [following({ kind: 'Broadcasting', epoch: 5 }), undefined],
    [
      leading({ kind: 'CollectingEpochs' }, [learner(2, informed), learner(3, { kind: 'Connected' })]),
      { kind: 'FollowerInfos', present: [2], missing: [3] },
    ],
    [
      leading({ kind: 'CollectingAckEpochs', epoch: 5 }, [learner(2, acknowledged), learner(3, informed)]),
      { kind: 'EpochAcks', epoch: 5, present: [2], missing: [3] },
    ],
    [
      leading({ kind: 'CollectingAcks', epoch: 5 }, [learner(2, acknowledged), learner(9, informed, false)]),
      { kind: 'NewLeaderAcks', epoch: 5, present: [], missing: [2, 3] },
    ],
    [
      leading({ kind: 'CollectingAcks', epoch: 5 }, [learner(2, synced), learner(9, synced, false)]),
      { kind: 'NewLeaderAcks', epoch: 5, present: [2], missing: [3] },
    ],
    [
      leading({ kind: 'CollectingAckEpochs', epoch: 5 }, [learner(2, synced)]),
      { kind: 'EpochAcks', epoch: 5, present: [2], missing: [3] },
    ],
    [leading({ kind: 'StoringCurrentEpoch', epoch: 5 }, []), { kind: 'Disk', epoch: 5 }],
    [leading({ kind: 'Broadcasting', epoch: 5, lastProposed: ZERO }, []), undefined],
  ])('describe the step that the server is waiting for (case %#)', (role, wait) => {
    expect(waitOf(peer(role))).toEqual(wait)
    expect(missingVotesOf(peer(role))).toEqual(wait?.kind === 'Votes' ? wait.missing : [])
    const values = Object.values<unknown>({ ...wait })
      .flat()
      .filter((value) => typeof value === 'number')
    expect(waitingFor(peer(role))).toEqual(wait && expect.stringMatching(lineWith(...values)))
  })
})

it.each([
  [[], [1, 3, 1, 2, 3]],
  [[3], [2, 3, 1, 3, 2]],
  [
    [2, 3],
    [3, 3, 1, 2, 3],
  ],
])('with votes from %j, shows the two counts, then the present and the missing voters', (received, numbers) => {
  expect(integersIn(waitingFor(peer(looking(received))) ?? '')).toEqual(numbers)
})

it.each([
  [3, zxid(1, 1), true],
  [2, zxid(1, 1), false],
  [3, ZERO, false],
])('tells server %i that it was removed, if the voters 1 and 2 have the version %j: %s', (self, version, isRemoved) => {
  const committed = { ...staticConfiguration([1, 2]), version }
  const text = describeRemoval({ self, role: looking([]), configuration: { committed, lastSeen: committed } })
  expect(text !== undefined).toBe(isRemoved)
})

it.each([
  [2, [], [2]],
  [2, [1], []],
  [3, [], []],
])('considers a missed removal of server %i only if it is a member that lacks votes: %j', (self, received, ids) => {
  const committed = { ...staticConfiguration([1, 2]), version: zxid(1, 1) }
  const text = describeMissedRemoval({
    self,
    role: looking(received),
    configuration: { committed, lastSeen: committed },
  })
  expect(integersIn(text ?? '')).toEqual(ids)
})
