/** The kinds of rounds that the concurrent clients run. A bug in one feature leaves the rounds without it unaffected. */
import type { Ingredient, Mix } from '../history/workload.js'
import { INGREDIENTS } from '../history/workload.js'
import type { Limitations, Omissions } from './omissions.js'
import { omissionsFor } from './omissions.js'

/** A way in which a round goes beyond one client that sends basic operations one at a time. */
export type Condition = 'concurrent' | 'pipelined' | 'all-operations' | 'closed-sessions' | 'cut-connections'

export interface RoundPlan {
  readonly conditions: readonly Condition[]
  readonly clients: number
  readonly requestsPerClient: number
  readonly mix: Mix
  /** Whether a client resumes its session and restores its watches after a connection loss. */
  readonly canResume: boolean
  readonly omissions: Omissions
}

interface Kind {
  readonly conditions: readonly Condition[]
  readonly nodes: number
  readonly uses: readonly Ingredient[]
}

const BASIC: readonly Ingredient[] = ['setData', 'versions']
const WATCHED: readonly Ingredient[] = [...BASIC, 'watches']

/** Simple kinds come first, because they give the clearest counterexamples. */
const KINDS: readonly Kind[] = [
  { conditions: [], nodes: 2, uses: WATCHED },
  { conditions: ['pipelined'], nodes: 2, uses: WATCHED },
  { conditions: ['all-operations'], nodes: 2, uses: INGREDIENTS },
  { conditions: ['concurrent'], nodes: 1, uses: [...BASIC, 'sync'] },
  { conditions: ['concurrent'], nodes: 2, uses: WATCHED },
  { conditions: ['concurrent', 'all-operations'], nodes: 2, uses: INGREDIENTS },
  { conditions: ['concurrent', 'closed-sessions'], nodes: 2, uses: [...WATCHED, 'ephemeral'] },
  { conditions: ['concurrent', 'pipelined', 'cut-connections'], nodes: 3, uses: [...BASIC, 'ephemeral'] },
  { conditions: ['concurrent', 'cut-connections'], nodes: 3, uses: WATCHED },
  { conditions: ['concurrent', 'pipelined', 'all-operations'], nodes: 6, uses: INGREDIENTS },
]

/** The number of requests in a round. The checker's search is exponential in the worst case, so rounds are short. */
const REQUESTS_PER_ROUND = 240
const CLIENTS = 4
const MAX_IN_FLIGHT = 6
const MAX_PAUSE_MS = 2

/** Returns a plan for each kind of round, without the omitted ingredients. */
export const plansFor = (limitations: Limitations): readonly RoundPlan[] =>
  KINDS.map(({ conditions, nodes, uses }) => {
    const omissions = omissionsFor(limitations, uses)
    const ingredients = new Set(uses.filter((each) => !omissions.has(each)))
    const clients = conditions.includes('concurrent') ? CLIENTS : 1
    const maxInFlight = conditions.includes('pipelined') && !omissions.has('pipelining') ? MAX_IN_FLIGHT : 1
    const losesWatches = omissions.has('setWatches') && ingredients.has('watches')
    return {
      conditions,
      clients,
      requestsPerClient: REQUESTS_PER_ROUND / clients,
      mix: { ingredients, nodes, maxInFlight, maxPauseMs: MAX_PAUSE_MS, disruption: disruptionOf(conditions) },
      canResume: !omissions.has('session resumption') && !losesWatches,
      omissions,
    }
  })

const disruptionOf = (conditions: readonly Condition[]): Mix['disruption'] => {
  if (conditions.includes('cut-connections')) return 'Cut'
  return conditions.includes('closed-sessions') ? 'Close' : 'None'
}

/** Names a kind of round in messages. */
export const showConditions = (conditions: readonly Condition[]): string => conditions.join('+') || 'one-client'
