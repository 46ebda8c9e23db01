/** Shows each checker of whole servers a fault that it must report, and a harmless variation that it must accept. */
import { describe, expect, it } from 'vitest'
import { assumesLongTimeouts } from '../../../simulation/bugs/session-patches.js'
import { PORTS } from '../../../simulation/host/ensemble/installation.js'
import { runHostSchedule } from '../../../simulation/host/run-schedule.js'
import type { Damage, HostCommand, HostSchedule } from '../../../simulation/host/schedule/schedule.js'
import { faultsIn } from '../../../simulation/host/schedule/faults.js'
import type { HostPatch } from '../../../simulation/host/ensemble/server.js'
import { sample } from '../../../simulation/schedules/combinators.js'
import { hostSchedules } from '../../../simulation/schedules/host.js'
import { SAMPLE_TIMING } from '../../../simulation/schedules/host/setups.js'
import { hostFaultNames } from '../../../simulation/world/faults.js'
import { systemError } from '../../../simulation/host/system/tcp-socket.js'
import { limits } from '../../../src/configuration/limits.js'
import { inFullRun } from '../../support/campaign.js'
import { check, start, stop, wait, write } from './commands.js'
import { below, onEvents, rewriteInput, rewriteOutput, withFiles } from './tampering.js'
import { FROM_OUTSIDE } from './selections.js'

const scheduleOf = (commands: readonly HostCommand[], setup: Partial<HostSchedule> = {}): HostSchedule => ({
  level: 'host',
  seed: 1,
  voters: 3,
  observers: 0,
  settings: [],
  commands,
  ...setup,
})

/** The checks inside a server would report an injected bug first. */
const verdictOf = async (schedule: HostSchedule, patch?: HostPatch): Promise<string> =>
  (await runHostSchedule(schedule, patch, patch ? FROM_OUTSIDE : {})).violation?.clause ?? 'held'

/** By this simulated time, the servers have read their zoo.cfg for the first start. */
const CONFIGURED_MS = 100
/** By this simulated time, the servers have opened their storage for the first start. */
const OPENED_MS = 300

/** Keeps a server from noticing a missing file before the checker does. */
const hidesLosses = async () => ({ id: 'unchanged', size: Infinity })

/** Changes a byte in a reply to a client. The pattern matches the 600 equal bytes of a `write`. */
const corruptReplies = rewriteOutput((chunk, port) => {
  const at = port === PORTS.client ? chunk.toString('latin1').search(/([^\0])\1{599}/s) : -1
  return at < 0 ? chunk : chunk.fill(1, at, at + 1)
})

/** Replaces a pattern in the requests of clients, which are given in hexadecimal. */
const rewriteRequests = (pattern: RegExp, replacement: string): HostPatch =>
  rewriteInput((chunk, port) =>
    port === PORTS.client ? Buffer.from(chunk.toString('hex').replace(pattern, replacement), 'hex') : chunk,
  )

const roaming = scheduleOf([{ kind: 'roam', count: 20 }, wait(2000)])

describe('the checkers of whole servers', { tags: 'gate' }, () => {
  it.each<[string, string, HostSchedule, HostPatch]>([
    [
      'LOST-WRITE',
      'recovery overlooks the logs',
      scheduleOf([write, wait(OPENED_MS), { kind: 'stop', how: 'kill', group: [1, 2, 3] }]),
      withFiles(({ list }) => ({
        list: async (path) =>
          (await list(path)).filter((name) => performance.now() < OPENED_MS || !name.startsWith('log')),
      })),
    ],
    ['Q2', 'no directory is synced', scheduleOf([write]), withFiles(() => ({ syncDirectory: async () => {} }))],
    ['READ-1', 'a reply is corrupt', scheduleOf([write, check, write, check, write]), corruptReplies],
    [
      'CLIENT-PORT',
      'a reply to a slow reader is corrupt',
      scheduleOf([{ kind: 'readSlowly', ms: 300 }]),
      rewriteOutput((chunk) => (chunk.length > 60_000 ? chunk.fill(0, 2000, 2001) : chunk)),
    ],
    [
      'WRONG-MEMBERS',
      'servers mistake an observer for a voter',
      scheduleOf([], { observers: 1 }),
      withFiles(({ readFile }) => ({
        readFile: async (path) =>
          Buffer.from(String(Buffer.from(await readFile(path))).replace('observer', 'participant')),
      })),
    ],
    [
      'NO-RECOVERY',
      'a restarted server listens on another client port',
      scheduleOf([wait(1000), stop(3), start(3), check]),
      (host) => ({
        ...host,
        listen: (at, ...rest) =>
          host.listen(performance.now() > 1000 && at.port === PORTS.client ? { ...at, port: 1 } : at, ...rest),
      }),
    ],
    [
      'DISK-USE',
      'a purge deletes nothing',
      scheduleOf([write, write, write], { settings: ['snapCount=5', 'autopurge.purgeInterval=2s'] }),
      withFiles(() => ({ remove: async () => {} })),
    ],
    [
      'DISK-USE',
      'a purge deletes the logs of snapshots that it keeps',
      scheduleOf([write, write, write, stop(1), start(1)], { settings: ['snapCount=5'] }),
      withFiles(({ remove }) => ({ remove: async (path) => (path.includes('/snapshot.') ? undefined : remove(path)) })),
    ],
    [
      'DISK-USE',
      'new snapshots are discarded',
      scheduleOf([write, write, write], { settings: ['snapCount=5'], final: {} }),
      withFiles(({ remove, rename }) => ({
        rename: (from, to) => (/\/snapshot\.[^0]/.test(to) ? remove(from) : rename(from, to)),
        status: hidesLosses,
      })),
    ],
    [
      'DISK-USE',
      'a temporary file remains',
      scheduleOf([write], { settings: ['snapCount=8'] }),
      withFiles(({ rename }) => ({
        rename: async (from, to) => (to.includes('snapshot.1') ? undefined : rename(from, to)),
        status: hidesLosses,
      })),
    ],
    [
      'NO-EXIT',
      'a server hangs before it starts',
      scheduleOf([start(4), wait(10), stop(4)], { joiners: 1 }),
      withFiles(({ readFile }) => ({
        readFile: (path) => (performance.now() < CONFIGURED_MS ? readFile(path) : new Promise(() => {})),
      })),
    ],
    [
      'ALARM',
      'storage stops a server without a fault',
      scheduleOf([wait(OPENED_MS), stop(1), start(1)]),
      withFiles(({ list }) => ({ list: (path) => list(performance.now() < OPENED_MS ? path : '/missing') })),
    ],
    [
      'ALARM',
      'a server cannot listen although DNS works',
      scheduleOf([wait(OPENED_MS), stop(1), start(1)]),
      (host) => ({
        ...host,
        listen: (...request) =>
          performance.now() < OPENED_MS ? host.listen(...request) : Promise.reject(systemError('EACCES', 'port')),
      }),
    ],
    [
      'ALARM',
      'a restart empties a log',
      scheduleOf([wait(OPENED_MS), stop(1), start(1)]),
      withFiles(({ open }) => ({
        open: (path, mode) => open(path, /log\./.test(path) && performance.now() > OPENED_MS ? 'replace' : mode),
      })),
    ],
    // The patterns match an opcode, the length of a path, and `/r`.
    ['SESS-8', 'a read misses an earlier write', roaming, rewriteRequests(/(000000030000000.2f)72/g, '$178')],
    ['SESS-8', 'a write gets the result of another', roaming, rewriteRequests(/(000000010000000.2f)72/g, '$178')],
    [
      'SESS-4',
      'the servers draw no session secret',
      scheduleOf([], { settings: ['sessionSecrets='] }),
      withFiles(({ readFile }) => ({
        readFile: async (path) => Buffer.concat([Buffer.from('sessionSecrets=public\n'), await readFile(path)]),
      })),
    ],
    [
      'SESS-4',
      'the servers have different session secrets',
      { ...roaming, settings: ['sessionSecrets='] },
      onEvents((event) =>
        event.kind === 'Received' && event.packet.type === 'NEWLEADER'
          ? { ...event, packet: { type: 'NEWLEADER', epoch: event.packet.epoch } }
          : event,
      ),
    ],
    ['TOTAL', 'a timer throws', scheduleOf([]), (host) => (setTimeout(() => expect.fail('injected'), 100), host)],
  ])('report %s only if %s', async (clause, _, schedule, patch) => {
    expect([await verdictOf(schedule, patch), await verdictOf(schedule)]).toEqual([clause, 'held'])
  })

  it.each([1, 10_000])(
    "report TWO-HOLDERS only if a leader ignores a lease, with the sample's timeouts and sessions of %i ms",
    async (timeoutMs) => {
      const commands = [wait(500), { kind: 'isolate', server: 1 }, wait(25_000)] as const
      const schedule = scheduleOf(commands, {
        settings: [SAMPLE_TIMING],
        hasLocks: true,
        sessionTimeoutsMs: [timeoutMs],
      })
      const patch = below(() => assumesLongTimeouts)
      expect([await verdictOf(schedule, patch), await verdictOf(schedule)]).toEqual(['TWO-HOLDERS', 'held'])
    },
  )

  it('see a client ask for each session timeout in turn, also when it resumes a session', async () => {
    const asked = new Set<number>()
    const patch = onEvents((event) => {
      if (event.kind === 'ClientConnect' && event.request.sessionId !== 0n) asked.add(event.request.timeoutMs)
      return event
    })
    const sessionTimeoutsMs = [7001, 9002]
    const commands = [wait(500), stop(3), wait(1000), start(3), wait(1000), stop(2), wait(1000)]
    expect(await verdictOf(scheduleOf(commands, { hasLocks: true, sessionTimeoutsMs }), patch)).toBe('held')
    expect([...asked]).toEqual(expect.arrayContaining(sessionTimeoutsMs))
  })

  it.each<HostCommand>([
    ...inFullRun({ kind: 'isolate', server: 5 }, { kind: 'isolate', server: 1, direction: 'out' }),
    { kind: 'partition', group: [4, 5, 6] },
  ])('accept the locks of servers that keep their roles after %j (SESS-7)', async (cut) => {
    const setup = { voters: 5, observers: 1, settings: ['leaderSyncLimit=60'], hasLocks: true } as const
    expect(await verdictOf(scheduleOf([wait(2000), cut, wait(12_000)], setup))).toBe('held')
  })

  it.each([...inFullRun(3), 4])('accept the locks while the links of server %i are busy', async (server) => {
    const burst = { kind: 'write', count: 100, bytes: 20_000, isBackground: true } as const
    const commands = [wait(4000), { kind: 'narrowLinks', server }, burst, wait(20_000)] as const
    expect(await verdictOf(scheduleOf(commands, { observers: 1, hasLocks: true }))).toBe('held')
  })

  it('give no verdict if a file outgrows the simulated disk', async () => {
    expect(await verdictOf(scheduleOf([], { settings: ['preAllocSize=65536'] }))).toBe('UNKNOWN')
  })

  it.each([{}, { final: {} }])(
    'accept that a server skips a snapshot during a burst of writes, with %j',
    async (phase) => {
      const setup = { settings: ['snapCount=5'], syncMicros: 50_000, ...phase }
      expect(await verdictOf(scheduleOf([{ ...write, count: 40 }], setup))).toBe('held')
    },
  )

  it.each<[string, readonly HostCommand[]]>([
    ['a learner receives a TRUNC', [{ kind: 'isolateLeader', count: 3 }, wait(2000), { kind: 'heal' }, wait(3000)]],
    ['a snapshot fails', [{ kind: 'failFile', server: 1, part: 'snapshot' }, write]],
  ])('accept a run in which %s', async (probe, commands) => {
    const { reached, violation } = await runHostSchedule(scheduleOf(commands, { settings: ['snapCount=8'] }))
    expect([violation, reached.has(probe)]).toEqual([undefined, true])
  })

  it('accept that a minority does not serve', async () => {
    expect(await verdictOf(scheduleOf([write, stop(1, 2), check]))).toBe('held')
  })

  it('accept that a server exits if it starts while DNS fails', async () => {
    const commands = [{ kind: 'failDns' }, stop(1), start(1), wait(limits.addressWaitMs + 10_000)] as const
    expect(await verdictOf(scheduleOf(commands))).toBe('held')
  })

  it('skip the damage that docs/data-directory.md excepts: a majority, and the unrecorded end of a log', async () => {
    const shorten = (server: number): HostCommand => ({
      kind: 'damage',
      server,
      isLive: true,
      files: [{ how: 'shorten', family: 'log', permille: 900 }],
    })
    // A server records its progress every second.
    const { report } = await runHostSchedule(scheduleOf([write, shorten(1), wait(1200), shorten(1), shorten(2)]))
    expect(report.commands.map((text) => text.endsWith('(no effect)'))).toEqual([false, true, false, false, true])
  })
})

describe('damage to one server', { tags: 'gate' }, () => {
  const damage = (server: number, ...files: readonly Damage[]) => ({ kind: 'damage', server, files }) as const
  const small = { ...write, bytes: 1 }
  it.each<[string, readonly HostCommand[], Partial<HostSchedule>]>([
    [
      'an older log of the leader loses its end',
      [
        ...[{ ...write, count: 80 }, stop(1), small, stop(2, 3), start(2, 3), small, stop(2)],
        ...[
          { ...damage(3, { how: 'shorten', family: 'log', age: 1, permille: 950 }), isLive: true } as const,
          start(1),
          check,
        ],
      ],
      { settings: ['snapCount=100 commitLogCount=1 snapshotSizeFactor=1'] },
    ],
    [
      'the last log and the superblock are emptied',
      [stop(3), write, stop(1, 2), damage(1, { how: 'empty' }, { how: 'empty', age: 1 }), start(1, 3), check],
      {},
    ],
    [
      'a dynamic file is shortened',
      [stop(3), damage(2, { how: 'shorten', isConfiguration: true, age: 1, permille: 700 }), start(2), check],
      { hasDynamicFile: true },
    ],
    [
      'a dynamic file is shortened after the loss of the superblock',
      [
        ...[wait(1000), damage(3, { how: 'delete', family: 'superblock' }), start(3), check],
        damage(3, { how: 'shorten', isConfiguration: true, age: 1, permille: 980 }),
      ],
      { hasDynamicFile: true, observers: 1, hasLocks: true, settings: ['snapCount=20'] },
    ],
    [
      'it gets the data of another ensemble',
      [write, stop(1, 2, 3), { kind: 'replaceData', server: 1, foreignEpoch: 3 }],
      { seed: 2 },
    ],
    [
      'it gets the data of another ensemble while a peer votes for it',
      [
        ...[{ kind: 'setMembers', voters: [1, 2, 3, 4], observers: [] } as const, wait(100), stop(1, 3)],
        ...[
          { kind: 'replaceData', server: 4, foreignEpoch: 1 } as const,
          start(4),
          { ...check, orStartAll: true } as const,
        ],
      ],
      { joiners: 1, hasDynamicFile: true, seed: 3590193266 },
    ],
  ])('is harmless if %s', async (_, commands, setup) => {
    expect(await verdictOf(scheduleOf(commands, setup))).toBe('held')
  })
})

// The numbers are the thousandths of zoo.cfg that remain. Its last lines list the voters, and then the observer.
it.each([
  ['skips the loss of an observer', 950, true],
  ['injects the loss of two voters', 780, false],
])('without reconfiguration, %s from zoo.cfg', { tags: 'gate' }, async (_, permille, isSkipped) => {
  const files = [{ how: 'shorten', family: 'zoo', isConfiguration: true, permille }] as const
  const setup = { observers: 1, settings: ['reconfigEnabled=false'] }
  const { report } = await runHostSchedule(scheduleOf([{ kind: 'damage', server: 1, files, isLive: true }], setup))
  expect(report.commands.map((text) => text.endsWith('(no effect)'))).toEqual([isSkipped])
})

// docs/data-directory.md excepts this combination. A wiped server that lists only itself looks like a new installation.
describe('the loss of both the superblock and server lines', { tags: 'gate' }, () => {
  /** This many thousandths of zoo.cfg end after the line of server 1. */
  const FIRST_LINE = 846
  const damage = (file: Damage): HostCommand => ({ kind: 'damage', server: 1, files: [file] })
  const losses = {
    lines: damage({ how: 'shorten', family: 'zoo', isConfiguration: true, permille: FIRST_LINE }),
    superblock: damage({ how: 'delete', family: 'superblock' }),
    directory: { kind: 'replaceData', server: 1 },
  } as const

  it.each([
    ['directory', 'lines'],
    ['lines', 'directory'],
    ['superblock', 'lines'],
    ['lines', 'superblock'],
  ] as const)('is skipped: %s, then %s', async (first, second) => {
    const { report, violation } = await runHostSchedule(scheduleOf([write, stop(1), losses[first], losses[second]]))
    expect(report.commands.slice(2).map((text) => text.endsWith('(no effect)'))).toEqual([false, true])
    expect(violation).toBeUndefined()
  })
})

it('fails over while DNS is slow', { tags: 'gate' }, async () => {
  expect(await verdictOf(scheduleOf([{ kind: 'slowDns', ms: 5000 }, stop(3), check]))).toBe('held')
})

describe('generated schedules of whole servers', () => {
  it('repeat exactly, and differ with the seed', { tags: 'gate' }, async () => {
    const schedule = sample(
      hostSchedules({ voters: 3, observers: 0, faults: ['crash', 'partition', 'zeroedBlock'] }),
      1,
    )
    const fingerprintOf = async (seed: number) => (await runHostSchedule({ ...schedule, seed })).report.fingerprint
    const first = await fingerprintOf(1)
    expect([await fingerprintOf(2), await fingerprintOf(1)].map((each) => each === first)).toEqual([false, true])
  })

  it('inject every enabled fault, and no other', () => {
    const faults = hostFaultNames.filter((name) => name !== 'liveDamage')
    const schedules = Array.from({ length: 150 }, (_, seed) => sample(hostSchedules({ observers: 1, faults }), seed))
    expect(new Set(schedules.flatMap(faultsIn))).toEqual(new Set(faults))
  })
})
