/**
 * Tests that the fuzzer's contenders reach each way to give up, and that their checks report a broken `Client.lock`.
 *
 * @module-tag gate
 */
import { afterEach, expect, it, vi } from 'vitest'
import { runHostSchedule } from '../../../simulation/host/run-schedule.js'
import { hostProbes } from '../../../simulation/host/ensemble/run-log.js'
import type { Lock } from '../../../src/client/api/client.js'
import { SessionClient } from '../../../src/client/api/session-client.js'
import { isError } from '../../../src/client/error.js'
import { wait } from './commands.js'

afterEach(() => void vi.restoreAllMocks())

const commands = [1, 2, 3].flatMap(
  (server) => [wait(10_000), { kind: 'isolate', server }, wait(8000), { kind: 'heal' }] as const,
)
const run = () =>
  runHostSchedule({ level: 'host', seed: 2, voters: 3, observers: 0, settings: [], hasLocks: true, commands })

it('accepts the real lock, and reaches every situation of a contender', async () => {
  const { violation, reached } = await run()
  const probes = hostProbes.filter((name) => /contender|holder/.test(name))
  expect([violation, probes.length, probes.filter((name) => !reached.has(name))]).toEqual([undefined, 6, []])
})

const client = SessionClient.prototype
const { children, get, lock } = Object.getOwnPropertyDescriptors(client)
const never = () => new Promise<never>(() => undefined)

/** Wraps every call of `Client.lock`. */
const wrapLock = (wrap: (call: Promise<Lock>, caller: SessionClient) => Promise<Lock>) =>
  vi.spyOn(client, 'lock').mockImplementation(function (this: SessionClient, ...values) {
    return wrap(lock.value?.apply(this, values) ?? never(), this)
  })

it.each<readonly [string, string, () => unknown]>([
  [
    'TWO-HOLDERS',
    'overlooks the other contenders',
    () =>
      vi.spyOn(client, 'children').mockImplementation(async function (this: SessionClient, ...values) {
        const names = await (children.value?.apply(this, values) ?? never())
        return names.filter((name) => name.startsWith(BigInt.asUintN(64, this.sessionId).toString(16)))
      }),
  ],
  [
    'TWO-HOLDERS',
    'never fires its signal',
    () => wrapLock(async (call) => ({ ...(await call), signal: new AbortController().signal })),
  ],
  ['TWO-HOLDERS', 'repeats a token', () => wrapLock(async (call) => ({ ...(await call), token: 1n }))],
  [
    'STUCK-LOCK',
    'keeps its node after LOCKBUSY',
    () =>
      wrapLock((call, caller) =>
        call.catch(async (error: unknown) => {
          const node = `/locks/job/${BigInt.asUintN(64, caller.sessionId).toString(16)}-0-lock-`
          if (isError(error, 'LOCKBUSY')) await caller.create(node, '', { ephemeral: true, sequential: true })
          throw error
        }),
      ),
  ],
  [
    'STUCK-LOCK',
    'misses the deletion of its predecessor',
    () =>
      vi.spyOn(client, 'get').mockImplementation(function (this: SessionClient, path) {
        // The read sets no watch.
        return get.value?.call(this, path) ?? never()
      }),
  ],
  [
    'STUCK-LOCK',
    'never returns from release',
    () => wrapLock(async (call) => call.then((held) => ({ ...held, release: () => held.release().then(never) }))),
  ],
])('reports %s if the lock %s', async (clause, _, inject) => {
  inject()
  expect((await run()).violation?.clause).toBe(clause)
})
