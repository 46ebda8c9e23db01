/**
 * For each museum bug, a run that continues until a client is harmed. The museum's own counterexamples are shorter,
 * because they stop at the first violated rule.
 */
import type { PlainOptions } from '../../../../simulation/world/options.js'
import type { CatalogueId } from '../../../../simulation/museum/catalogue.js'
import type { ServerId } from '../../../../src/core/configuration.js'
import type { ClientLoss } from './client-loss.js'
import type { Script } from './script.js'
import {
  boot,
  connect,
  crash,
  crashUnheard,
  create,
  election,
  flush,
  heal,
  isolate,
  lock,
  logAlone,
  powerOff,
  read,
  repair,
  reset,
  restart,
  stallDisk,
  wait,
  write,
} from './script.js'

export interface BugScript {
  /** The differences from three voters and no observers. */
  readonly options?: Partial<PlainOptions>
  /** The commands before the first frame to show. By default, server 3 leads and serves client 0. */
  readonly setup?: Script
  readonly script: Script
  readonly loss: ClientLoss
}

const ONE_WRITE: ClientLoss = { kind: 'writes', count: 1 }
const missingOn = (server: ServerId): ClientLoss => ({ kind: 'missing', path: '/a', server })
const reverted = (first: ServerId, second: ServerId): ClientLoss => ({ kind: 'reverted', path: '/a', first, second })

/** A server refuses to truncate entries that it has applied. After a restart, it no longer knows which those are. */
const reboot = (server: ServerId): Script => [crash(server), wait(20), restart(server)]

/** Server 3 commits /a with a new epoch, while only its own disk has it. Servers 1 and 2 then continue without it. */
const establishedTooEarly = (beforeRead: Script): BugScript => ({
  script: [
    ...[crash(2), stallDisk(1), ...logAlone(3, '/a'), restart(3), election],
    ...[...beforeRead, ...read(3, '/a')],
    ...[crash(3), powerOff(1), repair(1), restart(1), restart(2), election, ...read(2, '/a')],
  ],
  loss: reverted(3, 2),
})

/** Server 2 adopts epoch 3, which no other disk has promised. It later wins against a write from epoch 2. */
const epochWithoutPromises: BugScript = {
  script: [
    ...[stallDisk(1), crash(3), election],
    ...[powerOff(1), ...reboot(2), restart(1), election],
    ...[crash(2), powerOff(1), repair(1), restart(1), restart(3), election, ...write('/a')],
    ...[crash(3), ...reboot(1), restart(2), election],
  ],
  loss: ONE_WRITE,
}

export const bugScripts: Readonly<Record<CatalogueId, BugScript>> = {
  'ZK-335': {
    script: [
      ...[...logAlone(3, '/a'), election, ...connect(0, 2), ...logAlone(2, '/b')],
      // Server 3 wins against the newer epoch of server 1, and commits /a. Server 2 then wins with its zxid 2:1.
      ...[restart(3), election, ...read(3, '/a')],
      ...[crash(3), restart(2), election, ...read(2, '/a')],
    ],
    loss: reverted(3, 2),
  },
  'ZK-1154': {
    script: [...logAlone(3, '/a'), election, ...write('/b'), restart(3), election, ...read(3, '/a'), ...read(2, '/a')],
    loss: reverted(3, 2),
  },
  'ZK-1156': {
    script: [
      ...[...write('/a'), ...logAlone(3, '/b'), election, restart(3), election, ...write('/c')],
      ...[crash(2), ...reboot(3), election],
    ],
    loss: ONE_WRITE,
  },
  'ZK-962': {
    script: [crash(1), ...write('/a'), restart(1), election, ...write('/b'), ...read(1, '/a')],
    loss: missingOn(1),
  },
  'ZK-790': {
    script: [
      // Server 2 chooses epoch 2, but its attempt fails. Server 3 establishes that epoch and commits /a.
      ...[stallDisk(2), ...logAlone(3, '/a'), election, isolate(2), ...reboot(1), restart(3), election],
      ...[...connect(0, 3), ...write('/b'), ...read(3, '/a')],
      { kind: 'fire', server: 2, timer: 'phase.limit' },
      ...[repair(2), ...flush(2), heal, election, ...read(2, '/a')],
    ],
    loss: reverted(3, 2),
  },
  'ZK-1282': {
    script: [
      // Server 2 adopts epoch 2 without /a. Server 1 acknowledges NEWLEADER twice, and stores neither epoch.
      ...[stallDisk(1), ...logAlone(3, '/a'), election, ...flush(1), crash(2), powerOff(1)],
      ...[restart(1), restart(3), election, ...flush(1), ...flush(1), ...read(3, '/a')],
      ...[crash(3), powerOff(1), repair(1), restart(1), restart(2), election, ...read(2, '/a')],
    ],
    loss: reverted(3, 2),
  },
  'ZK-1291': {
    script: [stallDisk(2), crash(3), election, powerOff(2), crash(1), repair(2), restart(2), restart(3), election],
    loss: {
      kind: 'none',
      risk: 'Two leaders offered epoch 2, so only the promises of the followers still keep each zxid unique.',
    },
  },
  'ZK-1277': {
    // Two sessions and four writes use up the six counters of the injected bug.
    setup: [...boot(3), ...['/1', '/2', '/3', '/4'].flatMap(write)],
    script: [...logAlone(3, '/a'), election, ...write('/b'), restart(3), election, ...read(3, '/a'), ...read(2, '/a')],
    loss: reverted(3, 2),
  },
  'ZK-1319': {
    setup: [crash(1), ...boot(3)],
    script: [...write('/a'), crash(3), restart(1), election, crash(2), restart(3), election],
    loss: ONE_WRITE,
  },
  'ZK-1367': {
    setup: [crash(2), ...boot(3)],
    script: [
      ...[...lock(0, '/lock'), restart(2), election, crash(3), election, wait(500)],
      // The wait exceeds the session timeout.
      { kind: 'request', client: 0, action: { op: 'closeSession' } },
      ...[wait(5000), ...lock(1, '/lock')],
    ],
    loss: { kind: 'orphaned-lock', path: '/lock' },
  },
  'ZK-1419': {
    // Servers 2 and 3 have the same last zxid, but only server 2 has adopted epoch 2.
    setup: [...boot(3), crash(3), election],
    script: [
      // Slow links keep the endless exchange of votes short enough to watch.
      { kind: 'slowLink', from: 2, to: 3, factor: 10 },
      { kind: 'slowLink', from: 3, to: 2, factor: 10 },
      ...[crash(1), ...reboot(2), restart(3), create(0, '/a'), wait(2200)],
    ],
    loss: { kind: 'outage', seconds: 2 },
  },
  'ZK-1514': {
    // The second election raises the round of the followers above that of a restarted server.
    setup: [...boot(3), ...reboot(3), election, ...connect(0, 3)],
    script: [
      // The followers do not notice the restart, and still name server 3 as their leader.
      { kind: 'cut', from: 3, to: 1, port: 'quorum' },
      { kind: 'cut', from: 3, to: 2, port: 'quorum' },
      ...[...reboot(3), wait(50), crash(2), heal, create(0, '/a'), wait(1000)],
    ],
    loss: {
      kind: 'none',
      risk:
        'Server 1 joined this leader anyway. A server that waits for a quorum to confirm the leader would not, ' +
        'and writes would stop until the leader times out.',
    },
  },
  'ZK-2959': { ...establishedTooEarly([]), options: { observers: 1 } },
  'ZK-1551': {
    options: { observers: 1 },
    script: [
      ...[stallDisk(4), ...reboot(4), election, ...flush(4), ...write('/a')],
      ...[repair(4), ...flush(4), ...write('/b'), ...read(4, '/a')],
    ],
    loss: missingOn(4),
  },
  'ZK-2845': {
    script: [
      // Server 1 logs and acknowledges /a, but never receives its COMMIT. Server 2 receives nothing.
      { kind: 'cut', from: 3, to: 2 },
      ...[stallDisk(1), ...write('/a')],
      { kind: 'cut', from: 3, to: 1 },
      ...[repair(1), ...flush(1), ...crashUnheard(3), election],
    ],
    loss: ONE_WRITE,
  },
  'ZK-3911': establishedTooEarly(flush(1)),
  'ZK-4643': {
    script: [
      ...[crash(1), ...write('/a'), crash(3), stallDisk(1), restart(1), election, ...flush(1), ...flush(1)],
      ...[powerOff(1), crash(2), repair(1), restart(1), restart(3), election],
    ],
    loss: ONE_WRITE,
  },
  'ZK-3104': {
    options: { committedWindow: 2 },
    script: [
      ...[crash(2), ...['/a', '/b', '/c'].flatMap(write), stallDisk(2), restart(2), election, ...flush(2), ...flush(2)],
      ...[powerOff(2), repair(2), restart(2), crash(3), election],
    ],
    loss: { kind: 'writes', count: 3 },
  },
  'ZK-2354': {
    setup: [...boot(3), crash(1), ...reboot(3), election, ...write('/a')],
    script: [
      ...[stallDisk(1), restart(1), election, ...flush(1), ...flush(1), powerOff(1), repair(1), restart(1), election],
      ...[crash(3), wait(20), create(0, '/b'), wait(2500), restart(1)],
    ],
    loss: { kind: 'outage', seconds: 2 },
  },
  'ZK-2846': {
    options: { voters: 5 },
    setup: boot(5),
    script: [
      ...[crash(4), isolate(5), ...write('/tail'), wait(3000), ...connect(0, 3), ...write('/a')],
      ...[heal, wait(1500), ...write('/b'), crash(3), election, restart(4), election, ...read(4, '/a')],
    ],
    loss: missingOn(4),
  },
  'ZK-4925': {
    options: { voters: 5 },
    setup: boot(5),
    script: [
      ...[crash(1), crash(4), ...write('/a'), restart(4), election, ...write('/b')],
      ...[crash(5), election, restart(1), election, ...read(1, '/a')],
    ],
    loss: missingOn(1),
  },
  'promise-answered-early': epochWithoutPromises,
  'entry-acknowledged-early': {
    script: [
      crash(2),
      stallDisk(1),
      ...write('/a'),
      crash(3),
      powerOff(1),
      repair(1),
      restart(1),
      restart(2),
      election,
    ],
    loss: ONE_WRITE,
  },
  'leader-epoch-not-stored': {
    script: [crash(2), ...write('/a'), crash(1), ...reboot(3), restart(2), election],
    loss: ONE_WRITE,
  },
  'follower-ahead-ignored': {
    script: [crash(2), ...write('/a'), crash(3), ...reboot(1), restart(2), election],
    loss: ONE_WRITE,
  },
  'commit-without-quorum': { script: [...logAlone(3, '/a'), election], loss: ONE_WRITE },
  'established-without-quorum': establishedTooEarly(flush(1)),
  'discovery-without-quorum': epochWithoutPromises,
  'older-epoch-accepted': {
    script: [
      // Server 2 starts epoch 2 with the promise of server 1, while server 3 still leads epoch 1.
      { kind: 'stallTimers', server: 3, ms: 2000 },
      ...[isolate(3), ...reboot(1), ...reboot(2), stallDisk(1), election, ...flush(1), crash(2), powerOff(1)],
      ...[repair(1), heal, restart(1), election, ...write('/a')],
      ...[crash(3), ...reboot(1), restart(2), election],
    ],
    loss: ONE_WRITE,
  },
  'window-ignored': {
    options: { committedWindow: 2 },
    script: [
      ...[crash(1), ...write('/a'), ...reboot(3), election, ...write('/b'), ...write('/c')],
      ...[restart(1), election, ...read(1, '/a')],
    ],
    loss: missingOn(1),
  },
  'epoch-promised-twice': {
    script: [
      // Server 2 chooses epoch 2, and waits for its disk. Server 3 starts the same epoch with the promise of server 1.
      ...[stallDisk(2), crash(3), election, isolate(2), ...reboot(1), stallDisk(1), restart(3), election, ...flush(1)],
      // Server 1 promises epoch 2 to server 2 as well, and they commit /a.
      ...[powerOff(1), repair(1), heal, isolate(3), repair(2), ...flush(2), restart(1), election],
      ...[...connect(0, 2), ...write('/a'), crash(2), ...reboot(1), heal, election],
    ],
    loss: ONE_WRITE,
  },
  'stale-trunc-obeyed': {
    script: [
      // Server 2 reconnects while /a is in flight. It receives TRUNC, and logs /a again.
      ...[stallDisk(1), stallDisk(3), ...write('/a'), reset(2, 3), wait(100)],
      // Server 2 misses the COMMIT, and reconnects once more.
      ...[isolate(2), repair(3), ...flush(3), reset(2, 3), heal, wait(100)],
      ...[crash(3), powerOff(1), repair(1), restart(1), election],
    ],
    loss: ONE_WRITE,
  },
  'delivered-before-uptodate': {
    options: { voters: 5 },
    setup: boot(5),
    script: [
      // Only server 5 logs /a. It starts epoch 2, but only server 1 stores that history.
      ...[isolate(5), ...write('/a'), ...[1, 2, 3, 4, 5].map(crash), heal, stallDisk(2)],
      ...[...[1, 2, 5].map(restart), election, ...flush(2), crash(5), powerOff(2), repair(2), wait(20)],
      // Servers 2, 3 and 4 establish epoch 3 without /a. After one more crash, their quorum needs server 1.
      ...[isolate(1), ...[2, 3, 4].map(restart), election, ...connect(0, 4)],
      ...[crash(2), heal, wait(300), create(0, '/b'), wait(2200), restart(2)],
    ],
    loss: { kind: 'outage', seconds: 2 },
  },
  'zxid-reused': {
    script: [create(0, '/a'), ...write('/b'), ...read(1, '/b')],
    loss: { kind: 'missing', path: '/b', server: 1 },
  },
  'stale-ack-counted': {
    script: [
      // Server 1 acknowledges /a and reconnects. It stores the truncation and the epoch, but not /a again.
      ...[stallDisk(2), stallDisk(3), ...write('/a'), stallDisk(1), reset(1, 3), wait(100)],
      ...[...flush(1), ...flush(1), ...flush(1), ...flush(3)],
      ...[crash(3), ...[1, 2].flatMap((server) => [powerOff(server), repair(server), restart(server)]), election],
    ],
    loss: ONE_WRITE,
  },
  'delivery-skipped': {
    script: [isolate(1), ...write('/a'), ...write('/b'), reset(1, 3), heal, election, ...read(1, '/a')],
    loss: missingOn(1),
  },
}
