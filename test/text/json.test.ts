/** Tests that JSON decoding reports each invalid value with its path and never throws. */
import * as fc from 'fast-check'
import { isLeft } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import { describe, expect, it } from 'vitest'
import {
  arrayOf,
  MAX_JSON_LEVELS,
  MAX_JSON_VALUES,
  oneOf,
  optional,
  readJson,
  readJsonLine,
  record,
  showErrors,
  taggedUnion,
  textUpTo,
  wholeNumber,
} from '../../src/text/json.js'
import { messageWith } from '../support/messages.js'

type Shape =
  { readonly kind: 'circle'; readonly radius: number } | { readonly kind: 'line' | 'arrow'; readonly name?: string }

const shape = taggedUnion<Shape, 'kind'>('a shape', 'kind', {
  circle: { radius: wholeNumber(1, 9) },
  line: { name: optional(textUpTo(3)) },
  arrow: { name: optional(textUpTo(3)) },
})
const shapes = arrayOf(shape, 'a list of shapes')
const drawing = record<{ readonly shapes: readonly Shape[]; readonly ink?: 'red' | 'blue' }>('a drawing', {
  shapes,
  ink: optional(oneOf('red', 'blue')),
})

const read = (value: unknown): unknown => {
  const result = readJson(drawing, JSON.stringify(value))
  return isLeft(result) ? result.left : result.right
}

describe('readJson', () => {
  it('returns a valid value unchanged', () => {
    const value = {
      shapes: [{ kind: 'circle', radius: 3 }, { kind: 'arrow', name: 'up' }, { kind: 'line' }],
      ink: 'red',
    }
    expect(read(value)).toEqual(value)
  })

  it.each([
    [7, [drawing.name, 7]],
    [{ shapes: 7 }, ['shapes:', shapes.name, 7]],
    [{ shapes: [{ kind: 'line' }, { kind: 'blot' }] }, ['shapes[1].kind', 'circle', 'line', 'arrow', '"blot"']],
    [{ shapes: [{ kind: 'line', radius: 2 }] }, ['shapes[0].radius']],
    [{ shapes: [], ink: 'green' }, ['ink', 'red', 'blue', '"green"']],
    [
      { shapes: [{ kind: 'circle' }, { kind: 'line', name: 'long' }] },
      ['shapes[0].radius', 1, 9, 'shapes[1].name', 3, '"long"'],
    ],
  ])('rejects %j with an error that mentions %j', (value, values) => {
    expect(read(value)).toEqual(messageWith(...values))
  })

  it.each<[string, t.Mixed, readonly unknown[], readonly unknown[]]>([
    ['wholeNumber', wholeNumber(1, 9), [1, 9], [0, 10, 1.5, '1']],
    ['optional text', optional(textUpTo(3)), [undefined, 'abc'], [null, 'abcd', ['a']]],
    ['arrayOf', shapes, [[], [{ kind: 'line' }]], [{}, [null], [{ kind: ['line'] }]]],
  ])('agrees with the type guard of %s at its limits', (_, codec, valid, invalid) => {
    expect([...valid, ...invalid].filter(codec.is)).toEqual(valid)
    expect([...valid, ...invalid].filter((each) => !isLeft(codec.decode(each)))).toEqual(valid)
  })

  it('shows three errors, with their whole paths and the first 40 characters of their values', () => {
    const codec = t.intersection([t.type({ a: t.record(t.string, t.null) }), t.type({})])
    const partsFor = (a: object): readonly string[] => {
      const result = codec.decode({ a })
      return isLeft(result)
        ? showErrors(result.left)
            .split('; ')
            .map((part) => part.replace(/: .* /, ' '))
        : []
    }
    const [text, three] = ['x'.repeat(38), { 10: 7n, b1: 'x'.repeat(38), '1b': 'x'.repeat(39) }]
    expect(partsFor(three)).toEqual(expect.arrayContaining(['a[10] 7n', `a.b1 "${text}"`, `a.1b "${text}x…`]))
    expect([three, { ...three, c: 1, d: 1 }].map((a) => partsFor(a).length)).toEqual([3, 4])
  })

  it('omits union member indexes from the error path', () => {
    const codec = t.type({ size: t.union([t.number, t.null]) })
    const result = readJson(codec, '{"size":"x"}')
    expect(result).toMatchObject({ left: messageWith('number', 'null', '"x"') })
    expect(isLeft(result) && result.left.match(/\.?size(?:\[\d+\])?/g)).toEqual(['size', 'size'])
  })

  it.each([
    ['elements', { shapes: Array.from({ length: 1000 }, () => 0) }],
    ['fields', { shapes: [], ...Object.fromEntries(Array.from({ length: 1000 }, (_, key) => [key, 0])) }],
  ])('keeps only the first errors of many invalid %s', (_, value) => {
    expect(drawing.decode(value)).toHaveProperty('left.length', 4)
  })

  it('never throws', async () => {
    await fc.assert(
      fc.property(fc.oneof(fc.string(), fc.json()), (text) => {
        readJson(drawing, text)
      }),
    )
    expect(readJson(drawing, '{')).toMatchObject({ left: messageWith('JSON') })
  })
})

it('limits the nesting, and ignores the brackets in strings', async () => {
  const text = fc.string({ unit: fc.constantFrom('[', ']', '{', '"', '\\'), maxLength: 6 })
  await fc.assert(
    fc.property(text, fc.constantFrom(0, 1), (first, excess) => {
      const inner = MAX_JSON_LEVELS - 1 + excess
      const json = `[${JSON.stringify(first)},${'['.repeat(inner)}${']'.repeat(inner)},[]]`
      expect(isLeft(readJson(t.unknown, json))).toBe(excess > 0)
    }),
  )
})

it('counts the levels and the values of objects too', () => {
  const nested = (levels: number): string => `${'{"a":'.repeat(levels)}{},"b":{}${'}'.repeat(levels)}`
  expect([1, 0].map((less) => isLeft(readJson(t.unknown, nested(MAX_JSON_LEVELS - less))))).toEqual([false, true])
  const wide = (values: number): string => `[{"a":0}${',0'.repeat(values - 2)}]`
  expect([0, 1].map((more) => isLeft(readJson(t.unknown, wide(MAX_JSON_VALUES + more))))).toEqual([false, true])
})

describe('text in another form', () => {
  it.each([
    ['// a\n{}', 'comment'],
    ['{"a":"\\"" /* b */}', 'comment'],
    ['{"a":[1, ]}', 'comma'],
    ['```json\n{}\n```', 'Markdown'],
    ['{"a":"//#,]",\n\n"b" 1}', 3],
  ])('names the cause for %j', (text, cause) => {
    expect(readJson(shape, text)).toMatchObject({ left: messageWith(cause) })
  })

  it.each([
    ['[', "jq -c '.[]'"],
    ['[{"kind":"line"}]', "jq -c '.[]'"],
    ['{', 'jq -c .'],
    ['{ "kind": "line",', 'jq -c .'],
    ['# a', 'comment'],
  ])('names the cause for the line %j', (line, cause) => {
    expect(readJsonLine(shape, line)).toMatchObject({ left: messageWith(cause) })
  })

  it('shortens an unknown field, and keeps it on one line', () => {
    const text = JSON.stringify({ kind: 'line', ['a\n'.repeat(1000)]: 1 })
    expect(readJson(shape, text)).toMatchObject({ left: expect.stringMatching(/^.{1,80}$/) })
  })
})
