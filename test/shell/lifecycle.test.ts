/** Tests the wiring around the steps of a server: what reaches the disk and the log, and how the server ends. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isLeft, left } from 'fp-ts/lib/Either.js'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { HostPatch } from '../../simulation/host/ensemble/server.js'
import { makeDisk } from '../../simulation/host/system/disk.js'
import { exitCode } from '../../src/configuration/limits.js'
import type { StartConfiguration } from '../../src/configuration/start-configuration.js'
import { defaultTiming } from '../../src/core/config.js'
import { zxid } from '../../src/core/zxid.js'
import type { Driver, Host } from '../../src/host/host.js'
import { silentLog } from '../../src/host/runtime/log.js'
import type { ServerEffect } from '../../src/server/effect.js'
import type { ServerEvent } from '../../src/server/event.js'
import { OPEN } from '../../src/service/acl.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { startServer } from '../../src/shell/running-server.js'
import { decodeSuperblock } from '../../src/storage/superblock/superblock.js'
import { alarmsIn, nodesOf, simulate } from '../simulation/host/scenario.js'
import { at, NO_LOCK } from '../storage/support/harness.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { hostLimits } from '../support/limits.js'
import { RawConnection } from '../support/raw.js'
import { endTurns, useFakeClock } from '../transport/fake-socket.js'
import { configurationIn, hostWithoutExtras, nodeExtras, startTestServer } from './support.js'

/** Starts a standalone server on which the test can perform effects, and whose events it sees. */
const start = async (changes: Partial<StartConfiguration> = {}, disk = makeDisk()) => {
  const [events, drivers, files] = [new Array<ServerEvent>(), new Array<Driver>(), { ...nodeHost.files, ...disk }]
  const wrapDriver: Host['wrapDriver'] = (driver) => {
    drivers.push(driver)
    const step: Driver['step'] = (config, state, event, now) => {
      events.push(event)
      return driver.step(config, state, event, now)
    }
    return { ...driver, step }
  }
  const settings = { dataDir: '/data', dataLogDir: '/data', standalone: true, ...changes }
  const server = await startTestServer(settings, { files, lock: async () => NO_LOCK, wrapDriver })
  onTestFinished(server.dispose)
  await endTurns()
  const perform = (...effects: readonly ServerEffect[]) => effects.forEach((effect) => drivers[0]?.perform(effect))
  const alarms = () => server.warnings.waiting.map((line) => /\[([^[]+)\]$/.exec(line)?.[1])
  return { ...server, alarms, disk, events, files, perform }
}

const SUSPECT: ServerEffect = { kind: 'Suspect', divergedAt: zxid(1, 1) }
const RESTARTING = ['data.differs', 'data.suspect']

it.each<[string, ServerEffect, 'rename' | undefined, number, readonly string[]]>([
  ['a fatal error', { kind: 'Fatal', reason: '' }, undefined, exitCode.fatal, ['server.fails']],
  ['a failed write', { kind: 'RecordIdRequired' }, 'rename', exitCode.storage, ['storage.failed']],
  ['a suspicion', SUSPECT, undefined, exitCode.storage, [...RESTARTING, 'storage.damaged', 'storage.refused']],
  ['an unrecorded suspicion', SUSPECT, 'rename', exitCode.storage, [...RESTARTING, 'storage.failed', 'storage.failed']],
])('takes no further step after %s, and exits if it has no peer', async (_, effect, failing, code, alarms) => {
  useFakeClock()
  const server = await start()
  if (failing !== undefined) server.disk.refuse(failing, 'superblock', 'EIO')
  server.events.length = 0
  server.perform(effect)
  expect([await server.ended, server.alarms()]).toEqual([code, alarms])
  expect(server.events).toEqual([])
})

it('does not restart after a suspicion if it is stopped meanwhile', async () => {
  const { alarms, perform, stop } = await start()
  perform(SUSPECT)
  expect([await stop(), alarms()]).toEqual([exitCode.stopped, RESTARTING])
})

it('starts with what it has recorded, and keeps an audit log across its starts', async () => {
  const settings = { auditFile: join(temporaryDirectory(), 'audit') }
  const first = await start(settings)
  first.disk.put('/data/initialize', new Uint8Array())
  first.perform(
    { kind: 'RecordIdRequired' },
    { kind: 'RecordDifference', zxid: zxid(1, 1) },
    { kind: 'WithdrawDeclaration' },
    { kind: 'Audited', entries: [{ session: 1n, operation: 'create', result: 'success' }] },
    { kind: 'HistoriesDiffer', reason: '' },
    { kind: 'Log', line: ['warn', '', 'client.closed'] },
  )
  await first.stop()
  expect(first.alarms()).toEqual(['history.differs', 'client.closed'])
  expect(decodeSuperblock(first.disk.read(at('superblock')))?.differsAt).toEqual(zxid(1, 1))
  expect(first.disk.paths()).not.toContain('/data/initialize')
  expect(first.events[0]).toMatchObject({ isIdRequired: false, hasToleratedMismatch: false })
  expect((await start(settings, first.disk)).events[0]).toMatchObject({ isIdRequired: true })
  expect(readFileSync(settings.auditFile, 'utf8')).toMatch(/=serverStart\t.*=create\t.*=serverStop\t.*=serverStart\t/s)
})

describe('a start', () => {
  const FATAL: ServerEffect = { kind: 'Fatal', reason: '' }

  /** Starts a server, and stops it or lets it fail in one phase. Returns the phases and stops that have happened. */
  const interrupt = async (phase: string, how: 'stop' | 'failure') => {
    const [stopping, seen, drivers] = [new AbortController(), new Array<string>(), new Array<Driver>()]
    const reach = (reached: string): void => {
      seen.push(reached)
      if (reached !== phase) return
      if (how === 'stop') stopping.abort()
      else drivers[0]?.perform(FATAL)
    }
    const host: Host = {
      ...nodeHost,
      limits: { ...hostLimits, intervalMs: 50 },
      files: { ...nodeHost.files, ...makeDisk() },
      lock: async () => {
        reach('lock')
        return { ...NO_LOCK, release: async () => void seen.push('unlock') }
      },
      wrapDriver: (driver) => {
        drivers.push(driver)
        const step: Driver['step'] = (config, state, event, now) => {
          if (event.kind === 'Started') reach('step')
          return driver.step(config, state, event, now)
        }
        return { ...driver, step }
      },
      extras: {
        ...(nodeExtras ?? expect.unreachable()),
        openHttpPorts: async () => {
          reach('http')
          return { ports: {}, statusAddress: undefined, stop: () => void seen.push('close http') }
        },
      },
    }
    const started = await startServer(
      host,
      { ...configurationIn('/data'), standalone: true },
      silentLog,
      stopping.signal,
    )
    return { code: isLeft(started) ? started.left : await started.right.ended, seen }
  }

  it.each([
    ['stop', 'lock', exitCode.stopped, ['lock', 'unlock']],
    ['stop', 'step', exitCode.stopped, ['lock', 'step', 'unlock']],
    ['failure', 'step', exitCode.fatal, ['lock', 'step', 'unlock']],
    ['failure', 'http', exitCode.fatal, ['lock', 'step', 'http', 'close http', 'unlock']],
  ] as const)(
    'goes no further after a %s in the phase "%s", and releases everything',
    async (how, phase, code, seen) => {
      expect(await interrupt(phase, how)).toEqual({ code, seen })
    },
  )

  it('is refused if the host lacks a configured feature', async () => {
    const configuration = { ...configurationIn(temporaryDirectory()), auditFile: join(temporaryDirectory(), 'audit') }
    expect(await startServer(hostWithoutExtras, configuration, silentLog)).toEqual(left(exitCode.misconfigured))
  })
})

it('counts committed transactions in the backlog until it has applied them', async () => {
  const samples: { readonly backlog: number; readonly deferred: number }[] = []
  const wrapDriver: Host['wrapDriver'] = (driver) => ({
    ...driver,
    step: (config, state, event, now) => {
      if (event.kind === 'Continued' && state.deferredBytes > 0)
        samples.push({ backlog: server.view().disk.backlogBytes, deferred: state.deferredBytes })
      return driver.step(config, state, event, now)
    },
  })
  const server = await startTestServer({ standalone: true }, { limits: { ...hostLimits, applyCredit: 1 }, wrapDriver })
  onTestFinished(server.dispose)
  const client = await RawConnection.open(server.ports.client ?? 0)
  await client.handshake()
  const creates = ['/a', '/b', '/c', '/d', '/e'].map(
    (path) => ({ op: 'create', path, data: null, acl: OPEN, flags: 0 }) as const,
  )
  client.send(creates)
  for (const { op } of creates) await client.reply(op)
  client.socket.destroy()
  expect(samples.length).toBeGreaterThan(1)
  expect([samples.filter(({ backlog, deferred }) => backlog < deferred), server.view().disk.backlogBytes]).toEqual([
    [],
    0,
  ])
})

it('polls twice per tick, counts a slow disk as progress, records its commit, and leaves no timer', async () => {
  useFakeClock()
  const { events, files, stop } = await start({ tickTimeMs: 800 })
  events.length = 0
  // The check of the files starts after 1,000 ms, and takes 700 ms.
  vi.spyOn(files, 'status').mockImplementationOnce(() => new Promise((_, reject) => setTimeout(reject, 700)))
  for (const stepMs of [1000, 700]) {
    vi.advanceTimersByTime(stepMs)
    await endTurns()
  }
  await stop()
  const seen = events.filter(({ kind }) => kind !== 'TimerFired').map((event) => Object.values(event).join(' '))
  expect(seen.join()).toBe('Polled false,Polled false,RecordDue Periodic,Polled false,Polled true,RecordDue ServiceEnd')
  vi.runOnlyPendingTimers()
  expect(vi.getTimerCount()).toBe(0)
})

it('logs its role, and as a leader hands over sooner than an election would end', { tags: 'gate' }, () =>
  simulate({ observers: 1 }, async (zab) => {
    await zab.serve(1, 2, 3, 4)
    const roles = [zab.find(3, 'election.leads', 1), zab.find(2, 'election.follows', 3, 1)]
    expect([...roles, zab.find(4, 'election.observes', 3, 1)].map(({ length }) => length)).toEqual([1, 1, 1])
    const stoppedAtMs = zab.loop.nowMs
    await zab.stop(3)
    await zab.logs(2, 'election.leads', 2)
    expect(zab.loop.nowMs - stoppedAtMs).toBeLessThan(defaultTiming.finalizeWaitMs)
  }),
)

it('catches up from the log of its leader, and restarts for a repair after a suspicion', { tags: 'gate' }, () => {
  const drivers: Driver[] = []
  const patch: HostPatch = (host) => ({
    ...host,
    wrapDriver: (driver) => {
      drivers.push(driver)
      return host.wrapDriver?.(driver) ?? driver
    },
  })
  return simulate({ patch, settings: 'commitLogCount=1 snapshotSizeFactor=1' }, async (zab) => {
    await zab.serve(1, 2, 3)
    await zab.write(3, ['a'])
    await zab.stop(1)
    await zab.write(3, ['b', 'c'])
    await zab.serve(1)
    expect([zab.find(1, 'history.replaced'), alarmsIn(zab.log)]).toEqual([[], []])
    zab.loop.schedule(zab.server(1).machine.process ?? expect.unreachable(), 0, () => drivers.at(-1)?.perform(SUSPECT))
    await zab.logs(1, 'storage.set-aside')
    expect(await zab.read(1, 3)).toEqual(nodesOf(['a', 'b', 'c']))
    await zab.stop(1)
  })
})
