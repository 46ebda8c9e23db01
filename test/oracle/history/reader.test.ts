// Reads the lines of a history file.
import { isRight } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { createParsedHistory, readText } from '../../../oracle/history/reader.js'
import { HEADER } from './lines.js'

it('accepts a byte order mark and a carriage return', () => {
  expect(isRight(readText(createParsedHistory(), 1, `\ufeff${HEADER}\r`))).toBe(true)
})
