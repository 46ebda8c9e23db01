import { expect, it } from 'vitest'
import { isBase64 } from '../../src/text/base64.js'

it.each(['', 'QQ==', 'QR==', 'QUI=', 'QUJ=', 'QUJD'])('decodes "%s" and ignores its Base64 padding bits', (text) => {
  expect(isBase64(text)).toBe(true)
  expect(Uint8Array.fromBase64(text)).toEqual(Uint8Array.from(Buffer.from(text, 'base64')))
})

it.each(['Q', 'QQ', 'QQ=', 'Q===', '====', 'QQ==QUJD', 'QU D', 'QUJD\n'])('rejects %j', (text) => {
  expect(isBase64(text)).toBe(false)
})
