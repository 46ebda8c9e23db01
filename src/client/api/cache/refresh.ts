/**
 * Copies nodes from a server into a view. Only the result of a read changes the view, and the reads of a session never
 * go back in time (SESS-3). A watch event gives no such promise: after NodeDeleted, the client may reconnect to a server
 * that still has the node.
 */
import { errorCode } from '../../../service/error.js'
import type { MultiReadResult } from '../../../service/response.js'
import { TextSet } from '../../../collections/text-map.js'
import type { Variant } from '../../../wire/jute.js'
import { ZooKeeperError } from '../../error.js'
import type { CachedNode } from '../client.js'
import { bufferOf } from '../content.js'
import { cachedStatOf, statOf } from '../stat.js'
import type { BatchReader, Read } from './batch-reader.js'
import type { View } from './view.js'

/** The estimated size of one name in a list of children. */
const NAME_BYTES = 32
/** The size of a request for a stat, and of its response. Smaller data is cheaper to read again than to check. */
export const STAT_BYTES = 128

/**
 * Reads the nodes at `paths`, and then the descendants that the view lacks, one level at a time.
 *
 * @param listed the nodes whose children it lists. `added` suffices if the watch has reported every new child. With
 * `all`, most nodes have not changed, so it compares their stats first.
 * @throws ZooKeeperError NOAUTH if the client may not read the root
 */
export const refresh = async (
  view: View,
  reader: BatchReader,
  paths: readonly string[],
  listed: 'added' | 'all',
): Promise<void> => {
  let nodes: readonly Read[] = paths.map((path) => ({ path, bytes: view.get(path)?.data.length ?? 0 }))
  const parents: Read[] = []
  if (listed === 'all') nodes = await withoutUnchanged(view, reader, nodes, parents)
  while (nodes.length + parents.length > 0) {
    await reader.readAll('getData', nodes, (path, result) => {
      if (result.op !== 'getData') return removeAbsent(view, path, result)
      const { childCount, aversion } = result.stat
      const outcome = view.put(path, cachedNodeOf(result), aversion)
      const isListed = outcome === 'added' || (outcome === 'known' && listed === 'all')
      if (isListed && childCount > 0) parents.push({ path, bytes: childCount * NAME_BYTES })
    })
    const missing: Read[] = []
    await reader.readAll('getChildren', parents.splice(0), (parent, result) => {
      if (result.op !== 'getChildren') return removeAbsent(view, parent, result)
      for (const name of result.children) {
        const path = `${parent === '/' ? '' : parent}/${name}`
        if (view.get(path) === undefined) missing.push({ path, bytes: 0 })
      }
    })
    nodes = missing
  }
}

/**
 * Compares the stats of large nodes with the view, and returns the nodes whose data must be read. Adds each unchanged
 * parent to `parents`, because its stat does not show that a new ACL has made a child readable.
 */
const withoutUnchanged = async (
  view: View,
  reader: BatchReader,
  nodes: readonly Read[],
  parents: Read[],
): Promise<readonly Read[]> => {
  const unchanged = new TextSet()
  const large = nodes.flatMap(({ path, bytes }) => (bytes > STAT_BYTES && !reader.isSystemNode(path) ? [path] : []))
  await reader.readStats(large, (path, stat) => {
    if (!view.isUnchanged(path, statOf(stat))) return
    unchanged.add(path)
    if (stat.childCount > 0) parents.push({ path, bytes: stat.childCount * NAME_BYTES })
  })
  return nodes.filter(({ path }) => !unchanged.has(path))
}

/** Removes a missing or unreadable node. An unreadable root is an error, because it would look like an empty tree. */
const removeAbsent = (view: View, path: string, result: MultiReadResult): void => {
  if (path === view.root && result.op === 'error' && result.error === errorCode.NOAUTH)
    throw new ZooKeeperError('NOAUTH', 'refused', { path, reason: 'a cache needs the READ permission on its root' })
  view.remove(path)
}

const cachedNodeOf = ({ data, stat }: Variant<MultiReadResult, 'op', 'getData'>): CachedNode => ({
  data: bufferOf(data),
  isNull: data === null,
  stat: cachedStatOf(stat),
})
