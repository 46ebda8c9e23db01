/** Tests the format `file:line: key: …`, which editors and scripts can parse. */
import { expect, it } from 'vitest'
import { showError, showWarning } from '../../../src/service/configuration/error.js'

it.each([
  [7, 'key', 'file:7: key: reason'],
  [0, 'key', 'file: key: reason'],
])('formats the line %i and the key %j of an error and of a warning', (line, key, text) => {
  const warning = { file: 'file', line, key, reason: 'reason' }
  const error = { ...warning, kind: 'Invalid', remedy: 'remedy' } as const
  expect([showWarning(warning), showError(error)]).toEqual([text, `${text}; remedy`])
  expect(showError({ ...error, key: '' })).toBe(showError(error).replace('key: ', ''))
})
