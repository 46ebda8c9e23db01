/** `zab/oracle`: the five lines that another project's test needs, and what it is told of a line that is none. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { judgeHistoryLines, renderText } from '../../oracle/index.js'
import { mentioning } from '../support/messages.js'

const lines = readFileSync(new URL('../../docs/examples/history.ndjson', import.meta.url), 'utf8').split('\n')

it('judges a history', () => {
  expect(judgeHistoryLines(lines).kind).toBe('Consistent')
  const verdict = judgeHistoryLines(
    lines.map((line) => line.replace('"zxid":"1:2","result":{"data":"new"}', '"zxid":"1:2","result":{"data":"old"}')),
  )
  expect(renderText([{ subject: 'my run', verdict }])).toContain('READ-1')
})

it('says which line it cannot read, and does not pass', () => {
  expect(judgeHistoryLines([...lines, 'x'])).toMatchObject({
    kind: 'Inconclusive',
    reasons: [expect.stringMatching(mentioning('history:11', 'JSON'))],
  })
})
