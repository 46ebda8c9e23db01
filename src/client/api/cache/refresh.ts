/**
 * Copies nodes from a server into a view. Only the result of a read changes the view, and the reads of a session never
 * go back in time (SESS-3). A watch event gives no such promise: after NodeDeleted, the client may reconnect to a server
 * that still has the node.
 */
import { errorCode } from '../../../service/error.js'
import type { MultiReadResult } from '../../../service/response.js'
import type { Variant } from '../../../wire/jute.js'
import { ZooKeeperError } from '../../error.js'
import type { CachedNode } from '../client.js'
import { bufferOf } from '../content.js'
import { cachedStatOf } from '../stat.js'
import type { BatchReader, Read } from './batch-reader.js'
import type { View } from './view.js'

/** The estimated size of one name in a list of children. */
const NAME_BYTES = 32

/**
 * Reads the nodes at `paths`, and then the descendants that the view lacks, one level at a time.
 *
 * @param listed the nodes whose children it lists. `added` suffices if the watch has reported every new child.
 * @throws ZooKeeperError NOAUTH if the client may not read the root
 */
export const refresh = async (
  view: View,
  reader: BatchReader,
  paths: readonly string[],
  listed: 'added' | 'all',
): Promise<void> => {
  let nodes: readonly Read[] = paths.map((path) => ({ path, bytes: view.get(path)?.data.length ?? 0 }))
  while (nodes.length > 0) {
    const parents: Read[] = []
    await reader.readAll('getData', nodes, (path, result) => {
      if (result.op !== 'getData') return removeAbsent(view, path, result)
      const { childCount } = result.stat
      const outcome = view.put(path, cachedNodeOf(result))
      const isListed = outcome === 'added' || (outcome === 'known' && listed === 'all')
      if (isListed && childCount > 0) parents.push({ path, bytes: childCount * NAME_BYTES })
    })
    const missing: Read[] = []
    await reader.readAll('getChildren', parents, (parent, result) => {
      if (result.op !== 'getChildren') return removeAbsent(view, parent, result)
      for (const name of result.children) {
        const path = `${parent === '/' ? '' : parent}/${name}`
        if (view.get(path) === undefined) missing.push({ path, bytes: 0 })
      }
    })
    nodes = missing
  }
}

/** Removes a node that is missing or hidden. A hidden root is an error, because it would look like an empty tree. */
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
