/** Tests that integers are parsed as by Java's `Long.parseLong` and `Integer.decode`. */
import { expect, it } from 'vitest'
import { decodeWholeNumber, parseWholeNumber } from '../../src/text/whole-number.js'

const { MAX_SAFE_INTEGER } = Number

it.each([
  ['0', 0, 0],
  ['-0', 0, 0],
  ['90', 90, 90],
  ['+7', 7, 7],
  ['-7', -7, -7],
  ['010', 10, 8],
  ['-010', -10, -8],
  ['08', 8, undefined],
  ['0178', 178, undefined],
  ['0x1f', undefined, 31],
  ['+0X1F', undefined, 31],
  ['-#10', undefined, -16],
  ['\u0661\u0669', 19, 19],
  ['\u0967\u096f', 19, 19],
  [`-${MAX_SAFE_INTEGER}`, -MAX_SAFE_INTEGER, -MAX_SAFE_INTEGER],
  ['0x1fffffffffffff', undefined, MAX_SAFE_INTEGER],
])('parses %j as %s, and decodes it as %s', (text, parsed, decoded) => {
  expect([parseWholeNumber(text), decodeWholeNumber(text)]).toEqual([parsed, decoded])
})

it('rejects anything else, and numbers that it cannot represent exactly', () => {
  const malformed = ['', '-', '+', '--1', '+-1', ' 1', '1/', '1:', '1é', '1e3', '0x', '0x1g', '0x-1', '1#1', '0-1']
  for (const text of [...malformed, String(2 ** 53), '0x20000000000000'])
    expect([text, parseWholeNumber(text), decodeWholeNumber(text)]).toEqual([text, undefined, undefined])
})
