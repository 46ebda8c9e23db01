/** Tests how a finding shows the values that differ. */
import { expect, it } from 'vitest'
import { showMismatch } from '../../../oracle/api/finding.js'

it('names the lengths and a missing entry of two long lists that start alike', () => {
  const names = Array.from({ length: 1030 }, (_, index) => `child-${index}`)
  expect(showMismatch('children', names, names.slice(0, 1024))).toMatch(/1030.*1024.*child-1024/)
})
