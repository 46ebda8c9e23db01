/**
 * Quotas limit the number of znodes and data bytes in a subtree. A client sets a quota by writing
 * `/zookeeper/quota<path>/zookeeper_limits`. Each server tracks the usage in the sibling znode `zookeeper_stats`
 * without transactions, so the digest excludes everything under /zookeeper (SM-5).
 *
 * The usage in a fuzzy snapshot from Apache ZooKeeper may be inaccurate. Apache ZooKeeper recounts it at startup.
 */
import { isLocal, nameOf, QUOTA_PATH } from './path.js'
import * as Trees from './tree.js'
import type { Tree } from './tree.js'

/** The names of the two znodes that make up a quota. */
export const LIMITS = 'zookeeper_limits'
export const STATS = 'zookeeper_stats'

/** A quota on the root is not allowed. */
export const LIMITS_OF_ROOT = `${QUOTA_PATH}/${LIMITS}`

/** Quota usage, in data bytes and number of znodes. */
export interface QuotaUsage {
  readonly bytes: number
  readonly count: number
}

type QuotaFields = ReadonlyMap<string, number>

/**
 * Parses quota data such as `count=1,bytes=2`, optionally followed by `=;byteHardLimit=3;countHardLimit=4`. A
 * non-numeric value becomes −1, which means unset.
 */
export const parseQuotaFields = (data: Uint8Array | null): QuotaFields =>
  new Map(
    new TextDecoder()
      .decode(data?.subarray(0, MAX_TEXT_BYTES))
      .split(/[,;]/)
      .map((pair) => pair.split('='))
      .map(([name = '', value = '']) => [name, /^-?\d{1,19}$/.test(value) ? Number(value) : NOT_SET] as const),
  )

const NOT_SET = -1

/** Maximum bytes of quota data to parse. Clients control this data, and every write under the quota parses it. */
const MAX_TEXT_BYTES = 200

const statsText = ({ count, bytes }: QuotaUsage): Uint8Array =>
  new TextEncoder().encode(`count=${count},bytes=${bytes}`)

const parseUsage = (stats: Uint8Array | null): QuotaUsage => {
  const fields = parseQuotaFields(stats)
  return { count: fields.get('count') ?? NOT_SET, bytes: fields.get('bytes') ?? NOT_SET }
}

interface Quota {
  /** The root of the subtree that the quota limits. */
  readonly path: string
  readonly limits: Trees.Node
}

/**
 * Returns the quota that covers the path: its own, or else that of its nearest ancestor. The root cannot have a quota.
 */
const quotaFor = (tree: Tree, path: string): Quota | undefined => {
  const all = Trees.find(tree, QUOTA_PATH)
  if (all === undefined || all.children.size === 0 || isLocal(path)) return undefined
  let found: Quota | undefined
  let at: Trees.Node | undefined = all
  for (let end = 0; at !== undefined && end < path.length; ) {
    const next = path.indexOf('/', end + 1)
    const name = path.slice(end + 1, next < 0 ? undefined : next)
    end = next < 0 ? path.length : next
    at = Trees.childOf(at, name)
    const limits = at && Trees.childOf(at, LIMITS)
    if (limits !== undefined) found = { path: path.slice(0, end), limits }
  }
  return found
}

const statsPathOf = ({ path }: Quota): string => `${QUOTA_PATH}${path}/${STATS}`

/** Adds `change`, which may be negative, to the usage of the quota that covers the path. */
export const addUsage = (draft: Trees.Draft, path: string, change: QuotaUsage): void => {
  const quota = quotaFor(draft, path)
  if (quota === undefined) return
  updateUsage(draft, statsPathOf(quota), ({ count, bytes }) => ({
    count: count + change.count,
    bytes: bytes + change.bytes,
  }))
}

/** Writes the current usage into a newly created `zookeeper_stats` znode. Does nothing for other paths. */
export const initializeStats = (draft: Trees.Draft, path: string): void => {
  if (!path.startsWith(`${QUOTA_PATH}/`) || nameOf(path) !== STATS) return
  const top = Trees.find(draft, path.slice(QUOTA_PATH.length, -STATS.length - 1))
  updateUsage(draft, path, () => subtreeUsage(top))
}

/** Rewrites the data of a `zookeeper_stats` znode, if it exists. Its stat does not change. */
const updateUsage = (draft: Trees.Draft, path: string, update: (usage: QuotaUsage) => QuotaUsage): void => {
  const node = Trees.find(draft, path)
  if (node === undefined) return
  Trees.update(draft, path, { data: statsText(update(parseUsage(node.data))), acl: node.acl, stat: node.stat })
}

const subtreeUsage = (top: Trees.Node | undefined): QuotaUsage =>
  top === undefined
    ? { count: 0, bytes: 0 }
    : { count: 1 + top.descendantCount, bytes: Trees.lengthOf(top.data) + top.descendantBytes }

/** A quota violation. With `enforceQuota`, a soft violation is reported and a hard violation fails the write. */
export type QuotaViolation = { readonly kind: 'soft' | 'hard'; readonly path: string }

/** Returns the violation that the added usage would cause, if any. A quota without a stats znode is not enforced. */
export const violationOf = (tree: Tree, path: string, delta: QuotaUsage): QuotaViolation | undefined => {
  const quota = quotaFor(tree, path)
  const statsNode = quota && Trees.find(tree, statsPathOf(quota))
  if (quota === undefined || statsNode === undefined) return undefined
  const limits = parseQuotaFields(quota.limits.data)
  const stats = parseUsage(statsNode.data)
  const violations = [
    checkLimit(limits, ['countHardLimit', 'count'], stats.count, delta.count),
    checkLimit(limits, ['byteHardLimit', 'bytes'], stats.bytes, delta.bytes),
  ]
  const kind = violations.find((each) => each === 'hard') ?? violations.find((each) => each === 'soft')
  return kind && { kind, path: quota.path }
}

/** Checks the hard limit if it is set, and the soft limit otherwise. */
const checkLimit = (
  limits: QuotaFields,
  [hard, soft]: readonly [string, string],
  now: number,
  delta: number,
): QuotaViolation['kind'] | undefined => {
  if (delta === 0) return undefined
  const hardLimit = limits.get(hard) ?? NOT_SET
  const limit = hardLimit > NOT_SET ? hardLimit : (limits.get(soft) ?? NOT_SET)
  if (limit <= NOT_SET || now + delta <= limit) return undefined
  return hardLimit > NOT_SET ? 'hard' : 'soft'
}
