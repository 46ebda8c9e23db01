/** Attacks on the guards of discovery. */
import type { Attack } from './attack.js'
import { without } from './attack.js'
import type { Script } from './script.js'
import { acknowledge, commit, crash, deliver, finish, join, lead, leadAndWrite, on, onlyLeaderLogs } from './script.js'
import { promise, promises, propose, startEpoch, synchronize, truncateAndWrite, write } from './script.js'

/** Server 2 loses its log to the empty state of a second leader of epoch 1, and then leads epoch 2. */
const emptySnapshotWins: Script = [
  on("2@1'", 'connect'),
  on("2@1'", 'sendSnap'),
  on("2@1'", 'applySnap'),
  ...leadAndWrite('2:1', '23'),
]

/** All servers are in epoch 1, but server 3 lacks the committed 1:1. Server 2 promises epoch 2 to server 3. */
const candidateIsBehind: Script = [lead(1, '12'), join(3, 1, 1), ...write('1:1', '12'), promises(2, '32')]

/** Server 3 has started epoch 2 with an empty history, and imposes it on server 2. */
const emptyHistoryWins = truncateAndWrite('2:1', '32')

export const attacksOnDiscovery: readonly Attack[] = [
  without('promise', 'not promised before', {
    summary: 'Server 2 promises epoch 1 to two leaders. The second leader erases a write that the first has committed.',
    script: [
      promises(1, '12'),
      promise(3, 3, 1),
      promise(2, 3, 1),
      startEpoch(1, '12'),
      synchronize('2@1'),
      finish(1, '12'),
      ...write('1:1', '12'),
      startEpoch(1, '32'),
      ...emptySnapshotWins,
    ],
  }),
  without('startEpoch', 'a quorum has promised', {
    summary:
      'Server 3 starts epoch 2 before server 2 has promised it, so server 2 still helps the old leader to commit.',
    script: [
      lead(1, '12'),
      promise(3, 3, 2),
      startEpoch(2, '32'),
      ...write('1:1', '12'),
      promise(2, 3, 2),
      ...emptyHistoryWins,
    ],
  }),
  without('startEpoch', 'the leader is collecting ACKEPOCH', {
    summary: 'Server 1 restarts and starts epoch 1 again, from ACKEPOCH messages that are older than its first write.',
    script: [...leadAndWrite('1:1', '12'), crash(1, '1:1'), startEpoch(1, '12'), ...emptySnapshotWins],
  }),
  without('startEpoch', 'the currentEpoch of the source', {
    summary:
      'Server 3 ranks its empty history under the new epoch, which it has not adopted, and so outranks server 2.',
    script: [...candidateIsBehind, startEpoch(2, '32', { adoptedEpoch: '2' }), ...emptyHistoryWins],
  }),
  without('startEpoch', 'no ACKEPOCH has a later epoch', {
    summary:
      'Server 1 wins epoch 3 with its later zxid, although server 3 has a later currentEpoch. A discarded write reappears.',
    violates: 'primary integrity',
    script: [
      ...onlyLeaderLogs,
      lead(2, '23'),
      propose('2:1'),
      promises(3, '13'),
      startEpoch(3, '13', { adoptedEpoch: '1' }),
      synchronize('3@3', '1:1'),
      finish(3, '13'),
      deliver('1@3', '1:1'),
    ],
  }),
  without('startEpoch', 'the last zxid of the source', {
    summary: 'Server 3 ranks its empty history as if it ended with 1:1, and so ties with server 2.',
    script: [...candidateIsBehind, startEpoch(2, '32', { zxid: '1:1' }), ...emptyHistoryWins],
  }),
  without('startEpoch', 'no ACKEPOCH with the same epoch has a later zxid', {
    summary: 'Server 3 compares only currentEpoch, and overlooks that server 2 has the committed write 1:1.',
    script: [...candidateIsBehind, startEpoch(2, '32', { adoptedEpoch: '1' }), ...emptyHistoryWins],
  }),
  without('connect', 'the epoch is acceptedEpoch', {
    summary:
      'Server 2 returns to the leader of epoch 1 after it has promised epoch 2, and helps both leaders to commit.',
    script: [
      ...onlyLeaderLogs,
      join(3, 1, 1),
      ...leadAndWrite('2:1', '32'),
      on("2@1'", 'connect'),
      on("2@1'", 'sendTrunc'),
      on("2@1'", 'applyTrunc'),
      acknowledge("2@1'", '1:1'),
      commit('1:1', '12'),
      deliver('1@1', '1:1'),
    ],
  }),
]
