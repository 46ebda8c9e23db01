/** The state of the sequential model: a map from path to node, whose changes can be undone. */
import { ZERO } from '../../src/core/zxid.js'
import type { Acl } from '../../src/service/acl.js'
import type { SessionId } from '../../src/service/session.js'
import { TextMap, TextSet } from '../../src/collections/text-map.js'
import type { NodeStat } from './result.js'
import { showAcl } from './result.js'

export interface Node extends Omit<NodeStat, 'cversion' | 'dataLength' | 'childCount'> {
  readonly data: Uint8Array | null
  readonly acl: readonly Acl[]
  /** The number of children ever created, which is also the next sequence number. */
  readonly created: number
  /** True for container and TTL nodes, which servers delete automatically. */
  readonly isReapable: boolean
}

/** A number of nodes, and the total size of their data. */
export interface Usage {
  readonly count: number
  readonly bytes: number
}

/** The nodes by path, with indexes and totals by parent and by owning session. */
export interface Tree {
  readonly paths: () => readonly string[]
  readonly get: (path: string) => Node | undefined
  /** Stores a node, or deletes it if `node` is undefined. */
  readonly set: (path: string, node: Node | undefined) => void
  /** Returns the names of the node's children. */
  readonly childrenOf: (path: string) => Pick<TextSet, 'size' | 'keys'>
  /** Returns the usage of the node and all its descendants. */
  readonly usageOf: (path: string) => Usage
  readonly ownedBy: (session: SessionId) => readonly string[]
  /** Returns the sum of `pathBytes` over the session's ephemeral nodes. */
  readonly ownedBytes: (session: SessionId) => number
  /** Returns a 64-bit hash of all nodes. Its cost depends only on the nodes that changed since the previous call. */
  readonly digest: () => string
  readonly log: UndoLog
}

/** The inverse of every change so far, oldest first. */
export type UndoLog = (() => void)[]

/** Reverts changes until the log has the given length. */
export const undo = (log: UndoLog, length: number): void => {
  while (log.length > length) log.pop()?.()
}

/** The `ephemeralOwner` of a node that is not ephemeral. */
export const NO_OWNER = 0n

/** The nodes that exist from the start and cannot be deleted. */
const SYSTEM_PATHS = new Set(['/', '/zookeeper', '/zookeeper/config', '/zookeeper/quota'])

const OPEN: readonly Acl[] = [{ permissions: 31, id: { scheme: 'world', id: 'anyone' } }]

const READ_ONLY: readonly Acl[] = [{ permissions: 1, id: { scheme: 'world', id: 'anyone' } }]

/** A node without data, whose versions and counters are all 0. */
export const BLANK: Node = {
  data: new Uint8Array(0),
  acl: OPEN,
  version: 0,
  aversion: 0,
  created: 0,
  czxid: ZERO,
  mzxid: ZERO,
  pzxid: ZERO,
  ephemeralOwner: NO_OWNER,
  isReapable: false,
}

const NONE = new TextSet()

const NO_USAGE: Usage = { count: 0, bytes: 0 }

/** What the tree stores for one path. The sums let an operation avoid a visit to the whole subtree. */
interface Slot {
  readonly path: string
  /** Only the root has no parent. */
  readonly parent: Slot | undefined
  /** The slot stays after its node is deleted. */
  node: Node | undefined
  children: TextSet | undefined
  usage: Usage
}

/** The ephemeral nodes of one session, and the sum of their `pathBytes`. */
interface Owned {
  readonly paths: TextSet
  bytes: number
}

/** Creates a tree that contains only the root and the `/zookeeper` subtree. */
export const makeTree = (): Tree => {
  const log: UndoLog = []
  const slots = new TextMap<Slot>()
  const owned = new Map<SessionId, Owned>()
  const changed = new Set<Slot>()
  const addSlot = (path: string): Slot => {
    const parent = path === '/' ? undefined : slotAt(parentOf(path))
    const slot = { path, parent, node: undefined, children: undefined, usage: NO_USAGE }
    slots.set(path, slot)
    return slot
  }
  const slotAt = (path: string): Slot => slots.get(path) ?? addSlot(path)
  /** Stores or deletes a node and updates the indexes and sums, without logging an undo function. */
  const change = (slot: Slot, node: Node | undefined): void => {
    changed.add(slot)
    updateOwners(owned, slot, node)
    updateAncestors(slot, node)
    slot.node = node
  }
  for (const path of SYSTEM_PATHS)
    change(slotAt(path), path === '/zookeeper/config' ? { ...BLANK, acl: READ_ONLY } : BLANK)
  return {
    paths: () => slots.entries().flatMap(([path, { node }]) => (node === undefined ? [] : path)),
    get: (path) => slots.get(path)?.node,
    set: (path, node) => {
      const slot = slotAt(path)
      const before = slot.node
      log.push(() => change(slot, before))
      change(slot, node)
    },
    childrenOf: (path) => slots.get(path)?.children ?? NONE,
    usageOf: (path) => slots.get(path)?.usage ?? NO_USAGE,
    ownedBy: (session) => owned.get(session)?.paths.keys() ?? [],
    ownedBytes: (session) => owned.get(session)?.bytes ?? 0,
    digest: makeDigest(changed),
    log,
  }
}

/** Takes the slot's path from the owner of its present node, and gives it to the owner of `after`. */
const updateOwners = (owned: Map<SessionId, Owned>, { node: before, path }: Slot, after: Node | undefined): void => {
  const former = before && owned.get(before.ephemeralOwner)
  if (former?.paths.delete(path) === true) former.bytes -= pathBytes(path)
  if (after === undefined || after.ephemeralOwner === NO_OWNER) return
  const { paths, bytes } = owned.get(after.ephemeralOwner) ?? { paths: new TextSet(), bytes: 0 }
  owned.set(after.ephemeralOwner, { paths: paths.add(path), bytes: bytes + pathBytes(path) })
}

/** Updates the parent's children, and the usage of the slot and its ancestors, for a change to the node `after`. */
const updateAncestors = (slot: Slot, after: Node | undefined): void => {
  const { node: before, parent, path } = slot
  const addedNodes = Number(after !== undefined) - Number(before !== undefined)
  const addedBytes = lengthOf(after?.data) - lengthOf(before?.data)
  if (parent !== undefined && addedNodes > 0) (parent.children ??= new TextSet()).add(nameOf(path))
  if (addedNodes < 0) parent?.children?.delete(nameOf(path))
  if (addedNodes === 0 && addedBytes === 0) return
  for (let at: Slot | undefined = slot; at !== undefined; at = at.parent)
    at.usage = { count: at.usage.count + addedNodes, bytes: at.usage.bytes + addedBytes }
}

/** Returns a function that gives the exclusive or of the hashes of all nodes. It empties `changed`. */
const makeDigest = (changed: Set<Slot>): (() => string) => {
  const hashes = new Map<Slot, bigint>()
  let digest = 0n
  return () => {
    for (const slot of changed) {
      const hash = slot.node === undefined ? 0n : hashOf(showNode(slot.path, slot.node))
      digest ^= (hashes.get(slot) ?? 0n) ^ hash
      hashes.set(slot, hash)
    }
    changed.clear()
    return digest.toString(36)
  }
}

/** Returns a 64-bit hash. Each half multiplies by its own odd constant and folds its high bits into its low bits. */
export const hashOf = (text: string): bigint => {
  let [high, low] = [1, 2]
  for (let index = 0; index < text.length; index += 1) {
    high = Math.imul(high ^ text.charCodeAt(index), 0x21f0aaad)
    high ^= high >>> 15
    low = Math.imul(low ^ high, 0x735a2d97)
    low ^= low >>> 15
  }
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0)
}

/** Returns the metadata of a node as clients see it. */
export const statOf = (tree: Tree, path: string, node: Node): NodeStat => {
  const childCount = tree.childrenOf(path).size
  const { czxid, mzxid, pzxid, version, aversion, ephemeralOwner } = node
  // The cversion counts child creations plus deletions, and deletions = creations − current children.
  const cversion = 2 * node.created - childCount
  const dataLength = lengthOf(node.data)
  return { czxid, mzxid, pzxid, version, cversion, aversion, ephemeralOwner, dataLength, childCount }
}

export const lengthOf = (data: Uint8Array | null | undefined): number => data?.length ?? 0

const showNode = (path: string, node: Node): string => {
  const zxids = [node.czxid, node.mzxid, node.pzxid].map((zxid) => `${zxid.epoch}:${zxid.counter}`).join()
  const acl = node.acl.map(showAcl).join()
  const counters = `${node.aversion} ${node.version} ${node.created}`
  return `${path} ${node.data?.join() ?? 'null'} ${acl} ${node.isReapable} ${counters} ${node.ephemeralOwner} ${zxids}`
}

// --- paths

/** Returns the path of the parent. The root is its own parent. */
export const parentOf = (path: string): string => path.slice(0, Math.max(1, path.lastIndexOf('/')))

const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1)

const UTF8 = new TextEncoder()

/** Returns the size of a path in UTF-8, with its 4-byte length prefix. */
export const pathBytes = (path: string): number => 4 + UTF8.encode(path).length

/** Returns whether the path is absolute, and has no empty or relative segment and no forbidden character. */
export const isValid = (path: string): boolean =>
  path === '/' || /^(\/(?!\.{1,2}(\/|$))[^/\u0000-\u001f\u007f-\u009f\ud800-\uf8ff\ufff0-\uffff]+)+$/.test(path)

/** Returns whether a parent path can be derived. The path itself may still be invalid. */
export const hasParent = (path: string): boolean => path.includes('/') && !path.includes('\0')

/** Returns whether a delete accepts the path as its argument. */
export const isDeletable = (path: string): boolean => hasParent(path) && !SYSTEM_PATHS.has(path)
