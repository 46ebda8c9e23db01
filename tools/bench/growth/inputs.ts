/** Seeded inputs for the rows. Each input is a prefix of the input with a larger size. */
import { makeRandom } from '../../../simulation/world/random.js'

const SEED = 1
const MAX_DATA_BYTES = 200
const MAX_DEPTH = 6

export interface InputNode {
  readonly path: string
  readonly data: string
}

export const times = <A>(count: number, make: (index: number) => A): A[] =>
  Array.from({ length: count }, (_, index) => make(index))

/** Returns children of one parent, with names of varied length and in no order. */
export const siblingsIn = (parent: string, count: number): readonly InputNode[] => {
  const random = makeRandom(SEED)
  return times(count, (index) => {
    const name = `${random.below(36 ** random.between(1, 6)).toString(36)}-${index}`
    return { path: `${parent}/${name}`, data: name.padEnd(random.below(MAX_DATA_BYTES), '.') }
  })
}

/** V8 hashes a longer string by its length alone. */
const MAX_HASHED_LENGTH = 16_383

/** Returns children whose paths would all collide in a `Map`, and differ only at their ends. */
export const longPathsIn = (parent: string, count: number): readonly InputNode[] =>
  times(count, (index) => ({ path: `${parent}/${String(index).padStart(MAX_HASHED_LENGTH, 'x')}`, data: '' }))

/**
 * Returns descendants of `root`, parents first. Early nodes get more children, so some parents are wide. The depth is
 * independent of the size, because longer paths would make the input grow more than the number of its nodes.
 */
export const treeIn = (root: string, count: number): readonly InputNode[] => {
  const random = makeRandom(SEED + 1)
  const levels = times(MAX_DEPTH, (): string[] => [])
  return siblingsIn('', count).map((node) => {
    const level = random.below(MAX_DEPTH)
    const parents = levels[level - 1] ?? []
    const path = (parents[random.below(random.below(parents.length))] ?? root) + node.path
    levels[level]?.push(path)
    return { path, data: node.data }
  })
}

/** Returns one line of JSON per value. */
export const toLines = (values: readonly unknown[]): string[] => values.map((value) => JSON.stringify(value))

const BATCH_SIZE = 500

/** Splits items into lists that one `multi` or one client's pipeline can hold. */
export const batchesOf = <A>(items: readonly A[], size = BATCH_SIZE): readonly (readonly A[])[] =>
  times(Math.ceil(items.length / size), (batch) => items.slice(batch * size, (batch + 1) * size))

/** Calls `call` for all items, one batch at a time, and returns the results in order. */
export const pipelined = async <A, B>(
  items: readonly A[],
  call: (item: A) => Promise<B>,
  size?: number,
): Promise<B[]> => {
  const results: B[][] = []
  for (const batch of batchesOf(items, size)) results.push(await Promise.all(batch.map(call)))
  return results.flat()
}
