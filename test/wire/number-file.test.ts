/** Tests the epoch and myid files against Apache ZooKeeper's output and against invalid input. */
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import { isLeft, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { decodeEpoch, decodeMyId, encodeEpoch } from '../../src/wire/number-file.js'

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text)

describe('epoch files', () => {
  it.each(['acceptedEpoch', 'currentEpoch'])('round-trip if Apache ZooKeeper wrote them: %s', (name) => {
    const recorded = new Uint8Array(readFileSync(new URL(`../vectors/apache-3.9.6/follower.${name}`, import.meta.url)))
    const epoch = decodeEpoch(recorded)
    expect(epoch).toEqual(right(expect.any(Number)))
    expect(isLeft(epoch) ? undefined : encodeEpoch(epoch.right)).toEqual(recorded)
  })

  it('round-trip any epoch and are written without a newline', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 0x7fffffff }), (epoch) => {
        expect(decodeEpoch(encodeEpoch(epoch))).toEqual(right(epoch))
        expect(encodeEpoch(epoch)).not.toContain(0x0a)
      }),
    )
  })

  it('may hold the largest epoch, with the whitespace of an editor', () => {
    expect(decodeEpoch(bytesOf(' 2147483647\r\n'))).toEqual(right(0x7fffffff))
  })

  it('are rejected if their content is not a valid epoch', async () => {
    for (const text of ['', '-1', '2147483648', '1e3', '0x10', '1 2', 'one', '99999999999'])
      expect(isLeft(decodeEpoch(bytesOf(text))), text).toBe(true)
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 20 }), (bytes) => {
        const epoch = decodeEpoch(bytes)
        expect(isLeft(epoch) || (Number.isInteger(epoch.right) && epoch.right >= 0)).toBe(true)
      }),
    )
  })
})

describe('myid', () => {
  it('parses the first line as the server id', () => {
    expect(decodeMyId('3\n')).toEqual(right(3))
    expect(decodeMyId('12')).toEqual(right(12))
    expect(decodeMyId('7\nwhatever')).toEqual(right(7))
    // Apache ZooKeeper 3.8.0 also accepts these, except for the id with surrounding spaces.
    for (const [text, id] of [
      ['+1', 1],
      ['007', 7],
      ['\u0661', 1],
      ['1\r\n', 1],
      [' 1 ', 1],
      ['\n3', 3],
    ] as const)
      expect(decodeMyId(text), text).toEqual(right(id))
    for (const text of ['', '0x1', '1 # one', '+', 'three', '-1', '1.5'])
      expect(isLeft(decodeMyId(text)), text).toBe(true)
  })
})
