/** Tests the options `--scenario` and `--skip` of `zab conform <hosts>`. */
import { left } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { FEATURES, probeNameFor } from '../../../../oracle/api/features.js'
import { select } from '../../../../tools/cli/conform/api-selection.js'
import { value } from '../../../support/decoded.js'
import { messageWith } from '../../../support/messages.js'

it('skips the scenarios that the same text selects', () => {
  const all = value(select({})).names
  const matching = value(select({ scenario: ['setWatches:'] })).names
  expect(value(select({ skip: ['setWatches:'] })).names).toEqual(all.filter((name) => !matching.includes(name)))
})

it('lists the skipped and the unselected scenarios, and nothing for a full run', () => {
  const { notChecked } = value(select({ scenario: ['ping:', 'clients'], skip: ['clients'] }))
  expect(notChecked.map(({ why }) => why)).toEqual([messageWith('--skip', 'clients'), messageWith('--scenario')])
  expect(value(select({})).notChecked).toEqual([])
})

it.each([
  ['addWatch', /^persistent watch/],
  ['session resumption', /resum|moved session/],
])('avoids %s everywhere if its probe is skipped', (feature, users) => {
  const { names, skipped } = value(select({ skip: [`probe: ${feature}`] }))
  expect(skipped).toEqual([feature])
  expect(names.filter((name) => users.test(name))).toEqual([])
})

it.each(FEATURES)('skips at least one scenario with the probe of %s', (feature) => {
  expect(value(select({ skip: [probeNameFor(feature)] })).notChecked).not.toEqual([])
})

it('accepts a list with commas', () => {
  expect(select({ scenario: ['ping:,clients'] })).toEqual(select({ scenario: ['ping:', 'clients'] }))
})

it.each([{ skip: ['no such name'] }, { scenario: ['clients'], skip: ['clients'] }])('rejects %j', (flags) => {
  expect(select(flags)).toEqual(left(messageWith('--skip')))
})
