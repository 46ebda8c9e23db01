/** A generic backtracking search with a move limit and a cache of dead ends. */

/** A search state that moves and backtracking mutate in place. */
export interface SearchSpace<Move> {
  readonly isSolved: () => boolean
  /** Returns the move to try first, if any. */
  readonly best: () => Move | undefined
  /** Yields the remaining moves lazily. Called only if the best move is absent or has failed. */
  readonly others: (best: Move | undefined) => Iterable<Move>
  /** Applies a move. Returns false and leaves the state unchanged if the move is invalid. */
  readonly apply: (move: Move) => boolean
  /** Undoes the most recent move. */
  readonly undo: () => void
  /** Returns a measure of progress that is equal for equivalent states. */
  readonly progress: () => number
  /** Returns a memoization key that is equal for equivalent states. */
  readonly key: () => string
}

export interface SearchResult {
  /** After `solved`, the state holds the solution. `bound` means that the search reached its move limit. */
  readonly outcome: 'solved' | 'impossible' | 'bound'
  /** The number of moves tried, a machine-independent measure of cost. */
  readonly tried: number
}

/** The budget for computing cache keys, in characters. Once it is spent, the search continues without the cache. */
const MAX_KEY_CHARACTERS = 1 << 26

/** One state on the search path, with its remaining moves. */
interface Frame<Move> {
  readonly best: Move | undefined
  others: Iterator<Move> | undefined
  /** The number of moves tried from this state. */
  moveCount: number
}

/** Searches depth-first for a solution within `maximumMoves`. Takes linear time if the best move always succeeds. */
export const explore = <Move>(space: SearchSpace<Move>, maximumMoves: number): SearchResult => {
  let tried = 0
  if (space.isSolved()) return { outcome: 'solved', tried }
  const deadEnds = makeDeadEnds(space)
  const stack = [frameOf(space, deadEnds.hasCurrent())]
  for (let frame = stack.at(-1); frame !== undefined; frame = stack.at(-1)) {
    const move = nextMove(space, frame)
    if (move === undefined) {
      // Backtrack. Keys are costly, so cache only a dead end that had several moves.
      if (frame.moveCount > 1) deadEnds.addCurrent()
      stack.pop()
      // No move led to the initial state, so the last frame has nothing to undo.
      if (stack.length > 0) space.undo()
      continue
    }
    if (tried >= maximumMoves) return { outcome: 'bound', tried }
    tried += 1
    frame.moveCount += 1
    if (!space.apply(move)) continue
    if (space.isSolved()) return { outcome: 'solved', tried }
    stack.push(frameOf(space, deadEnds.hasCurrent()))
  }
  return { outcome: 'impossible', tried }
}

/** Returns a frame for the current state. A known dead end gets no moves. */
const frameOf = <Move>(space: SearchSpace<Move>, isDeadEnd: boolean): Frame<Move> =>
  isDeadEnd ? { best: undefined, others: NONE, moveCount: 0 } : { best: space.best(), others: undefined, moveCount: 0 }

/** Returns the frame's best move first, then the others, and then undefined. */
const nextMove = <Move>(space: SearchSpace<Move>, frame: Frame<Move>): Move | undefined => {
  if (frame.moveCount === 0 && frame.best !== undefined) return frame.best
  frame.others ??= space.others(frame.best)[Symbol.iterator]()
  const other = frame.others.next()
  return other.done === true ? undefined : other.value
}

const NONE: Iterator<never> = [][Symbol.iterator]()

/**
 * Creates the cache of states that have no solution. A lookup computes no key if the state has progressed further than
 * every cached one.
 */
const makeDeadEnds = ({ progress, key }: Pick<SearchSpace<unknown>, 'progress' | 'key'>) => {
  const keys = new Set<string>()
  let deepest = -1
  let left = MAX_KEY_CHARACTERS
  /** Returns the key of the current state, and deducts its length from the budget. */
  const chargedKey = (): string => {
    const current = key()
    left -= current.length
    return current
  }
  return {
    hasCurrent: (): boolean => progress() <= deepest && left > 0 && keys.has(chargedKey()),
    addCurrent: (): void => {
      if (left <= 0) return
      keys.add(chargedKey())
      deepest = Math.max(deepest, progress())
    },
  }
}
