/** What a search of this project's servers counts. Each case has its own tally, so any thread can run it. */
import type { Progress } from './campaign.js'
import { addProgress, NO_PROGRESS } from './campaign.js'
import type { CampaignSummary } from './fuzz.js'

export type Tally = Pick<CampaignSummary, 'levels' | 'checkedRuns' | 'excuses' | 'reached'> & {
  readonly progress: Progress
}

export const NO_TALLY: Tally = {
  progress: NO_PROGRESS,
  reached: { probes: new Map(), clauses: new Map(), premises: new Map() },
}

/** Adds two tallies. A count that only one of them has keeps its value. */
export const addTallies = (one: Tally, other: Tally): Tally => ({
  progress: addProgress(one.progress, other.progress),
  ...addField('levels', one, other),
  ...addField('checkedRuns', one, other),
  ...addField('excuses', one, other),
  reached: {
    probes: addMaps(one.reached.probes, other.reached.probes, add),
    clauses: addMaps(one.reached.clauses, other.reached.clauses, add),
    premises: addMaps(one.reached.premises, other.reached.premises, (first, second) => ({
      true: first.true + second.true,
      false: first.false + second.false,
    })),
  },
})

const add = (one: number, other: number): number => one + other

const addMaps = <A>(
  one: Iterable<readonly [string, A]>,
  other: Iterable<readonly [string, A]>,
  plus: (first: A, second: A) => A,
): ReadonlyMap<string, A> => {
  const sums = new Map(one)
  for (const [key, value] of other) {
    const before = sums.get(key)
    sums.set(key, before === undefined ? value : plus(before, value))
  }
  return sums
}

/** Adds an optional field that holds a record of counts. */
const addField = (name: 'levels' | 'checkedRuns' | 'excuses', one: Tally, other: Tally): Partial<Tally> => {
  const counts = addMaps<number>(Object.entries(one[name] ?? {}), Object.entries(other[name] ?? {}), add)
  return counts.size === 0 ? {} : { [name]: Object.fromEntries(counts) }
}
