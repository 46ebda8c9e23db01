/**
 * The heart of the sequential model: create, set, delete, read and multi on one tree, one operation at a time (SM-1).
 *
 * Each operation is a list of checks followed by a change. The first failing check determines the error, so the checks
 * have the same order as in ZooKeeper.
 */
import type { Zxid } from '../../src/core/zxid.js'
import { max } from '../../src/core/zxid.js'
import type { Acl } from '../../src/service/acl.js'
import type { ErrorName } from '../../src/service/error.js'
import type { CreateOperation, MultiOperation, ReadRequest } from '../../src/service/request.js'
import { hasPermission, normalizeAcl } from './access.js'
import type { Context } from './context.js'
import * as Modes from './create-modes.js'
import * as Quotas from './quotas.js'
import type { Result } from './result.js'
import { failed } from './result.js'
import type { Node, Tree } from './tree.js'
import { BLANK, isDeletable, isValid, lengthOf, NO_OWNER, parentOf, statOf, undo } from './tree.js'

type Write<Op> = Extract<MultiOperation, { readonly op: Op }>

/** The expected version that makes a write unconditional. */
export const ANY_VERSION = -1

/** Returns whether a conditional write may proceed. */
export const hasVersion = (actual: number, expected: number): boolean => expected === ANY_VERSION || expected === actual

// --- create

/** Adds a node below an existing parent. */
const create = (tree: Tree, context: Context, request: CreateOperation): Result => {
  const argumentError = Modes.createArgumentError(context, request)
  if (argumentError !== undefined) return failed(argumentError)
  const acl = normalizeAcl(context, request.acl)
  if (acl === undefined) return failed('INVALIDACL')
  const parent = tree.get(parentOf(request.path))
  if (parent === undefined) return failed('NONODE')
  if (!hasPermission(context.ids, parent.acl, 'create')) return failed('NOAUTH')
  // A sequential name ends with the parent's count of child creations, as ten digits.
  const path = Modes.isSequential(request) ? request.path + String(parent.created).padStart(10, '0') : request.path
  if (!isValid(path) || path === Quotas.ROOT_LIMITS) return failed('BADARGUMENTS')
  if (Quotas.isForbiddenLimit(tree, context, path)) return failed('NOAUTH')
  if (tree.get(path) !== undefined) return failed('NODEEXISTS')
  if (parent.ephemeralOwner !== NO_OWNER) return failed('NOCHILDRENFOREPHEMERALS')
  if (Modes.isEphemeral(request) && !Quotas.canOwn(tree, context, path)) return failed('QUOTAEXCEEDED')
  const growth = { count: 1, bytes: lengthOf(request.data) }
  if (Quotas.exceedsHardLimit(tree, context, path, growth)) return failed('QUOTAEXCEEDED')

  const node = newNode(context, request, acl)
  tree.set(path, node)
  tree.set(parentOf(path), { ...parent, created: parent.created + 1, pzxid: context.zxid })
  return request.op === 'create' ? { error: 'OK', path } : { error: 'OK', path, stat: statOf(tree, path, node) }
}

const newNode = ({ session, zxid }: Context, request: CreateOperation, acl: readonly Acl[]): Node => ({
  ...BLANK,
  data: request.data,
  acl,
  czxid: zxid,
  mzxid: zxid,
  pzxid: zxid,
  ephemeralOwner: Modes.isEphemeral(request) ? session : NO_OWNER,
  isReapable: Modes.isReapable(request),
})

// --- set

/** Replaces the data of a node, if the node has the expected version. */
const setData = (tree: Tree, context: Context, { path, data, version }: Write<'setData'>): Result => {
  if (!isValid(path)) return failed('BADARGUMENTS')
  const node = tree.get(path)
  if (node === undefined) return failed('NONODE')
  if (!hasPermission(context.ids, node.acl, 'write')) return failed('NOAUTH')
  if (Quotas.isForbiddenLimit(tree, context, path)) return failed('NOAUTH')
  const growth = { count: 0, bytes: lengthOf(data) - lengthOf(node.data) }
  if (Quotas.exceedsHardLimit(tree, context, path, growth)) return failed('QUOTAEXCEEDED')
  if (!hasVersion(node.version, version)) return failed('BADVERSION')

  // `| 0` wraps the version as a 32-bit integer.
  const changed = { ...node, data, version: (node.version + 1) | 0, mzxid: context.zxid }
  tree.set(path, changed)
  return { error: 'OK', stat: statOf(tree, path, changed) }
}

// --- delete

/** Deletes a node, if it has the expected version and no children. */
const deleteNode = (tree: Tree, context: Context, { path, version }: Write<'delete'>): Result => {
  const error = deleteError(tree, context, path, version)
  if (error !== undefined) return failed(error)
  remove(tree, path, context.zxid)
  return { error: 'OK' }
}

/** Returns the reason why the node cannot be deleted, if there is one. */
export const deleteError = (tree: Tree, { ids }: Context, path: string, version: number): ErrorName | undefined => {
  if (!isDeletable(path)) return 'BADARGUMENTS'
  const parent = tree.get(parentOf(path))
  if (parent !== undefined && !hasPermission(ids, parent.acl, 'delete')) return 'NOAUTH'
  const node = tree.get(path)
  if (node === undefined) return 'NONODE'
  if (!hasVersion(node.version, version)) return 'BADVERSION'
  return tree.childrenOf(path).size > 0 ? 'NOTEMPTY' : undefined
}

/** Deletes a node without any checks. */
export const remove = (tree: Tree, path: string, zxid: Zxid): void => {
  const parent = tree.get(parentOf(path))
  tree.set(path, undefined)
  if (parent !== undefined) tree.set(parentOf(path), { ...parent, pzxid: max(parent.pzxid, zxid) })
}

// --- read

type Read = Pick<Extract<ReadRequest, { readonly watch: boolean }>, 'op' | 'path'>

/** Returns the stat, the data or the children of a node. */
export const read = (tree: Tree, context: Context, request: Read): Result => {
  // In ZooKeeper, only `exists` rejects a NUL character. Other reads do not find the node.
  if (request.op === 'exists' && request.path.includes('\0')) return failed('BADARGUMENTS')
  const path = orRoot(request.path)
  const node = tree.get(path)
  if (node === undefined) return failed('NONODE')
  if (!hasPermission(context.ids, node.acl, 'read')) return failed('NOAUTH')
  if (Quotas.isHiddenUsage(tree, context, path)) return failed('NOAUTH')
  const visible = Quotas.withUsage(tree, path, node)
  const stat = statOf(tree, path, visible)
  switch (request.op) {
    case 'exists':
      return { error: 'OK', stat }
    case 'getData':
      return { error: 'OK', data: visible.data, stat }
    case 'getChildren':
      return { error: 'OK', children: tree.childrenOf(path).keys().sort() }
    case 'getChildren2':
      return { error: 'OK', children: tree.childrenOf(path).keys().sort(), stat }
  }
}

/** Reads accept the empty path as an alias for the root. */
export const orRoot = (path: string): string => (path === '' ? '/' : path)

// --- multi

/**
 * Executes the operations atomically. If one fails, all are undone: earlier operations report OK, and later ones report
 * RUNTIMEINCONSISTENCY.
 */
export const multi = (tree: Tree, context: Context, operations: readonly MultiOperation[]): Result => {
  if (operations.some(Modes.isUndecodable)) return failed('MARSHALLINGERROR')
  const mark = tree.log.length
  const results: Result[] = []
  for (const operation of operations) {
    const result = write(tree, context, Modes.insideMulti(operation))
    if (result.error !== 'OK') {
      undo(tree.log, mark)
      const after = operations.slice(results.length + 1).map(() => failed('RUNTIMEINCONSISTENCY'))
      // The multi itself reports OK. The errors are in the results of its operations.
      return { error: 'OK', results: [...results.map(() => failed('OK')), result, ...after] }
    }
    results.push(result)
  }
  return { error: 'OK', results }
}

/** Fails unless the node has the expected version. A multi uses this as a precondition. */
const check = (tree: Tree, { ids }: Context, { path, version }: Write<'check'>): Result => {
  if (!isValid(path)) return failed('BADARGUMENTS')
  const node = tree.get(path)
  if (node === undefined) return failed('NONODE')
  if (!hasPermission(ids, node.acl, 'read')) return failed('NOAUTH')
  return hasVersion(node.version, version) ? { error: 'OK' } : failed('BADVERSION')
}

/** Executes one write, alone or as part of a multi. */
export const write = (tree: Tree, context: Context, request: MultiOperation): Result => {
  switch (request.op) {
    case 'setData':
      return setData(tree, context, request)
    case 'delete':
      return deleteNode(tree, context, request)
    case 'check':
      return check(tree, context, request)
    case 'create':
    case 'create2':
    case 'createContainer':
    case 'createTTL':
      return create(tree, context, request)
    // A caller without types can pass any opcode.
    default:
      return failed('UNIMPLEMENTED')
  }
}
