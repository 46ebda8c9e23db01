/**
 * Fixed scenarios for cases that random schedules rarely reach, such as faulty peers and invalid disk states.
 */
import type { Rules } from '../../../src/core/rules.js'
import { UNTRUSTED } from '../../../src/core/zxid.js'
import { foundingLeader } from './reconfiguration.js'
import {
  ackEpoch,
  broadcasting,
  commit,
  configuration,
  diskOf,
  elected,
  enabled,
  established,
  ack,
  followerInfo,
  following,
  leaderInfo,
  newLeader,
  promised,
  proposal,
  Server,
  sync,
  synchronizing,
  vote,
  weightless,
  z,
} from './server.js'

/** Runs a scenario and returns the ids of the clauses that its last step applied. */
export type Scenario = (rules: Rules) => readonly string[]

export const scenarios: Readonly<Record<string, Scenario>> = {
  'a candidate has weight 0': (rules) =>
    new Server(1, { rules, ensemble: weightless }).receivesVote(3, vote(3, '9:9', 9)).clauses,
  'a candidate is not a voter': (rules) => new Server(1, { rules, observers: [9] }).receivesVote(2, vote(9)).clauses,
  'a candidate has an unexpectedly empty data directory': (rules) =>
    new Server(1, { rules }).receivesVote(2, { ...vote(2), zxid: UNTRUSTED }).clauses,
  'one voter has adopted an epoch in an interrupted first start': (rules) =>
    new Server(1, { rules, disk: { loss: { kind: 'Empty' } } })
      .receivesVote(2, vote(2, '0:0', 1))
      .receivesVote(3, vote(3)).clauses,
  'an empty server meets a voter that has data': (rules) =>
    new Server(1, { rules, disk: { loss: { kind: 'Empty' } } }).receivesVote(2, vote(2, '1:1', 1)).clauses,
  'a declared server meets a blank voter, and then one that has data': (rules) =>
    new Server(1, { rules, disk: { loss: { kind: 'Empty', firstStart: 'Quorum' } } })
      .receivesVote(2, vote(2))
      .receivesVote(3, vote(3, '1:1', 1)).clauses,
  'a voter that has lost data passes the fence': (rules) =>
    established({ rules })
      .connects(1, 'learner')
      .receives(1, 'learner', followerInfo(0), { ...ackEpoch(0, '0:0'), lastZxid: UNTRUSTED })
      .submits('first')
      .syncs()
      .receives(2, 'learner', ack('1:1'))
      .submits('fresh')
      .syncs()
      .receives(2, 'learner', ack('1:2')).clauses,
  'a leader resigns': (rules) =>
    established({ rules }).on({ kind: 'Resigned' }).receivesVote(1, vote(2)).receivesVote(2, vote(2)).clauses,
  'the leader offers an older epoch': (rules) =>
    following({ rules, disk: diskOf(3, 1) }).receives(3, 'leader', leaderInfo(2)).clauses,
  'an empty server meets a blank voter that lists other voters': (rules) =>
    new Server(1, { ...enabled, rules, disk: { loss: { kind: 'Empty' } } }).receivesVote(
      2,
      vote(2),
      1,
      'LOOKING',
      configuration([2, 3]),
    ).clauses,
  'requests change two voters, add an absent one, lack a quorum, and overtake a pending change': (rules) =>
    [[3], [1, 2, 3, 4], [1, 3], [2, 3], [3]].reduce(
      (leader, voters) => leader.reconfigures(configuration(voters)),
      foundingLeader({ rules }),
    ).clauses,
  'a voter registers with a higher acceptedEpoch': (rules) =>
    synchronizing({ rules }).connects(1, 'learner').receives(1, 'learner', followerInfo(9)).clauses,
  'a learner is ahead of the last committed zxid': (rules) =>
    synchronizing({ rules, disk: diskOf(2, 2, '1:1') }, { acceptedEpoch: 1, currentEpoch: 1, lastZxid: '1:2' }).clauses,
  'a learner is behind the committed window': (rules) =>
    synchronizing(
      { rules, disk: { acceptedEpoch: 1, currentEpoch: 1, base: z('1:5') } },
      { acceptedEpoch: 1, currentEpoch: 1, lastZxid: '1:2' },
    ).clauses,
  'a lagging learner can catch up from the on-disk log': (rules) => syncLaggingLearner(rules, true, 0.1),
  'a lagging learner needs too much of the on-disk log': (rules) => syncLaggingLearner(rules, true, 0.4),
  'a learner lags and the on-disk log has a gap': (rules) => syncLaggingLearner(rules, false, 0.1),
  'a learner has transactions from an epoch unknown to the leader': (rules) =>
    synchronizing({ rules, disk: diskOf(3, 3, '1:1', '3:1') }, { acceptedEpoch: 2, currentEpoch: 2, lastZxid: '2:1' })
      .clauses,
  "a learner's last zxid falls into a gap in the leader's log": (rules) =>
    synchronizing({ rules, disk: diskOf(1, 1, '1:1', '1:7') }, { acceptedEpoch: 1, currentEpoch: 1, lastZxid: '1:5' })
      .clauses,
  'a learner has a snapshot at ⟨e, 0⟩ and the leader has adopted e': (rules) =>
    synchronizing({ rules, disk: diskOf(3, 2, '1:1', '3:1') }, { acceptedEpoch: 2, currentEpoch: 2, lastZxid: '2:0' })
      .clauses,
  'a learner has a snapshot at ⟨e, 0⟩ and the leader has skipped e': (rules) =>
    synchronizing({ rules, disk: diskOf(3, 3, '1:1', '3:1') }, { acceptedEpoch: 2, currentEpoch: 2, lastZxid: '2:0' })
      .clauses,
  'TRUNC removes an uncommitted transaction': (rules) =>
    promised({ rules, disk: diskOf(1, 1, '1:1', '1:2') }, 2).receives(3, 'leader', sync('TRUNC', '1:1')).clauses,
  'TRUNC names a zxid that is not in the log': (rules) =>
    promised({ rules, disk: diskOf(0, 0, '1:1') }).receives(3, 'leader', sync('TRUNC', '0:5')).clauses,
  'the sync batch has a gap': (rules) =>
    promised({ rules }).receives(3, 'leader', sync('DIFF', '1:2'), proposal('1:2')).clauses,
  'NEWLEADER has the wrong epoch': (rules) =>
    promised({ rules }).receives(3, 'leader', sync('DIFF', '0:0'), newLeader(2)).clauses,
  'a proposal arrives twice': (rules) =>
    broadcasting({ rules }).receives(3, 'leader', proposal('1:1'), proposal('1:1')).clauses,
  'a proposal skips a zxid': (rules) => broadcasting({ rules }).receives(3, 'leader', proposal('1:2')).clauses,
  'a proposal has the wrong epoch': (rules) => broadcasting({ rules }).receives(3, 'leader', proposal('2:1')).clauses,
  'a COMMIT arrives out of order': (rules) =>
    broadcasting({ rules }).receives(3, 'leader', proposal('1:1'), proposal('1:2'), commit('1:2')).clauses,
  'an ACK has the wrong epoch': (rules) =>
    established({ rules }).submits('a').receives(2, 'learner', ack('0:1')).clauses,
  'ACKEPOCH shows that a follower is ahead of the leader': (rules) =>
    elected({ rules })
      .connects(2, 'learner')
      .receives(2, 'learner', followerInfo(7))
      .syncs()
      .receives(2, 'learner', ackEpoch(7, '7:7')).clauses,
  'all epochs are exhausted': (rules) =>
    elected({ rules, disk: diskOf(0x7ffffffe, 0) })
      .connects(2, 'learner')
      .receives(2, 'learner', followerInfo(0)).clauses,
  'a voter with a higher acceptedEpoch registers with an established leader': (rules) =>
    established({ rules }).connects(1, 'learner').receives(1, 'learner', followerInfo(9)).fires('phase.limit').clauses,
  'the zxid counter is exhausted': (rules) => {
    const leader = established({ rules })
    const { role } = leader.peer
    if (role.kind !== 'Leading') throw new Error('scenario setup failed: the server is not the leader')
    const phase = { kind: 'Broadcasting', epoch: 1, lastProposed: z('1:4294967294') } as const
    leader.peer = { ...leader.peer, role: { ...role, phase } }
    return leader.submits('too much').clauses
  },
  'the stored currentEpoch exceeds acceptedEpoch': (rules) => new Server(1, { rules, disk: diskOf(1, 2) }).clauses,
}

/**
 * Makes a leader search its on-disk log for a learner that is behind its snapshot, and returns the applied clauses.
 * `isWhole` says whether the log has the missing range without gaps. `share` is the size of that range relative to a
 * snapshot.
 */
const syncLaggingLearner = (rules: Rules, isWhole: boolean, share: number): readonly string[] =>
  synchronizing(
    { rules, limits: { snapshotSizeFactor: 0.33 }, disk: { acceptedEpoch: 1, currentEpoch: 1, base: z('1:5') } },
    { acceptedEpoch: 1, currentEpoch: 1, lastZxid: '1:2' },
  ).finds(2, '1:2', '1:5', { isWhole, share, transactions: 3 }).clauses
