/** Renders verdicts as a JUnit report. */
import type { TestCase, TestResult } from '../../simulation/reports/junit.js'
import { renderJunit as render } from '../../simulation/reports/junit.js'
import type { NotChecked } from '../api/result.js'
import type { CheckResult } from './results.js'
import { sanitizeResult, sentence } from './sanitize.js'
import { renderText } from './text.js'
import type { ClauseDescriptions } from './descriptions.js'
import { NO_DESCRIPTIONS } from './descriptions.js'

/** Returns JUnit XML with one test case per result, and a skipped one for each part that was not checked. */
export const renderJunit = (
  results: readonly CheckResult[],
  descriptions: ClauseDescriptions = NO_DESCRIPTIONS,
  notChecked: readonly NotChecked[] = [],
): string =>
  render({
    name: 'zab check',
    cases: [
      ...results.map((one) => caseOf(sanitizeResult(one).subject, resultOf(one, descriptions))),
      ...notChecked.map(({ what, why }) => caseOf(sentence(what), { kind: 'Skipped', message: sentence(why) })),
    ],
  })

const caseOf = (name: string, result: TestResult): TestCase => ({ className: 'zab.check', name, result })

/** An inconclusive verdict is reported as a JUnit error, so that it does not count as a pass. */
const resultOf = (result: CheckResult, descriptions: ClauseDescriptions): TestResult => {
  const { verdict } = sanitizeResult(result)
  const text = renderText([result], { descriptions, withCoverage: true })
  switch (verdict.kind) {
    case 'Violation':
      return { kind: 'Failure', type: verdict.clauses[0] ?? verdict.property, message: verdict.what, text }
    case 'Consistent':
      return { kind: 'Passed', text }
    case 'Inconclusive':
      return { kind: 'Error', message: verdict.reasons.join(' '), text }
  }
}
