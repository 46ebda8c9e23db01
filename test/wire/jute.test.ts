// Tests that codecs round-trip values, that the first error is kept, and that counts and lengths are validated.
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { adler32 } from '../../src/wire/log.js'
import { showWireError } from '../../src/wire/error.js'
import * as J from '../../src/wire/jute.js'
import { Reader, Writer } from '../../src/wire/jute.js'
import { messageWith } from '../support/messages.js'
import { anyZxid, data, int, long, serverId, text, timeMs } from './arbitraries.js'
import { encoded, fromHex, toHex, value } from './support.js'

const roundTrip = <A>(values: fc.Arbitrary<A>, codec: J.Codec<A>): Promise<void> =>
  fc.assert(
    fc.property(values, (each) => {
      const reader = new Reader(encoded((writer) => codec.write(writer, each)))
      expect(codec.read(reader, 'value')).toEqual(each)
      expect(reader.error).toBeUndefined()
      expect(reader.remaining).toBe(0)
    }),
  )

describe('primitive codecs', () => {
  test('round-trips an int', () => roundTrip(int, J.int))
  test('round-trips a long', () => roundTrip(long, J.long))
  test('round-trips a safe integer as a long', () => roundTrip(timeMs, J.safeLong))
  test('round-trips a server id', () => roundTrip(serverId, J.serverId))
  test('round-trips a zxid', () => roundTrip(anyZxid, J.zxid))
  test('round-trips a boolean', () => roundTrip(fc.boolean(), J.bool))
  test('round-trips a buffer', () => roundTrip(data, J.buffer))
  test('round-trips a long buffer', () => roundTrip(fc.uint8Array({ minLength: 127, maxLength: 130 }), J.buffer))
  test('round-trips a string', () => roundTrip(fc.option(text, { nil: null }), J.nullableString))

  test('encodes a number and the equal bigint identically', () =>
    fc.assert(
      fc.property(timeMs, (each) => {
        const one = encoded((writer) => writer.longFromNumber(each))
        expect(toHex(one)).toBe(toHex(encoded((writer) => writer.long(BigInt(each)))))
      }),
    ))

  test('encodes a zxid as its 64-bit value', () => {
    expect(toHex(encoded((writer) => writer.zxid({ epoch: -1, counter: 0xffffffff })))).toBe('ffffffffffffffff')
  })

  test('round-trips a leading byte order mark and strings near the fast-path length limit', () => {
    for (const each of ['\ufeffa', 'x'.repeat(39), 'x'.repeat(40), 'x'.repeat(41), `${'x'.repeat(39)}é`]) {
      expect(new Reader(encoded((writer) => writer.string(each))).string()).toBe(each)
    }
  })

  test('writes a long text whole, wherever its characters cross the end of the buffer', () => {
    for (const character of ['a', 'é', '€', '😀'])
      for (let length = 125; length < 140; length++) {
        const text = `${'a'.repeat(length)}${character.repeat(9)}`
        const writer = new Writer(4)
        writer.string(text)
        expect(new Reader(writer.written()).string()).toBe(text)
      }
  })

  test('replaces malformed UTF-8, as ZooKeeper does', () => {
    expect(new Reader(fromHex('00000002 61ff')).string()).toBe('a\ufffd')
  })
})

describe('record codecs', () => {
  type Shape = { readonly kind: 'point' } | { readonly kind: 'line'; readonly length: number; readonly isBold: boolean }
  const shape = J.tagged(
    J.union<Shape, 'kind'>(
      'kind',
      { point: 1, line: 2 },
      {
        point: { _magic: J.literal(J.int, 7) },
        line: {
          length: J.int.where((length) => length > 0),
          _reserved: J.ignored(J.int, -1),
          isBold: J.trailing(J.bool, 1, false),
        },
      },
    ),
  )

  test('writes the code and then the fields in the order of the layout', () => {
    expect(shape.encode({ isBold: true, length: 5, kind: 'line' })).toEqual(fromHex('00000002 00000005 ffffffff 01'))
  })

  test('omits wire-only fields from the value, and fills in an absent trailing field', () => {
    expect(value(shape.decode(fromHex('00000002 00000005 12345678')))).toStrictEqual({
      kind: 'line',
      length: 5,
      isBold: false,
    })
  })

  test.each([
    ['00000003', { kind: 'BadValue', what: 'type', offset: 4 }],
    ['00000001 00000008', { kind: 'BadValue', what: 'magic', offset: 8 }],
    ['00000002 00000000 ffffffff', { kind: 'BadValue', what: 'length', offset: 8 }],
    ['00000002 00000005 ffff', { kind: 'Truncated', what: 'reserved', offset: 8 }],
  ])('names the field that fails in %s', (digits, error) => {
    expect(shape.decode(fromHex(digits))).toMatchObject({ left: error })
  })
})

describe('Reader safety', () => {
  test('keeps the first error and returns defaults for later reads', () => {
    const reader = new Reader(fromHex('00000001'))
    expect([reader.int('first'), reader.long('second'), reader.string('third')]).toEqual([1, 0n, ''])
    expect(reader.error).toEqual({ kind: 'Truncated', what: 'second', offset: 4 })
    expect(reader.error && showWireError(reader.error)).toEqual(messageWith('Truncated', 'second', 4))
    expect(reader.needed).toBe(12)
  })

  test('rejects a count that exceeds the input before allocating any element', () => {
    let made = 0
    const reader = new Reader(fromHex('7fffffff 0000'))
    expect(reader.vector(4, 'list', () => made++)).toEqual([])
    expect(made).toBe(0)
    expect(reader.error?.kind).toBe('Truncated')
  })

  test.each([
    ['fffffffe', 'BadLength'],
    ['7fffffff', 'TooLong'],
    ['00000009', 'TooLong'],
    ['00000008', 'Truncated'],
  ])('reports string length 0x%s as %s when the limit is 8', (digits, kind) => {
    const reader = new Reader(fromHex(digits), 0, 4, 8)
    expect(reader.string()).toBe('')
    expect(reader.error?.kind).toBe(kind)
  })

  test.each([
    ['fffffffe', 'BadLength', 0],
    ['00000002 00000001', 'Truncated', 12],
    ['00000002 00000001 00000002', 'TooLong', 0],
    ['00000001 00000001', undefined, 0],
  ])('reads the vector %s as %s if one element is allowed', (digits, kind, needed) => {
    const reader = new Reader(fromHex(digits), 0, undefined, undefined, { elements: 1 })
    J.vector(J.int, 4).read(reader, 'list')
    expect([reader.error?.kind, reader.needed]).toEqual([kind, needed])
  })

  test('rejects null for a required string, and a long outside the safe integer range', () => {
    const nothing = new Reader(fromHex('ffffffff'))
    nothing.string('path')
    expect(nothing.error?.kind).toBe('BadValue')
    const large = new Reader(fromHex('7fffffffffffffff'))
    large.longAsNumber('time')
    expect(large.error?.kind).toBe('BadValue')
  })

  test('copies in buffer() and shares memory in bufferView(), even for a Node Buffer', () => {
    const input = Buffer.from(fromHex('00000001 61 00000001 62'))
    const reader = new Reader(input)
    const copy = reader.buffer()
    const view = reader.bufferView()
    input.fill(0)
    expect([copy, view]).toEqual([new Uint8Array([0x61]), new Uint8Array([0])])
  })
})

test('adler32 returns an unsigned checksum and can continue from a seed', () => {
  const bytes = new TextEncoder().encode('abcdefghijklmnopqrstuvwxyz')
  expect(adler32(bytes)).toBe(0x90860b20)
  expect(adler32(bytes, adler32(bytes, 1, 0, 10), 10)).toBe(0x90860b20)
})
