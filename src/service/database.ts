/**
 * The replicated state: tree, sessions, and the zxid up to which they include every transaction.
 */
import * as Zxids from '../core/zxid.js'
import { OPEN, READ_ONLY } from './acl.js'
import * as Childrens from './children.js'
import * as SortedMaps from './sorted-map.js'
import { CONFIGURATION_PATH } from './path.js'
import { utf8Length } from './utf8.js'
import { modified, REAPER, ZERO_STAT } from './stat.js'
import * as Trees from './tree.js'
import type { Zxid } from '../core/zxid.js'
import type { Acl } from './acl.js'
import type { SortedMap } from './sorted-map.js'
import type { SessionId } from './session.js'
import type { PersistedStat } from './stat.js'
import type { Tree } from './tree.js'

/** What the table of ephemerals knows of one session, or of the reaper. Never empty. */
export interface Ephemerals {
  readonly paths: SortedMap<string, true>
  /** Bytes of the paths in the session's closeSession record: each with its length. Follows from the paths. */
  readonly bytes: number
}

export interface Database {
  readonly lastProcessed: Zxid
  readonly tree: Tree
  /** Session → negotiated timeout, ms. */
  readonly sessions: SortedMap<SessionId, number>
  /** Nodes that vanish by themselves: session → its ephemeral nodes, REAPER → containers and nodes with a time to live. */
  readonly ephemerals: SortedMap<SessionId, Ephemerals>
}

// --- constructors

const NO_DATA = new Uint8Array(0)

const withBirthNode = (tree: Tree, path: string, name: string, acl: readonly Acl[], stat: PersistedStat): Tree => {
  const parent = Trees.trailTo(tree, path.slice(0, path.length - name.length - 1))
  return parent === undefined
    ? tree
    : Trees.addChild(
        tree,
        parent,
        parent.target.stat,
        name,
        path,
        Trees.node(path, NO_DATA, acl, stat, Childrens.none()),
      )
}

const CONFIG_STAT: PersistedStat = { ...ZERO_STAT, aversion: -1 }

const withConfigNode = (tree: Tree): Tree => withBirthNode(tree, CONFIGURATION_PATH, 'config', READ_ONLY, CONFIG_STAT)

/** Before the first transaction: the root and ZooKeeper's own nodes. */
export const empty: Database = {
  lastProcessed: Zxids.ZERO,
  tree: withConfigNode(
    withBirthNode(
      withBirthNode(Trees.ofRoot(NO_DATA, OPEN, ZERO_STAT), '/zookeeper', 'zookeeper', OPEN, ZERO_STAT),
      '/zookeeper/quota',
      'quota',
      OPEN,
      ZERO_STAT,
    ),
  ),
  sessions: SortedMaps.empty(),
  ephemerals: SortedMaps.empty(),
}

// --- operations

/** Digest of the whole tree (SM-5): signed 64 bits. Sessions and access lists are not in it. */
export const digestOf = (database: Database): bigint => Trees.digestOf(database.tree)

/** With the root. */
export const nodeCount = (database: Database): number => database.tree.nodeCount

/** Sessions that exist, in no order. */
export const sessionsOf = (database: Database): Iterable<readonly [id: SessionId, timeoutMs: number]> =>
  SortedMaps.entries(database.sessions)

/** What the session owns. Of the reaper's number nothing: whoever opened a session of that number would close all containers. */
const ownedBy = ({ ephemerals }: Database, id: SessionId): Ephemerals | undefined =>
  id === REAPER ? undefined : SortedMaps.get(ephemerals, id)

/** Paths of the nodes that vanish with the session, in no order. */
export const ephemeralsOf = (database: Database, id: SessionId): readonly string[] => {
  const owned = ownedBy(database, id)
  return owned === undefined ? [] : SortedMaps.keys(owned.paths)
}

/** As many of them as there are, up to `most`. */
export const someEphemeralsOf = (database: Database, id: SessionId, most: number): readonly string[] => {
  const paths: string[] = []
  const next = SortedMaps.cursor(ownedBy(database, id)?.paths ?? SortedMaps.empty<string, true>())
  for (let pair = next(); pair !== undefined && paths.length < most; pair = next()) paths.push(pair.key)
  return paths
}

export const ephemeralCountOf = (database: Database, id: SessionId): number => ownedBy(database, id)?.paths.size ?? 0

/** Containers and nodes with a time to live. */
export const reapableOf = (database: Database): Ephemerals['paths'] =>
  SortedMaps.get(database.ephemerals, REAPER)?.paths ?? SortedMaps.empty()

/** What their paths take up in the record that will close the session. */
export const ephemeralBytesOf = (database: Database, id: SessionId): number => ownedBy(database, id)?.bytes ?? 0

/** Of one path in a list of paths: a length of four bytes, and its text. */
export const pathBytes = (path: string): number => 4 + utf8Length(path)

/** The same state, known to include everything up to that zxid (a snapshot received, the start of an epoch). */
export const withLastProcessed = (database: Database, zxid: Zxid): Database => ({
  lastProcessed: zxid,
  tree: database.tree,
  sessions: database.sessions,
  ephemerals: database.ephemerals,
})

/**
 * The configuration text written where clients look for it. A local act of every server, no transaction: the node is
 * in no digest, and its mtime differs between servers. (A reconfiguration writes the same node by a transaction, which
 * leaves the digest as it is.)
 */
export const withConfigurationText = (database: Database, text: string, version: Zxid, timeMs = 0): Database => {
  const tree =
    Trees.find(database.tree, CONFIGURATION_PATH) === undefined ? withConfigNode(database.tree) : database.tree
  const trail = Trees.trailTo(tree, CONFIGURATION_PATH)
  if (trail === undefined) return database
  const stat = modified(trail.target.stat, version, timeMs, -1)
  return {
    ...database,
    tree: Trees.update(tree, trail, CONFIGURATION_PATH, new TextEncoder().encode(text), trail.target.acl, stat),
  }
}

/** For the operations of one transaction, each on what the one before it left (tree.ts). */
export const transient = ({ lastProcessed, tree, sessions, ephemerals }: Database): Database => ({
  lastProcessed,
  tree: Trees.transient(tree),
  sessions,
  ephemerals,
})

type Table = Database['ephemerals']

export const withEphemeral = (table: Table, owner: SessionId, path: string): Table => {
  const { paths, bytes } = SortedMaps.get(table, owner) ?? NONE
  if (SortedMaps.has(paths, path)) return table
  const more = { paths: SortedMaps.set(paths, path, true), bytes: bytes + pathBytes(path) }
  return SortedMaps.set(table, owner, more)
}

const NONE: Ephemerals = { paths: SortedMaps.empty(), bytes: 0 }

export const withoutEphemeral = (table: Table, owner: SessionId, path: string): Table => {
  const owned = SortedMaps.get(table, owner)
  if (owned === undefined || !SortedMaps.has(owned.paths, path)) return table
  const paths = SortedMaps.remove(owned.paths, path)
  return paths.size === 0
    ? SortedMaps.remove(table, owner)
    : SortedMaps.set(table, owner, { paths, bytes: owned.bytes - pathBytes(path) })
}
