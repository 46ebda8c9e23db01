/** Tests how the shell formats names, times and data. */
import { expect, it } from 'vitest'
import { showNames, showTime } from '../../../../tools/cli/client/show.js'
import { dataJson } from '../../../../tools/transfer/node-line.js'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)

it('prints a name on a single line even if it contains a line break', () => {
  expect(showNames(['a\nb', 'c'])).toBe('[a\\u000ab, c]')
})

it('formats valid and out-of-range timestamps', () => {
  expect(showTime(Number.MAX_SAFE_INTEGER)).toBe('9007199254740991 ms')
  expect(showTime(0)).toMatch(/^(?:Thu Jan 01|Wed Dec 31) \d\d:\d\d:00 \S+ (?:1970|1969)$/)
})

it('encodes UTF-8 data as text and other data as base64', () => {
  expect(dataJson(bytes('\ufeffä'))).toEqual({ data: '\ufeffä' })
  expect(dataJson(new Uint8Array([0, 255]))).toEqual({ base64: 'AP8=' })
  expect(dataJson(null)).toEqual({ data: null })
})
