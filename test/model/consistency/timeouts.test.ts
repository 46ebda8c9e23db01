// Histories without zxids, in which some writes have an unknown outcome.
import { expect, it } from 'vitest'
import { checkNotOverwritten } from '../../../model/consistency/checkers/overwritten.js'
import type { Call } from '../../../model/consistency/history/history.js'
import { isCompleted } from '../../../model/consistency/history/history.js'
import type { Result } from '../../../model/sequential/result.js'
import type { Operation } from '../../../model/sequential/service.js'
import { create, exists, get, ok, pending, set, statResult } from './calls.js'
import { large, SHAPE } from './large.js'
import { checkWithoutZxids } from './without-zxids.js'

const OK: Result = { error: 'OK' }
const ONE: Result = { error: 'OK', data: Uint8Array.of(1) }
const start = [ok(1, 1, create('/a'), [0, 1], 0, OK), pending(2, 1, set(1), 4)]

it.each<readonly [string, Operation, Result]>([
  ['its value', get, ONE],
  ['a stat', exists('/a'), statResult(6, 1)],
  ['a condition', { op: 'delete', path: '/a', version: 0 }, { error: 'BADVERSION' }],
  ['a multi', { op: 'multi', operations: [{ op: 'check', path: '/a', version: 1 }] }, { ...OK, results: [OK] }],
  ['a multiRead', { op: 'multiRead', operations: [{ op: 'getData', path: '/a' }] }, { ...OK, results: [ONE] }],
])('keeps a write that shows only in %s', (_, operation, result) => {
  expect(checkWithoutZxids({ calls: [...start, ok(1, 2, operation, [5, 6], 0, result)] }).kind).toBe('Consistent')
})

it('keeps a write that shows only in a watch event', () => {
  const calls = [...start, ok(1, 2, exists('/a', true), [2, 3], 0, OK)]
  const events = [{ session: 1n, type: 'NodeDataChanged', path: '/a', receivedAt: 5 }] as const
  expect(checkWithoutZxids({ calls, events }).kind).toBe('Consistent')
})

it('finds without a search that a value returns after it was read and overwritten', () => {
  const later = [ok(3, 1, get, [5, 6], 0, ONE), ok(1, 2, set(2), [7, 8], 0, OK), ok(1, 3, get, [9, 10], 0, ONE)]
  expect(checkNotOverwritten({ calls: [...start, ...later] })).toMatchObject({ calls: expect.arrayContaining(later) })
})

it.each([false, true])('orders 1,000 calls if a tenth of the writes time out (versions: %s)', (hasVersions) => {
  const { calls } = large({ ...SHAPE, operations: 1000, sessions: 8, parents: 1, children: 3, losses: 10 })
  const recorded = calls.map((call, index): Call => {
    // No later write of the same session limits when this write takes effect.
    if (!isCompleted(call)) return { ...call, session: BigInt(100 + index) }
    const { stat, ...rest } = call.outcome.result
    const result = hasVersions && stat?.version !== undefined ? { ...rest, stat: { version: stat.version } } : rest
    return { ...call, outcome: { ...call.outcome, result } }
  })
  expect(checkWithoutZxids({ calls: recorded }).kind).toBe('Consistent')
})
