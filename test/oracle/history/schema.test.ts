/** docs/schemas/history.schema.json says of every event what the codec says, also when something in it is wrong. */
import { readFileSync } from 'node:fs'
import { Ajv2020 } from 'ajv/dist/2020.js'
import fc from 'fast-check'
import * as E from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { readEvent } from '../../../oracle/history/codec.js'
import { changed, LIES, placesIn } from '../../support/alter.js'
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
]

it('knows all that is written', () => {
  expect(written.filter((line) => E.isLeft(readEvent(line)) || !isEvent(JSON.parse(line)))).toEqual([])
  const kinds = new Set(written.map((line) => /"event":"(\w+)"/.exec(line)?.[1]))
  expect(kinds.size).toBe(9)
})

it('refuses what the codec refuses', () => {
  const outcomes = new Set<boolean>()
  fc.assert(
    fc.property(fc.constantFrom(...written), fc.nat(), fc.constantFrom(undefined, ...LIES), (line, at, lie) => {
      const event: unknown = JSON.parse(line)
      const all = placesIn(event)
      const text = JSON.stringify(changed(event, all[at % all.length] ?? [], lie))
      const isRead = E.isRight(readEvent(text))
      outcomes.add(isRead)
      expect({ text, is: isEvent(JSON.parse(text)) }).toEqual({ text, is: isRead })
    }),
    { seed: 1, numRuns: 5000 },
  )
  expect(outcomes.size).toBe(2)
})
