/** Tests the reader of lines with any division of its input into chunks. */
import { Readable } from 'node:stream'
import * as fc from 'fast-check'
import { afterEach, expect, it, vi } from 'vitest'
import { linesOf, STANDARD_INPUT } from '../../../src/host/node/lines.js'
import { InputError } from '../../../src/host/small-file.js'
import { mentioning } from '../../support/messages.js'

afterEach(() => void vi.restoreAllMocks())

/** Returns the lines of the bytes, followed by the error if there is one. */
const read = async (bytes: Buffer, chunkBytes: number, maxBytes?: number): Promise<readonly unknown[]> => {
  const chunks = Array.from({ length: Math.ceil(bytes.length / chunkBytes) }, (_, index) =>
    bytes.subarray(index * chunkBytes, (index + 1) * chunkBytes),
  )
  // The type of stdin is that of a terminal, but the reader only needs a stream.
  vi.spyOn(process, 'stdin', 'get').mockReturnValue(Readable.from(chunks) as unknown as typeof process.stdin)
  const results: unknown[] = []
  try {
    for await (const line of linesOf(STANDARD_INPUT, maxBytes)) results.push(line)
  } catch (error) {
    results.push(error instanceof InputError ? { error: error.message } : error)
  }
  return results
}

const errorIn = (line: number, ...values: readonly string[]) => ({
  error: expect.stringMatching(mentioning(`input:${line}`, ...values)),
})

const texts = fc.array(fc.string({ unit: fc.constantFrom('a', ' ', 'ö', '😀', '\ufffd', '\u2028'), maxLength: 4 }), {
  maxLength: 5,
})
const chunkBytes = fc.integer({ min: 1, max: 20 })

it('yields the lines of valid text, with any line end and after a byte-order mark', () =>
  fc.assert(
    fc.property(
      texts,
      fc.constantFrom('', '\ufeff'),
      fc.constantFrom('\n', '\r\n', '\r'),
      fc.boolean(),
      chunkBytes,
      async (lines, mark, end, hasLastEnd, size) => {
        const text = mark + [...lines, 'z'].join(end) + (hasLastEnd ? end : '')
        expect(await read(Buffer.from(text), size)).toEqual([...lines, 'z'])
      },
    ),
  ))

it('yields the lines before an invalid one, and then names its number and the encoding', () =>
  fc.assert(
    fc.property(texts, fc.constantFrom('\xf6', '\xc3', '\0'), chunkBytes, async (lines, invalid, size) => {
      const valid = Buffer.from(lines.map((line) => `${line}\n`).join(''))
      const bytes = Buffer.concat([valid, Buffer.from(`a${invalid}\nb\n`, 'latin1')])
      expect(await read(bytes, size)).toEqual([...lines, errorIn(lines.length + 1, 'UTF-8')])
    }),
  ))

it.each([1, 100])('limits each line and not their sum, with chunks of %i bytes', async (size) => {
  expect(await read(Buffer.from('abc\nabc\nabcd\n'), size, 4)).toEqual(['abc', 'abc', errorIn(3)])
})
