/** Tests that server data is escaped for terminals and preserved in JSON. */
import { expect, it } from 'vitest'
import { showData, showJson, showName, showTime } from '../../../../tools/cli/client/show.js'
import { dataJson } from '../../../../tools/transfer/node-line.js'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)

it('escapes terminal control characters in data', () => {
  expect(showData({ data: Buffer.from('a\u001b[2Jb\n\tc\r'), isNull: false })).toBe('a\\u001b[2Jb\n\tc\\u000d')
  expect(showData({ data: Buffer.of(), isNull: true })).toBe('null')
})

it('prints a name on a single line even if it contains a line break', () => {
  expect(showName('a\nb\u202ec')).toBe('a b\\u202ec')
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

it('escapes control characters in JSON without changing its value', () => {
  const value = { data: '\u009b2J\u202e\n\u{e0001}ä' }
  expect(showJson(value)).toBe('{"data":"\\u009b2J\\u202e\\n\\udb40\\udc01ä"}')
  expect(JSON.parse(showJson(value))).toEqual(value)
})
