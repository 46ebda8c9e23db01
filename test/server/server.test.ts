/** The checks that surround every step. */
import { expect, it } from 'vitest'
import { step } from '../../src/server/server.js'
import { Ensemble } from './ensemble.js'
import { create } from './requests.js'

it.each([1, 3])('makes no new value at server %i for an event that changes nothing', (id) => {
  const ensemble = Ensemble.started({ participants: 3, joiners: 1, serving: { ensembleId: 'one' } })
  ensemble.connect(id).request(create('/a'))
  const before = ensemble.server(id)
  expect(before.service.kind).toBe(id === 3 ? 'Leader' : 'Follower')
  const now = { monotonicMs: ensemble.nowMs, wallMs: 0 }
  const { effects, server } = step(ensemble.configuration(id), before, { kind: 'ClientClosed', connection: 999 }, now)
  const earlier = new Map<string, unknown>(Object.entries(before))
  const copied = Object.entries(server).flatMap(([key, value]) => (value === earlier.get(key) ? [] : [key]))
  // The leader's state belongs to the draft, which every step copies.
  expect({ copied, effects }).toEqual({ copied: id === 3 ? ['leadership'] : [], effects: [] })
})
