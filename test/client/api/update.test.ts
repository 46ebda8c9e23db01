/** Tests `Client.update` on a simulated ensemble. test/interop/recipes.test.ts runs its workload on Apache ZooKeeper. */
import { getEventListeners } from 'node:events'
import { describe, expect, it, vi } from 'vitest'
import type { Ensemble } from '../../../simulation/testing/index.js'
import { createEnsemble } from '../../../simulation/testing/index.js'
import type { Client, NodeContent } from '../../../src/client/api/index.js'
import { isError, operation, READ_ONLY } from '../../../src/client/api/index.js'
import { MAX_LOST_WRITES, RETRY_MS } from '../../../src/client/api/retry.js'
import { zxid } from '../../../src/core/zxid.js'
import { untyped } from '../../support/untyped.js'
import { fuzzWorkload } from '../workloads/harness.js'
import { updateWorkload } from '../workloads/update.js'
import { connected, DATA, STAT, track } from './scripted-session.js'

const PATH = '/app/count'

const increment = (node: NodeContent | undefined): string => `${Number(node?.data.toString() ?? 0) + 1}`
const failureOf = (error: unknown): unknown => (isError(error) ? `${error.code} ${error.outcome}` : error)

/** Client 0 starts at the leader, so that it reconnects to a follower, where a read can overtake its write. */
const scenario = (program: (ensemble: Ensemble, client: Client, rival: Client) => Promise<void>): Promise<void> => {
  const ensemble = createEnsemble({ sessionTimeoutMs: 20_000 })
  return ensemble.run(async () => {
    const [client, rival] = [ensemble.client({ server: 3 }), ensemble.client()]
    await Promise.all([client.sync(), rival.sync()])
    await program(ensemble, client, rival)
  })
}

it('creates a missing node and its parents, and returns what it has written', () =>
  scenario(async (ensemble, client) => {
    expect([await client.update(PATH, increment), await client.update(PATH, increment)]).toEqual(['1', '2'])
    expect(ensemble.tree()[PATH]).toMatchObject({ data: '2', version: 1 })
    await client.update('/fixed', () => null, { acl: READ_ONLY })
    expect(await client.update('/fixed', increment).catch(failureOf)).toBe('NOAUTH refused')
  }))

it("creates a missing chroot with its parents, unless the chroot is the call's own node", () =>
  scenario(async (ensemble) => {
    const client = ensemble.client({ chroot: '/a/b' })
    expect(await client.update('/', increment).catch(failureOf)).toBe('NONODE refused')
    expect([await client.update(PATH, increment), ensemble.tree()[`/a/b${PATH}`]?.data]).toEqual(['1', '1'])
  }))

it('runs the updates of one client in call order, without a conflict, and also after a failed one', () =>
  scenario(async (_, client) => {
    const [change, refusal] = [vi.fn(increment), new Error('refused')]
    const refuse = (): string => {
      throw refusal
    }
    const cancelled = { timeoutMs: 1 }
    const calls = [
      client.update(PATH, change),
      client.update(PATH, refuse),
      client.update(PATH, change, cancelled),
      client.update(PATH, change),
      client.update(PATH, change),
    ]
    const results = await Promise.all(calls.map((call) => call.catch(failureOf)))
    expect(results).toEqual(['1', refusal, 'REQUESTTIMEOUT unsent', '2', '3'])
    expect(change).toHaveBeenCalledTimes(3)
  }))

it.each([() => undefined, () => 1, () => Promise.resolve('1')])('writes nothing for the function %s', (change) =>
  scenario(async (ensemble, client) => {
    expect(await client.update(PATH, untyped(change)).catch(failureOf)).toBe('BADARGUMENTS unsent')
    expect(ensemble.tree()).toEqual({})
  }),
)

it('shows its function every completed write, even at a lagging server', () =>
  scenario(async (ensemble, client) => {
    await ensemble.inject({ kind: 'moveToLaggingServer', client: 0, ms: 3000 })
    await client.exists(PATH).catch(failureOf)
    await ensemble.client({ server: ensemble.leader() }).create(PATH, '5', { recursive: true })
    const change = vi.fn(increment)
    expect([await client.exists(PATH), await client.update(PATH, change)]).toEqual([undefined, '6'])
    expect(change).toHaveBeenCalledOnce()
  }))

describe('after a connection loss', () => {
  const UNKNOWN = 'CONNECTIONLOSS unknown'
  const { create, set, delete: remove } = operation
  // The columns are the node's first data, the fault, the rival's writes during the reconnect, the result and the data.
  it.each([
    ['writes again if the node is unchanged', '1', 'loseRequest', [], '2', '2'],
    ["writes again after a rival's different bytes", '1', 'loseRequest', [set(PATH, '7')], '8', '8'],
    ["does not claim a rival's equal bytes", '1', 'loseRequest', [set(PATH, '2')], UNKNOWN, '2'],
    ['cannot recognize its own bytes', '1', 'loseResponse', [], UNKNOWN, '2'],
    ['waits for a write in flight', '1', 'delayRequest', [], UNKNOWN, '2'],
    ['does not repeat an overwritten write', '1', 'loseResponse', [set(PATH, '7')], UNKNOWN, '7'],
    ['does not repeat a deleted write', '1', 'loseResponse', [remove(PATH)], UNKNOWN, undefined],
    ['notices a new node with the old version', '1', 'loseResponse', [remove(PATH), create(PATH, '1')], UNKNOWN, '1'],
    [
      'notices a new node with the next version',
      '1',
      'loseResponse',
      [remove(PATH), create(PATH), set(PATH, '7')],
      UNKNOWN,
      '7',
    ],
    ['creates again if no node was deleted', undefined, 'loseRequest', [create('/app/other')], '1', '1'],
    ["writes again after a rival's different create", undefined, 'loseRequest', [create(PATH, '7')], '8', '8'],
    ["does not claim a rival's equal create", undefined, 'loseRequest', [create(PATH, '1')], UNKNOWN, '1'],
    ['waits for a create in flight', undefined, 'delayRequest', [], UNKNOWN, '1'],
    ['does not repeat an overwritten create', undefined, 'loseResponse', [set(PATH, '7')], UNKNOWN, '7'],
    ['does not repeat a deleted create', undefined, 'loseResponse', [remove(PATH)], UNKNOWN, undefined],
    ['does not repeat a replaced create', undefined, 'loseResponse', [remove(PATH), create(PATH, '7')], UNKNOWN, '7'],
    [
      'notices a new parent',
      undefined,
      'loseResponse',
      [remove(PATH), remove('/app'), create('/app')],
      UNKNOWN,
      undefined,
    ],
  ] as const)('%s', (_, first, kind, writes, result, data) =>
    scenario(async (ensemble, client, rival) => {
      await rival.multi([create('/app'), ...(first === undefined ? [] : [create(PATH, first)])])
      const rivalWrites: Promise<unknown>[] = []
      client.onStateChange((state) => state === 'connecting' && rivalWrites.push(rival.multi(writes)))
      await ensemble.inject({ kind, client: 0, path: PATH })
      expect(await client.update(PATH, increment).catch(failureOf)).toBe(result)
      expect(await Promise.all(rivalWrites)).toHaveLength(1)
      await ensemble.sleep(3000)
      expect(ensemble.tree()[PATH]?.data).toBe(data)
    }),
  )

  it('says unknown if the session expires before it can read the node', () =>
    scenario(async (ensemble, client) => {
      await client.update(PATH, increment)
      await ensemble.inject({ kind: 'loseResponse', client: 0 })
      client.onStateChange((state) => state === 'connecting' && void ensemble.inject({ kind: 'cutClient', client: 0 }))
      expect(await client.update(PATH, increment).catch(failureOf)).toBe('SESSIONEXPIRED unknown')
    }))

  it('gives up on data that a server never accepts', { tags: 'gate' }, () =>
    scenario(async (_, client) => {
      const change = vi.fn(() => new Uint8Array(2 ** 20 + 2 ** 16))
      expect(await client.update(PATH, change).catch(failureOf)).toBe('BADARGUMENTS refused')
      expect(change).toHaveBeenCalledTimes(MAX_LOST_WRITES)
    }),
  )

  it('repeats a small write after any number of lost requests', () =>
    scenario(async (ensemble, client) => {
      await client.update(PATH, increment)
      let attempts = 0
      const losing = (node: NodeContent | undefined): string => {
        attempts += 1
        if (attempts <= MAX_LOST_WRITES) void ensemble.inject({ kind: 'loseRequest', client: 0, path: PATH })
        return increment(node)
      }
      expect([await client.update(PATH, losing), attempts]).toEqual(['2', MAX_LOST_WRITES + 1])
    }))
})

it('does not report success if its write hits a new node with the old version', () =>
  scenario(async (_, client) => {
    await client.update(PATH, increment)
    const overtaken = (node: NodeContent | undefined): string => {
      void client.multi([operation.delete(PATH), operation.create(PATH, '7')])
      return increment(node)
    }
    expect(await client.update(PATH, overtaken).catch(failureOf)).toBe('BADVERSION unknown')
  }))

it('says unknown only if it is cancelled during its write, and leaves no listener', () =>
  scenario(async (ensemble, client) => {
    const countOf = (): number => Number(ensemble.tree()[PATH]?.data)
    await client.update(PATH, increment)
    const seen = new Set<string>()
    for (let ms = 1; ms <= 60; ms += 2) {
      const [before, signal] = [countOf(), AbortSignal.timeout(ms)]
      const result = await client.update(PATH, increment, { signal }).then(() => 'done', failureOf)
      await ensemble.sleep(100)
      seen.add(`${String(result)} +${countOf() - before}`)
      expect(getEventListeners(signal, 'abort')).toEqual([])
    }
    expect(seen).toEqual(new Set(['ABORTED unsent +0', 'ABORTED unknown +1', 'done +1']))
  }))

describe('against scripted responses', () => {
  /** Starts an update, and returns once its write is in flight. */
  const writing = async (data: string | null, version = 0) => {
    const script = await connected()
    const call = track(script.client.update(PATH, () => data, { timeoutMs: 3_600_000 }))
    await script.settle()
    await script.respond('OK')
    await script.respond({ op: 'getData', data: null, stat: { ...STAT, version } })
    return { script, call }
  }

  it.each([
    ['BADVERSION', ['getData']],
    ['NONODE', ['getData']],
    ['THROTTLEDOP', []],
  ] as const)('starts again after %s, at once with %j, and leaves no timer', async (code, ops) => {
    const { script, call } = await writing(null)
    await script.respond(code)
    expect(script.ops).toEqual(ops)
    await script.elapse(RETRY_MS)
    await script.respond(DATA)
    expect(script.requests).toMatchObject([{ op: 'setData', data: null }])
    await script.respond({ op: 'setData', stat: STAT })
    expect([call, script.timers.size]).toEqual([{ status: 'done', value: null }, 0])
  })

  it.each([
    ['ab', 'ac', 'pending'],
    ['ab', 'a', 'pending'],
    ['ab', 'ab', 'CONNECTIONLOSS unknown'],
    [null, 'a', 'pending'],
    [null, '', 'CONNECTIONLOSS unknown'],
  ])('after a lost write of %j, finds %j at a version that has wrapped around: %s', async (written, found, status) => {
    const { script, call } = await writing(written, 2 ** 31 - 1)
    await script.disconnect()
    await script.accept()
    await script.respond('NOAUTH')
    const stat = { ...STAT, version: -(2 ** 31), mzxid: zxid(1, 1) }
    await script.respond({ op: 'getData', data: Buffer.from(found), stat })
    expect(call.status).toBe(status)
  })

  it('waits for its write until its own timeout, and not that of a request', async () => {
    const { script, call } = await writing('')
    await script.elapse(3_599_999)
    expect(call.status).toBe('pending')
    await script.elapse(1)
    expect(call).toMatchObject({ status: 'REQUESTTIMEOUT unknown', value: { path: PATH } })
  })

  it('sends nothing if its signal has already fired', async () => {
    const script = await connected()
    const call = track(script.client.update(PATH, increment, { signal: AbortSignal.abort('why') }))
    await script.settle()
    expect([call, script.ops]).toMatchObject([{ status: 'ABORTED unsent', value: { path: PATH, cause: 'why' } }, []])
  })
})

describe('the workload', () => fuzzWorkload(updateWorkload))
