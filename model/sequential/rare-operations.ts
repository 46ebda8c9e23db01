/** The operations of the sequential model that few applications use. The common ones are in operations.ts. */
import type { MultiReadOperation, SetAclRequest } from '../../src/service/request.js'
import { hasPermission, normalizeAcl, withoutDigests } from './access.js'
import type { Context } from './context.js'
import { ANY_VERSION, deleteError, hasVersion, orRoot, read, remove } from './operations.js'
import { isHiddenUsage, withUsage } from './quotas.js'
import type { Result } from './result.js'
import { failed } from './result.js'
import type { Tree } from './tree.js'
import { isDeletable, isValid, lengthOf, statOf } from './tree.js'

/** Replaces a node's ACL. Requires the admin permission and a matching ACL version, which wraps as a 32-bit integer. */
export const setAcl = (tree: Tree, context: Context, { path, acl, version }: SetAclRequest): Result => {
  if (!isValid(path)) return failed('BADARGUMENTS')
  const { ids } = context
  const list = normalizeAcl(context, acl)
  if (list === undefined) return failed('INVALIDACL')
  const node = tree.get(path)
  if (node === undefined) return failed('NONODE')
  if (!hasPermission(ids, node.acl, 'admin') || isHiddenUsage(tree, context, path)) return failed('NOAUTH')
  if (!hasVersion(node.aversion, version)) return failed('BADVERSION')
  const changed = { ...node, acl: list, aversion: (node.aversion + 1) | 0 }
  tree.set(path, changed)
  return { error: 'OK', stat: statOf(tree, path, withUsage(tree, path, changed)) }
}

/** Returns a node's ACL. Requires the read or the admin permission, and only the latter reveals password digests. */
export const getAcl = (tree: Tree, context: Context, path: string): Result => {
  const { ids } = context
  const node = tree.get(orRoot(path))
  if (node === undefined) return failed('NONODE')
  const isAdmin = hasPermission(ids, node.acl, 'admin')
  if (!isAdmin && !hasPermission(ids, node.acl, 'read')) return failed('NOAUTH')
  if (isHiddenUsage(tree, context, path)) return failed('NOAUTH')
  const stat = statOf(tree, orRoot(path), withUsage(tree, path, node))
  return { error: 'OK', acl: isAdmin ? node.acl : withoutDigests(node.acl), stat }
}

/** Deletes a container or a TTL node that has no children. */
export const deleteContainer = (tree: Tree, context: Context, path: string): Result => {
  const node = tree.get(path)
  // Unlike delete, deleteContainer reports a missing node before it checks the parent's ACL.
  if (node === undefined) return failed(isDeletable(path) ? 'NONODE' : 'BADARGUMENTS')
  const error = deleteError(tree, context, path, ANY_VERSION)
  if (error !== undefined) return failed(error)
  // ZooKeeper uses this error for a node that is neither a container nor a TTL node.
  if (!node.isReapable) return failed('BADVERSION')
  remove(tree, path, context.zxid)
  return { error: 'OK' }
}

/** Counts the descendants of a readable node. For the empty path, the count includes the root itself. */
export const countDescendants = (tree: Tree, context: Context, path: string): Result => {
  const { error } = read(tree, context, { op: 'getData', path })
  if (error !== 'OK') return failed(error)
  const { count } = tree.usageOf(orRoot(path))
  return { error: 'OK', count: path === '' ? count : count - 1 }
}

/** Lists the session's ephemeral nodes whose paths start with the prefix. A blank prefix matches all of them. */
export const getEphemerals = (tree: Tree, { session }: Context, prefix: string): Result => {
  const isWanted = (path: string): boolean => prefix.trim() === '' || path.startsWith(prefix)
  return { error: 'OK', children: tree.ownedBy(session).filter(isWanted).sort() }
}

/** A server estimates the size of a child's name instead of measuring it. */
const BYTES_PER_NAME = 20

/** Executes several reads, which succeed or fail independently. All fail if their results are too large together. */
export const multiRead = (tree: Tree, context: Context, operations: readonly MultiReadOperation[]): Result => {
  const results = operations.map((each) => read(tree, context, each))
  const bytes = results.reduce(
    (sum, { data, children = [] }) => sum + lengthOf(data) + BYTES_PER_NAME * children.length,
    0,
  )
  return bytes > context.multiReadBytes ? failed('MARSHALLINGERROR') : { error: 'OK', results }
}
