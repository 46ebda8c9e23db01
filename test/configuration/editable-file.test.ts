/** Tests that an edit of a file's text changes no byte outside the edited lines. */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { editableOf } from '../../src/configuration/editable-file.js'
import { decodeText } from '../../src/configuration/text-file.js'
import { value } from '../support/decoded.js'

/** Lines in Latin-1. Several decode to the same text, and two end inside a UTF-8 sequence. */
const line = fc
  .tuple(
    fc.constantFrom('', 'a=1', '# \xfc', '# \xe4', '# \xc3\xbc', '#\xc3', '#\xf0\x9f'),
    fc.constantFrom('\n', '\r\n'),
  )
  .map((parts) => parts.join(''))
const lines = fc.array(line, { maxLength: 6 }).map((each) => each.join(''))

const edit = (content: string, change: (text: string) => string): string => {
  const { encode, text } = value(editableOf(Buffer.from(content, 'latin1'), 'file'))
  // The functions that edit zoo.cfg unify its line ends, and end its last line.
  const edited = change(text)
    .replaceAll(/\r\n?/g, '\n')
    .replace(/(?<!\n)$/, '\n')
  const bytes = encode(edited)
  expect(decodeText(bytes).replaceAll(/\r\n?/g, '\n').trimEnd()).toBe(edited.trimEnd())
  return Buffer.from(bytes).toString('latin1')
}

it('keeps the mark and all other lines, when a line is replaced or removed', async () => {
  const parts = [fc.constantFrom('', '\xef\xbb\xbf'), lines, lines, fc.constantFrom('', '#\xe9')] as const
  await fc.assert(
    fc.property(...parts, fc.constantFrom('', 'own=ö\n'), (mark, before, after, last, replacement) => {
      const fileWith = (own: string): string => `${mark}${before}${own}${after}b=2\r${last}`
      expect(edit(fileWith('own=1\n'), (text) => text.replace('own=1\n', replacement))).toBe(
        fileWith(Buffer.from(replacement).toString('latin1')),
      )
    }),
  )
})

it('ends the last line before it appends another', () => {
  expect(edit('# \xfc', (text) => `${text}\na=1\n`)).toBe('# \xfc\na=1\n')
})

it.each([[[0xff, 0xfe, 0x61, 0]], [[0xfe, 0xff, 0, 0x61]]])('refuses the UTF-16 file %j', (bytes) => {
  expect(editableOf(Uint8Array.from(bytes), 'file')).toMatchObject({ left: { kind: 'Unsupported', file: 'file' } })
})
