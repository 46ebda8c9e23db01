/** Tests `register` on a simulated ensemble. test/interop/recipes.test.ts runs its workload on Apache ZooKeeper. */
import { getEventListeners, once } from 'node:events'
import { describe, expect, it } from 'vitest'
import type { Ensemble } from '../../../simulation/testing/index.js'
import { createEnsemble } from '../../../simulation/testing/index.js'
import type { Client, OpenSession } from '../../../src/client/node/index.js'
import { connect, isError, OPEN, operation, READ_ONLY, register } from '../../../src/client/node/index.js'
import { messageWith } from '../../support/messages.js'
import { untyped } from '../../support/untyped.js'
import { fuzzWorkload } from '../workloads/harness.js'
import { registrationWorkload } from '../workloads/registration.js'

const PATH = '/members/a'

const codeOf = (error: unknown): unknown => (isError(error) ? error.code : error)

interface Setting {
  readonly ensemble: Ensemble
  readonly open: OpenSession
  /** The clients that `open` has returned. */
  readonly clients: readonly Client[]
  /** Returns the index in `clients` of the node's owner, or -1. */
  readonly owner: () => number
}

const scenario = (program: (setting: Setting) => Promise<void>): Promise<void> => {
  const ensemble = createEnsemble()
  const clients: Client[] = []
  const open = (): Client => {
    const client = ensemble.client()
    clients.push(client)
    return client
  }
  const owner = (): number => clients.findIndex(({ sessionId }) => sessionId === ensemble.tree()[PATH]?.owner)
  return ensemble.run(() => program({ ensemble, open, clients, owner }))
}

it('owns its node until the end of the block, whatever the signal does later', () =>
  scenario(async ({ ensemble, open, clients, owner }) => {
    const stop = new AbortController()
    {
      await using registration = await register(open, PATH, 'address', { signal: stop.signal })
      expect(getEventListeners(stop.signal, 'abort')).toEqual([])
      stop.abort()
      await ensemble.sleep(1000)
      expect([owner(), ensemble.tree()[PATH]?.data, registration.signal.aborted]).toEqual([0, 'address', false])
    }
    expect([ensemble.tree()[PATH], clients.map(({ state }) => state)]).toEqual([undefined, ['closed']])
  }))

it.each(['loseResponse', 'loseRequest', 'delayRequest'] as const)('keeps its session despite %s', (kind) =>
  scenario(async ({ ensemble, open, owner }) => {
    await ensemble.client().create('/members')
    await ensemble.inject({ kind, path: PATH })
    await using _ = await register(open, PATH, '')
    expect(owner()).toBe(0)
  }),
)

it('creates its node again after an expiry, and after a deletion with the parent, with the original bytes', () =>
  scenario(async ({ ensemble, open, owner }) => {
    const bytes = Buffer.from('a')
    const retried: unknown[] = []
    await using _ = await register(open, PATH, bytes, { onRetry: (error) => retried.push(codeOf(error)) })
    bytes.fill('b')
    await ensemble.inject({ kind: 'expireSession', client: 0 })
    await ensemble.sleep(3000)
    expect([owner(), retried.at(-1)]).toEqual([1, 'SESSIONEXPIRED'])
    await ensemble.client().multi([operation.delete(PATH), operation.delete('/members')])
    await ensemble.sleep(1000)
    expect([owner(), ensemble.tree()[PATH]?.data]).toEqual([1, 'a'])
  }))

it('keeps its session and its node through an outage, and reports the failures', () =>
  scenario(async ({ ensemble }) => {
    const retried: unknown[] = []
    const open: OpenSession = (signal) => connect(ensemble.connectString, { signal, sessionTimeoutMs: 10_000 })
    await using _ = await register(open, PATH, '', { onRetry: (error) => retried.push(codeOf(error)) })
    const before = ensemble.tree()[PATH]?.owner ?? expect.unreachable()
    await ensemble.inject({ kind: 'crashEnsemble', ms: 45_000 })
    await ensemble.sleep(90_000)
    expect([ensemble.tree()[PATH]?.owner, retried]).toEqual([before, Array(3).fill('CONNECTIONLOSS')])
  }))

it('keeps its session and its node if the servers return at other addresses', () =>
  scenario(async ({ ensemble }) => {
    const [first = '', ...others] = ensemble.connectString.split(',')
    const clients: Client[] = []
    let hosts = first
    const open: OpenSession = async (signal) => {
      const client = await connect(hosts, { signal, sessionTimeoutMs: 10_000 })
      clients.push(client)
      return client
    }
    await using _ = await register(open, PATH, '')
    hosts = others.join()
    await ensemble.inject(ensemble.servers.map((server) => ({ kind: 'crash', server })))
    await ensemble.sleep(30_000)
    await ensemble.inject(ensemble.servers.slice(1).map((server) => ({ kind: 'restart', server })))
    await ensemble.sleep(40_000)
    expect(clients.map(({ state }) => state)).toEqual(['connected', 'closed'])
    expect(others).toContain(clients[0]?.server)
    expect(ensemble.tree()[PATH]?.owner).toBe(clients[0]?.sessionId)
  }))

it.each([
  ['moves to a new session once its node is gone, if the first stays refused', 'the node', 2],
  ['keeps a refused session that returns, although a new one works', 'the cut', 0],
] as const)('%s', (_, ending, ownerIndex) =>
  scenario(async ({ ensemble, clients, owner, open }) => {
    await using _ = await register(open, PATH, '')
    await ensemble.inject([
      { kind: 'crashEnsemble', ms: 30_000 },
      { kind: 'cutClient', client: 0, ms: 1e6 },
    ])
    while (clients[1]?.state !== 'connected') await ensemble.sleep(50)
    await ensemble.sleep(200)
    expect([owner(), clients[0]?.state]).toEqual([0, 'connecting'])
    if (ending === 'the cut') ensemble.heal()
    await ensemble.sleep(40_000)
    expect(owner()).toBe(ownerIndex)
    expect(clients.filter(({ state }) => state !== 'closed')).toEqual([clients[ownerIndex]])
  }),
)

it('closes all its sessions at a release during an outage', () =>
  scenario(async ({ ensemble, clients, open }) => {
    const registration = await register(open, PATH, '')
    await ensemble.inject({ kind: 'crashEnsemble', ms: 60_000 })
    await ensemble.sleep(30_000)
    await registration.release()
    expect(clients.map(({ state }) => state)).toEqual(['closed', 'closed'])
  }))

it.each([
  [20_000, 'CONNECTIONLOSS'],
  [5000, 'ABORTED'],
])('names the failure of connect in an abort after %i ms', (ms, code) =>
  scenario(async ({ ensemble }) => {
    await ensemble.inject(ensemble.servers.map((server) => ({ kind: 'crash', server })))
    const open: OpenSession = (signal) => connect(ensemble.connectString, { signal })
    const call = register(open, PATH, '', { signal: AbortSignal.timeout(ms) })
    await expect(call).rejects.toMatchObject({ code: 'ABORTED', cause: { code, message: messageWith('ECONNREFUSED') } })
  }),
)

it.each<readonly [string, (client: Client, open: OpenSession) => Promise<unknown>]>([
  ['register', (_, open) => register(open, PATH, '', { acl: READ_ONLY })],
  ['update', (client) => client.update(PATH, () => '', { acl: READ_ONLY })],
  ['lock', (client) => client.lock(PATH, { acl: READ_ONLY })],
  ['mkdirp', (client) => client.mkdirp(PATH, { acl: READ_ONLY })],
])('%s does not advise an option of create if its ACL cannot be that of a parent', (_, call) =>
  scenario(async ({ ensemble, open }) => {
    const error = await call(ensemble.client(), open).catch((thrown: unknown) => thrown)
    expect([codeOf(error), String(error).includes('recursive')]).toEqual(['BADARGUMENTS', false])
  }),
)

it('leaves no node when it is cancelled, at whatever moment', { tags: 'gate' }, () =>
  scenario(async ({ ensemble, open }) => {
    await ensemble.client().create('/members')
    const results = new Set<unknown>()
    for (let ms = 1; ms <= 90; ms += 2) {
      const call = register(open, PATH, '', { signal: AbortSignal.timeout(ms) })
      results.add(await call.then((registration) => registration.release(), codeOf))
      expect(ensemble.tree()[PATH]).toBeUndefined()
    }
    expect(results).toEqual(new Set(['ABORTED', undefined]))
  }),
)

it("waits for another owner, and leaves that owner's node when it gives up", () =>
  scenario(async ({ open, owner }) => {
    await using _ = await register(open, PATH, 'same')
    const call = register(open, PATH, 'same', { signal: AbortSignal.timeout(10_000) })
    await expect(call).rejects.toMatchObject({ code: 'ABORTED', cause: { code: 'NODEEXISTS' } })
    expect(owner()).toBe(0)
  }))

it('rejects a persistent node, a closed parent and invalid arguments, and closes its sessions', () =>
  scenario(async ({ ensemble, open, clients }) => {
    await ensemble.client().create('/members', '', { acl: READ_ONLY })
    const calls = [
      register(open, '/members', ''),
      register(open, PATH, ''),
      register(open, 'a', ''),
      register(open, PATH, untyped(1)),
      register(untyped('127.0.0.1:1'), PATH, ''),
    ]
    const codes = await Promise.all(calls.map((call) => call.catch(codeOf)))
    expect(codes).toEqual(['NODEEXISTS', 'NOAUTH', 'BADARGUMENTS', 'BADARGUMENTS', 'BADARGUMENTS'])
    expect(clients.map(({ state }) => state)).toEqual(['closed', 'closed'])
  }))

it('rejects data that a server never accepts', { tags: 'gate' }, () =>
  scenario(async ({ open, clients }) => {
    const call = register(open, PATH, new Uint8Array(2 ** 20 + 2 ** 16), { signal: AbortSignal.timeout(20_000) })
    expect([await call.catch(codeOf), clients.map(({ state }) => state)]).toEqual(['BADARGUMENTS', ['closed']])
  }),
)

it('creates a missing chroot with its parents', () =>
  scenario(async ({ ensemble }) => {
    await using _ = await register(() => ensemble.client({ chroot: '/a/b' }), PATH, 'address')
    expect(ensemble.tree()[`/a/b${PATH}`]?.data).toBe('address')
    expect(await register(() => ensemble.client({ chroot: '/c/d' }), '/', '').catch(codeOf)).toBe('NODEEXISTS')
  }))

it('reports a later error through its signal and its release', () =>
  scenario(async ({ ensemble, open }) => {
    const registration = await register(open, PATH, '')
    const ended = once(registration.signal, 'abort')
    await ensemble.client().multi([operation.delete(PATH), operation.create(PATH)])
    await ended
    const codes = [codeOf(registration.signal.reason), await registration.release().catch(codeOf)]
    expect(codes).toEqual(['NODEEXISTS', 'NODEEXISTS'])
  }))

it('gives its ACL to the node and to new parents, and reports a release or a cancellation as ABORTED', () =>
  scenario(async ({ ensemble, open }) => {
    const [reader, acl] = [ensemble.client(), OPEN.map((entry) => ({ ...entry, permissions: 23 }))]
    const registration = await register(open, PATH, null, { acl })
    await reader.sync()
    const found = await Promise.all([reader.get(PATH), reader.getAcl(PATH), reader.getAcl('/members')])
    expect(found).toMatchObject([{ isNull: true }, { acl }, { acl }])
    await registration.release()
    expect(registration.signal.reason).toMatchObject({ code: 'ABORTED', path: PATH })
    const cancelled = register(open, PATH, '', { signal: AbortSignal.abort('why') })
    await expect(cancelled).rejects.toMatchObject({ code: 'ABORTED', path: PATH, cause: 'why' })
  }))

describe('the workload', () => fuzzWorkload(registrationWorkload))
