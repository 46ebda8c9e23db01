/** Tracks the minimum of an array whose elements change. */
export interface Minimum {
  readonly least: () => number
  /** Returns the indexes of the finite values up to `limit`, in ascending order. Takes O(log n) time per index. */
  readonly upTo: (limit: number) => readonly number[]
  readonly set: (index: number, value: number) => void
}

/** Builds a tournament tree. Each update takes O(log n) time. */
export const makeMinimum = (values: readonly number[]): Minimum => {
  // The tree is laid out like a binary heap: node n has the children 2n and 2n + 1, and the leaves start at `width`.
  const width = 2 ** Math.ceil(Math.log2(Math.max(1, values.length)))
  const tree = new Float64Array(2 * width).fill(Infinity)
  const winner = (at: number): number => Math.min(tree[2 * at] ?? Infinity, tree[2 * at + 1] ?? Infinity)
  tree.set(values, width)
  for (let at = width - 1; at >= 1; at -= 1) tree[at] = winner(at)
  return {
    least: () => tree[1] ?? Infinity,
    upTo: (limit) => {
      const indexes: number[] = []
      const visit = (at: number): void => {
        const least = tree[at] ?? Infinity
        if (least > limit || least === Infinity) return
        if (at >= width) return void indexes.push(at - width)
        visit(2 * at)
        visit(2 * at + 1)
      }
      visit(1)
      return indexes
    },
    set: (index, value) => {
      let at = width + index
      tree[at] = value
      for (at >>= 1; at >= 1; at >>= 1) tree[at] = winner(at)
    },
  }
}
