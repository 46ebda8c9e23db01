/** Derives the node changes that can trigger watches from a sequence of writes. */
import type { Zxid } from '../../../src/core/zxid.js'
import { CONFIGURATION_PATH } from '../../../src/service/path.js'
import type { MultiOperation } from '../../../src/service/request.js'
import type { WatchEventType } from '../../../src/service/response.js'
import type { SessionId } from '../../../src/service/session.js'
import type { ReadonlyTextMap } from '../../../src/collections/text-map.js'
import { TextMap, TextSet } from '../../../src/collections/text-map.js'
import type { PartialResult } from '../../sequential/result.js'
import type { Call } from '../history/history.js'
import { append } from '../lists.js'
import type { AppliedWrite } from './replay.js'
import { parentOf } from '../../sequential/tree.js'

export interface NodeChange {
  readonly zxid: Zxid
  /** The type of watch event that the change triggers. */
  readonly type: WatchEventType
  /** Undefined if no client requested the change, as with a session expiry. */
  readonly call: Call | undefined
}

/** The changes of each path, in zxid order. */
export interface Changes {
  readonly ofNode: ReadonlyTextMap<readonly NodeChange[]>
  readonly ofChildren: ReadonlyTextMap<readonly NodeChange[]>
}

/** Returns the changes that the writes made, grouped by path. Takes linear time. */
export const changesOf = (writes: readonly AppliedWrite[]): Changes => {
  const recorder = new ChangeRecorder()
  for (const write of writes) recorder.record(write)
  return { ofNode: recorder.ofNode, ofChildren: recorder.ofChildren }
}

/** Collects the changes of successive writes. It tracks ephemeral nodes, because closing a session deletes them. */
class ChangeRecorder {
  readonly ofNode = new TextMap<NodeChange[]>()
  readonly ofChildren = new TextMap<NodeChange[]>()
  private readonly ephemeralsOf = new Map<SessionId, TextSet>()
  private readonly ownerOf = new TextMap<SessionId>()

  /** Records the changes of one operation. A failed operation makes none. */
  record(write: AppliedWrite): void {
    const { operation, result, session } = write
    if (operation.op === 'multi') return this.recordMulti(operation.operations, write)
    if (result.error !== 'OK') return
    switch (operation.op) {
      case 'createContainer':
        // Outside a multi, createContainer never creates an ephemeral node, even if the ephemeral flag is set.
        return this.recordCreate(result.path ?? operation.path, write)
      case 'create':
      case 'create2':
      case 'createTTL':
      case 'delete':
      case 'setData':
        return this.recordOperation(operation, result, write)
      case 'deleteContainer':
        return this.recordDelete(operation.path, write)
      case 'closeSession':
        for (const path of this.ephemeralsOf.get(session)?.keys() ?? []) this.recordDelete(path, write)
        return
      case 'reconfig':
        return append(this.ofNode, CONFIGURATION_PATH, changeBy(write, 'NodeDataChanged'))
      case 'createSession':
      case 'setACL':
      case 'getACL':
      case 'getAllChildrenNumber':
      case 'getEphemerals':
      case 'multiRead':
      case 'exists':
      case 'getData':
      case 'getChildren':
      case 'getChildren2':
        return
    }
  }

  /** Records the operations of a multi, if all of them succeeded. */
  private recordMulti(operations: readonly MultiOperation[], write: AppliedWrite): void {
    const { results = [] } = write.result
    if (results.some(({ error }) => error !== 'OK')) return
    for (const [index, operation] of operations.entries()) {
      const result = results[index]
      if (result !== undefined) this.recordOperation(operation, result, write)
    }
  }

  /** Records a successful create, delete or setData. Only a create has `flags`, and 1 and 3 mean ephemeral. */
  private recordOperation(operation: MultiOperation, result: PartialResult, write: AppliedWrite): void {
    if ('flags' in operation) {
      const path = result.path ?? operation.path
      this.recordCreate(path, write)
      if (operation.flags === 1 || operation.flags === 3) this.recordOwner(path, write.session)
    } else if (operation.op === 'delete') this.recordDelete(operation.path, write)
    else if (operation.op === 'setData') append(this.ofNode, operation.path, changeBy(write, 'NodeDataChanged'))
  }

  private recordCreate(path: string, write: AppliedWrite): void {
    append(this.ofNode, path, changeBy(write, 'NodeCreated'))
    append(this.ofChildren, parentOf(path), changeBy(write, 'NodeChildrenChanged'))
  }

  private recordOwner(path: string, session: SessionId): void {
    this.ownerOf.set(path, session)
    this.ephemeralsOf.set(session, (this.ephemeralsOf.get(session) ?? new TextSet()).add(path))
  }

  /** A delete triggers the node's data and child watches, and its parent's child watches. */
  private recordDelete(path: string, write: AppliedWrite): void {
    append(this.ofNode, path, changeBy(write, 'NodeDeleted'))
    append(this.ofChildren, path, changeBy(write, 'NodeDeleted'))
    append(this.ofChildren, parentOf(path), changeBy(write, 'NodeChildrenChanged'))
    const owner = this.ownerOf.get(path)
    if (owner !== undefined) this.ephemeralsOf.get(owner)?.delete(path)
    this.ownerOf.delete(path)
  }
}

const changeBy = ({ zxid, call }: AppliedWrite, type: WatchEventType): NodeChange => ({ zxid, type, call })
