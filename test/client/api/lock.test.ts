/** Tests `Client.lock`, mostly on a simulated ensemble. test/interop/client.test.ts runs it on Apache ZooKeeper. */
import { getEventListeners, once } from 'node:events'
import * as fc from 'fast-check'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { Ensemble, EnsembleOptions, Fault } from '../../../simulation/testing/index.js'
import { arbitraries, createEnsemble } from '../../../simulation/testing/index.js'
import type { Client, Lock, LockOptions } from '../../../src/client/api/index.js'
import { isError, OPEN, permission, READ_ONLY, ZooKeeperError } from '../../../src/client/api/index.js'
import { predecessorOf } from '../../../src/client/api/lock.js'
import { SessionClient } from '../../../src/client/api/session-client.js'
import type { ErrorName } from '../../../src/service/error.js'
import { errorCode } from '../../../src/service/error.js'
import type { ResponseBody } from '../../../src/service/response.js'
import { SEED, sized } from '../../support/campaign.js'
import { cover } from '../../support/cover.js'
import { messageWith } from '../../support/messages.js'
import type { ScriptedSession } from './scripted-session.js'
import { connected, DATA, track } from './scripted-session.js'
import { runDetails } from '../../support/run-details.js'

const PATH = '/locks/job'

const nodesOf = (ensemble: Ensemble): readonly string[] =>
  (ensemble.tree()[PATH]?.children ?? []).map((name) => `${PATH}/${name}`)

const codeOf = (error: unknown): unknown => (isError(error) ? error.code : error)

const scenario = (program: (ensemble: Ensemble) => Promise<void>): Promise<void> => {
  const ensemble = createEnsemble({ sessionTimeoutMs: 20_000 })
  return ensemble.run(() => program(ensemble))
}

it('grants the lock in the order of arrival, with rising tokens, also within one client', () =>
  scenario(async (ensemble) => {
    const [one, other] = [ensemble.client(), ensemble.client()]
    const grants: (readonly [number, bigint])[] = []
    const turns = [one, other, one].map(async (client, index) => {
      await ensemble.sleep(1000 * index)
      await using lock = await client.lock(PATH)
      grants.push([index, lock.token])
      expect(JSON.parse(JSON.stringify(lock))).toMatchObject({ token: `${(await client.exists(lock.path))?.czxid}` })
      await ensemble.sleep(5000)
      expect(grants).toHaveLength(index + 1)
    })
    await Promise.all(turns)
    expect(grants.toSorted(([, a], [, b]) => Number(a - b)).map(([index]) => index)).toEqual([0, 1, 2])
    expect(nodesOf(ensemble)).toEqual([])
  }))

it.each(['loseResponse', 'loseRequest', 'delayRequest'] as const)('creates and deletes one node despite %s', (kind) =>
  scenario(async (ensemble) => {
    const client = ensemble.client({ server: 1 })
    await client.mkdirp(PATH)
    await ensemble.inject({ kind })
    const lock = await client.lock(PATH)
    await ensemble.sleep(3000)
    expect([nodesOf(ensemble), lock.signal.aborted]).toEqual([[lock.path], false])
    await ensemble.inject({ kind })
    await lock.release()
    await ensemble.sleep(3000)
    expect([nodesOf(ensemble), client.state]).toEqual([[], 'connected'])
  }),
)

it('has deleted its node when a cancelled call rejects, at whatever moment it is cancelled', { tags: 'gate' }, () =>
  scenario(async (ensemble) => {
    const [holder, waiter] = [await ensemble.client().lock(PATH), ensemble.client()]
    await waiter.sync()
    for (let ms = 1; ms <= 60; ms += 1)
      for (const [code, options] of [
        ['ABORTED', () => ({ signal: AbortSignal.timeout(ms) })],
        ['REQUESTTIMEOUT', () => ({ timeoutMs: ms })],
      ] as const) {
        expect(await waiter.lock(PATH, options()).catch(codeOf)).toBe(code)
        expect(nodesOf(ensemble)).toEqual([holder.path])
      }
    expect(await waiter.lock(PATH, { signal: AbortSignal.abort() }).catch(codeOf)).toBe('ABORTED')
    expect(await waiter.removeWatches(holder.path).catch(codeOf)).toBe('NOWATCHER')
  }),
)

it('does not wait for a reconnect when a waiter gives up, and deletes its node afterwards', () =>
  scenario(async (ensemble) => {
    const [holder, waiter] = [await ensemble.client().lock(PATH), ensemble.client()]
    const stop = new AbortController()
    waiter.onStateChange((state) => state === 'connecting' && stop.abort())
    await ensemble.inject({ kind: 'delayRequest' })
    expect(await waiter.lock(PATH, { signal: stop.signal }).catch(codeOf)).toBe('ABORTED')
    expect(waiter.state).toBe('connecting')
    await ensemble.sleep(3000)
    expect((await waiter.exists(PATH))?.cversion).toBe(3)
    expect(nodesOf(ensemble)).toEqual([holder.path])
  }))

describe('with timeoutMs 0', () => {
  const attempt = (client: Client, signal?: AbortSignal): Promise<unknown> =>
    client.lock(PATH, { timeoutMs: 0, signal }).then((lock) => lock.release().then(() => 'granted'), codeOf)

  it('grants a free lock, and refuses a held one without waiting, even in the same client', () =>
    scenario(async (ensemble) => {
      const [client, other] = [ensemble.client(), ensemble.client()]
      const lock = await client.lock(PATH, { timeoutMs: 0 })
      const startMs = ensemble.nowMs()
      for (const each of [client, other])
        await expect(each.lock(PATH, { timeoutMs: 0 })).rejects.toMatchObject({
          code: 'LOCKBUSY',
          outcome: 'refused',
          path: PATH,
        })
      expect(ensemble.nowMs() - startMs).toBeLessThan(500)
      expect([nodesOf(ensemble), lock.signal.aborted]).toEqual([[lock.path], false])
      expect(await client.lock(PATH, { timeoutMs: -1 }).catch(codeOf)).toBe('BADARGUMENTS')
    }))

  it.each(['granted', 'LOCKBUSY'])(
    'ends as %s and leaves no node, whenever the connection breaks',
    { tags: 'gate' },
    async (outcome) => {
      for (let ms = 0; ms <= 60; ms += sized(3, 1))
        await scenario(async (ensemble) => {
          const client = ensemble.client()
          await client.sync()
          const held = outcome === 'granted' ? [] : [(await ensemble.client().lock(PATH)).path]
          const call = attempt(client)
          await ensemble.sleep(ms)
          await ensemble.inject({ kind: 'dropClient', client: 0 })
          expect(await call).toBe(outcome)
          await ensemble.sleep(3000)
          expect([nodesOf(ensemble), client.state]).toEqual([held, 'connected'])
        })
    },
  )

  it('does not count a node that its own session is still deleting', () =>
    scenario(async (ensemble) => {
      const client = ensemble.client()
      const lock = await client.lock(PATH)
      // The attempt overtakes the retry of this deletion.
      const throttled = new ZooKeeperError('THROTTLEDOP', 'refused')
      const spy = vi.spyOn(SessionClient.prototype, 'delete').mockRejectedValueOnce(throttled)
      onTestFinished(() => spy.mockRestore())
      expect(await Promise.all([lock.release(), attempt(client)])).toEqual([undefined, 'granted'])
    }))

  it.each([
    ['it reconnects', 15_000, 100_000, 'granted'],
    ['its signal fires', 15_000, 1000, 'ABORTED'],
    ['its session ends', 60_000, 100_000, 'SESSIONEXPIRED'],
  ])('waits in a disconnected client until %s', (_, ms, abortMs, outcome) =>
    scenario(async (ensemble) => {
      const client = ensemble.client()
      await client.sync()
      await ensemble.inject({ kind: 'cutClient', client: 0, ms })
      await new Promise((resolve) => client.onStateChange(resolve))
      expect(await attempt(client, AbortSignal.timeout(abortMs))).toBe(outcome)
    }),
  )
})

it('leaves no path behind that it has created for a lock, except parents and the chroot', () =>
  scenario(async (ensemble) => {
    const [client, inChroot] = [ensemble.client(), ensemble.client({ chroot: '/app' })]
    for (const lock of [await client.lock(PATH), await inChroot.lock('/')]) await lock.release()
    for (let timeoutMs = 1; timeoutMs <= 40; timeoutMs += 1)
      await client.lock(`/locks/${timeoutMs}`, { timeoutMs }).then((lock) => lock.release(), codeOf)
    await ensemble.sleep(180_000)
    expect(Object.keys(ensemble.tree()).toSorted()).toEqual(['/app', '/locks'])
  }))

it('keeps a held lock after the signal and the timeout of its call', () =>
  scenario(async (ensemble) => {
    const stop = new AbortController()
    const lock = await ensemble.client().lock(PATH, { signal: stop.signal, timeoutMs: 5000 })
    expect(getEventListeners(stop.signal, 'abort')).toEqual([])
    stop.abort()
    await ensemble.sleep(60_000)
    expect([nodesOf(ensemble), lock.signal.aborted]).toEqual([[lock.path], false])
  }))

it.each<readonly [string, string, (ensemble: Ensemble, client: Client, lock: Lock) => Promise<unknown>]>([
  ['a lost connection', 'CONNECTIONLOSS', (ensemble) => ensemble.inject({ kind: 'dropClient', client: 0 })],
  ['a deleted node', 'NONODE', (ensemble, _, { path }) => ensemble.client().delete(path)],
  [
    'the loss of the permission to watch its node',
    'NOAUTH',
    async (_, client, { path }) => {
      await client.setAcl(
        path,
        OPEN.map(({ id }) => ({ id, permissions: permission.WRITE })),
      )
      await client.removeWatches(path)
    },
  ],
  [
    'a deleted node, even after removeWatches and a change of the node',
    'NONODE',
    async (_, client, { path }) => {
      await client.removeWatches(path)
      await client.set(path, 'changed')
      await client.delete(path)
    },
  ],
])("fires the lock's signal after %s", (_, code, act) =>
  scenario(async (ensemble) => {
    const client = ensemble.client()
    const lock = await client.lock(PATH)
    await Promise.all([once(lock.signal, 'abort'), act(ensemble, client, lock)])
    expect(codeOf(lock.signal.reason)).toBe(code)
    await ensemble.sleep(3000)
    // After a lost connection, the node still keeps the next contender waiting until the holder has finished.
    expect(nodesOf(ensemble)).toEqual(code === 'NONODE' ? [] : [lock.path])
    await Promise.all([lock.release(), lock.release()])
    expect(nodesOf(ensemble)).toEqual([])
  }),
)

it("fires the lock's signal as soon as the application releases the lock or closes the client", () =>
  scenario(async (ensemble) => {
    const client = ensemble.client()
    const [released, closed] = [await client.lock('/a'), await client.lock('/b')]
    const waiting = client.lock('/b').catch(codeOf)
    await ensemble.sleep(1000)
    const ends = [released.release(), client.close()]
    expect([released, closed].map(({ signal }) => codeOf(signal.reason))).toEqual(['ABORTED', 'SESSIONEXPIRED'])
    await Promise.all([...ends, closed.release()])
    expect(await waiting).toBe('SESSIONEXPIRED')
  }))

it('never returns a lock after the call was cancelled or the client was closed', { tags: 'gate' }, () =>
  scenario(async (ensemble) => {
    const outcomes = new Set<unknown>()
    await ensemble.client().mkdirp(PATH)
    for (let ms = 1; ms <= 50; ms += 1)
      for (const isClosing of [false, true]) {
        await using client = ensemble.client()
        await client.sync()
        const stop = new AbortController()
        const call = client.lock(PATH, { signal: isClosing ? undefined : stop.signal })
        const outcome = call.then(() => (stop.signal.aborted ? 'late' : 'granted'), codeOf)
        await ensemble.sleep(ms)
        stop.abort()
        if (isClosing) await client.close()
        outcomes.add(await outcome)
      }
    expect(outcomes).toEqual(new Set(['granted', 'ABORTED', 'SESSIONEXPIRED']))
  }),
)

it("is bound by neither the client's limit on pending requests nor their timeout", () =>
  scenario(async (ensemble) => {
    const client = ensemble.client({ maxPending: 1, requestTimeoutMs: 1 })
    const stop = new AbortController()
    const load = (async () => {
      while (!stop.signal.aborted) await client.sync('/', { timeoutMs: Infinity })
    })()
    const lock = await client.lock(PATH)
    await lock.release()
    expect(nodesOf(ensemble)).toEqual([])
    stop.abort()
    await load
  }))

it('joins the queue again if its node is deleted while it waits', () =>
  scenario(async (ensemble) => {
    const client = ensemble.client()
    const [holder, waiting] = [await client.lock(PATH), ensemble.client().lock(PATH)]
    await ensemble.sleep(1000)
    const deleted = nodesOf(ensemble).find((path) => path !== holder.path) ?? expect.unreachable()
    await client.delete(deleted)
    await holder.release()
    expect([(await waiting).path]).toEqual(nodesOf(ensemble))
  }))

it('survives a lost response while the path is missing', () =>
  scenario(async (ensemble) => {
    await ensemble.inject({ kind: 'loseResponse' })
    expect([(await ensemble.client().lock(PATH)).path]).toEqual(nodesOf(ensemble))
  }))

it.each<readonly [string, Fault, number]>([
  ['4 s for a silent server', { kind: 'cutClient', client: 0, ms: 5000 }, 4],
  ['only until the connection breaks', { kind: 'loseRequest' }, 0],
])('waits %s in release, and reports a later failure to onError', (_, fault, seconds) =>
  scenario(async (ensemble) => {
    const errors: unknown[] = []
    const client = ensemble.client({ onError: (error) => errors.push(codeOf(error)) })
    const lock = await client.lock(PATH)
    await client.setAcl(PATH, READ_ONLY)
    await ensemble.inject(fault)
    const startMs = ensemble.nowMs()
    await lock.release()
    expect(Math.round((ensemble.nowMs() - startMs) / 1000)).toBe(seconds)
    await ensemble.sleep(18_000)
    expect(errors).toEqual(['NOAUTH'])
  }),
)

it('reports missing permissions, and creates no node that it cannot watch', () =>
  scenario(async (ensemble) => {
    const client = ensemble.client()
    const without = (missing: number) => OPEN.map(({ id }) => ({ id, permissions: permission.ALL & ~missing }))
    await client.mkdirp(PATH)
    for (const missing of [permission.READ, permission.CREATE]) {
      await client.setAcl(PATH, without(missing))
      expect([await client.lock(PATH).catch(codeOf), nodesOf(ensemble)]).toEqual(['NOAUTH', []])
    }
    const acl = without(permission.DELETE)
    const lock = await client.lock('/other', { acl })
    expect([(await client.getAcl(lock.path)).acl, await lock.release().catch(codeOf)]).toEqual([acl, 'NOAUTH'])
  }))

it('needs no permission to create a path that appears during the call', () =>
  scenario(async (ensemble) => {
    const client = ensemble.client()
    await client.mkdirp('/locks')
    // The lock's first read precedes both writes.
    const [lock] = await Promise.all([client.lock(PATH), client.create(PATH), client.setAcl('/locks', READ_ONLY)])
    expect(nodesOf(ensemble)).toEqual([lock.path])
    expect(await client.lock('/locks/other').catch(codeOf)).toBe('NOAUTH')
  }))

describe('with a scripted server', () => {
  const OWN = '1234-1-lock-0000000007'
  const children = (...names: readonly string[]): ResponseBody => ({ op: 'getChildren', children: names })
  const failed = (...codes: readonly ErrorName[]): ResponseBody => ({
    op: 'multi',
    results: codes.map((code) => ({ op: 'error', error: errorCode[code] })),
  })
  const CREATED: ResponseBody = { op: 'multi', results: [{ op: 'create', path: `/app/a/${OWN}` }] }
  const GRANT = [DATA, CREATED, DATA, children(OWN)]

  type Responses = readonly (ErrorName | ResponseBody)[]

  /** Calls `lock`, and responds to its requests one by one. */
  const start = async (responses: Responses, options: LockOptions = {}) => {
    const script = await connected()
    const lock = script.client.lock('/a', options)
    const call = track(lock)
    for (const response of responses) await script.respond(response)
    return { script, lock, call }
  }

  it.each<readonly [string, Responses, string, readonly string[]]>([
    [
      'reads its node and the queue again if the node has vanished before the grant',
      [DATA, CREATED, 'NONODE', children(OWN), 'NONODE'],
      'pending',
      ['removeWatches', 'getData', 'getChildren'],
    ],
    ['needs no further request to watch its node', GRANT, 'done', []],
    [
      'reads the path again if another client has created it',
      ['NONODE', failed('NODEEXISTS', 'OK')],
      'pending',
      ['getData'],
    ],
    [
      'creates both again if the path has vanished with its node',
      [DATA, CREATED, DATA, 'NONODE', 'OK', 'NONODE'],
      'pending',
      ['multi'],
    ],
    ['does not list the queue before it has joined it', [], 'pending', ['getData']],
    ['fails if a read is refused', ['NOAUTH'], 'NOAUTH refused', []],
    ['looks for the path if its creation is refused', ['NONODE', failed('NOAUTH', 'OK')], 'pending', ['exists']],
    [
      'fails if its node is refused in a new path',
      ['NONODE', failed('OK', 'NOAUTH'), failed('NONODE'), 'NONODE'],
      'NOAUTH refused',
      [],
    ],
    [
      'fails if its node is refused in an existing path',
      [DATA, failed('NOAUTH'), failed('NOAUTH'), children()],
      'NOAUTH refused',
      [],
    ],
  ])('%s', async (_, responses, status, ops) => {
    const { script, call } = await start(responses)
    expect([call.status, script.ops]).toEqual([status, ops])
  })

  it('gives its ACL to the path, the node and missing parents, and starts over if a parent vanishes', async () => {
    const acl = [...READ_ONLY, ...OPEN]
    const { script } = await start(['NONODE'], { acl })
    expect(script.requests).toMatchObject([
      {
        operations: [
          { op: 'createContainer', acl },
          { flags: 3, acl },
        ],
      },
    ])
    await script.respond(failed('NONODE', 'OK'))
    expect(script.requests).toMatchObject([{ op: 'create', path: '/app', acl }])
    await script.respond('NONODE')
    expect(script.ops).toEqual(['getData'])
  })

  it('sends a write before it looks for the node of a create without a response', async () => {
    const { script } = await start([DATA])
    await script.disconnect()
    await script.accept()
    await script.elapse(100)
    expect(script.requests).toMatchObject([{ op: 'multi', operations: [{ op: 'check' }] }])
    for (const response of [failed('NOAUTH'), children(OWN)] as const) await script.respond(response)
    expect(script.requests).toMatchObject([{ op: 'getData', path: `/app/a/${OWN}` }, { op: 'getChildren' }])
  })

  it.each(['during', 'just before'])('ends the pause before a retry if it is cancelled %s it', async (moment) => {
    const stop = new AbortController()
    const { script, call } = await start([], { signal: stop.signal })
    const delivered = script.respond('THROTTLEDOP')
    if (moment === 'during') await delivered
    stop.abort('why')
    await delivered
    await script.settle()
    expect(call).toMatchObject({ status: 'ABORTED unsent', value: { path: '/a', cause: 'why' } })
    expect([script.ops, script.timers.size]).toEqual([[], 0])
  })

  it('sends nothing if its signal has already fired', async () => {
    const { script, call } = await start([], { signal: AbortSignal.abort() })
    await script.settle()
    expect([call.status, script.ops]).toEqual(['ABORTED unsent', []])
  })

  it('deletes its node if it is cancelled right after the create', async () => {
    const stop = new AbortController()
    const { script } = await start([DATA, CREATED], { signal: stop.signal })
    stop.abort()
    await script.respond(DATA, children(OWN))
    expect(script.requests).toMatchObject([{ op: 'delete', path: `/app/a/${OWN}` }, { op: 'removeWatches' }])
  })

  it('returns no lock if the application closes the client before the last response', async () => {
    const { script, call } = await start(GRANT.slice(0, -1))
    void script.client.close()
    await script.respond(children(OWN))
    expect(call.status).toBe('SESSIONEXPIRED unsent')
  })

  it('names its path and its limit when it times out', async () => {
    const { script, call } = await start([], { timeoutMs: 700 })
    await script.elapse(700)
    expect(call).toMatchObject({ status: 'REQUESTTIMEOUT unsent', value: { path: '/a', message: messageWith(700) } })
  })

  it.each<readonly [string, (script: ScriptedSession, lock: Lock) => unknown, string]>([
    ['CONNECTIONLOSS', (script) => script.disconnect(), '/a'],
    ['NONODE', (script) => script.fire('NodeDeleted', `/app/a/${OWN}`), `/a/${OWN}`],
    ['ABORTED', (_, lock) => void lock.release(), '/a'],
  ])('names a path in the reason %s of its signal', async (code, act, path) => {
    const { script, lock } = await start(GRANT)
    await act(script, await lock)
    expect((await lock).signal.reason).toMatchObject({ code, path })
  })

  it('needs only one read of the queue after its predecessor has gone', async () => {
    const predecessor = '99-1-lock-0000000006'
    const { script, call } = await start([DATA, CREATED, DATA, children(predecessor, OWN), DATA])
    await script.fire('NodeDeleted', `/app/a/${predecessor}`)
    expect(script.ops).toEqual(['getChildren'])
    await script.respond(children(OWN))
    expect([call.status, script.ops]).toEqual(['done', []])
  })

  it('deletes its node once, and leaves nothing in the session', async () => {
    const { script, lock } = await start(GRANT)
    const held = await lock
    const released = track(Promise.all([held.release(), held.release()]))
    await script.settle()
    expect(script.ops).toEqual(['removeWatches', 'delete'])
    await script.respond('OK', 'OK')
    const { disconnectListeners, endListeners, releasedPrefixes } = script.session
    expect(released.status).toBe('done')
    expect([script.timers, disconnectListeners, endListeners, releasedPrefixes].map(({ size }) => size)).toEqual([
      0, 0, 0, 0,
    ])
  })
})

describe('the predecessor', () => {
  it('is the closest earlier contender, and never another child', () => {
    const contenders = ['b-lock-0000000007', 'z-lock-0000000001', 'a-lock-0000000009']
    const predecessors = contenders.map((own) =>
      predecessorOf(own, [...contenders, 'config', '0000000000', 'a-lock-00000000080']),
    )
    expect(predecessors).toEqual(['z-lock-0000000001', undefined, 'b-lock-0000000007'])
  })

  it.each(['2147483647', '-2147483648', '-000000001'])('is refused for the overflowed sequence number %s', (number) => {
    expect(() => predecessorOf(`a-lock-${number}`, [])).toThrow(expect.objectContaining({ code: 'BADARGUMENTS' }))
  })
})

describe('under random faults', { tags: 'gate' }, () => {
  /** These servers expire a session as early as Apache ZooKeeper if their lease outlasts a third of its timeout. */
  const LONG: EnsembleOptions = { tickTimeMs: 500, syncLimit: 3, sessionTimeoutMs: 6000 }
  const SHORT: EnsembleOptions = { tickTimeMs: 2000, syncLimit: 5, sessionTimeoutMs: 4000 }

  type Acquire = (client: Client, options: LockOptions) => Promise<Lock>
  const acquire: Acquire = (client, options) => client.lock(PATH, options)

  /** Four clients take the lock twice each, and some of them give up. Throws the name of a violated property. */
  const contend = async (options: EnsembleOptions, faults: readonly Fault[], take: Acquire) => {
    const ensemble = createEnsemble(options)
    const seen = { hasOverlap: false, hasLostLock: false, hasGivenUp: false, hasExpiry: false }
    const locks: Lock[] = []
    const takeTurn = async (client: Client, timeoutMs: number): Promise<void> => {
      await using lock = await take(client, { timeoutMs })
      if (locks.some(({ token }) => token >= lock.token)) throw new Error('TOKENS')
      seen.hasOverlap ||= locks.some(({ signal }) => !signal.aborted)
      locks.push(lock)
      // Faults follow responses, so these reads draw them to the holder.
      for (let count = 0; count < 8 && !lock.signal.aborted; count += 1) await client.exists(lock.path).catch(codeOf)
      if (!lock.signal.aborted)
        await Promise.race([once(lock.signal, 'abort'), ensemble.sleep(Math.random() < 0.5 ? 8000 : 1)])
      seen.hasLostLock ||= lock.signal.aborted
    }
    const takeTurns = async (): Promise<void> => {
      const client = ensemble.client()
      for (let turn = 0; turn < 2; turn += 1)
        await takeTurn(client, Math.random() < 0.3 ? Math.ceil(3000 * Math.random() ** 2) : Infinity).catch(
          (error: unknown) => {
            if (!isError(error, 'REQUESTTIMEOUT', 'SESSIONEXPIRED')) throw error
            seen[error.code === 'REQUESTTIMEOUT' ? 'hasGivenUp' : 'hasExpiry'] = true
          },
        )
    }
    await ensemble.run(async () => {
      await ensemble.client().mkdirp(PATH)
      await ensemble.inject(faults)
      await Promise.all([1, 2, 3, 4].map(takeTurns))
      // The clients stay open, so a forgotten node would remain.
      ensemble.heal()
      await ensemble.sleep(30_000)
      if (nodesOf(ensemble).length > 0) throw new Error('LEFTOVER')
    })
    return seen
  }

  /** A run has about 150 responses. These faults are spread evenly over them. */
  const lateFaults = fc.noBias(
    fc.array(
      fc
        .tuple(arbitraries(fc).fault(), fc.integer({ min: 1, max: 150 }))
        .map(([fault, after]) => ({ ...fault, after })),
      { minLength: 4, maxLength: 8 },
    ),
  )

  const property = (
    options: EnsembleOptions,
    check: (seen: Awaited<ReturnType<typeof contend>>) => void,
    take = acquire,
  ) =>
    fc.property(arbitraries(fc).scenario(), lateFaults, async ({ seed, faults }, late) =>
      check(await contend({ ...options, seed }, [...faults, ...late], take)),
    )
  const runs = { seed: SEED, numRuns: sized(50, 250) }
  const situations = { hasLostLock: 10, hasGivenUp: 30, hasExpiry: 5 }
  const requireExclusion = ({ hasOverlap }: { readonly hasOverlap: boolean }): void => {
    if (hasOverlap) throw new Error('EXCLUSION')
  }

  it("fires a holder's signal before the next grant if no session expires early", () => {
    const classify = cover(situations)
    const check = (seen: Awaited<ReturnType<typeof contend>>): void => {
      classify(seen)
      requireExclusion(seen)
    }
    return fc.assert(property(LONG, check), runs)
  })

  it('grants rising tokens and leaves no node, even if holders overlap because a session expires early', () =>
    fc.assert(property(SHORT, cover({ ...situations, hasOverlap: 1 })), runs))

  const changed =
    (change: (lock: Lock) => Partial<Lock>): Acquire =>
    async (client, options) => {
      const lock = await acquire(client, options)
      return { ...lock, ...change(lock) }
    }

  it.each<readonly [string, Acquire]>([
    ['TOKENS', changed(({ token }) => ({ token: -token }))],
    ['EXCLUSION', changed(() => ({ signal: new AbortController().signal }))],
    ['LEFTOVER', (client, options) => acquire(client, options).finally(() => client.mkdirp(`${PATH}/x`).catch(codeOf))],
  ])('detects an injected fault that violates %s', async (name, take) => {
    const { errorInstance } = await runDetails(property(LONG, requireExclusion, take), { seed: 1, endOnFailure: true })
    expect(String(errorInstance)).toContain(name)
  })
})
