import { expect, it } from 'vitest'
import { codeOf, problemOf } from '../../../src/host/runtime/problem.js'

it.each([
  [Object.assign(new Error('a'), { code: 'EIO' }), 'a', 'EIO'],
  [new AggregateError([new Error('a'), 'b']), 'a; b', 'unknown'],
  [null, 'null', 'unknown'],
])('finds the message and the code of %s', (thrown, problem, code) => {
  expect([problemOf(thrown), codeOf(thrown)]).toEqual([problem, code])
})
