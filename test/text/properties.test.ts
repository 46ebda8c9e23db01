/** Tests parsing and rendering of Java properties, including line continuations. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { parseProperties, renderProperties, renderProperty } from '../../src/text/properties.js'

const read = (text: string): unknown => {
  const parsed = parseProperties(text, 'x')
  return parsed._tag === 'Left' ? parsed.left : parsed.right.map(({ key, value, line }) => [key, value, line])
}

describe('properties', () => {
  it('round-trip through ASCII if they have no surrounding whitespace', async () => {
    const key = fc.string({ minLength: 1, unit: 'binary' }).filter((text) => text.trim() === text)
    const value = fc.string({ unit: 'binary' }).filter((text) => text.trim() === text)
    await fc.assert(
      fc.property(key, value, (k, v) => {
        expect(renderProperty(k, v)).toMatch(/^[ -~]+$/)
        expect(parseProperties(renderProperty(k, v), 'x')).toMatchObject({ right: [{ key: k, value: v, line: 1 }] })
      }),
      { numRuns: 500 },
    )
  })

  it('continue after a trailing backslash and report their first line number', () => {
    expect(read('a=1\\\n  2\\\r\n3\n\nb=4')).toEqual([
      ['a', '123', 1],
      ['b', '4', 5],
    ])
    expect(read('a=1\\\\\nb=2')).toEqual([
      ['a', '1\\', 1],
      ['b', '2', 2],
    ])
  })

  it('ignore a continuation at the end of the input or in a comment', () => {
    expect(read('a=1\\')).toEqual([['a', '1', 1]])
    expect(read('\\')).toEqual([])
    expect(read('# a=1\\\nb=2\\\n#c')).toEqual([['b', '2#c', 2]])
  })

  it.each(['\n', '\r\n', '\r'])(
    'keys, separators and values can continue across the line ending %j, and duplicates are kept',
    (end) => {
      expect(read(['a\\', ' b \\', ' =1\\', ' 2', 'ab=3'].join(end))).toEqual([
        ['ab', '12', 1],
        ['ab', '3', 5],
      ])
    },
  )

  it('are rejected if they have a malformed Unicode escape, except in a comment', () => {
    expect(read('a=C:\\users')).toMatchObject([{ kind: 'Malformed', line: 1, key: 'a' }])
    expect(read('# C:\\users\na=C:\\\\users')).toEqual([['a', 'C:\\users', 2]])
  })

  it('are rejected with the line number if a Unicode escape is truncated', () => {
    expect(read('a=1\nb=\\u12x')).toMatchObject([{ kind: 'Malformed', line: 2, key: 'b' }])
  })
})

it('renders a file with one line per entry that has a value', () => {
  expect(
    renderProperties([
      ['a', 0],
      ['b', undefined],
      ['c', false],
    ]),
  ).toBe('a=0\nc=false\n')
})

it('keeps a property without a key or a value, and trims escaped whitespace', () => {
  expect(read('=\na\n:b\n\\ c\\ =d ')).toEqual([
    ['', '', 1],
    ['a', '', 2],
    ['', 'b', 3],
    ['c', 'd', 4],
  ])
})
