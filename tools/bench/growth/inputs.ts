/** Seeded inputs for the rows. Each input is a prefix of the input with a larger size. */
import { makeRandom } from '../../../simulation/world/random.js'

const SEED = 1
const MAX_DATA_BYTES = 200

export interface InputNode {
  readonly path: string
  readonly data: string
}

export const times = <A>(count: number, make: (index: number) => A): A[] =>
  Array.from({ length: count }, (_, index) => make(index))

/** Returns nodes with names of varied length, in no order. `parentOf` may choose any earlier node. */
const nodesBelow = (count: number, parentOf: (earlier: readonly InputNode[]) => string): readonly InputNode[] => {
  const random = makeRandom(SEED)
  const nodes: InputNode[] = []
  for (let index = 0; index < count; index += 1) {
    const name = `${random.below(36 ** random.between(1, 6)).toString(36)}-${index}`
    nodes.push({ path: `${parentOf(nodes)}/${name}`, data: name.padEnd(random.below(MAX_DATA_BYTES), '.') })
  }
  return nodes
}

/** Returns children of one parent. */
export const siblingsIn = (parent: string, count: number): readonly InputNode[] => nodesBelow(count, () => parent)

/** Returns descendants of `root`, parents first. Early nodes get more children, so the tree has wide and deep parts. */
export const treeIn = (root: string, count: number): readonly InputNode[] => {
  const random = makeRandom(SEED + 1)
  const earlyIndex = (length: number): number => random.below(random.below(random.below(length)))
  return nodesBelow(count, (earlier) => earlier[earlyIndex(earlier.length) - 1]?.path ?? root)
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
