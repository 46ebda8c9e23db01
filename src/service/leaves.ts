/**
 * Nodes as they were created, without children, of a parent that has many: written one behind the other into pages of bytes. As
 * objects each would be seven, which the garbage collector moves twice and visits again and again, and each creation would copy the
 * branches of a large map. This and quicker snapshots took a quarter to a third off the time of a creation (docs/cost.md).
 *
 * It is a list that only grows, so all versions of the tree share it: each knows the last node that it has, and passes those behind
 * it. Who adds to a version that is not the newest gets a map, as for few children; so does a node that is not plain, or that changes.
 */
import * as Childrens from './children.js'
import { hashName } from './hash-name.js'
import * as SortedMaps from './sorted-map.js'
import { BYTES_PER_WORD, longAt, makePage, NO_PAGE, wordAt, writeLong } from './page.js'
import { created } from './stat.js'
import type { Acl } from './acl.js'
import type { Children, Cursor, PackedChildren, PackedSource } from './children.js'
import type { Pair } from './sorted-map.js'
import type { Node } from './node.js'
import type { Page } from './page.js'
import type { PersistedStat } from './stat.js'

/** Changed in place. A node is the number of its first word: greater than those of all before it, and never 0. */
interface Leaves {
  /** Those that a snapshot brought, to which nothing can be added: they come last in every order. */
  readonly older: PackedChildren<Node> | undefined
  /** The list that all of them have. */
  readonly acl: readonly Acl[]
  readonly pages: Page[]
  /** Where the next node will stand. */
  end: number
  /** The node added last. */
  last: number
  count: number
  /** The newest node of each bucket, 0 for none; the others follow by NEXT. */
  readonly buckets: Int32Array[]
  bucketCount: number
}

// Words of a node. After them its name, a byte a character, and its data.
const NEXT = 0
const HASH = 1
/** The one that was added before it. */
const PREVIOUS = 2
const EPOCH = 3
const COUNTER = 4
const TIME = 5
const DIGEST = 7
const NAME_LENGTH = 8
/** −1: null. */
const DATA_LENGTH = 9
const HEAD = 10

/** Words of a page, as a power of two. */
const PAGE_BITS = 14
const PAGE = 1 << PAGE_BITS
/** Buckets that are allocated together, as a power of two. */
const SEGMENT_BITS = 10
const SEGMENT = 1 << SEGMENT_BITS

/** Children that a parent has before any are written here: fewer are quicker in a map, and read more often than not. */
const WIDE = 1024
/** Characters of a name. A node with a longer one stays an object. */
const LONGEST_NAME = 128
/** Bytes of data. A node with more stays an object: it would waste the end of a page, and be copied whenever it is read. */
const LONGEST_DATA = 1024
/** Nodes that are gone through for one: whoever chooses names can make more of them meet, and those stay in the map. */
const MOST_IN_BUCKET = 32
/** Words that such nodes of one parent take: 8 GiB. What comes then stays an object. */
const MOST_WORDS = 0x7fffffff - PAGE

// --- adding

/** The children with one more, just made, that they do not have. Undefined: it is none of these. */
export const withLeaf = (children: Children<Node>, name: string, node: Node): Children<Node> | undefined => {
  const { changed, size } = children
  if (size < WIDE || Childrens.isMostlyGone(children) || !isPlain(name, node)) return undefined
  const packed = children.packed?.nodes.growing === undefined ? over(children.packed, node.acl) : children.packed
  // Of that name there may have been one, that was taken away.
  const isFree = Childrens.isApart(children) || SortedMaps.get(changed, name) === undefined
  const added = isFree ? packed.nodes.growing?.append(packed, name, node) : undefined
  return added && { size: size + 1, changed, packed: added }
}

/** As `created` makes it, and short. */
const isPlain = (name: string, { children, data, stat }: Node): boolean =>
  children.size === 0 &&
  name.length <= LONGEST_NAME &&
  (data === null || data.length <= LONGEST_DATA) &&
  stat.ephemeralOwner === 0n &&
  isNew(stat) &&
  isAscii(name)

const isNew = ({ aversion, ctimeMs, cversion, czxid, mtimeMs, mzxid, pzxid, version }: PersistedStat): boolean =>
  mzxid === czxid && pzxid === czxid && mtimeMs === ctimeMs && version === 0 && cversion === 0 && aversion === 0

const isAscii = (name: string): boolean => {
  for (let index = 0; index < name.length; index++) if (name.charCodeAt(index) >= 0x80) return false
  return true
}

/** With none of its own yet. */
const over = (older: PackedChildren<Node> | undefined, acl: readonly Acl[]): PackedChildren<Node> => {
  const buckets = [new Int32Array(SEGMENT)]
  const leaves: Leaves = { older, acl, pages: [], end: 1, last: 0, count: 0, buckets, bucketCount: SEGMENT }
  return { nodes: sourceOf(leaves), parent: 0, first: 0, size: older === undefined ? 0 : older.size }
}

/** The number of the new node; undefined when it has no place here. */
const add = (leaves: Leaves, name: string, { data, digest, stat }: Node): number | undefined => {
  const hash = hashName(name)
  if (leaves.end > MOST_WORDS || sizeOfBucket(leaves, hash) >= MOST_IN_BUCKET) return undefined
  const length = data === null ? 0 : data.length
  const number = placeFor(leaves, HEAD + Math.ceil((name.length + length) / BYTES_PER_WORD))
  const { bytes, words } = pageOf(leaves, number)
  const at = number & (PAGE - 1)
  words[at + PREVIOUS] = leaves.last
  words[at + HASH] = hash
  words[at + EPOCH] = stat.czxid.epoch
  words[at + COUNTER] = stat.czxid.counter
  writeLong(words, at + TIME, stat.ctimeMs)
  words[at + DIGEST] = digest
  words[at + NAME_LENGTH] = name.length
  words[at + DATA_LENGTH] = data === null ? -1 : length
  const start = (at + HEAD) * BYTES_PER_WORD
  for (let index = 0; index < name.length; index++) bytes[start + index] = name.charCodeAt(index)
  if (data !== null) bytes.set(data, start + name.length)
  leaves.last = number
  leaves.count += 1
  enter(leaves, number, hash)
  if (leaves.count > leaves.bucketCount) split(leaves)
  return number
}

/** So many words, in one page. */
const placeFor = (leaves: Leaves, size: number): number => {
  const isFull = (leaves.end & (PAGE - 1)) + size > PAGE
  const number = isFull ? leaves.pages.length << PAGE_BITS : leaves.end
  if (number >>> PAGE_BITS === leaves.pages.length) leaves.pages.push(makePage(PAGE))
  leaves.end = number + size
  return number
}

// --- buckets: one more for each node, by linear hashing, so that there is never a moment in which all are ordered anew

const bucketOf = ({ bucketCount }: Leaves, hash: number): number => {
  const half = highestBit(bucketCount)
  const bucket = hash & (2 * half - 1)
  return bucket < bucketCount ? bucket : bucket - half
}

const highestBit = (value: number): number => 1 << (31 - Math.clz32(value))

const headOf = ({ buckets }: Leaves, bucket: number): number =>
  buckets[bucket >>> SEGMENT_BITS]?.[bucket & (SEGMENT - 1)] ?? 0

const setHead = ({ buckets }: Leaves, bucket: number, number: number): void => {
  const segment = buckets[bucket >>> SEGMENT_BITS]
  if (segment !== undefined) segment[bucket & (SEGMENT - 1)] = number
}

const enter = (leaves: Leaves, number: number, hash: number): void => {
  const bucket = bucketOf(leaves, hash)
  pageOf(leaves, number).words[(number & (PAGE - 1)) + NEXT] = headOf(leaves, bucket)
  setHead(leaves, bucket, number)
}

/** Half of the nodes of one bucket get a new one. */
const split = (leaves: Leaves): void => {
  const added = leaves.bucketCount
  const parted = added - highestBit(added)
  if ((added & (SEGMENT - 1)) === 0) leaves.buckets.push(new Int32Array(SEGMENT))
  leaves.bucketCount += 1
  let number = headOf(leaves, parted)
  setHead(leaves, parted, 0)
  while (number !== 0) {
    const next = wordOf(leaves, number, NEXT)
    enter(leaves, number, wordOf(leaves, number, HASH))
    number = next
  }
}

const sizeOfBucket = (leaves: Leaves, hash: number): number => {
  let size = 0
  for (let number = headOf(leaves, bucketOf(leaves, hash)); number !== 0; number = wordOf(leaves, number, NEXT))
    size += 1
  return size
}

// --- looking

const sourceOf = (leaves: Leaves): PackedSource<Node> => {
  const { acl, older } = leaves
  const source: PackedSource<Node> = {
    growing: {
      acl,
      held: () => leaves.count + (older?.size ?? 0),
      append: ({ first, parent, size }, name, node) => {
        if (first !== leaves.last || node.acl !== acl) return undefined
        const added = add(leaves, name, node)
        return added === undefined ? undefined : { nodes: source, parent, first: added, size: size + 1 }
      },
    },
    find: ({ first }, path, start) => {
      const number = numberOf(leaves, start === 0 ? path : path.slice(start))
      // What lasts must not keep the page: so the data are a copy.
      return number === 0 || number > first ? older?.nodes.find(older, path, start) : nodeAt(leaves, number, true)
    },
    cursor: ({ first }) =>
      backFrom(leaves, first, (number) => pairOf(leaves, number, false), older?.nodes.cursor(older)),
    names: ({ first }) => backFrom(leaves, first, (number) => nameOf(leaves, number), older?.nodes.names(older)),
    divide: ({ first, parent, size }) => {
      const previous = wordOf(leaves, first, PREVIOUS)
      const others = previous === 0 ? older : { nodes: source, parent, first: previous, size: size - 1 }
      return [pairOf(leaves, first, true), others]
    },
  }
  return source
}

/** 0: there is none. */
const numberOf = (leaves: Leaves, name: string): number => {
  const hash = hashName(name)
  let number = headOf(leaves, bucketOf(leaves, hash))
  while (number !== 0 && !(wordOf(leaves, number, HASH) === hash && isNamed(leaves, number, name)))
    number = wordOf(leaves, number, NEXT)
  return number
}

const backFrom = <A>(
  leaves: Leaves,
  first: number,
  make: (number: number) => A,
  others: Cursor<A> | undefined,
): Cursor<A> => {
  let next = first
  return () => {
    if (next === 0) return others?.()
    const number = next
    next = wordOf(leaves, number, PREVIOUS)
    return make(number)
  }
}

const pairOf = (leaves: Leaves, number: number, isCopy: boolean): Pair<string, Node> => ({
  key: nameOf(leaves, number),
  value: nodeAt(leaves, number, isCopy),
})

const nodeAt = (leaves: Leaves, number: number, isCopy: boolean): Node => {
  const { bytes, words } = pageOf(leaves, number)
  const at = number & (PAGE - 1)
  const length = wordAt(words, at + DATA_LENGTH)
  const start = (at + HEAD) * BYTES_PER_WORD + wordAt(words, at + NAME_LENGTH)
  const zxid = { epoch: wordAt(words, at + EPOCH), counter: wordAt(words, at + COUNTER) >>> 0 }
  return {
    data: length < 0 ? null : isCopy ? bytes.slice(start, start + length) : new Uint8Array(bytes.buffer, start, length),
    acl: leaves.acl,
    stat: created(zxid, longAt(words, at + TIME), 0n),
    children: Childrens.none(),
    below: 0,
    dataBelow: 0,
    digest: wordAt(words, at + DIGEST),
  }
}

// --- parts

const pageOf = ({ pages }: Leaves, number: number): Page => pages[number >>> PAGE_BITS] ?? NO_PAGE

const wordOf = (leaves: Leaves, number: number, field: number): number =>
  wordAt(pageOf(leaves, number).words, (number & (PAGE - 1)) + field)

const isNamed = (leaves: Leaves, number: number, name: string): boolean => {
  const { bytes, words } = pageOf(leaves, number)
  const at = number & (PAGE - 1)
  if (wordAt(words, at + NAME_LENGTH) !== name.length) return false
  const start = (at + HEAD) * BYTES_PER_WORD
  for (let index = 0; index < name.length; index++) if (bytes[start + index] !== name.charCodeAt(index)) return false
  return true
}

/** One array for each length, filled anew for each name: the quickest way to a string. */
const units: readonly number[][] = Array.from({ length: LONGEST_NAME + 1 }, (_, length) =>
  new Array<number>(length).fill(0),
)

const nameOf = (leaves: Leaves, number: number): string => {
  const { bytes, words } = pageOf(leaves, number)
  const at = number & (PAGE - 1)
  const codes = units[wordAt(words, at + NAME_LENGTH)] ?? []
  const start = (at + HEAD) * BYTES_PER_WORD
  for (let index = 0; index < codes.length; index++) codes[index] = bytes[start + index] ?? 0
  return String.fromCharCode.apply(null, codes)
}
