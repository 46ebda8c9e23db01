/**
 * The tree of nodes: nested persistent maps. An update copies the nodes on one path and nothing else, so a version of
 * the tree is a reference. Paths may be thousands of names deep: nothing here recurses.
 *
 * While the operations of one transaction are applied, the tree is transient: what they have made is changed in place, so
 * that ten thousand of them copy a node and the way to it once.
 */
import { nodeDigest } from './digest.js'
import * as Childrens from './children.js'
import * as SortedMaps from './sorted-map.js'
import { withLeaf } from './leaves.js'
import { clientStat } from './stat.js'
import type { Acl } from './acl.js'
import type { Pair } from './sorted-map.js'
import type { Children } from './children.js'
import type { Node } from './node.js'
import type { PersistedStat, Stat } from './stat.js'

export type { Node } from './node.js'

export interface Tree {
  readonly root: Node
  /** With the root. */
  readonly nodeCount: number
  /** Bytes of data and UTF-16 units of paths, of all nodes: an approximate size. */
  readonly approximateDataSize: number
  /** The sum of node digests is 2^32 × high + low. Two numbers: a bigint a write would cost more than the write. */
  readonly digestHigh: number
  readonly digestLow: number
  /** Each access list of the nodes that a snapshot brought, changed or not (packed-nodes.ts). */
  readonly packedLists: readonly (readonly Acl[])[]
  /** Of a transient tree only. */
  readonly batch: TreeBatch | undefined
}

/** What the operations of one transaction have made, and nobody else can see yet. */
export interface TreeBatch {
  /** With a node, all above it are in here. */
  readonly nodes: Set<Node>
}

/** The way to a node, from its end: an update climbs it. A list, not an array: most are two steps long. */
export interface Trail {
  readonly target: Node
  /** The target's name in the node above; empty for the root. */
  readonly name: string
  readonly above: Trail | undefined
}

// --- constructors

export const node = (
  path: string,
  data: Uint8Array | null,
  acl: readonly Acl[],
  stat: PersistedStat,
  children: Children<Node>,
  below = 0,
  dataBelow = 0,
): Node => ({ data, acl, stat, children, below, dataBelow, digest: nodeDigest(path, data, stat) })

/** A tree of one node, whose path is the empty string. */
export const ofRoot = (data: Uint8Array | null, acl: readonly Acl[], stat: PersistedStat): Tree => {
  const root = node('', data, acl, stat, Childrens.none())
  return {
    root,
    nodeCount: 1,
    approximateDataSize: lengthOf(data),
    digestHigh: 0,
    digestLow: root.digest >>> 0,
    packedLists: [],
    batch: undefined,
  }
}

/** The same tree for many updates, one after the other. Each makes those before it invalid; `tree` itself stays as it is. */
export const transient = (tree: Tree): Tree => withBatch(tree, { nodes: new Set() })

/** A tree as any other: what it is made of changes no more. */
export const persistent = (tree: Tree): Tree => (tree.batch === undefined ? tree : withBatch(tree, undefined))

/** Field by field: the engine gives all trees one layout, and reads them faster. */
const withBatch = (tree: Tree, batch: TreeBatch | undefined): Tree => ({
  root: tree.root,
  nodeCount: tree.nodeCount,
  approximateDataSize: tree.approximateDataSize,
  digestHigh: tree.digestHigh,
  digestLow: tree.digestLow,
  packedLists: tree.packedLists,
  batch,
})

// --- operations

/** The sum of node digests modulo 2^64, as a signed 64-bit integer. */
export const digestOf = (tree: Tree): bigint =>
  tree.digestHigh === 0
    ? BigInt(tree.digestLow)
    : BigInt.asIntN(64, (BigInt(tree.digestHigh) << 32n) + BigInt(tree.digestLow))

/** The node of that path. The root has two names: `/` and the empty string. */
export const find = (tree: Tree, path: string): Node | undefined => {
  if (path.length <= 1 && isRoot(path)) return tree.root
  if (path.charCodeAt(0) !== 0x2f) return undefined
  let at = tree.root
  for (let start = 1; ; ) {
    const slash = path.indexOf('/', start)
    const { changed, packed } = at.children
    const found = SortedMaps.get(changed, slash < 0 ? path.slice(start) : path.slice(start, slash))
    // What has not changed is as it was packed, and so is all below it.
    if (found === undefined) return packed?.nodes.find(packed, path, start)
    if (found === null || slash < 0) return found ?? undefined
    at = found
    start = slash + 1
  }
}

/** As `find`, with the way there, for an update. */
export const trailTo = (tree: Tree, path: string): Trail | undefined => {
  let trail: Trail = { target: tree.root, name: '', above: undefined }
  if (isRoot(path)) return trail
  if (path.charCodeAt(0) !== 0x2f) return undefined
  for (let start = 1; ; ) {
    const slash = path.indexOf('/', start)
    const name = slash < 0 ? path.slice(start) : path.slice(start, slash)
    const target = Childrens.get(trail.target.children, name)
    if (target === undefined) return undefined
    trail = { target, name, above: trail }
    if (slash < 0) return trail
    start = slash + 1
  }
}

/** Other content for the node of that path, at the end of the trail; its children stay. */
export const update = (
  tree: Tree,
  trail: Trail,
  path: string,
  data: Uint8Array | null,
  acl: readonly Acl[],
  stat: PersistedStat,
): Tree => {
  const { target } = trail
  const next = node(path, data, acl, stat, target.children, target.below, target.dataBelow)
  const size = lengthOf(data) - lengthOf(target.data)
  const digest = digestChange(next, target)
  return withRoot(tree, rootWith(tree, trail, next), 0, size, digest)
}

/** A child just made, under the parent at the end of the trail, which gets another stat. There is no child of that name. */
export const addChild = (
  tree: Tree,
  trail: Trail,
  parentStat: PersistedStat,
  name: string,
  path: string,
  child: Node,
): Tree => {
  const { target } = trail
  // A batch may be given up again, and then what it has written would stand in the way of what comes next.
  const children =
    (tree.batch === undefined ? withLeaf(target.children, name, child) : undefined) ??
    Childrens.set(target.children, name, child)
  const below = target.below + countOf(child)
  const dataBelow = target.dataBelow + dataOf(child)
  const parent = node(parentPathOf(path, name), target.data, target.acl, parentStat, children, below, dataBelow)
  const size = path.length + lengthOf(child.data)
  const digest = digestChange(parent, target) + (child.digest >>> 0)
  tree.batch?.nodes.add(child)
  return withRoot(tree, rootWith(tree, trail, parent), 1, size, digest)
}

/** Without the child of that name and all below it; the parent at the end of the trail gets another stat. */
export const removeChild = (
  tree: Tree,
  trail: Trail,
  parentStat: PersistedStat,
  name: string,
  path: string,
  child: Node,
): Tree => {
  const { target } = trail
  const children = Childrens.remove(target.children, name)
  const below = target.below - countOf(child)
  const dataBelow = target.dataBelow - dataOf(child)
  const parent = node(parentPathOf(path, name), target.data, target.acl, parentStat, children, below, dataBelow)
  const digest = digestChange(parent, target)
  const next = withRoot(tree, rootWith(tree, trail, parent), 0, 0, digest)
  return child.children.size === 0 ? discounted(next, path, child) : withoutSubtree(next, path, child)
}

const withoutSubtree = (tree: Tree, path: string, top: Node): Tree => {
  let next = tree
  for (const [removedPath, removed] of subtree(path, top)) next = discounted(next, removedPath, removed)
  return next
}

/** The figures with one node less. */
const discounted = (tree: Tree, path: string, removed: Node): Tree =>
  withRoot(tree, tree.root, -1, -path.length - lengthOf(removed.data), -(removed.digest >>> 0))

/** In place: these nodes are seen by nobody else yet. */
const countAlong = (trail: Trail | undefined, nodes: number, bytes: number): void => {
  if (nodes === 0 && bytes === 0) return
  for (let at = trail; at !== undefined; at = at.above) count(at.target, nodes, bytes)
}

const count = (node: { below: number; dataBelow: number }, nodes: number, bytes: number): void => {
  node.below += nodes
  node.dataBelow += bytes
}

/** Goes through a node and all below it, parents first. */
export interface NodeCursor<A> {
  /** Together with the key of the pair that `next` gave last: its path. Apart, since most nodes share it. */
  above: string
  /** Undefined: that was all; null: not yet, but many have been passed that are none any more. */
  readonly next: () => Pair<string, A> | null | undefined
}

/** Nothing is made for a node, nor waits in a list: there may be millions, and a million under one. */
export const nodeCursor = (path: string, top: Node): NodeCursor<Node> => {
  const stack: { readonly above: string; readonly next: Childrens.Cursor<Pair<string, Node> | null> }[] = []
  /** Given last; its children come next. */
  let last: Pair<string, Node> | undefined
  let isStarted = false
  const next = (): Pair<string, Node> | null | undefined => {
    if (!isStarted) {
      isStarted = true
      return (last = { key: path, value: top })
    }
    if (last !== undefined && last.value.children.size > 0)
      stack.push({ above: `${cursor.above}${last.key}/`, next: Childrens.cursorWithPauses(last.value.children) })
    last = undefined
    for (let level = stack.at(-1); level !== undefined; level = stack.at(-1)) {
      const pair = level.next()
      if (pair === null) return null
      if (pair !== undefined) {
        cursor.above = level.above
        return (last = pair)
      }
      stack.pop()
    }
    return undefined
  }
  const cursor = { above: '', next }
  return cursor
}

/** The same as pairs, lazily. */
export function* subtree(path: string, top: Node): Generator<readonly [path: string, node: Node], void> {
  const cursor = nodeCursor(path, top)
  for (let pair = cursor.next(); pair !== undefined; pair = cursor.next())
    if (pair !== null) yield [cursor.above + pair.key, pair.value]
}

/** An access list, and how many nodes have been gone through to find it. */
export interface FoundList {
  readonly acl: readonly Acl[]
  readonly nodes: number
}

/** Nodes with the list of the one before, or that were taken away, that are passed at once. */
const MOST_ALIKE = 1000

/**
 * At least each access list that a node has, as often as it likes. Of packed nodes those that they had, so that a million of them
 * need not be gone through.
 */
export function* accessLists({ packedLists, root }: Tree): Generator<FoundList, void> {
  for (const acl of packedLists) yield { acl, nodes: 1 }
  let last = root.acl
  yield { acl: last, nodes: 1 }
  const leaves = root.children.packed?.nodes.growing?.acl
  if (leaves !== undefined) yield { acl: leaves, nodes: 1 }
  let nodes = 0
  const stack = [SortedMaps.cursor(root.children.changed)]
  for (let next = stack.at(-1); next !== undefined; next = stack.at(-1)) {
    const pair = next()
    if (pair === undefined) {
      stack.pop()
      continue
    }
    const acl = pair.value === null ? last : pair.value.acl
    nodes += 1
    if (acl !== last || nodes === MOST_ALIKE) {
      yield { acl, nodes }
      last = acl
      nodes = 0
    }
    if (pair.value !== null) {
      const { children } = pair.value
      const leaves = children.packed?.nodes.growing?.acl
      if (leaves !== undefined) yield { acl: leaves, nodes: 1 }
      if (children.changed.size > 0) stack.push(SortedMaps.cursor(children.changed))
    }
  }
}

/** Nodes: this one, and those under it. */
export const countOf = ({ below }: Node): number => 1 + below

/** Bytes of data, of this node and those under it. */
export const dataOf = ({ data, dataBelow }: Node): number => lengthOf(data) + dataBelow

/** What clients see of the node's metadata. */
export const statOf = (of: Node): Stat => clientStat(of.stat, lengthOf(of.data), of.children.size)

// --- parts

const isRoot = (path: string): boolean => path === '' || path === '/'

export const lengthOf = (data: Uint8Array | null): number => (data === null ? 0 : data.length)

const parentPathOf = (path: string, name: string): string => path.slice(0, path.length - name.length - 1)

const digestChange = (next: Node, previous: Node): number => (next.digest >>> 0) - (previous.digest >>> 0)

/** The root of the tree when the node at the end of the trail is as `replacement`, which was just made. */
const rootWith = ({ root, batch }: Tree, trail: Trail, replacement: Node): Node => {
  if (batch !== undefined) return rootInPlace(root, batch, trail, replacement)
  const addedNodes = countOf(replacement) - countOf(trail.target)
  const addedBytes = dataOf(replacement) - dataOf(trail.target)
  let below = replacement
  for (let { name, above } = trail; above !== undefined; { name, above } = above)
    below = withChildren(above.target, Childrens.set(above.target.children, name, below), addedNodes, addedBytes)
  return below
}

/** As far up as the batch has made nothing yet, nodes are copied; the first one that it has made is changed. */
const rootInPlace = (root: Node, { nodes }: TreeBatch, trail: Trail, replacement: Node): Node => {
  // Before the target is overwritten.
  const addedNodes = countOf(replacement) - countOf(trail.target)
  const addedBytes = dataOf(replacement) - dataOf(trail.target)
  let below = replacement
  for (let { target, name, above } = trail; ; { target, name, above } = above) {
    if (nodes.has(target)) {
      overwrite(target, below)
      countAlong(above, addedNodes, addedBytes)
      return root
    }
    nodes.add(below)
    if (above === undefined) return below
    below = withChildren(above.target, Childrens.set(above.target.children, name, below), addedNodes, addedBytes)
  }
}

/** Field by field: several times faster than `Object.assign`. */
const overwrite = (node: { -readonly [Field in keyof Node]: Node[Field] }, next: Node): void => {
  node.data = next.data
  node.acl = next.acl
  node.stat = next.stat
  node.children = next.children
  node.below = next.below
  node.dataBelow = next.dataBelow
  node.digest = next.digest
}

/** The same node with so many more under it, with so much more data. */
const withChildren = (of: Node, children: Node['children'], addedNodes: number, addedBytes: number): Node => ({
  data: of.data,
  acl: of.acl,
  stat: of.stat,
  children,
  below: of.below + addedNodes,
  dataBelow: of.dataBelow + addedBytes,
  digest: of.digest,
})

const withRoot = (tree: Tree, root: Node, nodes: number, size: number, digest: number): Tree => {
  const low = tree.digestLow + digest
  const carry = Math.floor(low / 0x100000000)
  return {
    root,
    nodeCount: tree.nodeCount + nodes,
    approximateDataSize: tree.approximateDataSize + size,
    digestHigh: tree.digestHigh + carry,
    digestLow: low - carry * 0x100000000,
    packedLists: tree.packedLists,
    batch: tree.batch,
  }
}
