/** A replica bounds the memory of its committed window and of its deferred transactions. */
import { describe, expect, it, vi } from 'vitest'
import { view } from '../service/histories.js'
import * as Sequences from '../../src/core/sequence.js'
import { checkedStep } from '../../src/server/peers/claims.js'
import { backlogBytesOf } from '../../src/server/replica.js'
import type { Transaction } from '../../src/service/transaction.js'
import { mentioning } from '../support/messages.js'
import { Ensemble } from './ensemble.js'
import { closeSession, create, createEphemeral, remove, setData } from './requests.js'
import type { Request } from '../../src/service/request.js'
import { OPEN, READ_ONLY } from '../../src/service/acl.js'
import { ENTRY_BYTES, serverLimits } from '../../src/server/limits.js'
import { zxid } from '../../src/core/zxid.js'

const bytesKept = (ensemble: Ensemble, id: number): number =>
  Sequences.toArray(ensemble.server(id).peer.history.entries).reduce(
    (sum, { transaction }) => sum + transaction.bytes.length,
    0,
  )

const ensembleAfterWrites = (windowBytes: number): Ensemble => {
  const ensemble = Ensemble.started({ participants: 3, maximumTransactionBytes: 1 << 20, limits: { windowBytes } })
  const client = ensemble.connect(1)
  client.request(create('/heavy'))
  for (let round = 0; round < 60; round += 1) client.request(setData('/heavy', 'x'.repeat(1000)))
  return ensemble
}

it('counts the data that writes replace or delete, and none that they add', () => {
  const ensemble = Ensemble.started({ participants: 1, maximumTransactionBytes: 1 << 20 })
  const client = ensemble.connect(1)
  const value = 'x'.repeat(100_000)
  const released = [create('/a'), setData('/a', value), setData('/a', value), remove('/a')].map((request) => {
    client.request(request)
    return Math.round(ensemble.server(1).releasedBytes / value.length)
  })
  expect(released).toEqual([0, 0, 1, 2])
})

describe('committed window', () => {
  it('stays within its byte limit on every server, and an empty follower still catches up', () => {
    const ensemble = ensembleAfterWrites(10_000)
    for (const id of [1, 2, 3]) expect(bytesKept(ensemble, id)).toBeLessThanOrEqual(10_000)
    const [follower = 1] = ensemble.followers
    ensemble.crash(follower)
    ensemble.startEmpty(follower)
    ensemble.advance(30_000)
    expect(view(ensemble.server(follower).database)).toEqual(view(ensemble.server(ensemble.leader).database))
  })

  it('measures a multi of many small operations by its size in memory, not its encoded size', () => {
    const ensemble = Ensemble.started({ participants: 3, limits: { windowBytes: 100_000 } })
    const client = ensemble.connect(1)
    client.request(create('/a'))
    const operations = Array.from({ length: 100 }, () => ({ op: 'check', path: '/a', version: -1 }) as const)
    for (let round = 0; round < 60; round += 1) client.request({ op: 'multi', operations })
    // Each transaction takes over 10 kB in memory, but only 2 kB when encoded.
    for (const id of [1, 2, 3]) expect(ensemble.server(id).peer.history.entries.length).toBeLessThanOrEqual(10)
  })

  it('keeps all transactions if the byte limit is disabled', () => {
    expect(bytesKept(ensembleAfterWrites(Infinity), 1)).toBeGreaterThan(60_000)
  })
})

describe('the contract of the core', () => {
  it('gets NEWLEADER without the configuration that the codec adds', () => {
    const stepCore = vi.fn(checkedStep<Transaction>)
    const ensemble = Ensemble.started({ participants: 3, serving: { stepCore } })
    const { leader, followers } = ensemble
    const packet = { type: 'NEWLEADER', epoch: 9, configuration: ensemble.configuration(leader).core.ensemble } as const
    for (const id of followers) ensemble.post(id, { kind: 'Received', from: leader, side: 'leader', packet })
    ensemble.run()
    const messages = stepCore.mock.calls.flatMap(([, , event]) => (event.kind === 'Received' ? [event.message] : []))
    expect(messages).toContainEqual({ type: 'NEWLEADER', epoch: 9 })
  })

  it('has all effects of a step executed before a snapshot', () => {
    const ensemble = Ensemble.started({ participants: 3, snapCount: 10 })
    const [follower = 1] = ensemble.followers
    ensemble.crash(follower)
    const client = ensemble.connect(ensemble.leader)
    for (let index = 0; index < 30; index += 1) client.request(create(`/n${index}`))
    ensemble.startEmpty(follower)
    ensemble.advance(30_000)
    const steps = [1, 2, 3].flatMap((id) => ensemble.steps(id).map((effects) => effects.map(({ kind }) => kind)))
    const rests = steps.flatMap((kinds) =>
      kinds.includes('SaveSnapshot') ? [kinds.slice(kinds.indexOf('SaveSnapshot'))] : [],
    )
    expect(new Set(rests.map(String))).toEqual(new Set(['SaveSnapshot']))
  })
})

it('causes back-pressure for deferred transactions only while it serves', () => {
  const serving = { ...Ensemble.started({ participants: 1 }).server(1), deferredBytes: 700 }
  expect([serving, { ...serving, service: { kind: 'NotServing' } } as const].map(backlogBytesOf)).toEqual([700, 0])
})

describe('the cost of a transaction', () => {
  const start = () => {
    const ensemble = Ensemble.started({ participants: 2 })
    const client = ensemble.connect(1)
    for (const path of ['/e', '/f']) client.request(createEphemeral(path))
    const lastBytes = (): number =>
      Sequences.last(ensemble.server(2).peer.history.entries)?.transaction.bytes.length ?? 0
    return { ensemble, client, lastBytes }
  }
  const MULTI: Request = { op: 'multi', operations: [create('/a'), remove('/e')] }

  it.each<[string, Request, number, number]>([
    ['nothing for data', setData('/e', 'x'), 0, 1],
    ['each ACL entry', { ...create('/a'), acl: [...OPEN, ...READ_ONLY] }, 2, 1],
    ['each operation of a multi', MULTI, 3, 2],
    ['each path of a closeSession', closeSession, 2, 1],
  ])('counts %s in memory, besides the encoding', (_, request, elements, operations) => {
    const { ensemble, client, lastBytes } = start()
    // The pending Continue effect never returns, so the transaction stays deferred.
    for (const id of [1, 2]) ensemble.alter(id, (server) => ({ ...server, applyCredit: 0, isContinuing: true }))
    client.request(request)
    const bytes = ENTRY_BYTES + lastBytes() + 150 * elements
    expect([1, 2].map((id) => backlogBytesOf(ensemble.server(id)))).toEqual([bytes, bytes + 3000 * operations])
  })

  it.each<[string, Request, number]>([
    ['a failed write as one change', remove('/none'), 8],
    ['each change of a multi', MULTI, 16],
    ['a unit per 256 bytes', setData('/e', 'x'.repeat(2560)), 18],
    ['the end of a session as four more changes', closeSession, 48],
  ])('charges %s to the credit', (_, request, cost) => {
    const { ensemble, client } = start()
    ensemble.post(2, { kind: 'Continued' })
    client.request(request)
    expect(serverLimits.applyCredit - ensemble.server(2).applyCredit).toBe(cost)
  })
})

it('halves its committed window only when that exceeds the byte limit', () => {
  const ensemble = Ensemble.started({ participants: 1, limits: { windowBytes: 6000 } })
  const client = ensemble.connect(1)
  const lengths = Array.from({ length: 9 }, () => {
    client.request(setData('/', 'x'.repeat(1000)))
    return ensemble.server(1).peer.history.entries.length
  })
  expect(lengths).toEqual([2, 3, 4, 5, 6, 2, 3, 4, 2])
})

it('drops its deferred transactions and its divergence when it installs a snapshot', () => {
  const ensemble = Ensemble.started({ participants: 3, committedWindow: 1 })
  ensemble.alter(1, (server) => ({
    ...server,
    applyCredit: 0,
    isContinuing: true,
    trust: { ...server.trust, divergedAt: zxid(1, 0) },
  }))
  const client = ensemble.connect(3)
  ensemble.inject({ kind: 'isolate', server: 1 })
  for (const path of ['/a', '/b', '/c', '/d']) client.request(create(path))
  ensemble.inject({ kind: 'reset', first: 1, second: 3 })
  ensemble.inject({ kind: 'heal' })
  ensemble.advance(5000)
  expect(ensemble.server(1)).toMatchObject({
    service: { kind: 'Follower' },
    deferredBytes: 0,
    trust: { divergedAt: undefined },
  })
  expect(view(ensemble.server(1).database)).toEqual(view(ensemble.server(3).database))
})

it('stops if the core proposes a transaction under another zxid than the encoded one', () => {
  const stepCore = vi.fn(checkedStep<Transaction>)
  const ensemble = Ensemble.started({ participants: 1, serving: { stepCore } })
  const client = ensemble.connect(1)
  stepCore.mockImplementation((...values) => {
    const done = checkedStep(...values)
    const effects = done.effects.map((each) =>
      each.kind === 'Proposed' ? { ...each, entry: { ...each.entry, zxid: zxid(7, 7) } } : each,
    )
    return { ...done, effects }
  })
  expect(() => client.request(create('/a'))).toThrow(mentioning('7:7'))
})
