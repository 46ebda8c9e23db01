/** The parts of a snapshot, in the order in which they are written: sessions, then nodes, parents before children. */
import * as E from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import { shared } from './access/authorization.js'
import { withEphemeral } from './database.js'
import * as Childrens from './children.js'
import * as SortedMaps from './sorted-map.js'
import * as Packed from './packed-nodes.js'
import { nameOf, parentOf } from './path.js'
import { vanishesWith } from './stat.js'
import { ownerIn, STAT_WORDS, statAt, writeStat } from './stat-words.js'
import * as Trees from './tree.js'
import type { Either } from 'fp-ts/lib/Either.js'
import type { Zxid } from '../core/zxid.js'
import type { Acl } from './acl.js'
import type { Database } from './database.js'
import type { PackedNodes } from './packed-nodes.js'
import type { SessionId } from './session.js'
import type { PersistedStat } from './stat.js'
import type { StatWords } from './stat-words.js'

export type SnapshotItem =
  | { readonly kind: 'session'; readonly id: SessionId; readonly timeoutMs: number }
  | {
      readonly kind: 'node'
      /** The root is the empty string. */
      readonly path: string
      /** From a decoder, a view of its input: whoever keeps it copies it. */
      readonly data: Uint8Array | null
      /** Empty: the node has no list (as Java stores aclId −1 for world:anyone ALL, that list is written out here). */
      readonly acl: readonly Acl[]
      readonly stat: PersistedStat
    }

type SessionItem = Extract<SnapshotItem, { readonly kind: 'session' }>

/** What stands before the nodes follows from less than the items: from all sessions, and from each access list once at least. */
export type SnapshotHead = SessionItem | ({ readonly kind: 'accessList' } & Trees.FoundList)

/** What stands in a snapshot of a node, beside its path. */
export type SnapshotNode = Pick<Extract<SnapshotItem, { readonly kind: 'node' }>, 'data' | 'acl' | 'stat'>

/** What a snapshot is written from: its items, as often as one likes. */
export interface SnapshotItems extends Iterable<SnapshotItem> {
  /** Without them the items are gone through once more. They may name lists that no node has any more. */
  readonly heads?: Iterable<SnapshotHead>
  /** The nodes among them, once more, with less made for each: a snapshot is written in half the time. */
  readonly nodes?: () => Trees.NodeCursor<SnapshotNode>
}

/**
 * How a decoder hands the items of a snapshot on, without knowing what they become: a left fold. A builder belongs to one
 * snapshot and may be changed in place. Written as methods, so that a fold with any builder is a `SnapshotFold<D>`: decoders
 * only give back what `start` and `add` gave.
 */
export interface SnapshotFold<D, Builder = unknown> {
  start(): Builder
  add(builder: Builder, item: SnapshotItem): Builder
  /** As `add`, for who needs no objects for a node: there may be millions. Data and stat are the decoder's: whoever keeps them copies. */
  addNode?(builder: Builder, path: string, data: Uint8Array | null, acl: readonly Acl[], stat: StatWords): Builder
  /** Left: why the items are no database; the path of a node whose parent is missing. `zxid`: the last one included. */
  finish(builder: Builder, zxid: Zxid): Either<string, D>
}

// --- writing

/** Sessions, then nodes in pre-order from the root, lazily and as often as one likes: a snapshot of any size costs no list. */
export const itemsOf = (database: Database): SnapshotItems => ({
  [Symbol.iterator]: () => walk(database),
  heads: { [Symbol.iterator]: () => headsOf(database) },
  nodes: () => Trees.nodeCursor('', database.tree.root),
})

function* sessionsOf({ sessions }: Database): Generator<SessionItem, void> {
  for (const [id, timeoutMs] of SortedMaps.entries(sessions)) yield { kind: 'session', id, timeoutMs }
}

function* headsOf(database: Database): Generator<SnapshotHead, void> {
  yield* sessionsOf(database)
  for (const { acl, nodes } of Trees.accessLists(database.tree)) yield { kind: 'accessList', acl, nodes }
}

function* walk(database: Database): Generator<SnapshotItem, void> {
  yield* sessionsOf(database)
  for (const [path, { data, acl, stat }] of Trees.subtree('', database.tree.root))
    yield { kind: 'node', path, data, acl, stat }
}

// --- reading

type NodeItem = Extract<SnapshotItem, { readonly kind: 'node' }>

/** Where a node has been put. */
interface Placed {
  readonly path: string
  readonly number: number
}

/** A database in the making. Nobody else sees it before `finish`, and it is not used after. */
export interface DatabaseBuilder {
  readonly nodes: PackedNodes
  /** Nodes that could not be packed, and what stands under them. */
  readonly others: NodeItem[]
  /** The node added last and its parent: in pre-order the next one mostly hangs on one of them. */
  last: Placed | undefined
  lastParent: Placed | undefined
  sessions: Database['sessions']
  ephemerals: Database['ephemerals']
  /** The first path that did not fit. */
  fault: string | undefined
}

/** Total: a wrong snapshot gives a path whose parent is missing, or that stands there twice. */
export const databaseFold: Required<SnapshotFold<Database, DatabaseBuilder>> = {
  start: () => ({
    nodes: Packed.start(),
    others: [],
    last: undefined,
    lastParent: undefined,
    sessions: SortedMaps.empty(),
    ephemerals: SortedMaps.empty(),
    fault: undefined,
  }),
  add: (builder, item) => {
    if (builder.fault !== undefined) return builder
    if (item.kind === 'session') builder.sessions = SortedMaps.set(builder.sessions, item.id, item.timeoutMs)
    else databaseFold.addNode(builder, item.path, item.data, item.acl, writeStat(words, item.stat))
    return builder
  },
  addNode: (builder, path, data, acl, stat) => {
    if (builder.fault === undefined && !place(builder, path, data, acl, stat)) builder.fault = path
    return builder
  },
  finish: ({ nodes, others, sessions, ephemerals, fault }, zxid) => {
    if (fault !== undefined || nodes.count === 0) return E.left(fault ?? '')
    return pipe(
      withOthers(Packed.toTree(nodes), others),
      E.map((tree) => ({ lastProcessed: zxid, tree, sessions, ephemerals })),
    )
  },
}

/** Filled anew for each item. */
const words: StatWords = new Int32Array(STAT_WORDS)

/** False when the node has no place. */
const place = (
  builder: DatabaseBuilder,
  path: string,
  data: Uint8Array | null,
  acl: readonly Acl[],
  stat: StatWords,
): boolean => {
  const { nodes, others } = builder
  const slash = path.lastIndexOf('/')
  const name = path.slice(slash + 1)
  const isRoot = path === ''
  if (isRoot ? nodes.count > 0 : slash < 0 || name === '') return false
  const parent = isRoot ? { path, number: Packed.ROOT } : parentAt(builder, path, slash)
  if (parent === undefined && others.length === 0) return false
  const number = parent && Packed.add(nodes, parent.number, name, path, data, shared(acl), stat)
  if (number === 'taken') return false
  if (typeof number !== 'number')
    others.push({ kind: 'node', path, data: data && new Uint8Array(data), acl, stat: statAt(stat, 0) })
  else {
    builder.lastParent = parent
    builder.last = { path, number }
  }
  const taker = vanishesWith(ownerIn(stat, 0))
  if (taker !== undefined) builder.ephemerals = withEphemeral(builder.ephemerals, taker, path)
  return true
}

/** The parent of the path, which ends before the slash. */
const parentAt = ({ last, lastParent, nodes }: DatabaseBuilder, path: string, slash: number): Placed | undefined => {
  if (lastParent?.path.length === slash && path.startsWith(lastParent.path)) return lastParent
  if (last?.path.length === slash && path.startsWith(last.path)) return last
  const parentPath = path.slice(0, slash)
  const number = Packed.numberOf(nodes, parentPath)
  return number === undefined ? undefined : { path: parentPath, number }
}

/** As if they had been created one by one. */
const withOthers = (packed: Trees.Tree, others: readonly NodeItem[]): Either<string, Trees.Tree> => {
  let tree = Trees.transient(packed)
  for (const { path, data, acl, stat } of others) {
    const name = nameOf(path)
    const parent = Trees.trailTo(tree, parentOf(path) ?? '')
    if (parent === undefined || Childrens.has(parent.target.children, name)) return E.left(path)
    const child = Trees.node(path, data, shared(acl), stat, Childrens.none())
    tree = Trees.addChild(tree, parent, parent.target.stat, name, path, child)
  }
  return E.right(Trees.persistent(tree))
}
