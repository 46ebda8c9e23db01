/** Attacks on the guards of discovery. lost-disks.ts has those that need the loss of a disk. */
import { EMPTY } from '../induction/finite-instances.js'
import type { Attack } from './attack.js'
import { without } from './attack.js'
import type { Passage, Script } from './script.js'
import { acknowledge, commit, count, countAndStart, crash, deliver, finish, fold, join, lead } from './script.js'
import { leadAndWrite, noServerLogs, offer, on, onlyLeaderLogs, promise, promises, propose } from './script.js'
import { startEpoch, synchronize, truncateAndWrite, write } from './script.js'

/** Server 2 loses its log to the empty state of a leader that has started epoch 1 again. */
const emptySnapshotWins: Script = [on("2@1'", 'connect'), on("2@1'", 'sendSnap'), on("2@1'", 'applySnap')]

/** Server 2 promises epoch 1 to servers 1 and 3, and both start it. */
const twoLeaders: Script = [
  promises(1, '12'),
  offer(3, 1),
  promise(2, 3, 1),
  countAndStart(1, '12'),
  synchronize('2@1'),
  finish(1, '12'),
  ...write('1:1', '12'),
  countAndStart(1, '32'),
  ...emptySnapshotWins,
  ...leadAndWrite('2:1', '23'),
]

/** All servers are in epoch 1, but server 3 lacks the committed 1:1. It counts server 2 anyway, and wins epoch 2. */
const candidateIsBehind = (...discovery: Script): Script => [
  lead(1, '12'),
  join(3, 1, 1),
  ...write('1:1', '12'),
  ...discovery,
  startEpoch(2, '32'),
  ...truncateAndWrite('2:1', '32'),
]

/** Server 2 promises epoch 2 to server 3, with a false report. */
const misreport = (what: string, of: Readonly<Record<string, string>>): Passage =>
  fold(`Server 2 promises epoch 2, but reports ${what}`, promise(2, 3, 2, of))

/** Server 3 has delivered 2:1 in epoch 2. Server 2 then returns to epoch 1, and helps to commit 1:1. */
const returnToOldLeader = (...before: Script): Script => [
  ...onlyLeaderLogs,
  join(3, 1, 1),
  ...leadAndWrite('2:1', '32'),
  ...before,
  on("2@1'", 'connect'),
  on("2@1'", 'sendTrunc'),
  on("2@1'", 'applyTrunc'),
  on("2@1'", 'adopt'),
  acknowledge("2@1'", '1:1'),
  commit('1:1', '12'),
  deliver('1@1', '1:1'),
]

const attacksOnTheLearner: readonly Attack[] = [
  without('promise', 'not promised before', {
    summary: 'Server 2 promises epoch 1 to two leaders. The second leader erases a write that the first has committed.',
    script: twoLeaders,
  }),
  without('promise', 'the acceptedEpoch of the server', {
    summary: 'Server 2 takes its acceptedEpoch to be 0, and so promises epoch 1 to two leaders.',
    script: twoLeaders,
  }),
  without('promise', 'no later promise', {
    summary: 'Server 2 lowers its acceptedEpoch from 2 to 1, and helps both leaders to commit.',
    script: returnToOldLeader(promise(2, 1, 1)),
  }),
  without('promise', 'the currentEpoch of the server', {
    summary: 'Server 2 reports currentEpoch 0, so server 3 outranks it with an empty history.',
    script: candidateIsBehind(offer(3, 2), misreport('currentEpoch 0', { current: '0' }), count(2, 3, 2)),
  }),
  without('promise', 'the last zxid of the log', {
    summary: 'Server 2 reports an empty log, so server 3 overlooks the committed write 1:1.',
    script: candidateIsBehind(offer(3, 2), misreport('an empty log', { last: EMPTY }), count(2, 3, 2)),
  }),
  without('connect', 'the epoch is acceptedEpoch', {
    summary:
      'Server 2 returns to the leader of epoch 1 after it has promised epoch 2, and helps both leaders to commit.',
    script: returnToOldLeader(),
  }),
]

const attacksOnTheLeader: readonly Attack[] = [
  without('receiveAckEpoch', 'the currentEpoch in ACKEPOCH', {
    summary: 'Server 3 takes the currentEpoch of server 2 to be 0, and so outranks it with an empty history.',
    script: candidateIsBehind(promises(2, '32'), count(2, 3, 2, { current: '0' })),
  }),
  without('receiveAckEpoch', 'the last zxid in ACKEPOCH', {
    summary: 'Server 3 takes the log of server 2 to be empty, and so overlooks the committed write 1:1.',
    script: candidateIsBehind(promises(2, '32'), count(2, 3, 2, { last: EMPTY })),
  }),
  without('receiveAckEpoch', 'the sender has no later epoch', {
    summary:
      'Server 1 wins epoch 3 with its later zxid, although server 3 has a later currentEpoch. A discarded write reappears.',
    violates: 'primary integrity',
    script: [
      ...onlyLeaderLogs,
      lead(2, '23'),
      propose('2:1'),
      promises(3, '13', '1:1'),
      count(3, 1, 3),
      startEpoch(3, '13'),
      synchronize('3@3', '1:1'),
      finish(3, '13'),
      deliver('1@3', '1:1'),
    ],
  }),
  without('receiveAckEpoch', 'a sender with the same epoch has no later zxid', {
    summary: 'Server 3 compares only currentEpoch, and overlooks that server 2 has the committed write 1:1.',
    script: candidateIsBehind(promises(2, '32'), count(2, 3, 2)),
  }),
  without('startEpoch', 'the leader has counted a quorum', {
    summary:
      'Server 3 starts epoch 2 before server 2 has promised it, so server 2 still helps the old leader to commit.',
    script: [
      lead(1, '12'),
      offer(3, 2),
      startEpoch(2, '32'),
      ...write('1:1', '12'),
      promise(2, 3, 2),
      ...truncateAndWrite('2:1', '32'),
    ],
  }),
  without('startEpoch', 'the leader is collecting ACKEPOCH', {
    summary: 'Server 1 restarts and starts epoch 1 again, from ACKEPOCH messages that are older than its first write.',
    script: [
      ...noServerLogs,
      join(3, 1, 1),
      fold(
        'Server 1 commits 1:1, with ACK from servers 2 and 3',
        acknowledge('2@1', '1:1'),
        acknowledge('3@1', '1:1'),
        commit('1:1', '23'),
      ),
      deliver('3@1', '1:1'),
      crash(1),
      startEpoch(1, '12'),
      ...emptySnapshotWins,
      ...leadAndWrite('2:1', '21'),
    ],
  }),
]

export const attacksOnDiscovery: readonly Attack[] = [...attacksOnTheLearner, ...attacksOnTheLeader]
