/**
 * Decides what the concurrent clients leave out: unsupported features, and whatever the scenarios have shown to differ.
 * A known cause then neither appears twice in the report nor hides another.
 */
import type { HistoryEvent, HistoryResult, HistoryStat } from '../history/event.js'
import type { Ingredient } from '../history/workload.js'
import { INGREDIENTS } from '../history/workload.js'
import type { Difference, Feature } from './result.js'

export type StatField = keyof HistoryStat

export const STAT_FIELDS: readonly StatField[] = [
  'version',
  'dataLength',
  'numChildren',
  'ephemeralOwner',
  'cversion',
  'czxid',
  'mzxid',
  'pzxid',
]

export interface Omissions {
  readonly fields: readonly StatField[]
  readonly ingredients: ReadonlySet<Ingredient>
  readonly canResume: boolean
  readonly canRestoreWatches: boolean
  /** Names what is left out, in at most one sentence. */
  readonly notes: readonly string[]
}

/** Returns the omissions for a server that lacks these features and has these differences. */
export const omissionsFor = (unsupported: readonly Feature[], differences: readonly Difference[]): Omissions => {
  const causes = [...unsupported, ...differences.filter(({ kind }) => kind === 'Violation').map(({ id }) => id)]
  const words = new Set(causes.flatMap((cause) => cause.split(/\W/)))
  const fields = STAT_FIELDS.filter((field) => words.has(field))
  const ingredients = new Set(INGREDIENTS.filter((each) => words.has(each)))
  const canResume = !causes.some((cause) => cause.includes('resum'))
  const canRestoreWatches = !words.has('setWatches')
  const names = [...fields, ...ingredients, ...(canResume ? [] : ['session resumption'])]
  if (!canRestoreWatches) names.push('setWatches')
  const notes = names.length === 0 ? [] : [`The clients left out what is missing or differs: ${names.join(', ')}.`]
  return { fields, ingredients, canResume, canRestoreWatches, notes }
}

/** Returns the event without these stat fields. The checker ignores absent fields. */
export const withoutFields = (fields: readonly StatField[], event: HistoryEvent): HistoryEvent => {
  const strip = ({ stat, results, ...rest }: HistoryResult): HistoryResult => ({
    ...rest,
    ...(stat && { stat: fields.reduce((kept, field) => ({ ...kept, [field]: undefined }), stat) }),
    ...(results && { results: results.map(strip) }),
  })
  return event.event === 'return' ? { ...event, result: strip(event.result) } : event
}
