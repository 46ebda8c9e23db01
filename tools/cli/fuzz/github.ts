/** Formats fuzzing results as a GitHub Actions job summary. */
import { codeBlock } from '../../../simulation/reports/github.js'
import type { Failure } from './failure.js'
import { violatedIdOf, renderFailure, replayCommandOf } from './failure.js'
import type { FuzzSummary } from './stage.js'
import { headline } from './summary.js'
import { unreachedProbes } from '../../../simulation/fuzzing/campaign.js'

/** Returns the job summary as Markdown. GitHub renders its Mermaid diagram. */
export const stepSummary = (summary: FuzzSummary, failure: Failure | undefined): string => {
  const missed = unreachedProbes(summary.reached)
  const { probes } = summary.reached
  return [
    `### zab fuzz: ${failure === undefined ? summary.outcome : violatedIdOf(failure)}`,
    '',
    headline(summary),
    '',
    `${probes.size - missed.length} of ${probes.size} probes reached${missed.length === 0 ? '' : `; not reached: ${missed.join(', ')}`}`,
    '',
    ...(failure === undefined ? [] : failureBlocks(failure)),
  ].join('\n')
}

/** Returns the failure report and the sequence diagram as separate code blocks. */
const failureBlocks = (failure: Failure): readonly string[] => [
  codeBlock(`${renderFailure(failure).trimEnd()}\n\nto reproduce: ${replayCommandOf(failure)}`),
  '',
  codeBlock(failure.account.diagram, 'mermaid'),
  '',
]
