/** The theorem about the specification lists its actions. This test checks that it omits none. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import * as Zab from '../../spec/zab.js'

const STATEMENT = new URL('../../proofs/source/Spec/Statement.lean', import.meta.url)

it('states a case for each action of the specification', () => {
  const cases = readFileSync(STATEMENT, 'utf8').match(/(?<=IsStep state \(Zab\.)\w+/g)
  expect(new Set(cases)).toEqual(new Set(Object.keys(Zab)))
})
