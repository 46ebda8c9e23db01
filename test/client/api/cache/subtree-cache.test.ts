/** Tests `Client.cache` on a simulated ensemble. test/client/workloads/cache.ts fuzzes it. */
import { getEventListeners } from 'node:events'
import { describe, expect, it } from 'vitest'
import type { Ensemble } from '../../../../simulation/testing/index.js'
import { createEnsemble } from '../../../../simulation/testing/index.js'
import { AUDIT_MS } from '../../../../src/client/api/cache/replica.js'
import type { Cache, CacheEvent, Client } from '../../../../src/client/api/index.js'
import { OPEN, operation, permission } from '../../../../src/client/api/index.js'
import { untyped } from '../../../support/untyped.js'
import { track } from '../scripted-session.js'

interface Fixture {
  readonly ensemble: Ensemble
  readonly writer: Client
  /** Client 1, which starts at server 1. */
  readonly client: Client
}

type Program = (fixture: Fixture) => Promise<void>

/** Also checks that the model accepts the cache's requests. */
const scenario = async (program: Program): Promise<void> => {
  const ensemble = createEnsemble({ sessionTimeoutMs: 20_000 })
  await ensemble.run(async () => {
    const writer = ensemble.client({ server: 3 })
    await writer.create('/app/a/x', 'x', { recursive: true })
    await writer.create('/apple')
    await program({ ensemble, writer, client: ensemble.client({ server: 1 }) })
  })
  expect(ensemble.verdict()).not.toMatchObject({ kind: 'Violation' })
}

const INITIAL = { '/app': '', '/app/a': '', '/app/a/x': 'x' }
const HIDDEN = [{ permissions: permission.ALL - permission.READ, id: { scheme: 'world', id: 'anyone' } }]

const contentOf = (cache: Cache): Readonly<Record<string, string>> =>
  Object.fromEntries([...cache].map(([path, { data }]) => [path, data.toString()]))

const show = (event: CacheEvent): string =>
  [
    event.type,
    ...('path' in event ? [event.path] : []),
    ...('previous' in event ? [`from ${event.previous.data.toString()}`] : []),
    ...('node' in event ? [`to ${event.node.data.toString()}`] : []),
  ].join(' ')

/** Collects the events in the background. */
const record = (cache: Cache, signal?: AbortSignal) => {
  const events: string[] = []
  const collect = async (): Promise<void> => {
    for await (const event of cache.events({ signal })) events.push(show(event))
  }
  return { events, call: track(collect()) }
}

/** Keeps the client disconnected while `during` runs. */
const disconnected = async ({ ensemble }: Fixture, during: () => Promise<unknown>): Promise<void> => {
  await ensemble.inject([
    { kind: 'cutClient', client: 1 },
    { kind: 'dropClient', client: 1 },
  ])
  await ensemble.sleep(100)
  await during()
  ensemble.heal()
}

const failsWith = (code: string): Error => untyped(expect.objectContaining({ code }))

describe('the view', () => {
  it('is complete when the call returns, and has only the subtree', () =>
    scenario(async ({ writer, client }) => {
      await writer.multi([operation.create('/app/b', null), operation.create('/app/c')])
      await using cache = await client.cache('/app')
      expect(contentOf(cache)).toEqual({ ...INITIAL, '/app/b': '', '/app/c': '' })
      expect([cache.state, cache.size, cache.children('/app')]).toEqual(['current', 5, ['a', 'b', 'c']])
      expect([cache.get('/app/b')?.isNull, cache.get('/app/c')?.isNull]).toEqual([true, false])
      expect([cache.get('/app/d'), cache.children('/app/d')]).toEqual([undefined, []])
      const { pzxid: _1, cversion: _2, childCount: _3, aversion: _4, ...stat } = (await client.get('/app/a/x')).stat
      expect(cache.get('/app/a/x')?.stat).toEqual(stat)
      expect(JSON.parse(JSON.stringify(cache.get('/app/a/x')))).toMatchObject({ stat: { czxid: `${stat.czxid}` } })
      for (const path of ['/apple', '/', 'a', '/app/'])
        for (const method of ['get', 'children'] as const)
          expect(() => cache[method](path), path).toThrow(failsWith('BADARGUMENTS'))
    }))

  it('follows a root that is missing, created and deleted, also as the chroot', () =>
    scenario(async ({ ensemble, writer }) => {
      await using cache = await ensemble.client({ chroot: '/new/app' }).cache('/')
      expect(contentOf(cache)).toEqual({})
      for (const data of ['first', 'second']) {
        await writer.create('/new/app/a', data, { recursive: true })
        await cache.sync()
        expect([contentOf(cache), cache.children('/')]).toEqual([{ '/': '', '/a': data }, ['a']])
        await writer.multi([operation.delete('/new/app/a'), operation.delete('/new/app')])
        await cache.sync()
        expect(contentOf(cache)).toEqual({})
      }
    }))

  it('is stale while disconnected, and then gets the changes that it has missed', () =>
    scenario(async (fixture) => {
      const { ensemble, writer, client } = fixture
      await writer.create('/app/gone')
      await using cache = await client.cache('/app')
      const { events } = record(cache)
      await ensemble.sleep(100)
      events.length = 0
      await disconnected(fixture, async () => {
        // The new node has the version and the data of the old one.
        await writer.multi([operation.delete('/app/a/x'), operation.create('/app/a/x', 'x')])
        await writer.multi([operation.delete('/app/gone'), operation.create('/app/a/x/y', 'y')])
        expect([cache.state, contentOf(cache), events]).toEqual(['stale', { ...INITIAL, '/app/gone': '' }, ['stale']])
      })
      await ensemble.sleep(10_000)
      const missed = ['deleted /app/gone from ', 'changed /app/a/x from x to x', 'created /app/a/x/y to y']
      expect([cache.state, events]).toEqual(['current', ['stale', ...missed, 'current']])
    }))

  it('becomes complete while another client never stops writing', () =>
    scenario(async ({ writer, client }) => {
      const opening = track(client.cache('/app'))
      const write = async (): Promise<void> => {
        for (let count = 0; count < 100 && opening.status === 'pending'; count++) await writer.set('/app/a/x', '')
      }
      await Promise.all(Array.from({ length: 8 }, write))
      expect(opening.status).toBe('done')
    }))

  it('holds nodes that together exceed the limit of a multiRead', () =>
    scenario(async ({ writer, client }) => {
      const data = new Uint8Array(1_000_000)
      for (let index = 0; index < 9; index++) await writer.create(`/app/a/x/${index}`, data)
      await using cache = await client.cache('/app/a/x')
      expect([...cache].filter(([, node]) => node.data.length === data.length)).toHaveLength(9)
    }))

  it('survives removeWatches, other watches on its root, and the end of another cache', () =>
    scenario(async ({ writer, client }) => {
      await using cache = await client.cache('/app')
      const disturbances = [
        () => client.removeWatches('/app'),
        () => client.get('/app', () => undefined),
        () => client.cache('/app').then((other) => other.close()),
      ]
      for (const [index, disturb] of disturbances.entries()) {
        await disturb()
        await writer.set('/app/a/x', `${index}`)
        await cache.sync()
        expect(cache.get('/app/a/x')?.data.toString()).toBe(`${index}`)
      }
    }))
})

describe('an ACL', () => {
  it('hides a node with its descendants, even after their events', () =>
    scenario(async ({ writer, client }) => {
      await writer.setAcl('/app/a', HIDDEN)
      await using cache = await client.cache('/app')
      await writer.set('/app/a/x', 'new')
      await cache.sync()
      expect([contentOf(cache), cache.children('/app')]).toEqual([{ '/app': '' }, []])
    }))

  it('takes effect at the next audit, although its change causes no event', () =>
    scenario(async ({ ensemble, writer, client }) => {
      await using cache = await client.cache('/app')
      await writer.setAcl('/app/a', HIDDEN)
      await ensemble.sleep(AUDIT_MS + 1000)
      expect(contentOf(cache)).toEqual({ '/app': '' })
      await writer.setAcl('/app/a', OPEN)
      await ensemble.sleep(AUDIT_MS)
      expect(contentOf(cache)).toEqual(INITIAL)
    }))

  it('that hides the root fails the call, and closes an open cache', () =>
    scenario(async ({ ensemble, writer, client }) => {
      const cache = await client.cache('/app')
      const { call } = record(cache)
      await writer.setAcl('/app', HIDDEN)
      await expect(client.cache('/app')).rejects.toMatchObject({ code: 'NOAUTH', path: '/app' })
      await ensemble.sleep(AUDIT_MS)
      expect([cache.state, call.status]).toEqual(['closed', 'NOAUTH refused'])
      expect(() => cache.get('/app/a')).toThrow(failsWith('NOAUTH'))
    }))
})

describe('events', () => {
  it('begin with the present view, and then report each change', () =>
    scenario(async ({ ensemble, writer, client }) => {
      await using cache = await client.cache('/app/a')
      const { events } = record(cache)
      for (const write of [operation.set('/app/a/x', 'y'), operation.delete('/app/a/x')]) {
        await writer.multi([write])
        await ensemble.sleep(1000)
      }
      const initial = ['created /app/a to ', 'created /app/a/x to x', 'current']
      expect(events).toEqual([...initial, 'changed /app/a/x from x to y', 'deleted /app/a/x from y'])
    }))

  it('are merged per path for a slow consumer', () =>
    scenario(async ({ writer, client }) => {
      await using cache = await client.cache('/app/a/x')
      const events = cache.events()
      const next = async (): Promise<unknown> => events.next().then(({ value }) => value && show(value))
      expect([await next(), await next()]).toEqual(['created /app/a/x to x', 'current'])
      const brief = [operation.create('/app/a/x/brief'), operation.delete('/app/a/x/brief')]
      for (const write of [...brief, ...['1', '2'].map((data) => operation.set('/app/a/x', data))]) {
        await writer.multi([write])
        await cache.sync()
      }
      expect(await next()).toBe('changed /app/a/x from x to 2')
      expect(await Promise.all([next(), events.return()])).toEqual([undefined, { done: true, value: undefined }])
    }))

  it('end with ABORTED at their own signal, which leaves the cache open', () =>
    scenario(async ({ ensemble, client }) => {
      const stop = new AbortController()
      await using cache = await client.cache('/app', { signal: stop.signal })
      const { call } = record(cache, stop.signal)
      await ensemble.sleep(100)
      stop.abort()
      await ensemble.sleep(100)
      expect([call.status, cache.state, getEventListeners(stop.signal, 'abort')]).toEqual([
        'ABORTED unsent',
        'current',
        [],
      ])
    }))
})

describe('the end', () => {
  it.each<readonly [string, string, string, (fixture: Fixture, cache: Cache) => unknown]>([
    ['close', 'ABORTED', 'done', (_, cache) => cache.close()],
    ['the close of the client', 'SESSIONEXPIRED', 'done', ({ client }) => client.close()],
    [
      'an expiry',
      'SESSIONEXPIRED',
      'SESSIONEXPIRED unsent',
      ({ ensemble }) => ensemble.inject({ kind: 'expireSession', client: 1 }),
    ],
  ])('after %s, every read fails with %s', (_, code, status, end) =>
    scenario(async (fixture) => {
      const cache = await fixture.client.cache('/app')
      const { call } = record(cache)
      await end(fixture, cache)
      await fixture.ensemble.sleep(5000)
      expect([cache.state, cache.signal.reason, call.status]).toEqual(['closed', failsWith(code), status])
      for (const read of [() => cache.get('/app'), () => cache.children('/app'), () => cache.size, () => [...cache]])
        expect(read).toThrow(failsWith(code))
      await expect(cache.sync()).rejects.toMatchObject({ code })
    }),
  )

  it('of a wait, by its timeout or its signal, leaves an open cache working', () =>
    scenario(async (fixture) => {
      const { client } = fixture
      await using cache = await client.cache('/app')
      await disconnected(fixture, async () => {
        for (const [options, code] of [
          [{ timeoutMs: 100 }, 'REQUESTTIMEOUT'],
          [{ signal: AbortSignal.abort() }, 'ABORTED'],
        ] as const) {
          await expect(cache.sync(options)).rejects.toMatchObject({ code })
          await expect(client.cache('/app', options)).rejects.toMatchObject({ code })
        }
      })
      await cache.sync()
      expect([cache.state, contentOf(cache)]).toEqual(['current', INITIAL])
    }))
})

it('rejects invalid options of sync and events', () =>
  scenario(async ({ client }) => {
    await using cache = await client.cache('/app')
    await expect(cache.sync({ timeoutMs: 0 })).rejects.toMatchObject({ code: 'BADARGUMENTS' })
    expect(() => cache.events(untyped({ timeoutMs: 1 }))).toThrow(failsWith('BADARGUMENTS'))
  }))

it('ends a pending sync at its signal or at the disposal of the cache, and leaves no listener', () =>
  scenario(async ({ client }) => {
    const [cache, stop, { signal }] = [await client.cache('/app'), new AbortController(), new AbortController()]
    await cache.sync({ signal })
    const [aborted, disposed] = [cache.sync({ signal: stop.signal }), cache.sync({ signal })]
    stop.abort('why')
    await expect(aborted).rejects.toMatchObject({ code: 'ABORTED', path: '/app', cause: 'why' })
    const [reason] = await Promise.all([disposed.catch((error: unknown) => error), cache[Symbol.asyncDispose]()])
    expect(reason).toBe(cache.signal.reason)
    expect([reason, getEventListeners(signal, 'abort')]).toMatchObject([{ code: 'ABORTED', path: '/app' }, []])
  }))

it('yields no further event once the signal of the events has fired', () =>
  scenario(async ({ client }) => {
    await using cache = await client.cache('/app')
    const stop = new AbortController()
    const started = cache.events({ signal: stop.signal })
    await started.next()
    stop.abort('why')
    for (const events of [started, cache.events({ signal: stop.signal })])
      await expect(events.next()).rejects.toMatchObject({ code: 'ABORTED', path: '/app', cause: 'why' })
    expect(getEventListeners(stop.signal, 'abort')).toEqual([])
  }))
