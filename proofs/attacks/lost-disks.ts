/** Attacks on the guards that matter once a server can lose its disk (ELEC-10), and on two plausible alternatives. */
import { and, equal, or, some, variable, when } from '../../spec/logic/formula.js'
import type { Action } from '../../spec/logic/system.js'
import { guard, replace } from '../../spec/logic/system.js'
import { connection, last, ownEpoch, quorum } from '../../spec/protocol/action.js'
import * as Discovery from '../../spec/protocol/discovery.js'
import * as Symbols from '../../spec/protocol/symbols.js'
import { sendSnap } from '../../spec/protocol/synchronization.js'
import type { Attack } from './attack.js'
import { without } from './attack.js'
import type { Passage, Script } from './script.js'
import { count, countAndStart, deliver, elect, finish, fold, lead, leadAndWrite, loseDisk } from './script.js'
import { offer, on, onlyLeaderLogs, promise, receive, startEpoch, synchronize, write } from './script.js'

const { allOf, atMost, epochBelow, epochHistory, established, isCollecting, isFenced, member } = Symbols
const { reported, reportedEpoch, reportedZxid, e, n, t } = Symbols
const { candidacy, current, epoch } = Discovery

// --- the alternatives

const FRESH = 'a fresh entry is committed'

/** The leader holds a wiped server only until its epoch is established. */
const sendSnapOnceEstablished: Action = {
  ...sendSnap,
  guards: [
    ...sendSnap.guards.filter(({ name }) => name !== FRESH),
    guard('the epoch is established', when(isFenced(connection)).then(established(ownEpoch))),
  ],
}

const source = variable('source', 'node')
const isAtMostSource = or(epochBelow(e, current), and(equal(e, current), atMost(t, last)))

/** The leader of the Zab paper takes the log of `source`, which is the most recent member of the quorum. */
const startEpochByFetching: Action = {
  ...Discovery.startEpoch,
  parameters: [...Discovery.startEpoch.parameters, source, current, last],
  guards: [
    guard('the leader is collecting ACKEPOCH', isCollecting(candidacy)),
    guard('the source is in the quorum', member(source, quorum)),
    guard('the currentEpoch of the source', reportedEpoch(candidacy, source, current)),
    guard('the last zxid of the source', reportedZxid(candidacy, source, last)),
    guard(
      'each member has promised, and is not ahead of the source',
      allOf(quorum, some(e, t)(and(reportedEpoch(candidacy, n, e), reportedZxid(candidacy, n, t), isAtMostSource))),
    ),
  ],
  updates: [
    ...Discovery.startEpoch.updates.filter(({ symbol }) => symbol !== epochHistory.symbol),
    replace(epochHistory, e, t)(equal(e, epoch), reported(source, epoch, t)),
  ],
}

// --- fragments. Server 1 leads epoch 1 in all of them.

const reachFence = (server: number): Passage =>
  fold(
    `Server ${server} sends ACKEPOCH with zxid −1 to server 1, which places the fence`,
    on(`${server}@1`, 'rejoin'),
    on(`${server}@1`, 'fence'),
  )

const recoverBySnap = (server: number): Passage =>
  fold(
    `Server ${server} receives SNAP and recovers in epoch 1`,
    on(`${server}@1`, 'sendSnap'),
    on(`${server}@1`, 'recover'),
  )

/** The server loses its disk. It recovers after the quorum has committed the fresh entry 1:1. */
const loseAndRecover = (server: number, others: string): Script => [
  loseDisk(server),
  reachFence(server),
  ...write('1:1', others),
  recoverBySnap(server),
]

/** Server 3 loses its disk, and returns to epoch 1 without a fresh entry. */
const skipFence: Script = [loseDisk(3), reachFence(3), on('3@1', 'sendSnap'), on('3@1', 'recover')]

/** Server 2 leads epoch 2 from the history 1:1, which server 3 lacks, and delivers 2:1. */
const secondEpochWrites: Script = [lead(2, '23', '1:1'), deliver('2@2', '1:1'), ...write('2:1', '23')]

/** Server 3 recovers, helps to commit 1:2 and loses its disk again. The given steps leave it with 1:1 alone. */
const secondLoss = (...recovery: Script): Script => [
  lead(1, '12'),
  ...loseAndRecover(3, '12'),
  ...write('1:2', '13'),
  loseDisk(3),
  ...recovery,
  elect(2, '23', '1:1'),
  synchronize('3@2'),
  finish(2, '23'),
  deliver('2@2', '1:1'),
  ...write('2:1', '23'),
]

/** The server joins epoch 2, which has counted its forgotten promise, and truncates the committed 1:2. */
const truncateSecondWrite = (server: number, leader: number): Passage =>
  fold(
    `Server ${server} promises epoch 2 again, receives TRUNC to 1:1, loses 1:2 and acknowledges NEWLEADER`,
    promise(server, leader, 2),
    receive(`${server}@2`, 'Trunc'),
    on(`${server}@2`, 'adopt'),
  )

/** Server 4 has started epoch 2 from 1:1, and delivers 2:1. `missing` is 1:1 if its own log lacks that entry. */
const fourthServerWrites = (missing?: string): Script => [
  synchronize('3@2'),
  truncateSecondWrite(5, 4),
  finish(2, '435', missing),
  deliver('4@2', '1:1'),
  ...write('2:1', '435'),
]

/** Of five servers, server 5 promises epoch 2 to server 4. */
const fifthServerPromises: Script = [lead(1, '123'), offer(4, 2), promise(5, 4, 2)]

/**
 * A run of the intact protocol. Server 5 forgets its promise of epoch 2, and helps to commit 1:2 in epoch 1. Server 4
 * counts that promise nevertheless. Server 3, which lacks 1:2, then promises epoch 2 as well.
 */
export const forgottenPromiseIsCounted: Script = [
  ...fifthServerPromises,
  ...loseAndRecover(5, '123'),
  ...write('1:2', '125'),
  count(5, 4, 2),
  promise(3, 4, 2),
]

// --- attacks

const attacksOnTheFence: readonly Attack[] = [
  without('sendSnap', FRESH, {
    summary:
      'Server 3 forgets epoch 2 with its disk, and completes the quorum of the older epoch 1. ' +
      'That quorum continues without the committed write 2:1.',
    script: [elect(1, '13'), ...leadAndWrite('2:1', '23'), ...skipFence, finish(1, '13'), ...write('1:1', '13')],
  }),
  {
    mutant: 'the fence waits only until the epoch is established',
    bug: { kind: 'Action', replacement: sendSnapOnceEstablished, refusedBy: `sendSnap / ${FRESH}` },
    summary:
      'Server 1 is established, but deposed. Server 3 forgets epoch 2 with its disk, and gives it a quorum again.',
    violates: 'agreement',
    script: [lead(1, '12'), ...leadAndWrite('2:1', '23'), ...skipFence, ...write('1:1', '13')],
  },
  without('fence', 'ACKEPOCH has arrived', {
    summary: 'The leader places the fence before the loss, so an entry from before epoch 2 counts as fresh.',
    script: [
      lead(1, '12'),
      on('3@1', 'fence'),
      ...write('1:1', '12'),
      ...secondEpochWrites,
      loseDisk(3),
      on('3@1', 'rejoin'),
      recoverBySnap(3),
      ...write('1:2', '13'),
    ],
  }),
]

const attacksOnTheWipedServer: readonly Attack[] = [
  without('promise', 'the server is complete', {
    summary: 'Server 2 loses a committed write with its disk, and then helps to elect a leader that lacks the write.',
    script: [
      ...leadAndWrite('1:1', '12'),
      loseDisk(2),
      offer(3, 2),
      promise(2, 3, 2),
      countAndStart(2, '32'),
      synchronize('2@2'),
      finish(2, '32'),
      ...write('2:1', '32'),
    ],
  }),
  without('connect', 'the epoch is not genesis', {
    summary: 'The loss resets the acceptedEpoch of server 3 to 0. A TRUNC of epoch 0 later erases its recovered log.',
    script: [
      lead(1, '12'),
      loseDisk(3),
      fold('Server 3 connects in epoch 0 and reports an empty log', on('3@0', 'connect')),
      on('3@0', 'sendTrunc'),
      reachFence(3),
      ...write('1:1', '12'),
      recoverBySnap(3),
      ...write('1:2', '13'),
      on('3@0', 'applyTrunc'),
      ...secondEpochWrites,
    ],
  }),
  without('rejoin', 'the connection is new', {
    summary: 'Server 3 loses its disk twice. It reuses the connection of its first recovery, and finds a stale SNAP.',
    script: secondLoss(fold('Server 3 reopens its first connection', on('3@1', 'rejoin')), on('3@1', 'recover')),
  }),
  without('rejoin', 'the server is incomplete', {
    summary:
      'Server 3 starts a recovery although it is complete. It promises epoch 2, and the SNAP undoes that promise.',
    script: [
      lead(1, '12'),
      on('3@1', 'rejoin'),
      on('3@1', 'fence'),
      ...write('1:1', '12'),
      ...secondEpochWrites,
      recoverBySnap(3),
      ...write('1:2', '13'),
    ],
  }),
  without('recover', 'the server is recovering on the connection', {
    summary: 'Server 3 loses its disk twice. It recovers from the stale SNAP that has answered the first loss.',
    script: secondLoss(on('3@1', 'recover')),
  }),
  without('recover', 'SNAP has arrived', {
    summary: 'Server 3 forgets epoch 3 with its disk, and acknowledges NEWLEADER of epoch 2 before it has any history.',
    script: [
      ...onlyLeaderLogs,
      elect(2, '13', '1:1'),
      ...leadAndWrite('3:1', '23'),
      loseDisk(3),
      on('3@2', 'rejoin'),
      on('3@2', 'recover'),
      finish(2, '13'),
      deliver('1@2', '1:1'),
    ],
  }),
]

/** In each of these attacks, a forgotten promise starts an epoch whose initial history has the fresh entry. */
const attacksOnTheCandidacy: readonly Attack[] = [
  without('promise', 'LEADERINFO has arrived', {
    summary:
      'Server 3 promises epoch 2 and forgets it. Server 2 becomes the candidate only after it has the fresh entry.',
    script: [
      lead(1, '12'),
      fold('Server 3 promises epoch 2 to server 2, which has not offered it yet', promise(3, 2, 2)),
      ...loseAndRecover(3, '12'),
      ...write('1:2', '13'),
      offer(2, 2, '1:1'),
      count(3, 2, 2),
      startEpoch(2, '23'),
      truncateSecondWrite(3, 2),
      finish(2, '23'),
      deliver('2@2', '1:1'),
      ...write('2:1', '23'),
    ],
  }),
  without('promise', 'the candidacy is new', {
    summary:
      'Of five servers, 4 and 5 forget epoch 2 with their disks. Server 4 offers it again, now with the fresh entry, ' +
      'and counts the reply to its first offer.',
    script: [
      ...fifthServerPromises,
      loseDisk(4),
      reachFence(4),
      ...loseAndRecover(5, '123'),
      recoverBySnap(4),
      ...write('1:2', '125'),
      fold('Server 4 sends LEADERINFO for epoch 2 again, in its old candidacy', promise(4, 4, 2)),
      count(5, 4, 2),
      promise(3, 4, 2),
      count(3, 4, 2),
      startEpoch(2, '435'),
      ...fourthServerWrites(),
    ],
  }),
  {
    mutant: 'the leader fetches the most recent log of its quorum',
    bug: {
      kind: 'Action',
      replacement: startEpochByFetching,
      refusedBy: 'startEpoch / the leader has counted a quorum',
    },
    summary:
      'Of five servers, server 5 forgets its promise of epoch 2. Server 4 counts it, and fetches the fresh entry ' +
      'from server 3 instead of stepping down.',
    violates: 'agreement',
    script: [
      ...forgottenPromiseIsCounted,
      fold('Server 4 fetches the history 1:1 from server 3, and starts epoch 2 with it', startEpoch(2, '435')),
      ...fourthServerWrites('1:1'),
    ],
  },
]

export const attacksOnLostDisks: readonly Attack[] = [
  ...attacksOnTheFence,
  ...attacksOnTheWipedServer,
  ...attacksOnTheCandidacy,
]
