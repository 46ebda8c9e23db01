/** docs/schemas/trace.schema.json and the codec must accept exactly the same lines. */
import { readFileSync } from 'node:fs'
import { Ajv2020 } from 'ajv/dist/2020.js'
import * as fc from 'fast-check'
import * as E from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { readLine } from '../../../oracle/trace/line.js'
import { replaceAtPath, CORRUPT_VALUES, keyPathsIn } from '../../support/corrupt-json.js'

const read = (file: string): string => readFileSync(new URL(`../../../docs/${file}`, import.meta.url), 'utf8')
const schema: Readonly<Record<string, unknown>> = JSON.parse(read('schemas/trace.schema.json'))

const stamp = { server: 1, seq: 1 }
const entry = { zxid: '1:2', content: 'x' }
const lines: readonly unknown[] = [
  ...Array.from(read('checkers.md').matchAll(/^\{"(?:event|server)".*$/gm), ([line]): unknown => JSON.parse(line)),
  { event: 'trace', version: 1, level: 'L1', voters: [1], observers: [2] },
  { ...stamp, event: 'start', lastZxid: '0:0', acceptedEpoch: 0, currentEpoch: 0 },
  { ...stamp, event: 'stop' },
  { ...stamp, event: 'gap', time: 1.5 },
  { ...stamp, event: 'apply', ...entry },
  { ...stamp, event: 'broadcast', ...entry },
  { ...stamp, event: 'install', zxid: '0:0' },
  { ...stamp, event: 'install', zxid: '1:3', fuzzy: true },
]

const isValid = new Ajv2020().compile(schema)

it('the schema and the codec accept every sample line', () => {
  expect(lines.filter((line) => E.isLeft(readLine(JSON.stringify(line))) || !isValid(line))).toEqual([])
})

it.each([
  ['level', { event: 'trace', version: 1, level: 'L3', voters: [1] }],
  ['event', { ...stamp, event: 'send', to: 2, message: { type: 'UPTODATE' } }],
])('the schema and the codec reject an unsupported %s', (field, line) => {
  expect(isValid(line)).toBe(false)
  expect(readLine(JSON.stringify(line))).toEqual(E.left(expect.stringContaining(`${field}:`)))
})

it('the schema and the codec agree on mutated lines', { tags: 'gate' }, async () => {
  await fc.assert(
    fc.property(
      fc.constantFrom(...lines),
      fc.nat(),
      fc.constantFrom(undefined, ...CORRUPT_VALUES),
      (line, at, replacement) => {
        const places = keyPathsIn(line)
        const text = JSON.stringify(replaceAtPath(line, places[at % places.length] ?? [], replacement))
        expect({ text, is: isValid(JSON.parse(text)) }).toEqual({ text, is: E.isRight(readLine(text)) })
      },
    ),
    { seed: 1, numRuns: 5000 },
  )
})
