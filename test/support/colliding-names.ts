/**
 * Generates node names that collide in FNV-1a, a common unkeyed hash. The search finds two blocks of letters that
 * produce the same hash state, then repeats from that state. Combining n pairs gives 2^n names.
 */

const START = 0x811c9dc5 | 0
const PRIME = 0x01000193
const BLOCK_LETTERS = 7
/** Spreads out the candidate blocks. Consecutive blocks differ only in their low bits and rarely collide. */
const STRIDE = 2_654_435_761
/** This limit is well above the birthday bound for a 32-bit hash. */
const MAX_BLOCKS = 1_000_000
const LETTERS = 26

const hashFrom = (state: number, text: string): number => {
  let hash = state
  for (let index = 0; index < text.length; index++) hash = Math.imul(hash ^ text.charCodeAt(index), PRIME)
  return hash
}

const blockOf = (number: number): string => {
  let text = ''
  for (let rest = number; text.length < BLOCK_LETTERS; rest = Math.floor(rest / LETTERS))
    text += String.fromCharCode(0x61 + (rest % LETTERS))
  return text
}

/** Finds two blocks that have the same hash when starting from `state`. This takes about 100,000 attempts. */
const pairFrom = (state: number): readonly [string, string] => {
  const seen = new Map<number, string>()
  for (let number = 0; number < MAX_BLOCKS; number++) {
    const block = blockOf((number * STRIDE) % LETTERS ** BLOCK_LETTERS)
    const reached = hashFrom(state, block)
    const earlier = seen.get(reached)
    if (earlier !== undefined) return [earlier, block]
    seen.set(reached, block)
  }
  throw new Error('no two blocks collide')
}

export const collidingNames = (count: number): readonly string[] => {
  let names: readonly string[] = ['']
  for (let state = START; names.length < count;) {
    const [first, second] = pairFrom(state)
    names = names.flatMap((name) => [name + first, name + second])
    state = hashFrom(state, first)
  }
  return names.slice(0, count)
}
