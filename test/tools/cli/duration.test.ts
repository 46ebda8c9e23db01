/** Tests the syntax of durations on the command line. */
import { expect, it } from 'vitest'
import { millisecondsOf } from '../../../tools/cli/duration.js'

it('converts each unit to milliseconds', () => {
  expect(['500ms', '90s', '10m', '500h'].map(millisecondsOf)).toEqual([500, 90_000, 600_000, 1_800_000_000])
})

it('suggests units for a bare number', () => {
  expect(() => millisecondsOf('60')).toThrow(/60ms.*60s.*60m.*60h/)
})

it.each(['0', '0s', '1d', 's', '-1s', '1.5s', '501h', ''])('rejects %j and shows an example', (text) => {
  expect(() => millisecondsOf(text)).toThrow('30s')
})
