/** The kinds of rounds that the concurrent clients run. A bug in one feature leaves the rounds without it unaffected. */
import type { Ingredient, Mix } from '../history/workload.js'
import { INGREDIENTS } from '../history/workload.js'
import type { Omissions } from './omissions.js'

export interface RoundPlan {
  readonly name: string
  readonly clients: number
  readonly requestsPerClient: number
  readonly mix: Mix
  /** Whether a client resumes its session and restores its watches after a connection loss. */
  readonly canResume: boolean
}

interface Kind extends Pick<Mix, 'nodes' | 'maxInFlight' | 'disruption'> {
  readonly name: string
  readonly clients: number
  readonly uses: readonly Ingredient[]
}

const WATCHES: readonly Ingredient[] = ['setData', 'watches']
const TREE: readonly Ingredient[] = ['setData', 'nested', 'sequential', 'multi', 'create2', 'getChildren2']
const UNWATCHED: readonly Ingredient[] = [...TREE, 'ephemeral']

/** Simple kinds come first, because the report keeps the first counterexample of each cause. */
const KINDS: readonly Kind[] = [
  { name: 'one client', clients: 1, nodes: 2, maxInFlight: 1, disruption: 'None', uses: WATCHES },
  { name: 'pipeline', clients: 1, nodes: 3, maxInFlight: 8, disruption: 'None', uses: UNWATCHED },
  { name: 'contention', clients: 4, nodes: 1, maxInFlight: 1, disruption: 'None', uses: ['setData', 'sync'] },
  { name: 'watches', clients: 3, nodes: 2, maxInFlight: 1, disruption: 'None', uses: WATCHES },
  { name: 'tree', clients: 4, nodes: 2, maxInFlight: 4, disruption: 'None', uses: [...TREE, 'sync'] },
  { name: 'sessions', clients: 3, nodes: 2, maxInFlight: 2, disruption: 'Close', uses: [...WATCHES, 'ephemeral'] },
  { name: 'cuts', clients: 3, nodes: 3, maxInFlight: 3, disruption: 'Cut', uses: ['setData', 'ephemeral'] },
  { name: 'restored watches', clients: 3, nodes: 3, maxInFlight: 2, disruption: 'Cut', uses: WATCHES },
  { name: 'all operations', clients: 4, nodes: 6, maxInFlight: 8, disruption: 'None', uses: INGREDIENTS },
]

/** The number of requests in a round. The checker's search is exponential in the worst case, so rounds are short. */
const REQUESTS_PER_ROUND = 240
const MAX_PAUSE_MS = 2

/** Returns a plan for each kind of round, without the omitted ingredients. */
export const plansFor = (omissions: Omissions): readonly RoundPlan[] =>
  KINDS.map(({ name, clients, uses, ...shape }) => {
    const ingredients = new Set(uses.filter((each) => !omissions.ingredients.has(each)))
    return {
      name,
      clients,
      requestsPerClient: REQUESTS_PER_ROUND / clients,
      mix: { ...shape, ingredients, maxPauseMs: MAX_PAUSE_MS },
      canResume: omissions.canResume && (omissions.canRestoreWatches || !ingredients.has('watches')),
    }
  })
