/** The tests that both `zab/client` on a real server and `zab/testing` must pass. */
import { getEventListeners } from 'node:events'
import { expect, it, vi } from 'vitest'
import { sessionRules } from '../../../src/client/api/options.js'
import type { Method } from '../../../src/client/api/signatures.js'
import type { Client, SessionOptions, Watcher } from '../../../src/client/node/index.js'
import { isError, OPEN, operation, permission, READ_ONLY } from '../../../src/client/node/index.js'
import { trapsIn } from '../../support/traps.js'
import { untyped } from '../../support/untyped.js'

type Open = (options?: SessionOptions, chroot?: string) => Promise<Client>
export type Backend = (program: (open: Open) => Promise<void>) => Promise<void>

const INVALID = 'BADARGUMENTS unsent'
const outcomeOf = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => 'done',
    (error: unknown) => (isError(error) ? `${error.code} ${error.outcome}` : error),
  )
const ignore = (): void => undefined
const nested = async <A>(depth: number, call: () => Promise<A>): Promise<A> =>
  depth === 0 ? call() : nested(depth - 1, call)

/** A valid call of every method, with every option undefined. */
const request = { signal: undefined, timeoutMs: undefined }
const read = { ...request, watch: undefined }
const write = { ...request, version: undefined }
const mode = { ephemeral: undefined, sequential: undefined, container: undefined, ttlMs: undefined, acl: undefined }
const calls: { readonly [M in Method]: Required<Parameters<Client[M]>> } = {
  create: ['/a', '', { ...request, ...mode, recursive: undefined }],
  mkdirp: ['/a', { ...request, acl: undefined }],
  get: ['/a', read],
  set: ['/a', '', write],
  update: ['/a', () => '', { ...request, acl: undefined }],
  exists: ['/a', read],
  children: ['/a', read],
  follow: ['/a', request],
  cache: ['/a', request],
  getAcl: ['/a', request],
  setAcl: ['/a', OPEN, write],
  addAuth: ['digest', 'bob:secret', request],
  multi: [[operation.check('/a'), operation.set('/a', ''), operation.create('/b', '', { container: true })], request],
  sync: ['/a', request],
  ephemerals: ['/a', request],
  descendantCount: ['/a', request],
  whoami: [request],
  config: [read],
  reconfig: [{ leaving: [9], joining: undefined, members: undefined, version: undefined }, request],
  addWatch: ['/a', ignore, { ...request, recursive: undefined }],
  removeWatches: ['/a', 'any', request],
  delete: ['/a', write],
  lock: ['/a', { ...request, acl: undefined }],
  onStateChange: [ignore, { signal: undefined }],
}

/** Returns the result of a call, or the first value of a generator. */
const resultOf = (client: Client, method: string, values: readonly unknown[]): Promise<unknown> => {
  const call = (): Promise<unknown> | AsyncGenerator<unknown, undefined> =>
    Reflect.apply(untyped(Reflect.get(client, method)), client, values)
  // Only this method returns no promise, so only it may throw.
  if (method === 'onStateChange') return Promise.resolve().then(call)
  const result = call()
  return 'next' in result ? result.next().then(({ value }) => result.return(undefined).then(() => value)) : result
}

const invoke = (...call: Parameters<typeof resultOf>): Promise<unknown> => outcomeOf(resultOf(...call))

const BAD_VALUES = [NaN, 'x', null, {}, -1.5]
const BAD_PATHS = ['', 'a', '//a', '/a//b', '/../a', '/./a', '/a\0', '/\ud800', null]

/** Returns variants of a valid call, each with one invalid argument or option. */
const invalidCallsOf = (values: readonly unknown[]): readonly (readonly unknown[])[] => [
  [...values, 0],
  ...values.flatMap((_, index) => [0, NaN, true, { unknown: 1 }, [undefined]].map((bad) => values.with(index, bad))),
  ...[null, new AbortController().signal].map((bad) => values.with(-1, bad)),
  ...Object.keys(values.at(-1) ?? {}).flatMap((key) => BAD_VALUES.map((bad) => values.with(-1, { [key]: bad }))),
  ...(values[0] === '/a' ? BAD_PATHS.map((bad) => values.with(0, bad)) : []),
]

/** Declares the tests for one backend. */
export const testContract = (backend: Backend): void => {
  const withClient = (test: (client: Client, open: Open) => Promise<void>, options?: SessionOptions) =>
    backend(async (open) => {
      const client = await open(options)
      await client.create('/')
      await test(client, open)
      await client.close()
    })

  it('uses the default for every undefined option', () =>
    withClient(
      async (client) => {
        for (const [method, values] of Object.entries(calls))
          expect(await invoke(client, method, values), method).toEqual(
            method === 'reconfig' ? expect.stringMatching(/refused$/) : 'done',
          )
      },
      Object.fromEntries(Object.keys(sessionRules).map((key) => [key, undefined])),
    ))

  it('returns no zxid object from any method, and only results that JSON.stringify accepts', () =>
    withClient(async (client) => {
      for (const [method, values] of Object.entries(calls))
        expect(trapsIn(await resultOf(client, method, values).catch((error: unknown) => error)), method).toEqual([])
      expect(trapsIn(operation.create('/a', '', { ttlMs: 1000 }))).toEqual([])
      const { state, sessionId, server } = client
      expect(JSON.parse(JSON.stringify(client))).toEqual({ state, sessionId: `${sessionId}`, server })
    }))

  it('returns zxids that compare in the order of their transactions', () =>
    withClient(async (client) => {
      await client.create('/a')
      const { czxid } = (await client.get('/a')).stat
      expect(await client.multi([operation.set('/a', ''), operation.create('/a/b')])).toMatchObject([
        { stat: { czxid, mzxid: czxid + 1n } },
        { path: '/a/b' },
      ])
      expect(await client.exists('/a')).toMatchObject({ czxid, pzxid: czxid + 1n })
    }))

  it('rejects every invalid argument of every method without sending it', () =>
    withClient(async (client) => {
      for (const [method, values] of Object.entries(calls))
        for (const invalidCall of invalidCallsOf(values))
          expect(await invoke(client, method, invalidCall), `${method} ${JSON.stringify(invalidCall)}`).toBe(INVALID)
      const others = [
        client.create('/a/'),
        client.create('/a/b', '', { recursive: true, acl: READ_ONLY }),
        client.create('/a', '', { ephemeral: true, container: true }),
        client.create('/a', '', { acl: untyped({ acl: OPEN }) }),
        client.set('/', untyped(undefined)),
        client.set('/', '', { version: 2 ** 32 - 1 }),
        client.multi([operation.delete('/', untyped({ version: 7 }))]),
        client.multi([operation.set('/', untyped(5))]),
        client.multi([operation.create('a')]),
        client.get('/', { signal: untyped({ aborted: false, addEventListener: 1, removeEventListener: 1 }) }),
        client.multi([untyped({ op: 'delete', path: '/' })]),
        ...[1, '1', 2n ** 63n].map((version) => client.reconfig({ leaving: [9], version: untyped(version) })),
      ]
      expect(await Promise.all(others.map(outcomeOf))).toEqual(others.map(() => INVALID))
      expect(() => operation.create('/a', '', untyped({ ephemral: true }))).toThrow('BADARGUMENTS')
      for (const build of Object.values(operation))
        expect(() => void Reflect.apply(build, undefined, ['/a', undefined, undefined, 7])).toThrow('BADARGUMENTS')
      expect(await client.exists('/')).toMatchObject({ version: 0, childCount: 0 })
    }))

  it('rejects invalid session options and chroots', () =>
    backend(async (open) => {
      for (const key of [...Object.keys(sessionRules), 'unknown'])
        for (const bad of [...BAD_VALUES, 0]) expect(await outcomeOf(open({ [key]: bad })), key).toBe(INVALID)
      for (const chroot of ['/a/', '//', '/a/..']) expect(await outcomeOf(open({}, chroot))).toBe(INVALID)
    }))

  it('enforces expected versions, and reports which operation of a multi failed', () =>
    withClient(async (client) => {
      expect(await outcomeOf(client.set('/', '', { version: 1 }))).toBe('BADVERSION refused')
      expect(await outcomeOf(client.delete('/', { version: 1 }))).toBe('BADVERSION refused')
      const multi = client.multi([operation.check('/', 0), operation.delete('/a')])
      await expect(multi).rejects.toMatchObject({ code: 'NONODE', path: '/a', index: 1 })
    }))

  it('keeps sequential children of the root inside the chroot', () =>
    withClient(async (client) => {
      expect(await client.create('/', '', { sequential: true })).toBe('/0000000000')
      expect(await client.multi([operation.create('/', '', { sequential: true })])).toMatchObject([
        { path: '/0000000001' },
      ])
    }))

  it('creates the chroot and persistent parents for concurrent ephemeral sequential nodes', () =>
    backend(async (open) => {
      const clients = await Promise.all([open({}, '/new/root'), open({}, '/new/root')])
      const options = { recursive: true, ephemeral: true, sequential: true }
      const paths = await Promise.all(clients.map((client) => client.create('/a/b/', 'leaf', options)))
      expect(paths.sort()).toEqual(['/a/b/0000000000', '/a/b/0000000001'])
      await clients[0].close()
      expect(await clients[1].exists('/a/b')).toMatchObject({ ephemeralOwner: 0n, dataLength: 0, childCount: 1 })
      await clients[1].close()
    }))

  it('gives the ACL only to new parents, and needs no CREATE permission for a path that exists', () =>
    withClient(async (client) => {
      const acl = OPEN.map(({ id }) => ({ id, permissions: permission.READ | permission.CREATE }))
      await client.mkdirp('/a/b')
      await client.setAcl('/a', READ_ONLY)
      const create = () => client.create('/a/b/c/d', '', { recursive: true, acl })
      await create()
      expect([(await client.getAcl('/a/b')).acl, (await client.getAcl('/a/b/c')).acl]).toEqual([OPEN, acl])
      const calls = [client.mkdirp('/'), client.mkdirp('/a/b'), client.mkdirp('/a/x/y'), create()]
      expect(await Promise.all(calls.map(outcomeOf))).toEqual(['done', 'done', 'NOAUTH refused', 'NODEEXISTS refused'])
    }))

  it.each(['hé', '', null])('returns the data %j as a Buffer from get() and follow()', (data) =>
    withClient(async (client) => {
      await client.set('/', data)
      for (const node of [await client.get('/'), (await client.follow('/').next()).value])
        expect([node?.data.toString('utf8'), node?.isNull]).toEqual([data ?? '', data === null])
    }),
  )

  it('does not share byte arrays with the caller', () =>
    withClient(async (client) => {
      const given = Buffer.from([1])
      const written = client.set('/', given)
      given.fill(2)
      await written
      const { data } = await client.get('/')
      data.fill(3)
      expect((await client.get('/')).data).toStrictEqual(Buffer.of(1))
    }))

  it('loses the connection on an oversized request', () =>
    withClient(async (client) => {
      expect(await outcomeOf(client.set('/', new Uint8Array(1 << 20)))).toBe('CONNECTIONLOSS unknown')
      expect(await client.exists('/')).toMatchObject({ version: 0 })
    }))

  it('preserves the order of results and events when the caller awaits them in nested async functions', () =>
    withClient(async (client) => {
      const order: string[] = []
      const watch = (): void => void nested(100, async () => 0).then(() => order.push('event'))
      await Promise.all([
        nested(200, () => client.get('/', watch)).then(() => order.push('read')),
        client.set('/', '').then(() => order.push('write')),
      ])
      expect(order).toEqual(['read', 'event', 'write'])
    }))

  it('reports errors from watchers and listeners, and keeps running', async () => {
    const errors: unknown[] = []
    const error = new Error('injected')
    const fail = (): never => {
      throw error
    }
    await withClient(
      async (client) => {
        await client.get('/', { watch: fail })
        await client.get('/', { watch: untyped(() => Promise.reject(error)) })
        await client.set('/', '')
        expect(errors).toEqual([error, error, error])
      },
      { onStateChange: fail, onError: (each) => errors.push(each) },
    )
  })

  it.each(['get', 'children', 'addWatch'] as const)(
    'removes only the watcher of the %s whose signal aborts',
    (method) =>
      withClient(async (client) => {
        const calls: string[] = []
        const [own, shared, other] = ['own', 'shared', 'other'].map((name) => () => void calls.push(name))
        const watch = (watcher: Watcher = ignore, signal?: AbortSignal): Promise<unknown> =>
          method === 'addWatch'
            ? client.addWatch('/a', watcher, { signal })
            : client[method]('/a', { watch: watcher, signal })
        const [aborted, kept] = [new AbortController(), new AbortController()]
        await client.create('/a')
        await Promise.all([watch(own, aborted.signal), watch(shared, aborted.signal), watch(shared, kept.signal)])
        await Promise.all([watch(other), watch(other, kept.signal)])
        aborted.abort()
        await client.delete('/a')
        expect(calls).toEqual(['shared', 'other'])
        expect(getEventListeners(kept.signal, 'abort')).toHaveLength(method === 'addWatch' ? 1 : 0)
        await client.close()
        expect(getEventListeners(kept.signal, 'abort')).toEqual([])
      }),
  )

  it('does not call a watcher whose signal an earlier watcher of the same event has aborted', () =>
    withClient(async (client) => {
      const [stop, late] = [new AbortController(), vi.fn()]
      await client.get('/', () => stop.abort())
      await client.get('/', { watch: late, signal: stop.signal })
      await client.set('/', '')
      expect([stop.signal.aborted, late.mock.calls]).toEqual([true, []])
    }))

  it('follow() continues after removeWatches, and removes its watch when iteration ends', () =>
    withClient(async (client) => {
      const nodes = client.follow('/a')
      expect(await nodes.next()).toEqual({ done: false, value: undefined })
      await client.removeWatches('/a', 'data')
      await client.create('/a')
      expect((await nodes.next()).value).toMatchObject({ stat: { version: 0 } })
      expect(await Promise.all([nodes.next(), nodes.return()])).toMatchObject([{ done: true }, { done: true }])
      expect(await outcomeOf(client.removeWatches('/a'))).toBe('NOWATCHER unsent')
      await client.delete('/a')
    }))

  it('close() succeeds even if too many requests are pending, and is idempotent', () =>
    withClient(async (reader, open) => {
      const client = await open({ maxPending: 1 })
      await client.sync()
      const pending = [client.create('/a', '', { ephemeral: true }), client.sync(), client.close(), client.close()]
      expect(await Promise.all(pending.map(outcomeOf))).toEqual(['done', 'THROTTLEDOP unsent', 'done', 'done'])
      expect([client.state, await reader.exists('/a')]).toEqual(['closed', undefined])
    }))

  it('completes pending requests even if the client is closed right after it is created', () =>
    backend(async (open) => {
      const client = await open()
      expect(await Promise.all([client.create('/'), client.close()].map(outcomeOf))).toEqual(['done', 'done'])
    }))

  it('reports the state to each subscription until its own signal aborts, and closes after an await using block', () =>
    backend(async (open) => {
      const [aborted, kept] = [new AbortController(), new AbortController()]
      const states: string[] = []
      const listener = (state: string): void => void states.push(state)
      {
        await using client = await open()
        await client.sync()
        for (const signal of [aborted.signal, kept.signal, AbortSignal.abort()])
          client.onStateChange(listener, { signal })
        aborted.abort()
        // Neither a subscription that an earlier listener ends, nor one that it adds, receives the same change.
        const ended = new AbortController()
        client.onStateChange(() => {
          ended.abort()
          client.onStateChange(listener)
        })
        client.onStateChange(listener, { signal: ended.signal })
      }
      expect([states, getEventListeners(kept.signal, 'abort')]).toEqual([['closed'], []])
    }))

  it('authenticates with the credentials of its options', () =>
    withClient(async (client) => expect(await client.whoami()).toContainEqual({ scheme: 'digest', user: 'bob' }), {
      credentials: [{ scheme: 'digest', auth: 'bob:secret' }],
    }))

  it('ends the session when a credential is rejected', () =>
    withClient(async (client) => {
      expect(await outcomeOf(client.addAuth('unknown', ''))).toBe('AUTHFAILED refused')
      expect([client.state, await outcomeOf(client.sync())]).toEqual(['refused', 'AUTHFAILED unsent'])
    }))
}
