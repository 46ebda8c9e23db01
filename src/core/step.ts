/** The result type of the core's handlers, and combinators for composing handlers. */
import { pipe } from 'fp-ts/lib/function.js'
import type { ClauseId } from './clause.js'
import type { Durable, Effect } from './effect.js'
import { withWrites } from './fast-copy.js'
import { lastZxid } from './history.js'
import * as Sequences from './sequence.js'
import type { Completion, Continuation, FinalVote, Peer, Role } from './state.js'

/** The result of handling one event. */
export interface Step<T, R extends Role<T> = Role<T>> {
  /** The state to pass to the next call. */
  readonly state: Peer<T, R>
  /** The actions that the caller must execute, in order. */
  readonly effects: readonly Effect<T>[]
  /** The clauses that justified this step. */
  readonly clauses: readonly ClauseId[]
}

/** A role change that a handler requests. peer.ts performs it. */
export type Become =
  | { readonly role: 'Looking' }
  | { readonly role: 'Leading' | 'Learning'; readonly finalVote: FinalVote }
  /** Stops the server permanently. */
  | { readonly role: 'Stopped' }

/** Returns the role that the winning vote assigns to this server. */
export const roleFor = ({ self }: Peer<unknown>, finalVote: FinalVote): Become => ({
  role: finalVote.vote.leader === self ? 'Leading' : 'Learning',
  finalVote,
})

/** The result of a handler, which either remains in role `R` or requests a role change. */
export type Outcome<T, R extends Role<T> = Role<T>> =
  (Step<T, R> & { readonly become?: never }) | (Step<T> & { readonly become: Become })

/** A shared empty list. */
const nothing: readonly never[] = []

/** Returns an outcome that keeps the role and has no effects. */
export const stay = <T, R extends Role<T>>(
  state: Peer<T, R>,
  clauses: readonly ClauseId[] = nothing,
): Outcome<T, R> => ({ state, effects: nothing, clauses })

/** Returns an outcome that keeps the role and has the given effects. */
export const outcome = <T, R extends Role<T>>(
  state: Peer<T, R>,
  effects: readonly Effect<T>[],
  clauses: readonly ClauseId[] = nothing,
): Outcome<T, R> => ({ state, effects, clauses })

/** Returns an outcome that requests a role change. */
export const become = <T>(
  state: Peer<T>,
  role: Become,
  clauses: readonly ClauseId[],
  effects: readonly Effect<T>[] = nothing,
): Outcome<T, never> => ({ state, effects, clauses, become: role })

/** Stops the server with a `Fatal` effect, for example when no epoch is left (DISC-2). */
export const halt = <T>(state: Peer<T>, reason: string, clauses: readonly ClauseId[]): Outcome<T, never> =>
  become(state, { role: 'Stopped' }, clauses, [{ kind: 'Fatal', reason }])

/**
 * Emits a Persist effect. `then` names the handler that runs once the write is durable (RECV-1…6). Writes complete in
 * token order. `ProposalStored` applies to the last entry of the history.
 */
export const persist = <T, R extends Role<T>>(
  state: Peer<T, R>,
  durable: Durable<T>,
  then?: Continuation | 'ProposalStored',
): Step<T, R> => {
  const { nextToken, pending } = state
  return {
    state: withWrites(state, {
      nextToken: nextToken + 1,
      pending: Sequences.append(completionOf(state, then))(pending),
    }),
    effects: [{ kind: 'Persist', token: nextToken, durable }],
    clauses: nothing,
  }
}

const completionOf = <T>({ incarnation, history }: Peer<T>, then?: Continuation | 'ProposalStored'): Completion => {
  if (then === undefined) return { kind: 'Nothing' }
  return then === 'ProposalStored'
    ? { kind: 'Entry', incarnation, zxid: lastZxid(history) }
    : { kind: then, incarnation }
}

/**
 * Runs `next` on an outcome's state and concatenates the effects and clauses. Skips `next` after a role change request.
 */
export const andThen =
  <T, R extends Role<T>, Q extends Role<T>>(next: (state: Peer<T, R>) => Outcome<T, Q>) =>
  (first: Outcome<T, R>): Outcome<T, Q> => {
    if (first.become !== undefined) return first
    const second = next(first.state)
    if (first.effects.length === 0 && first.clauses.length === 0) return second
    return {
      ...second,
      effects: [...first.effects, ...second.effects],
      clauses: [...first.clauses, ...second.clauses],
    }
  }

/**
 * Runs `step` for each element in order, stopping at the first role change request. `andThen` copies the effects, so
 * halving the list avoids quadratic time.
 */
export const forEach =
  <T, R extends Role<T>, A>(elements: readonly A[], step: (state: Peer<T, R>, element: A) => Outcome<T, R>) =>
  (state: Peer<T, R>): Outcome<T, R> => {
    if (elements.length <= 1) return elements.map((element) => step(state, element))[0] ?? stay(state)
    const middle = Math.floor(elements.length / 2)
    return pipe(forEach(elements.slice(0, middle), step)(state), andThen(forEach(elements.slice(middle), step)))
  }
