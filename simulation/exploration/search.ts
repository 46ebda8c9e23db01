/** A breadth-first search of all reachable states. It knows nothing about ZAB. */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft } from 'fp-ts/lib/Either.js'

/** A transition system whose states are plain, immutable values. A `Left` is a violation. */
export interface Model<State, Action, Violation> {
  readonly initial: Either<Violation, State>
  readonly actionsOf: (state: State) => readonly Action[]
  readonly next: (state: State, action: Action) => Either<Violation, State>
  /** The search checks the step into a state outside the bounds, but does not continue from there. */
  readonly isWithinBounds: (state: State) => boolean
  /** Two states must have the same key only if they are equal. */
  readonly keyOf: (state: State) => string
}

export interface Progress {
  /** The number of distinct states found. */
  readonly states: number
  readonly transitions: number
  /** The number of steps from the initial state to the states that the search is expanding. */
  readonly depth: number
}

/** No shorter path leads to a violation. */
export interface Counterexample<Action, Violation> {
  readonly violation: Violation
  readonly path: readonly Action[]
}

/** `Held` means that every reachable state was checked, and `Ended` that the caller stopped the search earlier. */
export type SearchResult<Action, Violation> = Progress &
  (
    | { readonly verdict: 'Held' | 'Ended'; readonly counterexample?: never }
    | { readonly verdict: 'Violated'; readonly counterexample: Counterexample<Action, Violation> }
  )

/** A path as a linked list, so that paths share their prefixes. */
type Path<Action> = { readonly prefix: Path<Action>; readonly last: Action } | undefined

const toArray = <Action>(path: Path<Action>): readonly Action[] =>
  path === undefined ? [] : [...toArray(path.prefix), path.last]

/** Searches until it finds a violation, has checked every state, or `shouldContinue` returns false before a state. */
export const search = <State, Action, Violation>(
  { initial, actionsOf, next, isWithinBounds, keyOf }: Model<State, Action, Violation>,
  shouldContinue: (progress: Progress) => boolean,
): SearchResult<Action, Violation> => {
  const seen = new Set<string>()
  let [transitions, depth] = [0, 0]
  const progress = (): Progress => ({ states: seen.size, transitions, depth })
  const violated = (violation: Violation, path: Path<Action>): SearchResult<Action, Violation> => ({
    verdict: 'Violated',
    ...progress(),
    counterexample: { violation, path: toArray(path) },
  })

  if (isLeft(initial)) return violated(initial.left, undefined)
  seen.add(keyOf(initial.right))
  let level: readonly (readonly [State, Path<Action>])[] = [[initial.right, undefined]]
  while (true) {
    const nextLevel: (readonly [State, Path<Action>])[] = []
    for (const [state, prefix] of level) {
      if (!shouldContinue(progress())) return { verdict: 'Ended', ...progress() }
      for (const action of actionsOf(state)) {
        transitions += 1
        const [result, path] = [next(state, action), { prefix, last: action }]
        if (isLeft(result)) return violated(result.left, path)
        if (!isWithinBounds(result.right)) continue
        const key = keyOf(result.right)
        if (seen.has(key)) continue
        seen.add(key)
        nextLevel.push([result.right, path])
      }
    }
    if (nextLevel.length === 0) return { verdict: 'Held', ...progress() }
    level = nextLevel
    depth += 1
  }
}
