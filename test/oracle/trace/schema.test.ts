/** docs/schemas/trace.schema.json and the codec must accept exactly the same lines. */
import { readFileSync } from 'node:fs'
import { Ajv2020 } from 'ajv/dist/2020.js'
import fc from 'fast-check'
import * as E from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { readLine } from '../../../oracle/trace/codec.js'
import { replaceAtPath, CORRUPT_VALUES, keyPathsIn } from '../../support/corrupt-json.js'

const read = (file: string): string => readFileSync(new URL(`../../../docs/${file}`, import.meta.url), 'utf8')
const schema: Readonly<Record<string, unknown>> = JSON.parse(read('schemas/trace.schema.json'))

const stamp = { server: 1, seq: 1 }
const entry = { zxid: '1:2', content: 'x' }
const lines: readonly unknown[] = [
  ...Array.from(read('instrument.md').matchAll(/^\{"(?:event|server)".*$/gm), ([line]): unknown => JSON.parse(line)),
  { event: 'trace', version: 1, level: 'L2', voters: [1], observers: [2], groups: [[{ id: 1, weight: 1 }]] },
  { ...stamp, event: 'stop' },
  { ...stamp, event: 'gap', time: 1.5 },
  { ...stamp, event: 'apply', ...entry },
  { ...stamp, event: 'broadcast', ...entry },
  { ...stamp, event: 'install', zxid: '0:0' },
  { ...stamp, event: 'receive', from: 2, connection: 4, message: { type: 'ACKEPOCH', zxid: '1:2', currentEpoch: -1 } },
  { ...stamp, event: 'receive', from: 2, message: { type: 'UPTODATE' } },
  { ...stamp, event: 'send', to: 2, message: { type: 'PROPOSAL', ...entry, reconfiguration: true } },
  {
    ...stamp,
    event: 'notify',
    to: 2,
    state: 'LOOKING',
    leader: 1,
    zxid: '1:2',
    peerEpoch: 1,
    round: '9223372036854775807',
  },
  { ...stamp, event: 'currentEpoch', epoch: 1 },
  { ...stamp, event: 'append', ...entry },
  { ...stamp, event: 'truncate', zxid: '1:2' },
  { ...stamp, event: 'snapshot', zxid: '1:2', entries: [entry] },
]

const isValid = new Ajv2020().compile(schema)

it('the schema and the codec accept every sample line', () => {
  expect(lines.filter((line) => E.isLeft(readLine(JSON.stringify(line))) || !isValid(line))).toEqual([])
})

it('the schema and the codec agree on mutated lines', () => {
  fc.assert(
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
