/** The nodes of a cache. Invariant: the parent of each node, except that of the root, is in the view too. */
import { nameOf, watchedParentOf } from '../../../service/path.js'
import { TextMap, TextSet } from '../../../collections/text-map.js'
import type { CachedNode } from '../client.js'
import type { Stat } from '../stat.js'

interface Entry {
  node: CachedNode
  /** The version of the ACL that has let the client read the node. */
  aversion: number
  /** The paths of the children. Most nodes are leaves, so the first child creates the set. */
  children: TextSet | undefined
}

/** Receives a path whose node the view has just added, replaced or removed, and the node that it had before. */
export type ViewListener = (path: string, previous: CachedNode | undefined) => void

export class View {
  readonly listeners = new Set<ViewListener>()
  /** A parent precedes its children. */
  private readonly entries = new TextMap<Entry>()

  constructor(readonly root: string) {}

  get size(): number {
    return this.entries.size
  }

  get(path: string): CachedNode | undefined {
    return this.entries.get(path)?.node
  }

  paths(): string[] {
    return this.entries.keys()
  }

  nodes(): readonly [string, CachedNode][] {
    return this.entries.entries().map(([path, { node }]) => [path, node])
  }

  namesBelow(path: string): string[] {
    return this.entries.get(path)?.children?.keys().map(nameOf) ?? []
  }

  /** Returns whether a stat shows that the view's node has kept its data and its ACL. */
  isUnchanged(path: string, { mzxid, aversion }: Pick<Stat, 'mzxid' | 'aversion'>): boolean {
    const entry = this.entries.get(path)
    return entry?.node.stat.mzxid === mzxid && entry.aversion === aversion
  }

  /** Adds or replaces a node. Ignores a node whose parent is missing, because adding that parent lists its children. */
  put(path: string, node: CachedNode, aversion: number): 'added' | 'known' | 'ignored' {
    const entry = this.entries.get(path)
    if (entry !== undefined) {
      const previous = entry.node
      entry.aversion = aversion
      if (isSame(previous, node)) return 'known'
      entry.node = node
      this.report(path, previous)
      return 'known'
    }
    if (path !== this.root) {
      const parent = this.entries.get(watchedParentOf(path))
      if (parent === undefined) return 'ignored'
      parent.children = (parent.children ?? new TextSet()).add(path)
    }
    this.entries.set(path, { node, aversion, children: undefined })
    this.report(path, undefined)
    return 'added'
  }

  /** Removes a node and its descendants. It does not recurse, because a tree can be deeper than the stack. */
  remove(path: string): void {
    this.entries.get(watchedParentOf(path))?.children?.delete(path)
    const subtree = [path]
    for (const each of subtree) for (const child of this.entries.get(each)?.children?.keys() ?? []) subtree.push(child)
    for (const each of subtree.reverse()) {
      const previous = this.get(each)
      if (this.entries.delete(each)) this.report(each, previous)
    }
  }

  private report(path: string, previous: CachedNode | undefined): void {
    for (const listener of this.listeners) listener(path, previous)
  }
}

/**
 * Compares the mzxid, because the version starts again when a node is deleted and created. Compares the data too,
 * because a server changes the usage of a quota without a transaction.
 */
const isSame = (one: CachedNode, other: CachedNode): boolean =>
  one.stat.mzxid === other.stat.mzxid &&
  one.data.length === other.data.length &&
  one.data.every((byte, index) => byte === other.data[index])
