/**
 * The nodes that a snapshot brings, packed into a few large arrays. A server may start with millions of them: as objects, of which
 * each node takes several, they need more than three times the memory, and the start takes three times as long.
 *
 * A node is a number here: of a row of integers, that say where it stands in the tree, and of a record in a page, with all else.
 * Nodes are only added, parents first, and nothing changes once a server has started: a node that a transaction changes becomes an
 * object. So a server holds, until its next start, up to the size of that snapshot more than it needs.
 */
import * as Childrens from './children.js'
import { digestOfWords, LONG_DATA } from './digest.js'
import { hashName } from './hash-name.js'
import { BYTES_PER_WORD, longAt, makePage, NO_PAGE, wordAt, writeLong } from './page.js'
import { CVERSION, CZXID, PZXID, STAT_WORDS, statAt } from './stat-words.js'
import { lengthOf } from './tree.js'
import type { Acl } from './acl.js'
import type { Children, PackedRange, PackedSource } from './children.js'
import type { Pair } from './sorted-map.js'
import type { Page } from './page.js'
import type { StatWords } from './stat-words.js'
import type { Node, Tree } from './tree.js'

export interface PackedNodes {
  count: number
  rows: Int32Array
  /** Of the nodes whose hashes begin with the same bits, the last one's number plus one: the others follow in their rows. */
  buckets: Int32Array
  readonly pages: Page[]
  /** Words of the last page that are taken. */
  used: number
  /** As in a tree, of the nodes so far. */
  approximateDataSize: number
  digestHigh: number
  digestLow: number
  /** Access lists, each once, and the number of each. */
  readonly lists: (readonly Acl[])[]
  readonly numbers: Map<readonly Acl[], number>
  /** Children of nodes that have many, as one object: what is found out about them is remembered with it (names.ts). */
  readonly wide: Map<number, Children<Node>>
  /** Long data of nodes, as one array, likewise (digest.ts). */
  readonly long: Map<number, Uint8Array>
  /** For whoever reads the tree, once it is one. */
  source: PackedSource<Node> | undefined
}

// Words of a row. Where it says "plus one", 0 is none.
/** Of the root: NOBODY. It is no child, though its name is empty, as names are between two slashes. */
const PARENT = 0
const HASH = 1
/** The next node of the same bucket, plus one. */
const NEXT = 2
/** The child that its parent got before it, plus one. */
const SIBLING = 3
/** The child that it got last, plus one. */
const CHILD = 4
const CHILD_COUNT = 5
const BELOW = 6
const DATA_BELOW = 7
const PAGE = 9
/** Of its record in the page, in words. */
const OFFSET = 10
const ROW = 11

// Words of a record, behind those of its stat. After them the name, in UTF-16 units of two bytes, and the data.
const DIGEST = 15
const LIST = 16
const NAME_LENGTH = 17
/** −1: null. */
const DATA_LENGTH = 18
const RECORD = 19

const TWO_32 = 0x1_0000_0000
/** Words of a page. What needs more gets a page of its own. */
const LARGEST_PAGE = 1 << 18
/** Nodes that are gone through for one: whoever chooses names can make more of them meet, and those are not packed. */
const MOST_IN_BUCKET = 64
/** Nodes with more children than so many have one object for them: to go through fewer takes no longer than a request does anyway. */
const WIDE = 1000

// --- building

export const ROOT = 0
const NOBODY = -1

export const start = (): PackedNodes => ({
  count: 0,
  rows: new Int32Array(8 * ROW),
  buckets: new Int32Array(8),
  pages: [],
  used: 0,
  approximateDataSize: 0,
  digestHigh: 0,
  digestLow: 0,
  lists: [],
  numbers: new Map(),
  wide: new Map(),
  long: new Map(),
  source: undefined,
})

/** The number of the new node; or there is one of that name; or too many others are where it would be. */
export type Added = number | 'taken' | 'crowded'

/** For the root, ROOT is given as the parent. Data and stat are copied. */
export const add = (
  nodes: PackedNodes,
  parent: number,
  name: string,
  path: string,
  data: Uint8Array | null,
  acl: readonly Acl[],
  stat: StatWords,
): Added => {
  const hash = hashOf(parent, name)
  const obstacle = obstacleTo(nodes, parent, name, hash)
  if (obstacle !== undefined) return obstacle
  makeRoom(nodes)
  const { count: number, rows } = nodes
  nodes.count += 1
  rows[number * ROW + PARENT] = number === ROOT ? NOBODY : parent
  rows[number * ROW + HASH] = hash
  enter(nodes, number)
  if (number !== ROOT) adopt(rows, parent, number)
  const digest = digestOfWords(path, data, stat)
  const { bytes, words } = pageFor(nodes, RECORD + Math.ceil((2 * name.length + lengthOf(data)) / BYTES_PER_WORD))
  const at = nodes.used
  rows[number * ROW + PAGE] = nodes.pages.length - 1
  rows[number * ROW + OFFSET] = at
  for (let index = 0; index < STAT_WORDS; index++) words[at + index] = wordAt(stat, index)
  words[at + DIGEST] = digest
  words[at + LIST] = numberOfList(nodes, acl)
  words[at + NAME_LENGTH] = name.length
  words[at + DATA_LENGTH] = data === null ? -1 : data.length
  const end = writeBytes(bytes, (at + RECORD) * BYTES_PER_WORD, name, data)
  nodes.used = Math.ceil(end / BYTES_PER_WORD)
  count(nodes, path.length + lengthOf(data), digest >>> 0)
  // As many steps as the path has names.
  if (number !== ROOT)
    for (let above = parent; above !== NOBODY; above = wordAt(rows, above * ROW + PARENT)) {
      const row = above * ROW
      rows[row + BELOW] = wordAt(rows, row + BELOW) + 1
      if (data !== null) writeLong(rows, row + DATA_BELOW, longAt(rows, row + DATA_BELOW) + data.length)
    }
  return number
}

/** The tree of all nodes. Nothing may be added afterwards but by `create`, which makes the tree invalid. */
export const toTree = (nodes: PackedNodes): Tree => {
  nodes.wide.clear()
  return {
    root: nodeAt(nodes, ROOT),
    nodeCount: nodes.count,
    approximateDataSize: nodes.approximateDataSize,
    digestHigh: nodes.digestHigh,
    digestLow: nodes.digestLow,
    packedLists: nodes.lists,
    batch: undefined,
  }
}

const count = (nodes: PackedNodes, size: number, digest: number): void => {
  nodes.approximateDataSize += size
  const low = nodes.digestLow + digest
  const carry = Math.floor(low / TWO_32)
  nodes.digestHigh += carry
  nodes.digestLow = low - carry * TWO_32
}

const makeRoom = (nodes: PackedNodes): void => {
  const { buckets, rows } = nodes
  if ((nodes.count + 1) * ROW > rows.length) {
    nodes.rows = new Int32Array(2 * rows.length)
    nodes.rows.set(rows)
  }
  if (nodes.count < buckets.length) return
  nodes.buckets = new Int32Array(4 * buckets.length)
  for (let number = 0; number < nodes.count; number++) enter(nodes, number)
}

const enter = ({ buckets, rows }: PackedNodes, number: number): void => {
  const bucket = bucketOf(buckets, wordAt(rows, number * ROW + HASH))
  rows[number * ROW + NEXT] = wordAt(buckets, bucket)
  buckets[bucket] = number + 1
}

const adopt = (rows: Int32Array, parent: number, child: number): void => {
  const above = parent * ROW
  rows[child * ROW + SIBLING] = wordAt(rows, above + CHILD)
  rows[above + CHILD] = child + 1
  rows[above + CHILD_COUNT] = wordAt(rows, above + CHILD_COUNT) + 1
}

const obstacleTo = (
  nodes: PackedNodes,
  parent: number,
  name: string,
  hash: number,
): 'taken' | 'crowded' | undefined => {
  const { buckets, rows } = nodes
  let size = 0
  for (let next = wordAt(buckets, bucketOf(buckets, hash)); next !== 0; size++) {
    if (isChild(nodes, next - 1, parent, name, hash)) return 'taken'
    next = wordAt(rows, (next - 1) * ROW + NEXT)
  }
  return size >= MOST_IN_BUCKET ? 'crowded' : undefined
}

const numberOfList = ({ lists, numbers }: PackedNodes, acl: readonly Acl[]): number => {
  const known = numbers.get(acl)
  if (known !== undefined) return known
  numbers.set(acl, lists.length)
  return lists.push(acl) - 1
}

/** The last page, with room for so many words. Small at first: most databases are. */
const pageFor = (nodes: PackedNodes, size: number): Page => {
  const last = nodes.pages.at(-1)
  if (last !== undefined && nodes.used + size <= last.words.length) return last
  const page = makePage(Math.max(size, Math.min(LARGEST_PAGE, 2 * (last?.words.length ?? 64))))
  nodes.pages.push(page)
  nodes.used = 0
  return page
}

/** The offset after them. */
const writeBytes = (bytes: Uint8Array, at: number, name: string, data: Uint8Array | null): number => {
  let offset = at
  for (let index = 0; index < name.length; index++) {
    const unit = name.charCodeAt(index)
    bytes[offset++] = unit
    bytes[offset++] = unit >>> 8
  }
  if (data !== null) bytes.set(data, offset)
  return offset + lengthOf(data)
}

// --- building on

/** Of each source its nodes, for whoever builds on them. */
const nodesOf = new WeakMap<PackedSource<Node>, PackedNodes>()

/** The nodes of a tree that is as `toTree` gave it. Whoever adds to them has the tree alone: it is not to be used any more. */
export const ofTree = ({ root, nodeCount }: Tree): PackedNodes | undefined => {
  const { changed, packed } = root.children
  const nodes = packed && nodesOf.get(packed.nodes)
  return changed.size === 0 && nodes?.count === nodeCount ? nodes : undefined
}

/**
 * As `add`, by a transaction: its parent gets this cversion, and the zxid with it, if that is later; −1: the next one. The parent's
 * digest is wrong until `settle`.
 */
export const create = (
  nodes: PackedNodes,
  parent: number,
  name: string,
  path: string,
  data: Uint8Array | null,
  acl: readonly Acl[],
  stat: StatWords,
  parentCversion: number,
): Added => {
  const added = add(nodes, parent, name, path, data, acl, stat)
  if (typeof added !== 'number') return added
  const { words } = pageOf(nodes, parent)
  const at = wordAt(nodes.rows, parent * ROW + OFFSET)
  const cversion = parentCversion === -1 ? (wordAt(words, at + CVERSION) + 1) | 0 : parentCversion
  if (cversion <= wordAt(words, at + CVERSION)) return added
  words[at + CVERSION] = cversion
  words[at + PZXID] = wordAt(stat, CZXID)
  words[at + PZXID + 1] = wordAt(stat, CZXID + 1)
  return added
}

/** The digest of a node that has got children becomes that of its stat. */
export const settle = (nodes: PackedNodes, number: number, path: string): void => {
  const { data, digest } = nodeAt(nodes, number)
  const { words } = pageOf(nodes, number)
  const at = wordAt(nodes.rows, number * ROW + OFFSET)
  const next = digestOfWords(path, data, words.subarray(at, at + STAT_WORDS))
  words[at + DIGEST] = next
  count(nodes, 0, (next >>> 0) - (digest >>> 0))
}

export const childCountOf = ({ rows }: PackedNodes, number: number): number => wordAt(rows, number * ROW + CHILD_COUNT)

// --- looking

/** The number of the child of that name. */
export const childOf = (nodes: PackedNodes, parent: number, name: string): number | undefined => {
  const { buckets, rows } = nodes
  const hash = hashOf(parent, name)
  for (let next = wordAt(buckets, bucketOf(buckets, hash)); next !== 0; ) {
    if (isChild(nodes, next - 1, parent, name, hash)) return next - 1
    next = wordAt(rows, (next - 1) * ROW + NEXT)
  }
  return undefined
}

const isChild = (nodes: PackedNodes, number: number, parent: number, name: string, hash: number): boolean =>
  wordAt(nodes.rows, number * ROW + HASH) === hash &&
  wordAt(nodes.rows, number * ROW + PARENT) === parent &&
  isNamed(nodes, number, name)

/** The number of the node of that path; the root's is the empty string. */
export const numberOf = (nodes: PackedNodes, path: string): number | undefined =>
  nodes.count === 0 ? undefined : path === '' ? ROOT : descend(nodes, ROOT, path, 1)

/** The number of the node to which the names from `start` on lead. */
const descend = (nodes: PackedNodes, from: number, path: string, start: number): number | undefined => {
  let at: number | undefined = from
  for (let next = start; at !== undefined && next <= path.length; ) {
    const slash = path.indexOf('/', next)
    const end = slash < 0 ? path.length : slash
    at = childOf(nodes, at, path.slice(next, end))
    next = end + 1
  }
  return at
}

/** The node at the end of the path, of which the names from `start` on lead there from the parent of these children. */
const find = (nodes: PackedNodes, { first, parent }: PackedRange, path: string, start: number): Node | undefined => {
  const slash = path.indexOf('/', start)
  const child = childOf(nodes, parent, slash < 0 ? path.slice(start) : path.slice(start, slash))
  // Each child has a smaller number than the one before it.
  if (child === undefined || child > first) return undefined
  const number = slash < 0 ? child : descend(nodes, child, path, slash + 1)
  return number === undefined ? undefined : nodeAt(nodes, number)
}

/** As any other node. */
const nodeAt = (nodes: PackedNodes, number: number): Node => {
  const { lists, rows } = nodes
  const { bytes, words } = pageOf(nodes, number)
  const row = number * ROW
  const at = wordAt(rows, row + OFFSET)
  const length = wordAt(words, at + DATA_LENGTH)
  const start = (at + RECORD) * BYTES_PER_WORD + 2 * wordAt(words, at + NAME_LENGTH)
  return {
    data:
      length < 0
        ? null
        : length < LONG_DATA
          ? new Uint8Array(bytes.buffer, start, length)
          : longData(nodes, number, bytes, start, length),
    acl: lists[wordAt(words, at + LIST)] ?? [],
    stat: statAt(words, at),
    children: childrenOf(nodes, number),
    below: wordAt(rows, row + BELOW),
    dataBelow: longAt(rows, row + DATA_BELOW),
    digest: wordAt(words, at + DIGEST),
  }
}

const longData = (
  { long }: PackedNodes,
  number: number,
  page: Uint8Array,
  start: number,
  length: number,
): Uint8Array => {
  const known = long.get(number)
  if (known !== undefined) return known
  const data = new Uint8Array(page.buffer, start, length)
  long.set(number, data)
  return data
}

const childrenOf = (nodes: PackedNodes, number: number): Children<Node> => {
  const size = wordAt(nodes.rows, number * ROW + CHILD_COUNT)
  if (size === 0) return Childrens.none()
  const known = size > WIDE ? nodes.wide.get(number) : undefined
  if (known !== undefined) return known
  const first = wordAt(nodes.rows, number * ROW + CHILD) - 1
  const children = Childrens.ofPacked({ nodes: (nodes.source ??= sourceOf(nodes)), parent: number, first, size })
  if (size > WIDE) nodes.wide.set(number, children)
  return children
}

const sourceOf = (nodes: PackedNodes): PackedSource<Node> => {
  const source: PackedSource<Node> = {
    find: (children, path, start) => find(nodes, children, path, start),
    cursor: ({ first }) => childrenFrom(nodes, first, (child) => pairOf(nodes, child)),
    names: ({ first }) => childrenFrom(nodes, first, (child) => nameOf(nodes, child)),
    divide: ({ first, parent, size }) => {
      const next = wordAt(nodes.rows, first * ROW + SIBLING) - 1
      return [pairOf(nodes, first), next < 0 ? undefined : { nodes: source, parent, first: next, size: size - 1 }]
    },
  }
  nodesOf.set(source, nodes)
  return source
}

const pairOf = (nodes: PackedNodes, child: number): Pair<string, Node> => ({
  key: nameOf(nodes, child),
  value: nodeAt(nodes, child),
})

/** What is made of one child after the other. */
const childrenFrom = <A>({ rows }: PackedNodes, first: number, make: (child: number) => A): (() => A | undefined) => {
  let next = first
  return () => {
    if (next < 0) return undefined
    const child = next
    next = wordAt(rows, child * ROW + SIBLING) - 1
    return make(child)
  }
}

// --- parts

const pageOf = ({ pages, rows }: PackedNodes, number: number): Page =>
  pages[wordAt(rows, number * ROW + PAGE)] ?? NO_PAGE

const hashOf = (parent: number, name: string): number => hashName(name) ^ Math.imul(parent + 1, 0x9e3779b1)

/** Uses the high bits: snapshots of earlier versions list nodes in the order of the low bits, which would overflow buckets. */
const bucketOf = (buckets: Int32Array, hash: number): number => hash >>> Math.clz32(buckets.length - 1)

const isNamed = (nodes: PackedNodes, number: number, name: string): boolean => {
  const { bytes, words } = pageOf(nodes, number)
  const at = wordAt(nodes.rows, number * ROW + OFFSET)
  if (wordAt(words, at + NAME_LENGTH) !== name.length) return false
  const start = (at + RECORD) * BYTES_PER_WORD
  for (let index = 0; index < name.length; index++)
    if (unitAt(bytes, start + 2 * index) !== name.charCodeAt(index)) return false
  return true
}

/** A call takes a bounded number of arguments. */
const UNITS_A_CALL = 4096

const nameOf = (nodes: PackedNodes, number: number): string => {
  const { bytes, words } = pageOf(nodes, number)
  const at = wordAt(nodes.rows, number * ROW + OFFSET)
  let offset = (at + RECORD) * BYTES_PER_WORD
  const end = offset + 2 * wordAt(words, at + NAME_LENGTH)
  let name = ''
  while (offset < end) {
    const units: number[] = []
    for (; offset < end && units.length < UNITS_A_CALL; offset += 2) units.push(unitAt(bytes, offset))
    name += String.fromCharCode.apply(null, units)
  }
  return name
}

const unitAt = (bytes: Uint8Array, offset: number): number => (bytes[offset] ?? 0) | ((bytes[offset + 1] ?? 0) << 8)
