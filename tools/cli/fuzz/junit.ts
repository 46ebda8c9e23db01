/** Formats fuzzing results as a JUnit report. */
import type { TestResult, TestCase } from '../../../simulation/reports/junit.js'
import { renderJunit as render } from '../../../simulation/reports/junit.js'
import type { CampaignSummary } from '../../../simulation/fuzzing/fuzz.js'
import type { Failure } from './failure.js'
import { violatedIdOf, renderFailure, replayCommandOf, describeViolation } from './failure.js'
import { pluralize } from '../../../src/text/quantities.js'

/** Returns XML with one test for the campaign and one per coverage probe. Unreached probes count as skipped. */
export const renderJunit = (summary: CampaignSummary, failure: Failure | undefined): string => {
  const { seed, shard, elapsedMs, progress, reached } = summary
  const seconds = elapsedMs / 1000
  return render({
    name: 'zab fuzz',
    seconds,
    cases: [
      {
        className: 'zab.fuzz',
        name: `seed ${seed}, shard ${shard.index}/${shard.count}: ${pluralize(progress.cases, 'schedule')}`,
        seconds,
        result: resultOf(summary, failure),
      },
      ...[...reached.probes].map(probeCase),
    ],
  })
}

/** Returns the JUnit result of the campaign. An interrupted or inconclusive campaign without a failure is an error. */
const resultOf = ({ outcome }: CampaignSummary, failure: Failure | undefined): TestResult => {
  if (failure === undefined) return outcome === 'held' ? { kind: 'Passed' } : { kind: 'Error', message: outcome }
  return {
    kind: 'Failure',
    type: violatedIdOf(failure),
    message: describeViolation(failure),
    text: `${renderFailure(failure)}\n\nto reproduce: ${replayCommandOf(failure)}`,
  }
}

/** Returns the test case for a coverage probe, which is a situation that the campaign reached `count` times. */
const probeCase = ([name, count]: readonly [string, number]): TestCase => ({
  className: 'zab.fuzz.probes',
  name,
  result: count === 0 ? { kind: 'Skipped', message: 'not reached within the budget' } : { kind: 'Passed' },
})
