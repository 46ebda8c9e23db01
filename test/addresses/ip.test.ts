import { expect, it } from 'vitest'
import { contains, parseIpAddress } from '../../src/addresses/ip.js'

it.each([
  ['010.0.0.1', '10.0.0.1', true],
  ['010.0.0.1', '8.0.0.1', false],
  ['::ffff:010.0.0.1', '::ffff:a00:1', true],
  ['::1.2.3.4', '::102:304', true],
  ['::1.2.3.4', '::ffff:1.2.3.4', false],
  ['fe80::/10', 'fe80::1%br-0.1', true],
  ['::/0', '1.2.3.4', false],
  ['0.0.0.0/0', '::1', false],
])('range %s contains %s: %s', (range, address, expected) => {
  expect(contains(range, address)).toBe(expected)
})

it.each(['0x7f.0.0.1', '127.1', '::0x7f.0.0.1', '1.2.3.4::', '::1:', '1:2:3:4:5:6:7:8:', ':::'])(
  'rejects %s',
  (text) => {
    expect(parseIpAddress(text)).toBeUndefined()
  },
)
