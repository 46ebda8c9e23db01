/**
 * The verdict on a client history. `zab/testing` and `zab/oracle` use the same three kinds: `Consistent`, `Violation`
 * and `Inconclusive`. Only `Consistent` is a pass.
 */
import type { Call, WatchEvent } from './history/history.js'
import { showCall } from './history/history.js'
import { pluralize } from '../../src/text/quantities.js'

/** A violated clause or property, with a description and the calls that demonstrate the violation. */
export interface Violation {
  readonly kind: 'Violation'
  /** The id of a clause in spec/clauses, such as `SESS-3`, or the name of a property. */
  readonly clause: string
  /** A description for people. Its wording may change. */
  readonly what: string
  /** The calls that demonstrate the violation. */
  readonly calls: readonly Call[]
  /** A stable name for the symptom, such as `wrong-cversion`. Absent if the clause is specific enough. */
  readonly anomaly?: string
  /** The watch events that demonstrate the violation. */
  readonly events?: readonly WatchEvent[]
}

/**
 * The progress of a search that reached its limit.
 *
 * @inline
 */
export interface Progress {
  /** Number of responses for which the search found an order. */
  readonly explained: number
  readonly responses: number
  /** Number of writes and session expiries that may or may not have happened. */
  readonly optional: number
  /** The first responses that the search could not explain. */
  readonly stuckAt: readonly Call[]
}

/**
 * The result of checking a history. Only `Consistent` is a pass. `Inconclusive` gives its reason in `why`, and has
 * `progress` if a search reached its limit.
 */
export type Verdict =
  | { readonly kind: 'Consistent' }
  | Violation
  | { readonly kind: 'Inconclusive'; readonly why: string; readonly progress?: Progress }

export const consistent: Verdict = { kind: 'Consistent' }

export const violated = (clause: string, what: string, ...calls: readonly Call[]): Violation => ({
  kind: 'Violation',
  clause,
  what,
  calls,
})

export const inconclusive = (why: string): Verdict => ({ kind: 'Inconclusive', why })

/** The maximum length of a quoted response, in characters. A response can list thousands of children. */
const MAX_SHOWN = 120

/** Returns the verdict of a search that reached its limit. */
export const undecided = ({ explained, responses, optional, stuckAt }: Progress): Verdict => ({
  kind: 'Inconclusive',
  why:
    `the search for a valid order reached its move limit after explaining ${explained} of ${pluralize(responses, 'response')}, ` +
    `with ${pluralize(optional, 'write or session expiry', 'writes or session expiries')} of unknown outcome` +
    (stuckAt[0] === undefined ? '' : `. First unexplained response: ${showCall(stuckAt[0]).slice(0, MAX_SHOWN)}`),
  progress: { explained, responses, optional, stuckAt },
})

/** Combines verdicts. Returns the first `Violation`, or else the first `Inconclusive`, or else `Consistent`. */
export const all = (verdicts: readonly Verdict[]): Verdict =>
  verdicts.find((verdict) => verdict.kind === 'Violation') ??
  verdicts.find((verdict) => verdict.kind === 'Inconclusive') ??
  consistent
