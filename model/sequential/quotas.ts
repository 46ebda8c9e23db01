/**
 * Quotas in the sequential model. The limits and the usage of a path are stored in nodes below /zookeeper/quota. A
 * write counts only toward the nearest enclosing path that has limits.
 */
import type { Context } from './context.js'
import type { Tree } from './tree.js'
import { lengthOf } from './tree.js'

interface QuotaUsage {
  readonly count: number
  readonly bytes: number
}

const QUOTAS = '/zookeeper/quota'
const limitsOf = (quotaRoot: string): string => `${QUOTAS}${quotaRoot}/zookeeper_limits`
const statsOf = (quotaRoot: string): string => `${QUOTAS}${quotaRoot}/zookeeper_stats`

/** The node that would limit the whole tree. ZooKeeper does not allow it. */
export const ROOT_LIMITS = limitsOf('')

/** Reads one value from text such as `count=1,bytes=2=;byteHardLimit=3`. Returns −1 (no limit) if it is absent. */
const parseField = (data: Uint8Array | null, name: string): number => {
  const pairs = new TextDecoder().decode(data ?? undefined).split(/[,;]/)
  const value = Number(pairs.map((pair) => pair.split('=')).findLast(([key]) => key === name)?.[1] ?? -1)
  return Number.isNaN(value) ? -1 : value
}

/** Returns the nearest path at or above `path` that has quota limits, if any. System nodes have no quota. */
const quotaRootOf = (tree: Tree, path: string): string | undefined => {
  if (path.startsWith('/zookeeper/')) return undefined
  for (let quotaRoot = path; quotaRoot !== ''; quotaRoot = quotaRoot.slice(0, quotaRoot.lastIndexOf('/')))
    if (tree.get(limitsOf(quotaRoot)) !== undefined) return quotaRoot
  return undefined
}

const write = (tree: Tree, path: string, { count, bytes }: QuotaUsage): void => {
  const node = tree.get(path)
  if (node !== undefined) tree.set(path, { ...node, data: new TextEncoder().encode(`count=${count},bytes=${bytes}`) })
}

/** Adds `delta`, which may be negative, to the usage of the quota that covers the path. */
export const addUsage = (tree: Tree, path: string, delta: QuotaUsage): void => {
  const quotaRoot = quotaRootOf(tree, path)
  const stats = quotaRoot === undefined ? undefined : tree.get(statsOf(quotaRoot))?.data
  if (quotaRoot === undefined || stats === undefined) return
  const [counted, bytes] = [parseField(stats, 'count'), parseField(stats, 'bytes')]
  write(tree, statsOf(quotaRoot), { count: counted + delta.count, bytes: bytes + delta.bytes })
}

/** If `path` is a new quota stats node, overwrites its data with the current usage. */
export const initializeUsage = (tree: Tree, path: string): void => {
  const quotaRoot = path.slice(QUOTAS.length, path.lastIndexOf('/'))
  if (path.startsWith(`${QUOTAS}/`) && path === statsOf(quotaRoot)) write(tree, path, volumeOf(tree, quotaRoot))
}

/** Returns the node count and total data size of the subtree at `path`. */
const volumeOf = (tree: Tree, path: string): QuotaUsage => {
  const node = tree.get(path)
  return [...tree.childrenOf(path)]
    .map((name) => volumeOf(tree, `${path}/${name}`))
    .reduce((sum, each) => ({ count: sum.count + each.count, bytes: sum.bytes + each.bytes }), {
      count: node === undefined ? 0 : 1,
      bytes: lengthOf(node?.data),
    })
}

/** Returns whether adding `delta` at the path would exceed an enforced hard limit. */
export const exceedsHardLimit = (tree: Tree, { enforcesQuotas }: Context, path: string, delta: QuotaUsage): boolean => {
  const quotaRoot = enforcesQuotas ? quotaRootOf(tree, path) : undefined
  const stats = quotaRoot === undefined ? undefined : tree.get(statsOf(quotaRoot))?.data
  if (quotaRoot === undefined || stats === undefined) return false
  const limits = tree.get(limitsOf(quotaRoot))?.data ?? null
  const exceeds = (limit: number, now: number, added: number): boolean =>
    // A negative limit means unlimited.
    added !== 0 && limit >= 0 && now + added > limit
  return (
    exceeds(parseField(limits, 'countHardLimit'), parseField(stats, 'count'), delta.count) ||
    exceeds(parseField(limits, 'byteHardLimit'), parseField(stats, 'bytes'), delta.bytes)
  )
}

/** Returns whether the session can own this additional node without exceeding `ephemeralLimitBytes`. */
export const canOwn = (tree: Tree, { session, ephemeralLimitBytes }: Context, path: string): boolean =>
  // Each path counts with its UTF-8 bytes and a 4-byte length prefix.
  [path, ...tree.ownedBy(session)].reduce((sum, each) => sum + 4 + new TextEncoder().encode(each).length, 0) <=
  ephemeralLimitBytes
