/** Tests the report of `zab conform HOST:PORT`. */
import { describe, expect, it } from 'vitest'
import { assess } from '../../../oracle/api/assessment.js'
import type { Difference } from '../../../oracle/api/result.js'
import { renderApiReport, resultsOf } from '../../../oracle/report/api-report.js'
import { NO_DESCRIPTIONS } from '../../../oracle/report/descriptions.js'
import { renderJson } from '../../../oracle/report/json.js'
import { renderJunit } from '../../../oracle/report/junit.js'
import { renderPage } from '../../../oracle/report/page.js'
import { lineWith, matchingLines, mentioning, numbersIn } from '../../support/messages.js'

const difference = (id: string, kind: Difference['kind']): Difference => ({
  id,
  kind,
  what: `what-${id} \u001b[2J\n`,
  rule: `rule-${id}`,
  clauses: [],
  evidence: [{ place: { source: 'b', unit: 'event', position: 1 }, text: `request-${id} \u001b[2J` }],
  scenarios: ['b', 'c'],
})

const failed = { kind: 'Failed', differences: ['new', 'old'] } as const
const assessment = assess(
  {
    unsupported: ['multi'],
    scenarios: [
      { name: 'a', outcome: { kind: 'Passed' } },
      { name: 'b', outcome: failed },
      { name: 'c', outcome: failed },
    ],
    differences: [difference('new', 'Violation'), difference('old', 'Violation'), difference('short', 'Dialect')],
    notChecked: [{ what: 'what-ttl', why: 'why-ttl' }],
    notes: [],
    reasons: [],
  },
  new Map(Object.entries({ old: ['b', 'c'], fixed: ['a'] })),
)
const adviceOn = ({ id }: Difference) => ({ rerun: `rerun-${id}`, apacheBug: `link-${id}` })
const report = { ...assessment, subject: 'host', adviceOn }

describe('the report of an API test', () => {
  const text = renderApiReport(report, NO_DESCRIPTIONS)
  const [summary = '', ...details] = text.split('\n\n')

  it('starts with the counts and one line per cause', () => {
    expect(numbersIn(summary.split('\n')[0])).toEqual([1, 2, 0, summary.match(/^ +not checked/gm)?.length])
    for (const cause of ['what-new', 'what-old', 'what-short', 'multi', 'why-ttl', 'fixed'])
      expect(matchingLines(summary, lineWith(cause))).toHaveLength(1)
    expect(summary.split('\n')).toHaveLength(7)
  })

  it('has details only for a new violation', () => {
    expect(details.join('\n')).toMatch(mentioning('request-new', 'rule-new', 'rerun-new'))
    expect(details.join('\n')).not.toMatch(/-old|-short/)
    const violations = resultsOf(report).filter(({ verdict }) => verdict.kind === 'Violation')
    expect(violations).toMatchObject([{ subject: 'new' }])
  })

  it.each([
    ['text', text],
    ['JSON', renderJson(resultsOf(report))],
    ['JUnit', renderJunit(resultsOf(report))],
    ['HTML', renderPage(resultsOf(report))],
  ])('lists in %s what was not checked, why, and the matching bug', (_, rendered) => {
    expect(rendered).toMatch(mentioning('what-ttl', 'why-ttl', 'multi', 'link-new'))
  })

  it('has a skipped JUnit test case for the unsupported operation and for the other gap', () => {
    expect(renderJunit([], NO_DESCRIPTIONS, report.notChecked).match(/<skipped /g)).toHaveLength(2)
  })

  it('puts hangs before lost data, and cosmetic differences last', () => {
    const ids = ['hang.setWatches', 'clients/results', 'event.missing/watches', 'stat.cversion/high']
    const differences = ids.toReversed().map((id) => difference(id, 'Violation'))
    expect(assess({ ...assessment, differences }, new Map()).unexpected.map(({ id }) => id)).toEqual(ids)
  })

  it('escapes control characters', () => {
    expect(text).not.toContain('\u001b')
  })
})
