/** Small limits make a small workload take the paths of a large one. */
import { describe, expect, it } from 'vitest'
import { runHostSchedule } from '../../../simulation/host/run-schedule.js'
import type { HostSchedule } from '../../../simulation/host/schedule/schedule.js'
import { hostSchedule } from '../../../simulation/host/schedule/codec.js'
import type { HostPatch } from '../../../simulation/host/ensemble/server.js'
import { SMALL_LIMITS } from '../../../simulation/host/system/small-limits.js'
import { simplerHostSchedules } from '../../../simulation/schedules/host.js'
import type { Driver } from '../../../src/host/host.js'

/** Server 1 misses writes, and receives a snapshot. */
const schedule: HostSchedule = {
  level: 'host',
  seed: 1,
  voters: 3,
  observers: 0,
  settings: ['commitLogCount=1'],
  commands: [
    { kind: 'stop', group: [1] },
    { kind: 'write', count: 20, bytes: 600, isBackground: true },
    { kind: 'advance', ms: 1000 },
  ],
}

const BACK_PRESSURE = ['ClientHeld', 'ClientReady', 'Continued', 'Progressed']

/** Runs a schedule that must hold, and returns those events of `BACK_PRESSURE` that it has caused. */
const backPressureIn = async (run: HostSchedule): Promise<readonly string[]> => {
  const seen = new Set<string>()
  const recording = (driver: Driver): Driver => ({
    ...driver,
    step: (config, server, event, now) => {
      seen.add(event.kind)
      return driver.step(config, server, event, now)
    },
  })
  const { violation } = await runHostSchedule(run, (host) => ({
    ...host,
    wrapDriver: (driver) => recording(host.wrapDriver?.(driver) ?? driver),
  }))
  expect(violation).toBeUndefined()
  return BACK_PRESSURE.filter((kind) => seen.has(kind))
}

describe('the limits of a schedule', () => {
  it('cause back-pressure that the defaults do not cause', async () => {
    const limits = Object.fromEntries(Object.entries(SMALL_LIMITS).map(([name, [value]]) => [name, value]))
    expect(await backPressureIn(schedule)).toEqual([])
    expect(await backPressureIn({ ...schedule, limits })).toEqual(BACK_PRESSURE)
  })

  it.each([
    [{ syncBytes: 128, sliceMs: 0 }, true],
    [{ sliceItems: 0 }, false],
    [{ fieldBytes: 1000 }, false],
  ])('may be %j: %s', (limits, isValid) => {
    expect(hostSchedule.is({ ...schedule, limits })).toBe(isValid)
  })

  it('shrink all at once, or one by one', () => {
    const limits = { syncBytes: 128, queueItems: 4 }
    const simpler = [...simplerHostSchedules.simpler({ ...schedule, limits })].map((each) => each.limits)
    expect(new Set(simpler)).toEqual(new Set([limits, undefined, { queueItems: 4 }, { syncBytes: 128 }]))
  })
})

it.each([
  [10_000, undefined],
  [60_000, 'IDLE'],
])('checks a server that waits %i ms for a session request', async (sessionlessTimeoutMs, clause) => {
  const patch: HostPatch = (host) => ({ ...host, limits: { ...host.limits, sessionlessTimeoutMs } })
  // Half of the connections of a check send bytes that the server rejects at once.
  const checks = Array.from({ length: 8 }, () => ({ kind: 'check' }) as const)
  const commands = [...checks, { kind: 'advance', ms: 12_000 }] as const
  expect((await runHostSchedule({ ...schedule, commands }, patch)).violation?.clause).toBe(clause)
})

it('does not count the time in which a server loads toward that wait', async () => {
  const patch: HostPatch = (host) => ({
    ...host,
    lock: (directories) => new Promise((resolve) => setTimeout(resolve, 3000)).then(() => host.lock(directories)),
  })
  const commands = [
    { kind: 'stop', group: [1] },
    { kind: 'start', group: [1] },
    { kind: 'advance', ms: 500 },
    { kind: 'check' },
    { kind: 'check' },
    { kind: 'advance', ms: 15_000 },
  ] as const
  expect((await runHostSchedule({ ...schedule, commands }, patch)).violation).toBeUndefined()
})
