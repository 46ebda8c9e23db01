/** A failed assertion must end a simulated run with its own verdict. */
import { expect, it } from 'vitest'
import { runHostSchedule } from '../../../simulation/host/run-schedule.js'
import type { HostPatch } from '../../../simulation/host/ensemble/server.js'
import { assert } from '../../../src/host/runtime/assert.js'

const verdictOf = async (patch: HostPatch): Promise<string | undefined> => {
  const schedule = { level: 'host', seed: 1, voters: 1, observers: 0, settings: [], commands: [] } as const
  return (await runHostSchedule(schedule, patch)).violation?.clause
}

it.each([
  [false, 'ASSERTION'],
  [true, undefined],
])('gives assert(%s) inside a catch of storage the verdict %s', async (condition, verdict) => {
  const lock: HostPatch = (host) => ({
    ...host,
    lock: (directories) => host.lock(directories).finally(() => assert(condition, 'injected')),
  })
  expect(await verdictOf(lock)).toBe(verdict)
})
