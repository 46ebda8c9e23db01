/** Tests the conversion between bytes and strings, with and without Node's `Buffer`. */
import { expect, it, vi } from 'vitest'
import { latin1Of } from '../../src/text/latin1.js'

it.each([
  ['on Node', Buffer],
  ['in a browser', undefined],
])('converts every byte of a part of a buffer %s', (_, buffer) => {
  const bytes = Uint8Array.of(9, 0, 0x7f, 0x80, 0xff, 9).subarray(1, 5)
  vi.stubGlobal('Buffer', buffer)
  const { read, write } = latin1Of(bytes)
  vi.unstubAllGlobals()
  expect(read(1, 4)).toBe('\x7f\x80\xff')
  write('\xe9\0')
  expect([...bytes]).toEqual([0xe9, 0, 0x80, 0xff])
})
