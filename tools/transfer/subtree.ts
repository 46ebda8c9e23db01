/** Traverses a subtree without holding all its nodes in memory, and deletes subtrees. */
import type { Client, RequestOptions } from '../../src/client/api/index.js'
import { isError, operation } from '../../src/client/api/index.js'
import { limits } from '../../src/configuration/limits.js'
import { utf8Length } from '../../src/text/utf8.js'

/** Reads one node. Resolves to undefined if the node has been deleted. */
export type ReadNode<A> = (path: string) => Promise<A | undefined>

interface Visit<A> {
  readonly path: string
  readonly node: A
}

/** The children of one node, and the index of the next child to visit. */
interface Siblings {
  readonly parent: string
  readonly names: readonly string[]
  next: number
}

/**
 * Yields nodes depth first, with parents before children and siblings sorted by name. `select` returns the children
 * to visit. `ahead` is the number of nodes to prefetch.
 */
export async function* walk<A>(
  root: string,
  read: ReadNode<A>,
  select: (node: A, path: string) => readonly string[],
  ahead = PREFETCH_COUNT,
): AsyncGenerator<Visit<A>, void> {
  const levels: Siblings[] = [{ parent: '', names: [root], next: 0 }]
  const pending = new Map<string, Promise<A | undefined>>()
  /** Starts reading a node, and keeps the result in `pending` until the traversal reaches it. */
  const prefetch = (path: string): Promise<A | undefined> => {
    const response = read(path)
    // Avoid an unhandled rejection. The error is thrown when the traversal reaches this node.
    response.catch(() => undefined)
    pending.set(path, response)
    return response
  }
  for (let level = levels.at(-1); level !== undefined; level = levels.at(-1)) {
    const name = level.names[level.next++]
    if (name === undefined) {
      levels.pop()
      continue
    }
    const path = join(level.parent, name)
    const wasPrefetched = pending.has(path)
    const response = pending.get(path) ?? prefetch(path)
    // Refill the read-ahead window after a miss, or once it is half empty.
    if (!wasPrefetched || pending.size <= ahead / 2)
      for (const next of upcoming(levels, ahead)) if (!pending.has(next)) void prefetch(next)
    const node = await response
    pending.delete(path)
    if (node === undefined) continue
    yield { path, node }
    const names = select(node, path).toSorted()
    if (names.length > 0) levels.push({ parent: path, names, next: 0 })
  }
}

/** Prefetching this many nodes hides the latency of a remote server. */
const PREFETCH_COUNT = 2 * limits.sliceItems

/** Yields the next paths to visit, among those discovered so far. */
function* upcoming(levels: readonly Siblings[], limit: number): Generator<string, void> {
  let left = limit
  for (const { parent, names, next } of levels.toReversed())
    for (let index = next; index < names.length && left > 0; index++, left--) yield join(parent, names[index] ?? '')
}

/** Returns the path of a child node. */
export const join = (parent: string, name: string): string =>
  parent === '/' ? `/${name}` : parent === '' ? name : `${parent}/${name}`

/** Returns a function that lists children. It tolerates the concurrent deletion of any node except `root`. */
export const childrenOf = (client: Client, options: RequestOptions, root: string) => (path: string) =>
  client.children(path, options).catch((error: unknown) => {
    if (path !== root && isError(error, 'NONODE')) return undefined
    throw error
  })

/** The limits of one request of `deleteSubtree`. */
export interface Batching {
  readonly maxNodes: number
  /** The client's chroot, which lengthens every path in a request. */
  readonly chroot: string
}

/**
 * Deletes a subtree, children first. Returns the number of deleted nodes. Fails with NOTEMPTY if another client creates
 * a node in the subtree concurrently.
 */
export const deleteSubtree = async (
  client: Client,
  root: string,
  batching: Batching,
  options: RequestOptions,
): Promise<number> => {
  const paths: string[] = []
  for await (const { path } of walk(root, childrenOf(client, options, root), (names) => names)) paths.push(path)
  for (const batch of batchesOf(paths.toReversed(), batching))
    await client.multi(
      batch.map((path) => operation.delete(path)),
      options,
    )
  return paths.length
}

/** Slightly below the default of `jute.maxbuffer`. A server closes the connection after a larger request. */
const MAX_BATCH_BYTES = 1_000_000
/** The size of a delete in a multi without its path: a header of 9 bytes, the path's length and the version. */
const DELETE_BYTES = 17

/** Splits the paths into batches that respect both limits. A path that exceeds the size limit is a batch of its own. */
function* batchesOf(paths: readonly string[], { maxNodes, chroot }: Batching): Generator<readonly string[], void> {
  let batch: string[] = []
  let total = 0
  for (const path of paths) {
    const bytes = DELETE_BYTES + utf8Length(chroot + path)
    if (batch.length >= maxNodes || (batch.length > 0 && total + bytes > MAX_BATCH_BYTES)) {
      yield batch
      batch = []
      total = 0
    }
    batch.push(path)
    total += bytes
  }
  if (batch.length > 0) yield batch
}
