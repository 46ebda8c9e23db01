/** docs/schemas/history.schema.json and the codec must accept exactly the same events. */
import { readFileSync } from 'node:fs'
import { Ajv2020 } from 'ajv/dist/2020.js'
import * as fc from 'fast-check'
import * as E from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { readEvent } from '../../../oracle/history/codec.js'
import { replaceAtPath, CORRUPT_VALUES, keyPathsIn } from '../../support/corrupt-json.js'
import { linesOfRun } from './simulated.js'

const file = new URL('../../../docs/schemas/history.schema.json', import.meta.url)
const schema: Readonly<Record<string, unknown>> = JSON.parse(readFileSync(file, 'utf8'))
const isEvent = new Ajv2020().compile(schema)

const lines = Array.from({ length: 6 }, (_, seed) => linesOfRun({}, seed)).flat()
const written = [
  ...lines,
  '{"event":"return","session":"a","xid":1,"result":{"data":{"base64":"/w=="},"results":[{"error":"NONODE"}]}}',
  '{"event":"invoke","session":"a","xid":1,"operation":{"op":"multi","operations":[{"op":"check","path":"/a"}]}}',
  '{"event":"expired","session":"a","at":1.5}',
  '{"event":"unsent","session":"a","xid":4}',
  '{"event":"unknown","session":"a","xid":4}',
  '{"event":"violation","session":"a","kind":"reordered-reply","text":"8 before 7"}',
]

it('the schema and the codec accept every event type', () => {
  expect(written.filter((line) => E.isLeft(readEvent(line)) || !isEvent(JSON.parse(line)))).toEqual([])
  const kinds = new Set(written.map((line) => /"event":"(\w+)"/.exec(line)?.[1]))
  expect(kinds.size).toBe(10)
})

it('the schema and the codec agree on mutated events', { tags: 'gate' }, async () => {
  const outcomes = new Set<boolean>()
  await fc.assert(
    fc.property(
      fc.constantFrom(...written),
      fc.nat(),
      fc.constantFrom(undefined, ...CORRUPT_VALUES),
      (line, at, replacement) => {
        const event: unknown = JSON.parse(line)
        const all = keyPathsIn(event)
        const text = JSON.stringify(replaceAtPath(event, all[at % all.length] ?? [], replacement))
        const isRead = E.isRight(readEvent(text))
        outcomes.add(isRead)
        expect({ text, is: isEvent(JSON.parse(text)) }).toEqual({ text, is: isRead })
      },
    ),
    { seed: 1, numRuns: 5000 },
  )
  expect(outcomes.size).toBe(2)
})
