/** Attacks on the guards of broadcast, delivery and crashes. */
import { EMPTY } from '../induction/finite-instances.js'
import type { Attack } from './attack.js'
import { without } from './attack.js'
import type { Script } from './script.js'
import { ackInFlight, commit, commitIsLost, crash, deliver, elect, epochsAlternate, fold } from './script.js'
import { join, lead, leadAndWrite, on, onlyLeaderLogs, promise, propose, receive, replicate, store } from './script.js'
import { synchronize, truncateAndWrite, write } from './script.js'

/** The learner acknowledges 1:1, and the leader counts the ACK. */
const countAck = (connection: string): Script => [
  on(connection, 'acknowledge', { zxid: '1:1' }),
  on(connection, 'receiveAck', { zxid: '1:1' }),
]

export const attacksOnBroadcast: readonly Attack[] = [
  without('propose', 'the epoch is established', {
    summary:
      'Server 2 proposes before a quorum has adopted its history. A write that this history lacks commits later.',
    violates: 'primary integrity',
    script: [...onlyLeaderLogs, elect(2, '23'), propose('2:1'), lead(3, '13', '1:1'), deliver('1@3', '1:1')],
  }),
  without('propose', 'the zxid belongs to the epoch', {
    summary:
      'The leader of epoch 1 uses a zxid of another epoch, and then mistakes it for inherited, committed history.',
    script: [
      lead(1, '12'),
      fold('Server 1 proposes 2:1 in epoch 1, but does not log it', propose('2:1', 1)),
      promise(3, 1, 1),
      synchronize('3@1', '2:1'),
      on('3@1', 'sendUpToDate'),
      deliver('3@1', '2:1'),
      ...leadAndWrite('3:1', '21'),
    ],
  }),
  without('propose', 'the zxid extends the epoch history', {
    summary:
      'The leader proposes 1:1 after it has delivered 1:2. Server 2 delivers the two in the order of their zxids.',
    violates: 'total order',
    script: [
      ...leadAndWrite('1:2', '12'),
      propose('1:1'),
      on('2@1', 'append'),
      deliver('2@1', '1:1', '1:2'),
      deliver('2@1', '1:2'),
    ],
  }),
  without('propose', 'the primary has delivered the initial history', {
    summary: 'Server 2 proposes before it has delivered the writes of earlier epochs, and so works from outdated data.',
    violates: 'primary integrity',
    script: [...leadAndWrite('1:1', '12'), lead(2, '23', '1:1'), propose('2:1')],
  }),
  without('append', 'the connection is open', {
    summary: 'Server 2 logs a delayed proposal of its previous leader. A COMMIT of the new leader then covers it.',
    script: [
      ...onlyLeaderLogs,
      join(3, 1, 1),
      ...leadAndWrite('2:1', '32'),
      on('2@1', 'append', { zxid: '1:1' }),
      deliver('2@2', '1:1', '2:1'),
    ],
  }),
  without('append', 'the proposal has arrived', {
    summary: 'Server 2 logs a write that no leader has proposed. The COMMIT of a later zxid then covers it.',
    violates: 'integrity',
    script: [lead(1, '12'), on('2@1', 'append', { zxid: '1:1' }), replicate('1:2', '12'), deliver('2@1', '1:1', '1:2')],
  }),
  without('append', 'earlier proposals on the connection came first', {
    summary: 'The connection is not FIFO, so server 2 logs and delivers 1:2 without 1:1.',
    violates: 'local primary order',
    script: [
      lead(1, '12'),
      join(3, 1, 1),
      replicate('1:1', '13'),
      replicate('1:2', '13'),
      on('2@1', 'append', { zxid: '1:2' }),
      deliver('2@1', '1:2'),
    ],
  }),
  without('acknowledge', 'the connection is open', {
    summary:
      'Server 2 receives 1:1 in epoch 3 and acknowledges it in epoch 1, whose leader still serves the observer 4. ' +
      'Epoch 4 discards it.',
    script: [
      ...onlyLeaderLogs,
      join(4, 1, 1),
      store('4@1', '1:1'),
      ...epochsAlternate,
      ...countAck('2@1'),
      commit('1:1', '12'),
      deliver('4@1', '1:1'),
      elect(4, '32'),
      ...truncateAndWrite('4:1', '32'),
    ],
  }),
  without('acknowledge', 'the learner has started the sync batch', {
    summary: 'Server 2 reconnects and acknowledges 1:1 before it reads the TRUNC that removes it.',
    script: [
      ...onlyLeaderLogs,
      store('2@1', '1:1'),
      on("2@1'", 'connect'),
      on("2@1'", 'sendTrunc'),
      ...countAck("2@1'"),
      on("2@1'", 'applyTrunc'),
      ...commitIsLost,
    ],
  }),
  without('acknowledge', 'the epoch is adopted', {
    summary: 'Server 3 acknowledges 1:1 while its currentEpoch is 0. Server 2 lacks the write, but outranks server 3.',
    script: [
      ...onlyLeaderLogs,
      promise(3, 1, 1),
      receive('3@1', 'Diff'),
      store('3@1', '1:1'),
      ...countAck('3@1'),
      commit('1:1', '13'),
      deliver('1@1', '1:1'),
      elect(2, '23'),
      ...truncateAndWrite('2:1', '23'),
    ],
  }),
  without('acknowledge', 'the transaction is durable', {
    summary: 'Server 2 acknowledges a write that is only in its memory, and crashes.',
    script: [...onlyLeaderLogs, on('2@1', 'append'), ...countAck('2@1'), crash(2), ...commitIsLost],
  }),
  without('receiveAck', 'the ACK has arrived', {
    summary: 'The leader counts an ACK that server 2 never sent.',
    script: [...onlyLeaderLogs, on('2@1', 'receiveAck', { zxid: '1:1' }), ...commitIsLost],
  }),
  without('receiveAck', 'the connection is in the forwarding set', {
    summary: 'The leader counts a stale ACK from an old connection, after server 2 has truncated the write.',
    script: [...ackInFlight, on('2@1', 'receiveAck'), ...commitIsLost],
  }),
  without('commit', 'the leader has counted a quorum', {
    summary: 'The leader commits a write that no other server has acknowledged.',
    script: [...onlyLeaderLogs, ...commitIsLost],
  }),
  without('deliver', 'the commit point is known', {
    summary: 'The leader takes its own proposal to be committed, and delivers it.',
    script: [...onlyLeaderLogs, deliver('1@1', '1:1'), ...leadAndWrite('2:1', '23')],
  }),
  without('deliver', 'the entry is not after the commit point', {
    summary: 'The leader has committed nothing, but delivers its log beyond that point.',
    script: [...onlyLeaderLogs, deliver('1@1', '1:1', EMPTY), ...leadAndWrite('2:1', '23')],
  }),
  without('deliver', 'the entry is in the log', {
    summary: 'Server 2 delivers a zxid that precedes a COMMIT but is not in its log.',
    violates: 'integrity',
    script: [lead(1, '12'), replicate('1:2', '12'), deliver('2@1', '1:1', '1:2')],
  }),
  without('deliver', 'not delivered yet', {
    summary: 'Server 1 delivers 1:1 again after 1:2, so an overwritten value returns.',
    violates: 'total order',
    script: [...leadAndWrite('1:1', '12'), ...write('1:2', '12'), deliver('1@1', '1:1'), deliver('2@1', '1:1')],
  }),
  without('deliver', 'earlier entries of the log are delivered', {
    summary: 'Server 2 skips an entry of its log.',
    violates: 'local primary order',
    script: [lead(1, '12'), replicate('1:1', '12'), replicate('1:2', '12'), deliver('2@1', '1:2')],
  }),
  without('crash', 'loses nothing durable', {
    summary: 'The disk of server 2 loses a committed write that it had synced.',
    script: [...leadAndWrite('1:1', '12'), crash(2), ...leadAndWrite('2:1', '23')],
  }),
]
