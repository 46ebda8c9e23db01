/** Tests of zxid ordering, conversion and formatting. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import * as Zxids from '../../src/core/zxid.js'
import { holds } from './support/property.js'
import { cover } from '../support/cover.js'

const zxids = fc.record({
  epoch: fc.oneof(fc.integer(), fc.constantFrom(-1, 1)),
  counter: fc.integer({ min: 0, max: Zxids.MAX_COUNTER }),
})

describe('zxid', () => {
  it('is ordered by its signed 64-bit value', async () => {
    const classify = cover({ hasSameEpoch: 5, hasMixedSigns: 25 })
    const signed = (value: Zxids.Zxid): bigint => BigInt.asIntN(64, Zxids.toBigInt(value))
    await holds(
      fc.property(zxids, zxids, (first, second) => {
        classify({ hasSameEpoch: first.epoch === second.epoch, hasMixedSigns: first.epoch * second.epoch < 0 })
        expect(Zxids.compare(first, second)).toBe(
          Number(signed(first) > signed(second)) - Number(signed(first) < signed(second)),
        )
        expect(Zxids.equals(first, second)).toBe(signed(first) === signed(second))
        expect(signed(Zxids.max(first, second))).toBe(signed(first) > signed(second) ? signed(first) : signed(second))
        expect(
          [Zxids.isAfter(first, second), Zxids.equals(first, second), Zxids.isBefore(first, second)].filter(Boolean),
        ).toHaveLength(1)
      }),
    )
  })

  it('compares counters when the epochs are equal', () => {
    expect(Zxids.compare(Zxids.zxid(2, 3), Zxids.zxid(2, 3))).toBe(0)
    expect(Zxids.compare(Zxids.zxid(2, 3), Zxids.zxid(2, 4))).toBe(-1)
    expect(Zxids.compare(Zxids.zxid(3, 0), Zxids.zxid(2, 9))).toBe(1)
  })

  it('round-trips through signed and unsigned 64-bit values', async () => {
    await holds(
      fc.property(zxids, (value) => {
        expect(Zxids.fromBigInt(Zxids.toBigInt(value))).toEqual(value)
        expect(Zxids.fromBigInt(BigInt.asIntN(64, Zxids.toBigInt(value)))).toEqual(value)
      }),
    )
  })

  it('encodes the sentinels UNTRUSTED, MINIMAL and ZERO as −1, −2^63 and 0', () => {
    expect(BigInt.asIntN(64, Zxids.toBigInt(Zxids.UNTRUSTED))).toBe(-1n)
    expect(BigInt.asIntN(64, Zxids.toBigInt(Zxids.MINIMAL))).toBe(-(2n ** 63n))
    expect(Zxids.toBigInt(Zxids.ZERO)).toBe(0n)
    expect(Zxids.isBefore(Zxids.MINIMAL, Zxids.UNTRUSTED) && Zxids.isBefore(Zxids.UNTRUSTED, Zxids.ZERO)).toBe(true)
  })

  it('recognizes ⟨e, 0⟩ as a NEWLEADER zxid only if e > 0', () => {
    expect(Zxids.isNewLeaderZxid(Zxids.newLeaderZxid(1))).toBe(true)
    expect(Zxids.isNewLeaderZxid(Zxids.ZERO)).toBe(false)
    expect(Zxids.isNewLeaderZxid(Zxids.zxid(1, 1))).toBe(false)
  })

  it('parses the largest epoch and counter', () => {
    expect(Zxids.parse('2147483647:4294967295')).toEqual(Zxids.zxid(Zxids.MAX_EPOCH, Zxids.MAX_COUNTER))
  })

  it.each(['-0x1', '0x1g', ' 1:2', '1:2:3'])('does not parse "%s", which has extra characters', (text) => {
    expect(Zxids.parse(text)).toBeUndefined()
  })

  it('formats and parses hexadecimal and epoch:counter notation', () => {
    expect(Zxids.toHex(Zxids.zxid(2, 10))).toBe('0x20000000a')
    expect(['2:10', '0x20000000a', '0x20000000A'].map(Zxids.parse)).toEqual(Array(3).fill(Zxids.zxid(2, 10)))
    expect(
      ['', '2', '2:', '-1:0', '2147483648:0', '1:4294967296', '0x', '0x12345678901234567'].map(Zxids.parse),
    ).toEqual(Array(8).fill(undefined))
    expect(Zxids.show(Zxids.next(Zxids.zxid(2, 10)))).toBe('2:11')
  })
})
