/** Tests the public API of `zab/oracle` as another project would use it. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { checkHistory, renderText } from '../../oracle/index.js'
import { mentioning } from '../support/messages.js'
import { call, outcomeOf } from './history/lines.js'

const lines = readFileSync(new URL('../../docs/examples/history.ndjson', import.meta.url), 'utf8').split('\n')

it('accepts a valid history and reports a wrong read', () => {
  expect(checkHistory(lines).kind).toBe('Consistent')
  const verdict = checkHistory(
    lines.map((line) => line.replace('"zxid":"1:2","result":{"data":"new"}', '"zxid":"1:2","result":{"data":"other"}')),
  )
  expect(renderText([{ subject: 'my run', verdict }])).toContain('OSC')
})

it.each([1, 300])('compares a wrong read with the last of %i acknowledged writes, and cites it', (count) => {
  const write = (xid: number) => call('a', xid, { op: 'setData', path: '/a', data: `data-${xid}` }, {})
  const events = [
    ...call('a', 1, { op: 'create', path: '/a', data: 'first' }, { path: '/a' }),
    ...call('b', 1, { op: 'getData', path: '/a' }, { data: 'first' }),
    ...Array.from({ length: count }, (_, index) => write(index + 2)).flat(),
    ...call('b', 2, { op: 'getData', path: '/a' }, { data: 'forged' }),
  ]
  const last = expect.stringContaining(`"data-${count + 1}"`) as unknown
  expect(checkHistory(events)).toMatchObject({
    what: last,
    evidence: expect.arrayContaining([expect.objectContaining({ text: last })]) as unknown,
  })
})

it('returns an inconclusive verdict with the line number for a malformed line', () => {
  expect(checkHistory([...lines, 'x'])).toMatchObject({
    kind: 'Inconclusive',
    reasons: [expect.stringMatching(mentioning('history:11', 'JSON'))],
  })
})

const lost = call('a', 1, { op: 'exists', path: '/a' }, { error: 'CONNECTIONLOSS' })

it.each([
  ['no events', []],
  ['only a connection loss', lost],
  ['only a connection loss and a close', [...lost, ...call('a', 2, { op: 'closeSession' }, {})]],
])('does not pass a history with %s', (_, events) => {
  expect(outcomeOf(events)).toBe('Inconclusive')
})
