/** What a campaign has done and reached, and to what it is blind. Pure. */
import type { Progress, Reached } from '../../model/fuzzing/campaign.js'
import { inColumns, indented } from '../../model/reports/columns.js'
import type { Failure } from './failure.js'
import { failureToJson } from './failure.js'
import type { Shard } from '../../model/fuzzing/generation/generate.js'
import { clauseIds } from '../../src/core/clause.js'
import type { Blindness } from './blind.js'
import { renderBlindness } from './blind.js'
import { uncited, undecided, unreached } from './unseen.js'

export interface CampaignSummary {
  readonly outcome: 'held' | 'violated' | 'unknown' | 'interrupted'
  readonly seed: number
  readonly shard: Shard
  readonly elapsedMs: number
  readonly progress: Progress
  readonly reached: Reached
  readonly corpus: number
  /** When it was asked for. */
  readonly blindness?: Blindness
}

/** Coverage is for those who found nothing, or ask for it. */
export const renderSummary = (summary: CampaignSummary, withCoverage = true): string => {
  const { reached, blindness } = summary
  if (blindness !== undefined) return `${headline(summary)}\n${renderBlindness(blindness)}`
  return withCoverage ? [headline(summary), ...renderCoverage(reached)].join('\n') : headline(summary)
}

const renderCoverage = (reached: Reached): readonly string[] => {
  const seen = [...reached.probes].filter(([, count]) => count > 0)
  const unseen = undecided(reached)
  const verdicts = 2 * reached.premises.size
  return [
    `situations: ${seen.length} of ${reached.probes.size} reached`,
    ...inColumns(seen.map(([name, count]) => [String(count).padStart(MOST_DIGITS), name])),
    ...listed('never reached in this budget', unreached(reached)),
    `clauses: ${reached.clauses.size} of ${clauseIds.length} cited by a step`,
    ...listed('not cited', [uncited(reached).join(', ')]),
    `premises: ${reached.premises.size}, ${verdicts - unseen.length} of ${verdicts} verdicts seen`,
    ...listed('not seen', [unseen.join(', ')]),
  ]
}

/** Of a count, so that columns of two runs are alike. */
const MOST_DIGITS = 7

/** Names of probes have commas: each has a line. */
const listed = (label: string, lines: readonly string[]): readonly string[] => {
  const told = lines.filter((line) => line !== '')
  return told.length === 0 ? [] : [`  ${label}:`, ...told.flatMap((line) => indented(line, '    '))]
}

/** While it lasts. */
export const showProgress = ({ cases, steps, commits }: Progress, elapsedMs: number, budgetMs: number): string => {
  const limit = Number.isFinite(budgetMs) ? ` of ${Math.round(budgetMs / 1000)}` : ''
  return `${Math.round(elapsedMs / 1000)}${limit} s: ${cases} schedules, ${steps} steps, ${commits} commits`
}

const OUTCOMES = {
  held: 'held within the budget',
  violated: 'violated',
  unknown: 'unknown',
  interrupted: 'interrupted; nothing was found so far',
} as const

/** What was done, in a sentence. */
export const headline = ({ outcome, seed, shard, elapsedMs, progress, corpus }: CampaignSummary): string => {
  const seconds = elapsedMs / 1000
  const hours = progress.simulatedMs / 3_600_000
  return (
    `${OUTCOMES[outcome]}: seed ${seed}, shard ${shard.index}/${shard.count}: ${progress.cases} schedules, ` +
    `${progress.steps} steps, ${progress.commits} commits, ${hours.toFixed(2)} simulated hours in ${seconds.toFixed(1)} s ` +
    `(${((hours * 3600) / seconds).toFixed(0)} in an hour); ${corpus} schedules kept`
  )
}

/** For programs. */
export const summaryToJson = (summary: CampaignSummary, failure: Failure | undefined): string =>
  JSON.stringify(
    {
      ...summary,
      reached: {
        probes: Object.fromEntries(summary.reached.probes),
        clauses: Object.fromEntries(summary.reached.clauses),
        premises: Object.fromEntries(summary.reached.premises),
        requests: Object.fromEntries(summary.reached.requests),
      },
      neverReached: unreached(summary.reached),
      failure: failure === undefined ? null : failureToJson(failure),
    },
    undefined,
    2,
  )
