/** Writes show when a leader proposes a value, and when a new leader does. */
import { expect, it } from 'vitest'
import { Proposals } from '../../../oracle/node/proposals.js'
import type { NodeEvent } from '../../../oracle/node/protocol.js'

const TIMER: NodeEvent = { type: 'timer', timer: null }
const START: NodeEvent = { type: 'start', id: 1, servers: [1, 2], seed: 1, records: [] }

it('tells proposals from copies, and a new leader from the current one', () => {
  const proposals = new Proposals()
  const write = (server: number, record: unknown, event: NodeEvent = TIMER) =>
    proposals.observe(server, event, [{ type: 'write', record }])
  expect(write(1, { term: 1 })).toEqual([])
  expect(write(1, ['v1'])).toEqual(['broadcast', 'epoch'])
  expect(write(2, ['v1'])).toEqual([])
  expect(write(1, ['v1'])).toEqual([])
  expect(write(1, ['v1', 'v2'])).toEqual(['broadcast'])
  expect(write(2, 'encoded', { type: 'submit', value: 'v3' })).toEqual(['broadcast', 'epoch'])
  expect(write(1, ['v1', 'v3'])).toEqual([])
  expect(write(1, ['v4'])).toEqual(['broadcast', 'epoch'])
  expect(write(1, ['v5'], START)).toEqual(['broadcast', 'epoch'])
})
