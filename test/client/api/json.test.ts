/** Tests `withJson`, and the check with which other tests find a result that lacks it. */
import assert from 'node:assert/strict'
import { inspect } from 'node:util'
import { expect, it } from 'vitest'
import { withJson } from '../../../src/client/api/json.js'
import { ZERO } from '../../../src/core/zxid.js'
import { trapsIn } from '../../support/traps.js'

it('writes bigints as exact decimal strings, and other values as usual', () => {
  const result = withJson({ high: 2n ** 63n - 1n, count: 1, absent: undefined, inner: [withJson({ low: -1n })] })
  expect(JSON.stringify(result)).toBe('{"high":"9223372036854775807","count":1,"inner":[{"low":"-1"}]}')
})

it('returns the same object, which still compares, prints and clones as plain data', () => {
  const result = { token: 7n }
  expect(withJson(result)).toBe(result)
  assert.deepEqual(result, { token: 7n })
  expect([result, structuredClone(result)]).toStrictEqual([{ token: 7n }, { token: 7n }])
  expect(inspect(result)).toBe('{ token: 7n }')
})

it.each([
  ['a nested zxid object', [{ stat: { czxid: ZERO } }], ['zxid']],
  ['a nested bigint without toJSON', withJson({ stat: { czxid: 1n } }), ['json']],
  ['a nested bigint with toJSON', { stat: withJson({ czxid: 1n }) }, []],
])('the check of results classifies %s', (_, result, traps) => {
  expect(trapsIn(result)).toEqual(traps)
})
