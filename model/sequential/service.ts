/**
 * The sequential model of the ZooKeeper service: one tree and a set of sessions (SM-1, SESS-1). This file handles the
 * sessions, and passes each operation to operations.ts or rare-operations.ts.
 *
 * The model shares only types with `src/service`, so that comparing the two can reveal bugs. It does not model watches
 * or timestamps.
 */
import type { Zxid } from '../../src/core/zxid.js'
import type { ReadRequest, WriteRequest } from '../../src/service/request.js'
import type { SessionId } from '../../src/service/session.js'
import type { Identities } from './access.js'
import type { Context, Settings } from './context.js'
import { multi, read, remove, write } from './operations.js'
import { countDescendants, deleteContainer, getAcl, getEphemerals, multiRead, setAcl } from './rare-operations.js'
import type { Result } from './result.js'
import { failed } from './result.js'
import type { Tree } from './tree.js'
import { makeTree, NO_OWNER, undo } from './tree.js'

/** A request that the model executes. `op` is the name of ZooKeeper's opcode. */
export type Operation = WriteRequest | ReadRequest

/**
 * A mutable model of one tree and its sessions, without watches and timestamps (SM-1, SESS-1). A write fails with
 * SESSIONEXPIRED unless its session has executed createSession.
 */
export interface Service {
  /**
   * Executes one operation for a session and returns its result.
   *
   * @param zxid the zxid of a write. Reads ignore it. By default, the changes of the state get 1:1, 1:2 and so on.
   * @param ids the client's identities. If omitted, ACLs are not checked.
   */
  readonly execute: (session: SessionId, operation: Operation, zxid?: Zxid, ids?: Identities) => Result
  /** Returns the paths of all nodes, including the root, in sorted order. */
  readonly paths: () => readonly string[]
  /** Returns a checkpoint for `undo`. The checkpoint is the same before and after an operation that has no effect. */
  readonly mark: () => number
  /** Reverts all changes made since the checkpoint. */
  readonly undo: (mark: number) => void
  /** Returns a short memoization key. Equal states have equal keys, and different states almost never do. */
  readonly key: () => string
}

/**
 * The server settings that affect results. By default, TTL nodes and hard quotas are enabled, the schemes `sasl` and
 * `x509` are disabled, and neither ephemeral paths nor a multiRead have a limit.
 *
 * @interface
 */
export type ServiceOptions = Partial<Settings>

/** Creates a sequential model that contains only the root and the `/zookeeper` subtree, and has no sessions. */
export const createService = ({
  ephemeralLimitBytes = Infinity,
  multiReadBytes = Infinity,
  hasExtendedTypes = true,
  hasSasl = false,
  hasX509 = false,
  enforcesQuotas = true,
}: ServiceOptions = {}): Service => {
  const settings: Settings = { ephemeralLimitBytes, multiReadBytes, hasExtendedTypes, hasSasl, hasX509, enforcesQuotas }
  const tree = makeTree()
  const sessions = new Set<SessionId>()
  const state: State = { tree, sessions }
  const numbers = new Map<SessionId, number>()
  /** Returns a small number that stands for the session in keys. */
  const numberOf = (session: SessionId): number => numbers.getOrInsert(session, numbers.size)
  let changeCount = 0
  return {
    execute: (session, operation, zxid = { epoch: 1, counter: changeCount + 1 }, ids = 'everything') => {
      const context = { session, ids, zxid, ...settings }
      const mark = tree.log.length
      const result = execute(state, context, operation)
      if (tree.log.length > mark) changeCount += 1
      return result
    },
    paths: () => tree.paths().toSorted(),
    mark: () => tree.log.length,
    undo: (mark) => undo(tree.log, mark),
    key: () => `${tree.digest()} ${[...sessions].map(numberOf).sort().join()}`,
  }
}

/** The model's tree and open sessions. Every change of either appends its inverse to the tree's log. */
interface State {
  readonly tree: Tree
  readonly sessions: Set<SessionId>
}

/** Executes any operation. Every write of a client except createSession requires an open session. */
const execute = (state: State, context: Context, operation: Operation): Result => {
  const { tree, sessions } = state
  const { session } = context
  switch (operation.op) {
    case 'exists':
    case 'getData':
    case 'getChildren':
    case 'getChildren2':
      return read(tree, context, operation)
    case 'multiRead':
      return multiRead(tree, context, operation.operations)
    case 'getACL':
      return getAcl(tree, context, operation.path)
    case 'getAllChildrenNumber':
      return countDescendants(tree, context, operation.path)
    case 'getEphemerals':
      return getEphemerals(tree, context, operation.prefix ?? '')
    case 'createSession':
      if (!sessions.has(session)) tree.log.push(() => sessions.delete(session))
      sessions.add(session)
      return { error: 'OK' }
    default: {
      const isLeadersOwn = session === 0n && isCleanup(tree, operation)
      return isLeadersOwn || sessions.has(session) ? executeWrite(state, context, operation) : failed('SESSIONEXPIRED')
    }
  }
}

type SessionWrite = Exclude<WriteRequest, { readonly op: 'createSession' }>

/**
 * Returns whether the leader may make this write by itself, with the session id 0. It deletes expired containers and TTL
 * nodes, and the ephemeral nodes of a closing session that has too many for one transaction (SESS-1).
 */
const isCleanup = (tree: Tree, operation: SessionWrite): boolean =>
  operation.op === 'multi'
    ? operation.operations.every(
        ({ op, path }) => op === 'delete' && (tree.get(path)?.ephemeralOwner ?? NO_OWNER) !== NO_OWNER,
      )
    : operation.op === 'deleteContainer'

/** Executes a write of an open session. Closing the session also deletes its ephemeral nodes. */
const executeWrite = ({ tree, sessions }: State, context: Context, operation: SessionWrite): Result => {
  const { session, zxid } = context
  switch (operation.op) {
    case 'closeSession':
      tree.log.push(() => sessions.add(session))
      sessions.delete(session)
      for (const path of tree.ownedBy(session)) remove(tree, path, zxid)
      return { error: 'OK' }
    case 'multi':
      return multi(tree, context, operation.operations)
    case 'setACL':
      return setAcl(tree, context, operation)
    case 'deleteContainer':
      return deleteContainer(tree, context, operation.path)
    case 'reconfig':
      // The model behaves like a standalone server.
      return failed('RECONFIGDISABLED')
    default:
      return write(tree, context, operation)
  }
}
