/** Tests `runInSessions` on a simulated ensemble. */
import { getEventListeners, once } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { Ensemble } from '../../../simulation/testing/index.js'
import { createEnsemble } from '../../../simulation/testing/index.js'
import type { Client } from '../../../src/client/node/index.js'
import { connect, operation, runInSessions, ZooKeeperError } from '../../../src/client/node/index.js'
import { untyped } from '../../support/untyped.js'
import { connected, type ScriptedSession, track } from '../api/scripted-session.js'

type Work = Parameters<typeof runInSessions>[1]

/** Runs `first` in the first session, and shuts down in the second. Returns the clients and their start times. */
const runTwice = (first: (ensemble: Ensemble, ...run: Parameters<Work>) => Promise<unknown>) => {
  const ensemble = createEnsemble({ sessionTimeoutMs: 20_000 })
  const shutdown = new AbortController()
  const runs: { readonly client: Client; readonly startMs: number; readonly paths: readonly string[] }[] = []
  const retried: unknown[] = []
  const onRetry = (error: unknown): number => retried.push(error)
  const work: Work = async (client, signal) => {
    runs.push({ client, startMs: ensemble.nowMs(), paths: Object.keys(ensemble.tree()) })
    if (runs.length > 1) shutdown.abort()
    else await client.create('/own', '', { ephemeral: true }).then(() => first(ensemble, client, signal))
  }
  return ensemble.run(async () => {
    const error = await runInSessions(() => ensemble.client(), work, { signal: shutdown.signal, onRetry }).catch(
      (thrown: unknown) => thrown,
    )
    expect([getEventListeners(shutdown.signal, 'abort'), ensemble.tree()['/own']]).toEqual([[], undefined])
    return { runs, error, retried }
  })
}

const lost = new ZooKeeperError('CONNECTIONLOSS', 'unknown')
const cyclic = new Error('cyclic')
cyclic.cause = cyclic

it('starts work that returns again after a second, in a new session', async () => {
  const { runs } = await runTwice(() => Promise.resolve())
  expect(runs).toMatchObject([{ startMs: 0 }, { startMs: 1000, paths: [], client: { state: 'closed' } }])
})

it.each([
  lost,
  new ZooKeeperError('SESSIONMOVED', 'refused'),
  new ZooKeeperError('REQUESTTIMEOUT', 'unsent'),
  new Error('wrapped', { cause: new Error('twice', { cause: lost }) }),
  new DOMException('without a cause', 'AbortError'),
  new ZooKeeperError('ABORTED', 'unsent'),
])('starts again after %s', async (thrown) => {
  expect(await runTwice(() => Promise.reject(thrown))).toMatchObject({
    error: undefined,
    runs: { length: 2 },
    retried: [thrown],
  })
})

it.each([
  new TypeError('a bug'),
  new ZooKeeperError('NONODE', 'refused'),
  new ZooKeeperError('AUTHFAILED', 'refused'),
  new ZooKeeperError('ABORTED', 'unsent', { cause: new DOMException('too slow', 'TimeoutError') }),
  cyclic,
  untyped(null),
  untyped('a string'),
])('closes the session and rejects after %s', async (thrown) => {
  const { error, runs, retried } = await runTwice(() => Promise.reject(thrown))
  expect(error).toBe(thrown)
  expect(retried).toEqual([])
  expect(runs).toMatchObject([{ client: { state: 'closed' } }])
})

it('fires the signal at an expiry, but not at a lost connection', async () => {
  const { error, runs } = await runTwice(async (ensemble, _, signal) => {
    await ensemble.inject({ kind: 'dropClient' })
    await ensemble.sleep(5000)
    expect(signal.aborted).toBe(false)
    await ensemble.inject({ kind: 'expireSession' })
    await setTimeout(1e6, undefined, { signal })
  })
  expect([error, runs.map(({ client }) => client.state)]).toEqual([undefined, ['expired', 'closed']])
})

it.each(['connection', 'node'])("leaves nothing in the next run's way after a leader has lost its %s", async (loss) => {
  const { error, runs } = await runTwice(async (ensemble, client) => {
    await using lock = await client.lock('/')
    const ended = once(lock.signal, 'abort')
    await Promise.all([ended, loss === 'node' ? client.delete(lock.path) : ensemble.inject({ kind: 'dropClient' })])
    lock.signal.throwIfAborted()
  })
  expect([error, runs[1]?.paths]).toEqual([undefined, []])
})

type First = Parameters<typeof runTwice>[0]

const interruptions: Readonly<Record<string, First>> = {
  'an expiry': (ensemble, _, signal) =>
    Promise.all([once(signal, 'abort'), ensemble.inject({ kind: 'expireSession' })]),
  'a lost connection of a holder': async (ensemble, client) => {
    await using lock = await client.lock('/')
    await Promise.all([once(lock.signal, 'abort'), ensemble.inject({ kind: 'dropClient' })])
  },
  'a failed check of a deleted lock': async (ensemble, client) => {
    const lock = await client.lock('/')
    await ensemble.client({ server: 1 }).delete(lock.path)
    await expect(client.multi([operation.check(lock.path)])).rejects.toMatchObject({ code: 'NONODE' })
    expect(lock.signal.aborted).toBe(true)
  },
  'a deletion that only the release shows': async (_, client) => {
    await using lock = await client.lock('/')
    void client.delete(lock.path)
  },
}

const canceled = Object.assign(new Error('canceled'), { name: 'CanceledError' })

it.each(Object.entries(interruptions))('reports any error after %s, and starts again', async (_, interrupt) => {
  const result = await runTwice((...values) => interrupt(...values).then(() => Promise.reject(canceled)))
  expect(result).toMatchObject({ error: undefined, runs: { length: 2 }, retried: [canceled] })
})

const refusal = new ZooKeeperError('AUTHFAILED', 'refused')

it.each<readonly [string, First, Error, object]>([
  ['an error after a release', (_, client) => client.lock('/').then((lock) => lock.release()), canceled, canceled],
  [
    "an error after a holder's own close",
    (_, client) => client.lock('/').then(() => client.close()),
    canceled,
    canceled,
  ],
  ['AUTHFAILED after an expiry', interruptions['an expiry'] ?? expect.unreachable(), refusal, refusal],
])('rejects with %s', async (_, first, thrown, error) => {
  const result = await runTwice((...values) => first(...values).then(() => Promise.reject(thrown)))
  expect(result).toMatchObject({ error, runs: { length: 1 }, retried: [] })
})

it('rejects with AUTHFAILED if the work reports a rejected credential with another error', async () => {
  const script = await connected()
  const work: Work = (client) => client.addAuth('x', '').catch(() => Promise.reject(canceled))
  const call = track(runInSessions(() => script.client, work))
  await script.settle()
  await script.respond('AUTHFAILED')
  expect(call).toMatchObject({ status: 'AUTHFAILED refused', value: { cause: canceled } })
})

it('warns and continues if onRetry fails', () => {
  const ensemble = createEnsemble()
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  onTestFinished(() => warn.mockRestore())
  return ensemble.run(async () => {
    const options = { signal: AbortSignal.timeout(1500), onRetry: () => expect.fail('a bug') }
    await runInSessions(
      () => Promise.reject(lost),
      () => expect.unreachable(),
      options,
    )
    expect(warn).toHaveBeenCalledTimes(2)
  })
})

it('does not wait for a reconnect after a bug or at the shutdown, and hides no bug behind the shutdown', () => {
  const retried: unknown[] = []
  const ensemble = createEnsemble({ sessionTimeoutMs: 20_000 })
  const bug = new TypeError('a bug')
  const endWith = async (isShutdown: boolean, thrown: Error): Promise<unknown> => {
    const shutdown = new AbortController()
    let endMs = 0
    const work: Work = async (client) => {
      await client.sync()
      await ensemble.inject({ kind: 'crashEnsemble', ms: 10_000 })
      await client.sync('/', { timeoutMs: 500 }).catch(() => undefined)
      if (isShutdown) shutdown.abort()
      endMs = ensemble.nowMs()
      throw thrown
    }
    const call = runInSessions(() => ensemble.client(), work, {
      signal: shutdown.signal,
      onRetry: (each) => retried.push(each),
    })
    const error = await call.catch((each: unknown) => each)
    expect(ensemble.nowMs() - endMs).toBeLessThan(100)
    return error
  }
  return ensemble.run(async () => {
    const errors = [await endWith(false, bug), await endWith(true, bug), await endWith(true, lost)]
    expect([errors, retried]).toEqual([
      [bug, undefined, undefined],
      [bug, lost],
    ])
  })
})

it('rejects an `open` that returns the same client again', () => {
  const ensemble = createEnsemble()
  return ensemble.run(async () => {
    const client = ensemble.client()
    const work: Work = (each) => each.sync()
    const call = runInSessions(() => client, work, { signal: AbortSignal.timeout(5000) })
    await expect(call).rejects.toMatchObject({ code: 'BADARGUMENTS' })
  })
})

it('keeps connecting through an outage, and cancels a connect at the shutdown', () => {
  const ensemble = createEnsemble()
  return ensemble.run(async () => {
    await ensemble.inject(ensemble.servers.map((server) => ({ kind: 'crash', server })))
    let attempts = 0
    const open = (signal: AbortSignal): Promise<Client> => {
      attempts += 1
      return connect(ensemble.connectString, { signal })
    }
    const onRetry = vi.fn()
    await runInSessions(open, () => expect.unreachable(), { signal: AbortSignal.timeout(40_000), onRetry })
    expect(onRetry.mock.calls).toMatchObject([[{ code: 'CONNECTIONLOSS' }], [{ code: 'CONNECTIONLOSS' }]])
    expect([attempts, Math.floor(ensemble.nowMs() / 1000)]).toEqual([3, 40])
  })
})

it.each<readonly [unknown, (script: ScriptedSession, shutdown: AbortController) => unknown]>([
  [{ code: 'SESSIONEXPIRED' }, (script) => script.expire()],
  [
    { code: 'AUTHFAILED' },
    (script) => Promise.allSettled([script.client.addAuth('x', ''), script.respond('AUTHFAILED')]),
  ],
  [{ code: 'own' }, (_, shutdown) => shutdown.abort({ code: 'own' })],
])("fires the work's signal with the reason %j, and accepts that reason at the shutdown", async (reason, end) => {
  const [script, shutdown] = [await connected(), new AbortController()]
  const work: Work = async (_, signal) => {
    await once(signal, 'abort')
    shutdown.abort(signal.reason)
    signal.throwIfAborted()
  }
  const call = track(runInSessions(() => script.client, work, { signal: shutdown.signal }))
  await script.settle()
  await end(script, shutdown)
  await script.settle()
  await script.elapse(4000)
  expect([call.status, shutdown.signal.reason]).toMatchObject(['done', reason])
})

it('closes a session that opens during the shutdown, without running the work', async () => {
  const [script, shutdown] = [await connected(), new AbortController()]
  const call = track(
    runInSessions(
      () => script.client,
      () => expect.unreachable(),
      { signal: shutdown.signal },
    ),
  )
  shutdown.abort()
  await script.settle()
  expect(script.ops).toEqual(['closeSession'])
  await script.respond('OK')
  expect(call.status).toBe('done')
})

it('opens no session if the work or the options are invalid', async () => {
  const open = (): Client => expect.unreachable()
  for (const call of [
    () => runInSessions(open, untyped(1)),
    () => runInSessions(open, untyped(open), untyped({ signal: 1 })),
  ])
    await expect(call()).rejects.toMatchObject({ code: 'BADARGUMENTS' })
})
