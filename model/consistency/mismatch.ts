/** Describes a response that differs from the result of the sequential model. */
import type { FieldDifference, PartialResult, Result } from '../sequential/result.js'
import { differencesOf, showDifference } from '../sequential/result.js'
import type { CompletedCall } from './history/history.js'
import { isWrite } from './history/history.js'
import type { Violation } from './verdict.js'
import { violated } from './verdict.js'

/** Returns the violation for a wrong response. Its anomaly names the most significant field that differs. */
export const mismatch = (call: CompletedCall, expected: Result): Violation => {
  const { operation, outcome } = call
  const differences = differencesOf(expected, outcome.result)
  const request = 'path' in operation ? `${operation.op} ${operation.path}` : operation.op
  const { missing, surplus } = compareChildren(expected, outcome.result)
  const details = [
    ...(missing.length === 0 ? [] : [`it lacks ${missing.join(', ')}`]),
    ...(surplus.length === 0 ? [] : [`it should not list ${surplus.join(', ')}`]),
    ...differences.map(showDifference),
  ]
  const what = `the response to ${request} is wrong (${details.join('; ')})`
  return {
    ...violated(isWrite(call) ? 'WRITE-LINEARIZABLE' : 'READ-1', what, call),
    anomaly: differences[0] === undefined ? 'wrong-results' : anomalyOf(differences[0]),
  }
}

/** Returns the children that a response lacks, and those that it should not list. */
export const compareChildren = (
  { children: expected }: Result,
  { children: got }: PartialResult,
): { readonly missing: readonly string[]; readonly surplus: readonly string[] } => {
  if (expected === undefined || got === undefined) return { missing: [], surplus: [] }
  return {
    missing: expected.filter((name) => !got.includes(name)),
    surplus: got.filter((name) => !expected.includes(name)),
  }
}

const anomalyOf = ({ field, expected, got }: FieldDifference): string => {
  if (field !== 'error') return `wrong-${field}`
  return got === 'OK' ? `missing-${expected}` : `unexpected-${got}`
}
