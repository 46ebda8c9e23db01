/** Tests the wiring around the steps of a server: what reaches the disk and the log, and how the server ends. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { HostPatch } from '../../simulation/host/ensemble/server.js'
import { makeDisk } from '../../simulation/host/system/disk.js'
import { exitCode } from '../../src/configuration/limits.js'
import type { StartConfiguration } from '../../src/configuration/start-configuration.js'
import { defaultTiming } from '../../src/core/config.js'
import { zxid } from '../../src/core/zxid.js'
import type { Driver, Host } from '../../src/host/host.js'
import type { ServerEffect } from '../../src/server/effect.js'
import type { ServerEvent } from '../../src/server/event.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { alarmsIn, nodesOf, simulate } from '../simulation/host/scenario.js'
import { NO_LOCK } from '../storage/support/harness.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { endTurns, useFakeClock } from '../transport/fake-socket.js'
import { startTestServer } from './support.js'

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
    { kind: 'WithdrawDeclaration' },
    { kind: 'Audited', entries: [{ session: 1n, operation: 'create', result: 'success' }] },
    { kind: 'HistoriesDiffer', reason: '' },
    { kind: 'Log', line: ['warn', '', 'client.closed'] },
  )
  await first.stop()
  expect(first.alarms()).toEqual(['history.differs', 'client.closed'])
  expect(first.disk.paths()).not.toContain('/data/initialize')
  expect(first.events[0]).toMatchObject({ isIdRequired: false, hasToleratedMismatch: false })
  expect((await start(settings, first.disk)).events[0]).toMatchObject({ isIdRequired: true })
  expect(readFileSync(settings.auditFile, 'utf8')).toMatch(/=serverStart\t.*=create\t.*=serverStop\t.*=serverStart\t/s)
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
