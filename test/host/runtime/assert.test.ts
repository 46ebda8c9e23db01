/** A failed assertion must end a real process at once, and a simulated run with its own verdict. */
import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { runHostSchedule } from '../../../simulation/host/run.js'
import type { HostPatch } from '../../../simulation/host/ensemble/server.js'
import { assert } from '../../../src/host/runtime/assert.js'
import { ROOT } from '../../support/server-process.js'

const verdictOf = async (patch: HostPatch): Promise<string | undefined> => {
  const schedule = { level: 'host', seed: 1, voters: 1, observers: 0, settings: [], commands: [] } as const
  return (await runHostSchedule(schedule, patch)).violation?.clause
}

it('reaches the listener for uncaught exceptions before any catch', () => {
  const program = `
    import { assert } from './dist/src/host/runtime/assert.js'
    process.on('uncaughtException', () => process.exit(7))
    try { assert(false, 'injected') } catch { process.exit(0) }`
  expect(spawnSync(process.execPath, ['--input-type=module', '--eval', program], { cwd: ROOT }).status).toBe(7)
})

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
