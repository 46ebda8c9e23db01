// Everything that a recorder can write satisfies the schema, and the reader restores the same values.
import { readFileSync } from 'node:fs'
import { Ajv2020 } from 'ajv/dist/2020.js'
import * as fc from 'fast-check'
import * as E from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { operationOf as modelOperationOf, resultOf as resultOfReply } from '../../../simulation/world/clients/result.js'
import { readEvent, showEvent } from '../../../oracle/history/codec.js'
import { historyOperationOf, resultOf } from '../../../oracle/history/encode.js'
import type { HistoryEvent } from '../../../oracle/history/event.js'
import { createParsedHistory, readText } from '../../../oracle/history/reader.js'
import { makeSessionNames } from '../../../oracle/history/sessions.js'
import { modelResultOf, operationOf, zxidOf } from '../../../oracle/history/values.js'
import { show, toHex } from '../../../src/core/zxid.js'
import { errorCode } from '../../../src/service/error.js'
import { showSessionId } from '../../../src/service/session.js'
import * as wire from '../../wire/arbitraries.js'

const isEvent = new Ajv2020().compile(JSON.parse(readFileSync('docs/schemas/history.schema.json', 'utf8')))
const RUNS = { seed: 1, numRuns: 200 }

const operation = wire.servedRequest
  .map((request) => {
    const modelled = modelOperationOf(request)
    return modelled && historyOperationOf(modelled)
  })
  .filter((recorded) => recorded !== undefined)

const result = fc
  .tuple(fc.oneof(fc.constant(errorCode.OK), wire.failure), wire.responseBody, wire.anyZxid)
  .map(([error, body, zxid]) => resultOf(resultOfReply({ kind: 'Reply', xid: 1, zxid, error, body })))

/** A history with every kind of event. */
const history = fc
  .tuple(wire.long.map(showSessionId), wire.anyZxid.map(show), operation, result, wire.watchNotification, wire.text)
  .map(([session, zxid, request, response, { type, path }, text]): readonly HistoryEvent[] => [
    { event: 'history', version: 1, records: ['connections', 'watches'], note: text },
    { event: 'connected', session },
    { event: 'restored', session, zxid },
    ...[1, 2, 3].map((xid) => ({ event: 'invoke', session, xid, operation: request }) as const),
    { event: 'return', session, xid: 1, zxid, result: response },
    { event: 'watch', session, type, path },
    { event: 'unknown', session, xid: 2 },
    { event: 'unsent', session, xid: 3 },
    { event: 'violation', session, kind: 'malformed-message', text },
    { event: 'expired', session },
  ])

it('every written event satisfies the schema and is read back', async () => {
  await fc.assert(
    fc.property(history, (events) => {
      const reading = createParsedHistory()
      for (const [index, event] of events.entries()) {
        const line = showEvent(event)
        expect(isEvent(JSON.parse(line)), line).toBe(true)
        expect(readEvent(line)).toEqual(E.right(event))
        expect(readText(reading, index + 1, line)).toEqual(E.right(undefined))
      }
    }),
    RUNS,
  )
})

it('every zxid, operation and result keeps its value', async () => {
  await fc.assert(
    fc.property(wire.anyZxid, operation, result, (zxid, request, response) => {
      expect([zxidOf(show(zxid)), zxidOf(toHex(zxid))]).toEqual([zxid, zxid])
      if (request.op !== 'sync') expect(historyOperationOf(operationOf(request))).toEqual(request)
      const read = modelResultOf(response, makeSessionNames())
      expect(read && resultOf(read)).toEqual(response)
    }),
    RUNS,
  )
})
