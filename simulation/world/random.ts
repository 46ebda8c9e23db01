/** A seeded splitmix32 PRNG, the simulator's only source of randomness. */

export interface Random {
  /** Returns a uniform integer in [0, count). */
  readonly below: (count: number) => number
  /** Returns a uniform integer in [low, high]. */
  readonly between: (low: number, high: number) => number
}

/** Creates a PRNG from the low 32 bits of the seed. */
export const makeRandom = (seed: number): Random => {
  let state = seed | 0
  /** Advances the state and returns an unsigned 32-bit integer. The constants are those of splitmix32. */
  const next = (): number => {
    state = (state + 0x9e3779b9) | 0
    let mixed = state ^ (state >>> 16)
    mixed = Math.imul(mixed, 0x21f0aaad)
    mixed ^= mixed >>> 15
    mixed = Math.imul(mixed, 0x735a2d97)
    return (mixed ^ (mixed >>> 15)) >>> 0
  }
  const below = (count: number): number => next() % Math.max(1, count)
  return { below, between: (low, high) => low + below(high - low + 1) }
}

/** Returns a random element of a non-empty list. */
export const pick = <A>(random: Random, elements: readonly [A, ...(readonly A[])]): A =>
  elements[random.below(elements.length)] ?? elements[0]

/** Returns the elements in a random order. */
export const shuffle = <A>(random: Random, elements: readonly A[]): A[] => {
  const shuffled: A[] = []
  for (const each of elements) shuffled.splice(random.below(shuffled.length + 1), 0, each)
  return shuffled
}

/** Returns the seed of a search's n-th case. The multiplier is odd, so the cases of a search have distinct seeds. */
export const seedOfCase = (seed: number, n: number): number => (seed + Math.imul(n, 0x9e3779b1)) >>> 0

/** Returns a function that returns the numbers one after another, and then starts again. The list must not be empty. */
export const inTurn = (numbers: readonly number[]): (() => number) => {
  let calls = 0
  return () => numbers[calls++ % numbers.length] ?? NaN
}
