/** A replica bounds the memory of its committed window and of its deferred transactions. */
import { describe, expect, it, vi } from 'vitest'
import { view } from '../service/histories.js'
import * as Sequences from '../../src/core/sequence.js'
import { checkedStep } from '../../src/server/peers/claims.js'
import { backlogBytesOf } from '../../src/server/replica.js'
import type { Transaction } from '../../src/service/transaction.js'
import { Ensemble } from './ensemble.js'
import { create, setData } from './requests.js'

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
