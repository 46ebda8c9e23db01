/** The dispatch of client requests, and the memory estimate for queued requests. */
import { expect, it } from 'vitest'
import { ZERO } from '../../src/core/zxid.js'
import { memoryOf } from '../../src/server/requests.js'
import type { Request } from '../../src/service/request.js'
import { Ensemble } from './ensemble.js'
import { create, createContainer, createEphemeral, exists } from './requests.js'

it.each([1, 2, 3])('returns the stat for a create2 inside a multi, on server %i', (id) => {
  const client = Ensemble.started({ participants: 3 }).connect(id)
  const operations = [create('/a'), { ...createEphemeral('/b'), op: 'create2', data: Uint8Array.of(1, 2) }] as const
  const { body } = client.request({ op: 'multi', operations }) ?? {}
  const read = client.request(exists('/b'))?.body
  expect(read).toMatchObject({ stat: { dataLength: 2, ephemeralOwner: client.session?.sessionId } })
  expect(body).toEqual({
    op: 'multi',
    results: [
      { op: 'create', path: '/a' },
      { ...read, op: 'create2', path: '/b' },
    ],
  })
})

it('closes the connection of a client that sends deleteContainer, and keeps the container', () => {
  const ensemble = Ensemble.started({ participants: 1 })
  const client = ensemble.connect(1)
  client.request(createContainer('/c'))
  expect(client.request({ op: 'deleteContainer', path: '/c' })).toBeUndefined()
  expect(client.isClosed).toBe(true)
  expect(ensemble.connect(1).request(exists('/c'))?.error).toBe(0)
})

const ofPaths = (count: number): Request => ({
  op: 'setWatches',
  relativeZxid: ZERO,
  dataWatches: [],
  existWatches: Array.from({ length: count }, () => '/a'),
  childWatches: [],
})

const ofOperations = (count: number): Request => ({
  op: 'multi',
  operations: Array.from({ length: count }, () => ({ op: 'check', path: '/a', version: -1 })),
})

it('estimates the memory of a request as its frame size plus an overhead per path and per operation', () => {
  expect(memoryOf({ op: 'ping' }, 8)).toBe(8)
  for (const requestOf of [ofPaths, ofOperations]) {
    const one = memoryOf(requestOf(1), 1000) - 1000
    expect(one).toBeGreaterThan(0)
    expect(memoryOf(requestOf(500), 1000)).toBe(1000 + 500 * one)
  }
})
