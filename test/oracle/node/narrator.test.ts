/** Tests how a report shows the messages and records of a program. */
import { expect, it } from 'vitest'
import { showJson } from '../../../oracle/node/narrator.js'

it('omits the key `type` only before a name', () => {
  expect(showJson({ type: 'append', message: { type: 18, to: '2' } })).toBe('{append message:{type:18 to:"2"}}')
})
