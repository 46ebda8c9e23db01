/** Compares the UTF-8 functions with Node's, for short texts and for texts that exceed the internal buffer. */
import { expect, it } from 'vitest'
import { isAscii, textIn, utf8Length } from '../../src/text/utf8.js'

it.each(['', '\x7f', '\x80', '€', '😀', '\ud800'])('measures a text that ends in %j', (last) => {
  for (const length of [0, 39, 40, 8191, 20_000]) {
    const text = 'a'.repeat(length) + last
    expect([utf8Length(text), isAscii(text)]).toEqual([Buffer.byteLength(text), last <= '\x7f'])
  }
})

it('keeps a byte order mark, and rejects invalid bytes', () => {
  expect([Buffer.from('\ufeffé'), Uint8Array.of(0xc3)].map(textIn)).toEqual(['\ufeffé', undefined])
})
