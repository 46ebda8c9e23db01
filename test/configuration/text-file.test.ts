/** Tests the place of an encoding error. The forms of whole files are tested in test/tools/cli/input-files. */
import { expect, it } from 'vitest'
import { decodeText, encodingErrorIn } from '../../src/configuration/text-file.js'

it.each([
  ['a\nb\r\nc\rK\xf6ln', 13],
  ['a\0\n\0', 10],
  ['K\xc3\xb6ln \\uFFFD', undefined],
])('in the bytes %j from line 10 on, finds an error in line %s', (bytes, line) => {
  expect(encodingErrorIn(decodeText(Buffer.from(bytes, 'latin1')), { file: 'f', line: 10 })?.line).toBe(line)
})
