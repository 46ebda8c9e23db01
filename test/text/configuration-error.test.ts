/** Tests the format `file:line: key: …`, which editors and scripts can parse. */
import { expect, it } from 'vitest'
import { errorLines, showError, showWarning } from '../../src/text/configuration-error.js'

it.each([
  [7, 'key', 'file:7: key: reason'],
  [0, 'key', 'file: key: reason'],
])('formats the line %i and the key %j of an error and of a warning', (line, key, text) => {
  const warning = { file: 'file', line, key, reason: 'reason' }
  const error = { ...warning, kind: 'Invalid', remedy: 'remedy' } as const
  expect([showWarning(warning), showError(error)]).toEqual([text, `${text}; remedy`])
  expect(showError({ ...error, key: '' })).toBe(showError(error).replace('key: ', ''))
})

const ERROR = { kind: 'Invalid', file: 'file', line: 1, key: 'key', reason: 'reason', remedy: 'remedy' } as const

it.each(['a', 'a ', '\n'])('keeps an error short and on one line if each part repeats %j', (piece) => {
  const long = `first${piece.repeat(100_000)}last`
  const text = showError({ ...ERROR, key: long, reason: long, remedy: long })
  expect(text).toMatch(/^file:1: first.{0,1000}last: first.{0,1000}last; first.{0,1000}last$/)
})

it('lists a few errors whole, and counts the rest of many', () => {
  expect(errorLines([ERROR, ERROR])).toEqual([showError(ERROR), showError(ERROR)])
  const lines = errorLines(Array.from({ length: 10_000 }, () => ERROR))
  expect(lines.join('\n').length).toBeLessThan(10_000)
  expect(lines.at(-1)).toContain(String(10_000 - (lines.length - 1)))
})
