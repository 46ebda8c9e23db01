/**
 * Tests that the fuzzer's applications accept the real client, and that their checks report a broken one.
 *
 * @module-tag gate
 */
import { afterEach, expect, it, vi } from 'vitest'
import { tryClient } from '../../../simulation/host/clients/recipes/trials.js'
import { runHostSchedule, runTrial } from '../../../simulation/host/run-schedule.js'
import { RECIPES, type Recipe } from '../../../simulation/host/schedule/schedule.js'
import { AbortListeners } from '../../../src/client/api/abort-listeners.js'
import { ApplicationSession } from '../../../src/client/api/application-session.js'
import { View } from '../../../src/client/api/cache/view.js'
import { SessionClient } from '../../../src/client/api/session-client.js'
import { isError, ZooKeeperError } from '../../../src/client/error.js'
import { ClientSession } from '../../../src/client/shell/session.js'
import { WatchTable } from '../../../src/client/watches.js'

afterEach(() => void vi.restoreAllMocks())

/** A selection of checks, even an empty one, omits the trials, which would report some bugs first. */
const run = (recipes: readonly Recipe[], seed: number) =>
  runHostSchedule(
    {
      level: 'host',
      seed,
      voters: 1,
      observers: 0,
      settings: [],
      commands: [],
      recipes,
      losesResponses: true,
    },
    undefined,
    {},
  )

/** A test stops at the first seed that suffices. */
const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8]

const SITUATIONS = [
  'a holder loses its lock',
  'an applied update has an unknown outcome',
  'a persistent watch is restored',
  'a cache becomes stale',
  'the session of an application expires',
]

it('accepts the real client, and reaches the situations of each recipe', async () => {
  const reached: string[] = []
  for (const seed of SEEDS) {
    if (SITUATIONS.every((each) => reached.includes(each))) break
    const result = await run(RECIPES, seed)
    expect(result.violation).toBeUndefined()
    reached.push(...result.reached)
  }
  expect(reached).toEqual(expect.arrayContaining(SITUATIONS))
})

type Method = (...values: never[]) => unknown

/** Replaces a method. The replacement gets a function that makes the original call, perhaps with other arguments. */
const wrap = <Name extends string, Owner extends Record<Name, Method>>(
  owner: Owner,
  name: Name,
  replacement: (
    original: (...values: Parameters<Owner[Name]>) => ReturnType<Owner[Name]>,
    values: Parameters<Owner[Name]>,
  ) => unknown,
): void => {
  const original = owner[name]
  vi.spyOn<Record<string, Method>, string>(owner, name).mockImplementation(function (this: unknown, ...values) {
    return Reflect.apply(replacement, undefined, [original.bind(this), values]) as unknown
  })
}

const client = SessionClient.prototype

/** Makes `set` and `create` report a lost response with this error. */
const misreportLoss = (code: ZooKeeperError['code'], outcome: ZooKeeperError['outcome']) => (): void => {
  const replace = (error: unknown): never => {
    throw isError(error, 'CONNECTIONLOSS') ? new ZooKeeperError(code, outcome) : error
  }
  wrap(client, 'set', (set, values) => set(...values).catch(replace))
  wrap(client, 'create', (create, values) => create(...values).catch(replace))
}

it.each<readonly [string, string, Recipe, () => void]>([
  ['ONE-UPDATE', 'repeats an update whose response is lost', 'update', misreportLoss('NONODE', 'refused')],
  [
    'ONE-UPDATE',
    'updates any version',
    'update',
    () => wrap(client, 'set', (set, [path, data, options]) => set(path, data, { ...options, version: -1 })),
  ],
  ['CLIENT-CALL', 'calls an applied write unsent', 'follow', misreportLoss('CONNECTIONLOSS', 'unsent')],
  [
    'CLIENT-CALL',
    'ignores a signal',
    'update',
    () =>
      wrap(client, 'update', (update, [path, change, options]) =>
        update(path, change, { ...options, signal: undefined }),
      ),
  ],
  [
    'TWO-HOLDERS',
    'repeats a token',
    'lock',
    () => wrap(client, 'lock', async (lock, values) => ({ ...(await lock(...values)), token: 1n })),
  ],
  ['STUCK-LOCK', 'keeps a released node', 'lock', () => wrap(client, 'delete', () => Promise.resolve())],
  ['CLIENT-VIEW', 'restores no watches', 'follow', () => wrap(WatchTable.prototype, 'restoreRequests', () => [])],
  ['CLIENT-VIEW', 'restores no watches', 'watch', () => wrap(WatchTable.prototype, 'restoreRequests', () => [])],
  ['CLIENT-VIEW', 'keeps deleted nodes', 'cache', () => wrap(View.prototype, 'remove', () => undefined)],
  ['CLIENT-LEAK', 'keeps its listeners', 'update', () => wrap(AbortListeners.prototype, 'remove', () => undefined)],
  [
    'CLIENT-LEAK',
    'keeps its watches',
    'follow',
    () =>
      wrap(
        ClientSession.prototype,
        'submit',
        (submit, [request, token]) => request.op === 'removeWatches' || submit(request, token),
      ),
  ],
  [
    'CLIENT-SESSION',
    'abandons its session instead of closing it',
    'service',
    () =>
      wrap(
        ClientSession.prototype,
        'submit',
        (submit, [request, token]) => request.op === 'closeSession' || submit(request, token),
      ),
  ],
])('reports %s if the client %s (%s)', async (clause, _, recipe, inject) => {
  inject()
  let found: string | undefined
  for (const seed of SEEDS) found ??= (await run([recipe], seed)).violation?.clause
  expect(found).toBe(clause)
})

const runTrials = async (seed: number): Promise<string | undefined> =>
  (await runTrial(seed, (loop, log) => tryClient(loop, log, { seed, losesResponses: true }))).log.violation?.clause

it('accepts the real client in a trial', async () => {
  expect(await runTrials(1)).toBeUndefined()
})

it.each<readonly [string, string, () => void]>([
  [
    'CLIENT-CALL',
    'ignores the option container',
    () =>
      wrap(client, 'create', (create, [path, data, options]) => create(path, data, { ...options, container: false })),
  ],
  [
    'CLIENT-CALL',
    'hides a refusal',
    () => wrap(client, 'setAcl', (setAcl, values) => setAcl(...values).catch(() => ({}))),
  ],
  [
    'STUCK-LOCK',
    'gives up its place in a queue',
    () =>
      wrap(client, 'lock', (lock, values) =>
        lock(...values)
          .then((first) => first.release())
          .then(() => lock(...values)),
      ),
  ],
  ['CLIENT-SESSION', 'keeps its old addresses', () => wrap(ApplicationSession.prototype, 'redirect', () => undefined)],
])('reports %s in a trial if the client %s', async (clause, _, inject) => {
  inject()
  let found: string | undefined
  for (const seed of SEEDS) found ??= await runTrials(seed)
  expect(found).toBe(clause)
})
