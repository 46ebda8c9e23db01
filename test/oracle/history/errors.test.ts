// Tests that the checker handles every combination of operation and error code that the history schema allows.
import { describe, expect, it } from 'vitest'
import { checkWithZxids } from '../../../model/consistency/check.js'
import type { Meaning } from '../../../oracle/history/errors.js'
import { meaningOf } from '../../../oracle/history/errors.js'
import type { HistoryOperation } from '../../../oracle/history/event.js'
import { createParsedHistory, historyOf, readText } from '../../../oracle/history/reader.js'
import { renderJson } from '../../../oracle/report/json.js'
import { renderText } from '../../../oracle/report/text.js'
import { errorCode, errorNameOf } from '../../../src/service/error.js'
import { mentioning } from '../../support/messages.js'
import { parseReport } from '../../support/json-report.js'
import { invokeLine, call, create, get, HEADER, checkLines, outcomeOf, set } from './lines.js'

const ERRORS = Object.values(errorCode)
  .map(errorNameOf)
  .filter((error) => error !== 'OK')

/** Operations that succeed when they follow the events in `created`. */
const OPERATIONS: { readonly [Op in HistoryOperation['op']]: HistoryOperation & { readonly op: Op } } = {
  create: { op: 'create', path: '/b' },
  create2: { op: 'create2', path: '/b' },
  delete: { op: 'delete', path: '/a' },
  setData: { op: 'setData', path: '/a', data: 'new' },
  multi: { op: 'multi', operations: [{ op: 'setData', path: '/a', data: 'new' }] },
  exists: { op: 'exists', path: '/a' },
  getData: { op: 'getData', path: '/a' },
  getChildren: { op: 'getChildren', path: '/a' },
  getChildren2: { op: 'getChildren2', path: '/a' },
  sync: { op: 'sync' },
  closeSession: { op: 'closeSession' },
}

const created = call('a', 1, create, { path: '/a' }, '1:1')
const reads = (data: string): readonly string[] => call('b', 1, get, { data }, '1:2')

const VIOLATION = /^[A-Z]{3}/
const EXPECTED: Readonly<Record<Meaning, Readonly<Record<'old' | 'new', string | RegExp>>>> = {
  modelled: { old: VIOLATION, new: VIOLATION },
  rejected: { old: 'Consistent', new: VIOLATION },
  expired: { old: 'Consistent', new: VIOLATION },
  indeterminate: { old: 'Consistent', new: 'Consistent' },
  unmodelled: { old: 'Inconclusive', new: 'Inconclusive' },
}

describe.each(ERRORS)('%s', (error) => {
  it('classifies the error correctly for every operation, with and without a zxid', () => {
    for (const operation of Object.values(OPERATIONS))
      for (const zxid of ['1:2', undefined])
        expect(outcomeOf(created, call('a', 2, operation, { error }, zxid), reads('old')), operation.op).toMatch(
          EXPECTED[meaningOf(operation.op, error)].old,
        )
  })

  it('treats the error the same way for a single write, a whole multi and an operation inside a multi', () => {
    const results = [{ error }]
    const forms = [{ error }, { results }, { error, results }].map((result) =>
      call('a', 2, OPERATIONS.multi, result, '1:2'),
    )
    for (const form of [call('a', 2, set, { error }, '1:2'), ...forms])
      for (const data of ['old', 'new'] as const)
        expect(outcomeOf(created, form, reads(data))).toMatch(EXPECTED[meaningOf('setData', error)][data])
  })
})

it('rejects an error that the server had no reason to return, if the history was recorded from the wire', () => {
  const accepted = ERRORS.filter((error) => {
    const reading = createParsedHistory('wire')
    for (const [index, line] of [...created, ...call('a', 2, set, { error }, '1:2')].entries())
      readText(reading, index, line)
    return checkWithZxids(historyOf(reading)).kind !== 'Violation'
  })
  expect(accepted).toEqual(['SESSIONMOVED'])
})

it.each(['CONNECTIONLOSS', 'OPERATIONTIMEOUT', 'REQUESTTIMEOUT', 'SESSIONEXPIRED', 'AUTHFAILED'])(
  'lets a write take effect after the client library raised %s',
  (error) => expect(outcomeOf(created, call('a', 2, set, { error }), reads('new'))).toBe('Consistent'),
)

it.each(['NOAUTH', 'QUOTAEXCEEDED'])('reports that the cause of %s is not checked', (error) => {
  const verdict = checkLines([...created, ...call('a', 2, set, { error })])
  const checked = typeof verdict === 'object' ? [{ subject: 'run', verdict }] : []
  const place = mentioning('run.ndjson:4', error)
  expect(renderText(checked).split('\n')[1]).toMatch(place)
  expect(parseReport(renderJson(checked))).toMatchObject({
    results: [{ verdict: { kind: 'Consistent', coverage: { notChecked: [expect.stringMatching(place)] } } }],
  })
})

it('names the line and the code of an error that is not modelled', () => {
  expect(checkLines([...created, ...call('a', 2, set, { error: 'APIERROR' })])).toMatchObject({
    reasons: [expect.stringMatching(mentioning('run.ndjson:4', 'APIERROR'))],
  })
})

it('accepts further use of a connection after the client stopped waiting for a response', () => {
  const abandoned = [invokeLine('a', 2, set), JSON.stringify({ event: 'unknown', session: 'a', xid: 2 })]
  expect(outcomeOf(HEADER, created, abandoned, call('a', 3, get, { data: 'new' }, '1:2'))).toBe('Consistent')
})

it.each([
  ['1:3', VIOLATION],
  [undefined, 'Inconclusive'],
])('does not accept a write after a SESSIONEXPIRED response whose zxid is %s', (zxid, expected) => {
  const expired = call('a', 2, set, { error: 'SESSIONEXPIRED' }, zxid)
  expect(outcomeOf(created, expired, call('a', 3, set, {}, '1:5'))).toMatch(expected)
})

const results = [{}, { error: 'NONODE' }, { error: 'RUNTIMEINCONSISTENCY' }]

it.each([
  [{ error: 'NONODE' }, 'Consistent'],
  [{ results }, 'Consistent'],
  [{ error: 'NONODE', results }, 'Consistent'],
  [{ error: 'NONODE', results: [{}, {}, {}] }, 'Inconclusive'],
  [{ error: 'BADVERSION' }, VIOLATION],
  [{}, VIOLATION],
])('checks a failed multi that is reported as %j', (result, expected) => {
  const multi = { op: 'multi', operations: [set, { op: 'delete', path: '/missing' }, set] }
  for (const zxid of ['1:2', undefined])
    expect(outcomeOf(created, call('a', 2, multi, result, zxid), reads('old'))).toMatch(expected)
})
