/** The tree after each committed transaction. The checks compare everything that an application sees with it. */
import type { CachedStat } from '../../../../src/client/api/index.js'
import * as Zxids from '../../../../src/core/zxid.js'
import { apply } from '../../../../src/service/apply.js'
import * as Databases from '../../../../src/service/database.js'
import type { SessionId } from '../../../../src/service/session.js'
import * as SortedMaps from '../../../../src/collections/sorted-map.js'
import * as Trees from '../../../../src/service/tree.js'
import type { HostHooks, HostStep } from '../../ensemble/observe.js'

/** The number of transactions since the history began. */
export type Instant = number

/** The result of a read at an instant, as text. */
export type Reading = (at: Instant) => string

/** The text of a node that does not exist. */
export const MISSING = 'no node'

/** It begins with an empty tree, so it is complete only for nodes and sessions that are created later. */
export class TreeHistory implements HostHooks {
  /** Called after each transaction, before any client can learn of it. */
  readonly listeners = new Set<() => void>()
  private readonly databases = [Databases.empty]
  private readonly authors: SessionId[] = [0n]

  /** @param chroot the prefix that the applications' paths omit */
  constructor(readonly chroot: string) {}

  get now(): Instant {
    return this.databases.length - 1
  }

  get zxid(): Zxids.Zxid {
    return this.databaseAt(this.now).lastProcessed
  }

  beforeEffects({ core }: HostStep): void {
    for (const effect of core.flatMap(({ effects }) => effects)) {
      const latest = this.databaseAt(this.now)
      if (effect.kind !== 'Deliver' || !Zxids.isAfter(effect.entry.zxid, latest.lastProcessed)) continue
      this.databases.push(apply(latest, effect.entry).database)
      this.authors.push(effect.entry.transaction.sessionId)
      for (const listener of this.listeners) listener()
    }
  }

  isAlive(session: SessionId): boolean {
    return SortedMaps.has(this.databaseAt(this.now).sessions, session)
  }

  /** Returns the session whose transaction has led to the instant. */
  authorOf(at: Instant): SessionId | undefined {
    return this.authors[at]
  }

  node(path: string, at = this.now): Trees.Node | undefined {
    return Trees.find(this.databaseAt(at).tree, this.chroot + path)
  }

  /** Returns the paths of a node and its descendants. A parent precedes its children. */
  subtree(path: string, at = this.now): readonly string[] {
    const top = this.node(path, at)
    return top === undefined ? [] : Array.from(Trees.subtree(path, top), ([each]) => each)
  }

  /** Returns the names of a node's children, in no particular order. */
  children(path: string, at = this.now): readonly string[] {
    const below = this.subtree(path, at).map((each) => each.slice(path.length + 1))
    return below.filter((name) => name !== '' && !name.includes('/'))
  }

  /** Returns a node's stat as clients get it. */
  stat(path: string, at = this.now): StatFields | undefined {
    const node = this.node(path, at)
    if (node === undefined) return undefined
    const stat = Trees.statOf(node)
    return { ...stat, czxid: Zxids.toBigInt(stat.czxid), mzxid: Zxids.toBigInt(stat.mzxid) }
  }

  /** Returns a node's data as text, or undefined if the node is missing. */
  text(path: string, at = this.now): string | undefined {
    const node = this.node(path, at)
    return node && Buffer.from(node.data ?? []).toString()
  }

  /** Returns the reading that `showContent` must agree with. */
  content(path: string): Reading {
    return (at) => {
      const [node, stat] = [this.node(path, at), this.stat(path, at)]
      return showContent(node && stat && { data: node.data ?? new Uint8Array(0), isNull: node.data === null, stat })
    }
  }

  /** Returns the first instant, starting at `from`, that passes the test. */
  find(from: Instant, test: (at: Instant) => boolean): Instant | undefined {
    for (let at = from; at <= this.now; at += 1) if (test(at)) return at
    return undefined
  }

  /** Returns the instants after `from` at which the reading changes. */
  changes(reading: Reading, from: Instant): readonly Instant[] {
    const values = Array.from({ length: this.now - from + 1 }, (_, index) => reading(from + index))
    return values.flatMap((value, index) => (index > 0 && value !== values[index - 1] ? [from + index] : []))
  }

  private databaseAt(at: Instant): Databases.Database {
    return this.databases[at] ?? Databases.empty
  }
}

type StatFields = Pick<CachedStat, 'czxid' | 'mzxid' | 'version' | 'ephemeralOwner' | 'dataLength'>

interface Content {
  readonly data: Uint8Array
  readonly isNull: boolean
  readonly stat: StatFields
}

const showZxid = (zxid: bigint): string => Zxids.show(Zxids.fromBigInt(zxid))

export const showStat = (stat: StatFields | undefined): string =>
  stat === undefined
    ? MISSING
    : `version ${stat.version} (created ${showZxid(stat.czxid)}, changed ${showZxid(stat.mzxid)}, owner ${stat.ephemeralOwner}, length ${stat.dataLength})`

export const showContent = (node: Content | undefined): string =>
  node === undefined
    ? MISSING
    : `${node.isNull ? 'null' : `"${Buffer.from(node.data).toString()}"`} in ${showStat(node.stat)}`
