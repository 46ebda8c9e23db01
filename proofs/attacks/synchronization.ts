/** Attacks on the guards of synchronization. */
import { EMPTY } from '../induction/finite-instances.js'
import type { Attack } from './attack.js'
import { without } from './attack.js'
import type { Mode, Script } from './script.js'
import { ackInFlight, acknowledge, adoptOwn, commit, commitIsLost, crash, deliver, elect } from './script.js'
import { epochsAlternate, establish, finish, fold, join, lead, leadAndWrite, noServerLogs, on } from './script.js'
import { onlyLeaderLogs, promise, propose, receive, replicate, store, synchronize, truncateAndWrite } from './script.js'

const MODES: readonly Mode[] = ['Diff', 'Trunc', 'Snap']

/** Server 1 has the uncommitted 1:1, and promises epoch 2, in which server 2 has delivered 2:1. */
const oldLeaderReturns: Script = [...onlyLeaderLogs, ...leadAndWrite('2:1', '23'), promise(1, 2, 2)]

/** Server 1 keeps 1:1 in epoch 2 and delivers it. */
const oldLeaderKeepsItsLog: Script = [on('1@2', 'applyDiff'), on('1@2', 'sendUpToDate'), deliver('1@2', '1:1')]

/** Server 1 leads epoch 1 with server 2 and has proposed 1:1. Server 3 connects. */
const thirdServerConnects: Script = [...noServerLogs, promise(3, 1, 1), on('3@1', 'connect')]

/** Server 3 delivers the uncommitted 1:1, and the other servers continue without it. */
const thirdServerDelivers: Script = [on('3@1', 'sendUpToDate'), deliver('3@1', '1:1'), ...leadAndWrite('2:1', '21')]

/** Server 1 commits 1:1 with server 3 on the given connection. */
const commitWithThird = (connection: string): Script => [
  acknowledge(connection, '1:1'),
  commit('1:1', '13'),
  deliver('1@1', '1:1'),
]

/** Server 3 abandons the connection `3@1` before it reads the answer, and helps to commit 1:1 on a second one. */
const staleAnswer = (mode: Mode): Script => [
  ...onlyLeaderLogs,
  promise(3, 1, 1),
  on('3@1', 'connect'),
  on('3@1', `send${mode}`),
  fold('Server 3 reconnects before that arrives, and synchronizes on the new connection', synchronize("3@1'")),
  ...commitWithThird("3@1'"),
]

/** Server 2 reconnects, and truncates the committed 1:1 after the given answer. It then leads epoch 2. */
const truncateCommitted = (...answer: Script): Script => [
  ...leadAndWrite('1:1', '12'),
  on("2@1'", 'connect'),
  ...answer,
  on("2@1'", 'applyTrunc', { point: EMPTY }),
  ...leadAndWrite('2:1', '23'),
]

/** Only server 1 has 1:1, and it starts epoch 2 with server 3. */
const secondEpochStarts: Script = [...onlyLeaderLogs, elect(2, '13', '1:1')]

/** Server 1 delivers 1:1 in epoch 2, because server 3 has acknowledged NEWLEADER. */
const secondEpochDelivers: Script = [finish(2, '13'), deliver('1@2', '1:1')]

const attacksOnEveryAnswer = (mode: Mode): readonly Attack[] => [
  without(`send${mode}`, 'not answered yet', {
    summary: 'The leader answers an old ACKEPOCH again. It then counts an ACK for a write that server 2 has truncated.',
    script: [...ackInFlight, on('2@1', `send${mode}`), on('2@1', 'receiveAck'), ...commitIsLost],
  }),
  without(`send${mode}`, 'the commit point', {
    summary: 'The leader puts a COMMIT for an outstanding proposal into the sync batch.',
    script: [
      ...thirdServerConnects,
      on('3@1', `send${mode}`, { commitPoint: '1:1' }),
      on('3@1', `apply${mode}`),
      // `applySnap` also writes the committed part of the sync batch.
      ...(mode === 'Snap' ? [] : [on('3@1', 'append')]),
      ...thirdServerDelivers,
    ],
  }),
]

const attacksOnTheLeader: readonly Attack[] = [
  ...MODES.flatMap(attacksOnEveryAnswer),
  without('sendDiff', 'ACKEPOCH has arrived', {
    summary: 'The leader assumes that the log of server 1 is empty, so server 1 keeps a discarded write.',
    script: [
      ...oldLeaderReturns,
      on('1@2', 'connect'),
      on('1@2', 'sendDiff', { last: EMPTY }),
      ...oldLeaderKeepsItsLog,
    ],
  }),
  without('sendDiff', 'the history contains the last zxid', {
    summary: 'The leader sends DIFF to a learner whose last write it lacks, so that write survives (ZOOKEEPER-1154).',
    script: [
      ...oldLeaderReturns,
      on('1@2', 'connect'),
      on('1@2', 'sendDiff'),
      on('1@2', 'applyDiff'),
      store('1@2', '2:1'),
      on('1@2', 'adopt'),
      on('1@2', 'sendUpToDate'),
      deliver('1@2', '1:1'),
    ],
  }),
  without('sendDiff', 'the learner is not ahead', {
    summary:
      'The leader sends DIFF to a learner that has an outstanding proposal. The learner takes it to be committed.',
    script: [
      ...noServerLogs,
      store('2@1', '1:1'),
      on("2@1'", 'connect'),
      on("2@1'", 'sendDiff'),
      on("2@1'", 'applyDiff'),
      on("2@1'", 'sendUpToDate'),
      deliver("2@1'", '1:1'),
      ...leadAndWrite('2:1', '13'),
    ],
  }),
  without('sendTrunc', 'ACKEPOCH has arrived', {
    summary:
      'The leader assumes that the log of server 2 is empty, and truncates a write that server 2 helped to commit.',
    script: truncateCommitted(on("2@1'", 'sendTrunc', { last: EMPTY })),
  }),
  without('sendTrunc', 'the last committed zxid up to that of the learner', {
    summary:
      'The leader truncates a write that server 2 helped to commit, and fails before server 2 receives it again.',
    script: truncateCommitted(on("2@1'", 'sendTrunc', { point: EMPTY })),
  }),
  without('sendSnap', 'ACKEPOCH has arrived', {
    summary: 'The leader sends SNAP without waiting for ACKEPOCH. The snapshot is outdated when server 3 asks for one.',
    script: [
      ...onlyLeaderLogs,
      on("3@1'", 'sendSnap'),
      join(3, 1, 1),
      ...commitWithThird('3@1'),
      on("3@1'", 'connect'),
      on("3@1'", 'applySnap'),
      ...leadAndWrite('2:1', '23'),
    ],
  }),
  without('sendSnap', 'the leader has made no later promise', {
    summary: 'Server 1 follows in epoch 2 but still serves epoch 1. Its snapshot makes a new proposal look committed.',
    script: [
      lead(1, '12'),
      promise(3, 1, 1),
      on('3@1', 'connect'),
      ...leadAndWrite('2:1', '21'),
      deliver('1@2', '2:1'),
      on('3@1', 'sendSnap'),
      on('3@1', 'applySnap'),
      propose('1:1'),
      on('3@1', 'append'),
      on('3@1', 'sendUpToDate'),
      deliver('3@1', '1:1', '2:1'),
    ],
  }),
  without('sendSnap', 'the last zxid of the state machine', {
    summary: 'The leader labels a snapshot with a write that it has not delivered yet, so server 3 never receives it.',
    violates: 'local primary order',
    script: [
      lead(1, '12'),
      replicate('1:1', '12'),
      replicate('1:2', '12'),
      promise(3, 1, 1),
      on('3@1', 'connect'),
      on('3@1', 'sendSnap', { point: '1:1' }),
      on('3@1', 'applySnap'),
      on('3@1', 'sendUpToDate'),
      deliver('3@1', '1:2'),
    ],
  }),
  without('establish', 'a quorum has acknowledged NEWLEADER', {
    summary: 'Server 1 commits the history of epoch 2 before any other server has it.',
    script: [
      ...secondEpochStarts,
      adoptOwn(1, 2),
      establish(2, '13'),
      on('1@2', 'sendUpToDate'),
      deliver('1@2', '1:1'),
      ...leadAndWrite('3:1', '23'),
    ],
  }),
  without('sendUpToDate', 'the epoch is established', {
    summary: 'Server 1 sends UPTODATE before a quorum has its history on disk.',
    script: [
      ...secondEpochStarts,
      receive('3@2', 'Diff'),
      on('3@2', 'append'),
      on('3@2', 'sendUpToDate'),
      deliver('3@2', '1:1'),
      crash(3),
      ...leadAndWrite('3:1', '23'),
    ],
  }),
]

const attacksOnTruncation = (mode: Mode): readonly Attack[] => [
  without(`apply${mode}`, 'the connection is open', {
    summary: `Server 3 obeys a stale ${mode.toUpperCase()}, and loses a write that it has since helped to commit.`,
    script: [...staleAnswer(mode), on('3@1', `apply${mode}`), ...leadAndWrite('2:1', '23')],
  }),
  without(`apply${mode}`, 'the learner awaits the sync batch', {
    summary: `Server 3 applies one ${mode.toUpperCase()} twice, and loses a write that it has since helped to commit.`,
    script: [
      ...onlyLeaderLogs,
      promise(3, 1, 1),
      receive('3@1', mode),
      on('3@1', 'adopt'),
      ...commitWithThird('3@1'),
      on('3@1', `apply${mode}`),
      ...leadAndWrite('2:1', '23'),
    ],
  }),
]

const attacksOnTheLearner: readonly Attack[] = [
  ...attacksOnTruncation('Trunc'),
  ...attacksOnTruncation('Snap'),
  without('connect', 'the connection is new', {
    summary: 'Server 3 reuses a connection that it has closed, and finds a stale TRUNC there.',
    script: [
      ...staleAnswer('Trunc'),
      fold('Server 3 reopens its first connection', on('3@1', 'connect')),
      on('3@1', 'applyTrunc'),
      ...leadAndWrite('2:1', '23'),
    ],
  }),
  without('connect', 'the last zxid of the log', {
    summary: 'Server 1 reports an empty log, so the leader does not truncate its discarded write.',
    script: [
      ...oldLeaderReturns,
      on('1@2', 'connect', { last: EMPTY }),
      on('1@2', 'sendDiff'),
      ...oldLeaderKeepsItsLog,
    ],
  }),
  without('applyDiff', 'the learner awaits the sync batch', {
    summary: 'Server 3 applies one DIFF twice. The second time, it takes an outstanding proposal to be committed.',
    script: [
      ...thirdServerConnects,
      on('3@1', 'sendDiff'),
      on('3@1', 'applyDiff'),
      on('3@1', 'append'),
      on('3@1', 'applyDiff'),
      ...thirdServerDelivers,
    ],
  }),
  without('applyDiff', 'DIFF has arrived', {
    summary: 'Server 1 treats TRUNC as DIFF, and keeps a write that its leader lacks.',
    script: [...oldLeaderReturns, on('1@2', 'connect'), on('1@2', 'sendTrunc'), ...oldLeaderKeepsItsLog],
  }),
  without('applyTrunc', 'TRUNC has arrived', {
    summary: 'Server 2 truncates a committed write although the leader has not sent TRUNC.',
    script: truncateCommitted(),
  }),
  without('applySnap', 'SNAP has arrived', {
    summary: 'Server 2 treats DIFF as SNAP, and keeps only the writes that come with it.',
    violates: 'local primary order',
    script: [
      lead(1, '12'),
      replicate('1:1', '12'),
      promise(3, 1, 1),
      synchronize('3@1', '1:1'),
      replicate('1:2', '13'),
      on("2@1'", 'connect'),
      on("2@1'", 'sendDiff'),
      on("2@1'", 'applySnap'),
      on("2@1'", 'sendUpToDate'),
      deliver("2@1'", '1:2'),
    ],
  }),
  without('append', 'the learner has started the sync batch', {
    summary: 'Server 3 logs an outstanding proposal before it applies DIFF, and so takes it to be committed.',
    script: [
      ...thirdServerConnects,
      on('3@1', 'sendDiff'),
      on('3@1', 'append'),
      on('3@1', 'applyDiff'),
      ...thirdServerDelivers,
    ],
  }),
  without('adopt', 'the connection is open', {
    summary: 'Server 2 acknowledges NEWLEADER of epoch 3 after it has reported an older currentEpoch to epoch 4.',
    script: [
      ...onlyLeaderLogs,
      ...epochsAlternate,
      elect(4, '32'),
      on('2@3', 'adopt'),
      finish(3, '12'),
      deliver('1@3', '1:1'),
      ...truncateAndWrite('4:1', '32'),
    ],
  }),
  without('adopt', 'the learner has started the sync batch', {
    summary: 'Server 3 adopts epoch 2 before the leader has sent it any history. Its empty log then wins epoch 3.',
    script: [
      ...secondEpochStarts,
      on('3@2', 'connect'),
      on('3@2', 'adopt'),
      ...secondEpochDelivers,
      ...leadAndWrite('3:1', '32'),
    ],
  }),
  without('adopt', 'the sync batch is logged', {
    summary: 'Server 3 adopts epoch 2 before it has logged the sync batch. Its empty log then wins epoch 3.',
    script: [
      ...secondEpochStarts,
      receive('3@2', 'Diff'),
      on('3@2', 'adopt'),
      ...secondEpochDelivers,
      ...leadAndWrite('3:1', '32'),
    ],
  }),
  without('adopt', 'the log is durable', {
    summary:
      'Server 3 acknowledges NEWLEADER while the sync batch is only in its memory, and crashes (ZOOKEEPER-3911).',
    script: [
      ...secondEpochStarts,
      receive('3@2', 'Diff'),
      on('3@2', 'append'),
      on('3@2', 'adopt'),
      ...secondEpochDelivers,
      crash(3),
      ...leadAndWrite('3:1', '32'),
    ],
  }),
  without('deliver', 'the learner has started the sync batch', {
    summary: 'Server 1 acts on a COMMIT before it has applied TRUNC, and delivers a discarded write.',
    script: [
      ...oldLeaderReturns,
      on('1@2', 'connect'),
      on('1@2', 'sendTrunc'),
      on('1@2', 'sendUpToDate'),
      deliver('1@2', '1:1', '2:1'),
    ],
  }),
  without('deliver', 'UPTODATE has arrived', {
    summary: 'Server 3 acts on a COMMIT in the sync batch of a leader that never becomes established.',
    script: [
      ...secondEpochStarts,
      on('3@2', 'connect'),
      on('3@2', 'sendDiff'),
      on('3@2', 'applyDiff'),
      on('3@2', 'append'),
      deliver('3@2', '1:1'),
      crash(3),
      ...leadAndWrite('3:1', '23'),
    ],
  }),
]

export const attacksOnSynchronization: readonly Attack[] = [...attacksOnTheLeader, ...attacksOnTheLearner]
