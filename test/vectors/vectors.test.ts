/** The core agrees with the recorded steps in `spec/vectors`. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { rules } from '../../src/core/rules.js'
import { ROOT } from '../support/server-process.js'
import { testStepChecker } from './step-checker.js'

testStepChecker(process.execPath, 'mjs')

it('the test vectors make every premise both true and false, either in a run or by calling it directly', () => {
  const { vectors, answers } = JSON.parse(readFileSync(`${ROOT}/spec/vectors/steps/steps.json`, 'utf8')) as {
    readonly vectors: readonly { readonly premises: readonly string[] }[]
    readonly answers: readonly { readonly premise: string; readonly holds: boolean }[]
  }
  const direct = answers.map(({ premise, holds }) => `${premise} ${holds}`)
  const seen = new Set([...vectors.flatMap(({ premises }) => premises), ...direct])
  const wanted = Object.keys(rules.premises).flatMap((name) => [`${name} true`, `${name} false`])
  expect(wanted.filter((key) => !seen.has(key))).toEqual([])
})
