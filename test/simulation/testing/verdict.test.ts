// Tests that `verdict` accepts correct servers at each of their limits, and still blames servers that break a limit.
import { describe, expect, it } from 'vitest'
import { createEnsembleWith } from '../../../simulation/testing/ensemble.js'
import type { Ensemble } from '../../../simulation/testing/index.js'
import { createEnsemble, isError } from '../../../simulation/testing/index.js'
import type { Configure } from '../../../simulation/testing/simulation.js'
import type { Program } from '../../../simulation/world/machines/node.js'
import type { LimitName } from '../../../simulation/world/service-profile.js'
import { limitNames, limitRanges, withProfile } from '../../../simulation/world/service-profile.js'
import { operation } from '../../../src/client/api/index.js'
import * as server from '../../../src/server/server.js'

const CONSISTENT = { kind: 'Consistent' }
const codeOf = (error: unknown): unknown => (error instanceof Error && 'code' in error ? error.code : error)

const withLimit =
  (name: LimitName, value = limitRanges[name][0]): Configure =>
  (config) =>
    withProfile(config, { limits: [{ name, value }], features: [] })

/** Creates, watches, caches and deletes many nodes. Some limits disconnect a client, so every call may fail. */
const strain = (ensemble: Ensemble): Promise<unknown> =>
  ensemble.run(async () => {
    const [owner, reader] = [ensemble.client(), ensemble.client()]
    const paths = Array.from({ length: 12 }, (_, index) => `/app/node-${index}`)
    const inTime = (calls: readonly Promise<unknown>[]) =>
      Promise.race([Promise.allSettled(calls), ensemble.sleep(1000)])
    await owner.create('/app')
    await inTime([reader.addWatch('/app', String, { recursive: true })])
    await inTime(paths.map((path) => reader.exists(path, String)))
    await inTime(paths.map((path) => owner.create(path, 'some data', { ephemeral: true })))
    await inTime([reader.cache('/app').then((cache) => cache.close())])
    await inTime([owner.multi(paths.slice(0, 2).map((path) => operation.set(path, 'other data')))])
    await inTime(paths.map((path) => reader.get(path, String)))
    // A server may delete the session's nodes in several transactions, and these reads fall between them.
    const reads = Array.from({ length: 40 }, (_, ms) => ensemble.sleep(ms).then(() => reader.children('/app')))
    await inTime([owner.close(), ...reads])
    await inTime([ensemble.client().exists('/app')])
  })

// The model has no encoding, so it cannot predict the size of a transaction. A test below covers that limit.
it.each(limitNames.filter((name) => name !== 'maximumTransactionBytes'))('accepts a small %s', async (name) => {
  const ensemble = createEnsembleWith({ servers: 1 }, server, withLimit(name))
  await strain(ensemble)
  expect(ensemble.verdict()).toEqual(CONSISTENT)
})

it.each(['ephemeralLimitBytes', 'multiReadBytes'] as const)('blames servers that misjudge %s', async (name) => {
  const [small, large] = [withLimit(name), withLimit(name, 1_000_000)]
  for (const [configured, applied] of [
    [small, large],
    [large, small],
  ] as const) {
    const misjudging: Program = { ...server, step: (config, ...input) => server.step(applied(config), ...input) }
    const ensemble = createEnsembleWith({ servers: 1 }, misjudging, configured)
    await strain(ensemble)
    expect(ensemble.verdict().kind).toBe('Violation')
  }
})

describe('with the default limits', { tags: 'gate' }, () => {
  it('accepts the refusal of an ephemeral node', async () => {
    const ensemble = createEnsemble({ servers: 1 })
    const client = ensemble.client()
    const create = (name: string) => client.create(`/${name.repeat(800_000)}`, '', { ephemeral: true })
    const failure = await ensemble.run(() => Promise.all(['a', 'b', 'c'].map(create)).catch(codeOf))
    expect([failure, ensemble.verdict()]).toEqual(['QUOTAEXCEEDED', CONSISTENT])
  })

  it('does not blame the refusal of a transaction, which only the expansion of an ACL makes too large', async () => {
    const ensemble = createEnsemble({ servers: 1 })
    const client = ensemble.client({ credentials: [{ scheme: 'digest', auth: `${'u'.repeat(50_000)}:password` }] })
    const acl = [{ permissions: 31, id: { scheme: 'auth', id: '' } }]
    const creates = Array.from({ length: 50 }, () => operation.create('/n-', '', { sequential: true, acl }))
    const isRefused = await ensemble.run(() =>
      client.multi(creates).catch((error: unknown) => isError(error, 'MARSHALLINGERROR')),
    )
    expect(isRefused).toBe(true)
    expect(ensemble.verdict().kind).not.toBe('Violation')
  })
})
