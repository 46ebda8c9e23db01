/** Decides whether a search has passed a stage of the course, and says so. */
import type { CampaignSummary } from '../../../simulation/fuzzing/fuzz.js'
import { DEFAULT_SERVERS } from '../../../simulation/fuzzing/fuzz.js'
import { nodeFaults } from '../../../simulation/schedules/nodes.js'
import type { Stage } from '../../../simulation/schedules/stages.js'
import { STAGE, STAGES, stageNames } from '../../../simulation/schedules/stages.js'
import type { FuzzFlags } from './flags.js'

export interface StageResult {
  readonly name: Stage
  readonly isPassed: boolean
  /** The options that have made the search weaker than the stage. */
  readonly reducedBy: readonly string[]
}

/** Only a search with `--node` has a stage. */
export interface FuzzSummary extends CampaignSummary {
  readonly stage?: StageResult
}

/** Adds the result of the stage. A stage has a fixed end, so a signal leaves it incomplete. */
export const withStage = (summary: CampaignSummary, flags: FuzzFlags): FuzzSummary => {
  const { stage: name = STAGE.everything, cases = Infinity, servers = DEFAULT_SERVERS, shard, faults } = flags
  const reductions = {
    '--cases': cases < STAGES[name].schedules,
    '--shard': shard.count > 1,
    '--faults': nodeFaults.some((fault) => !faults.includes(fault)),
    '--servers': servers < DEFAULT_SERVERS,
  }
  const reducedBy = Object.entries(reductions).flatMap(([option, isReduced]) => (isReduced ? [option] : []))
  const outcome = summary.outcome === 'interrupted' ? 'incomplete' : summary.outcome
  return { ...summary, outcome, stage: { name, isPassed: outcome === 'held' && reducedBy.length === 0, reducedBy } }
}

/** Returns the lines with the verdict on the stage, and what to do next. */
export const showStage = (
  { outcome, endedBy }: CampaignSummary,
  { name, isPassed, reducedBy }: StageResult,
): readonly string[] => {
  // The last stage is also the default, whose users may not know the course.
  const verdict =
    name === STAGE.everything
      ? []
      : [`Stage ${name} (${STAGES[name].title}) ${isPassed ? 'has passed' : 'has not passed yet'}.`]
  if (outcome === 'violated' || outcome === 'unknown') return verdict
  if (isPassed) return [...verdict, showNext(name)]
  const obstacles = endedBy === undefined ? reducedBy : [...reducedBy, '--budget']
  return [...verdict, `Run the whole search${obstacles.length === 0 ? '' : `, without ${obstacles.join(' or ')}`}.`]
}

const showNext = (name: Stage): string => {
  const next = stageNames[stageNames.indexOf(name) + 1]
  return next === undefined
    ? 'To search further, try --servers 5 or another --seed.'
    : `Next: --stage ${next} (${STAGES[next].title}).`
}
