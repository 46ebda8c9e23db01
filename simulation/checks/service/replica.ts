/** The sequential model at one position in an epoch history, with sessions, timestamps and node lifetimes. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { ServerConfig } from '../../../src/server/config.js'
import type { Acl, Id } from '../../../src/service/acl.js'
import type { MultiOperation, Request, WriteRequest } from '../../../src/service/request.js'
import type { WatchEventType } from '../../../src/service/response.js'
import type { SessionId } from '../../../src/service/session.js'
import type { Identities } from '../../../model/sequential/access.js'
import type { NodeStat, Result } from '../../../model/sequential/result.js'
import type { Service } from '../../../model/sequential/service.js'
import { createService } from '../../../model/sequential/service.js'
import { modelSettingsOf } from '../model-settings.js'

/** A watch event that a write causes. `acl` decides which connections may receive it. */
export interface ModelEvent {
  readonly type: WatchEventType
  readonly path: string
  readonly acl: readonly Acl[]
  readonly zxid: Zxid
}

export interface ModelWrite {
  readonly zxid: Zxid
  readonly timeMs: number
  readonly session: SessionId
  readonly ids: Identities
  readonly operation: WriteRequest
}

export interface OrderedWrite extends ModelWrite {
  readonly events: readonly ModelEvent[]
}

/** A request as its server received it. */
export interface ReceivedRequest {
  readonly xid: number
  readonly request: Request
  readonly ids: readonly Id[]
  readonly through: ServerId
  readonly hasLocalSession: boolean
  /** The expected response to a write, once it is decided. `zxid` is absent if no leader is involved. */
  outcome?: { readonly zxid?: Zxid; readonly result: Result }
}

export class ModelReplica {
  readonly service: Service
  /** The timeout of each session, in milliseconds. */
  readonly sessions = new Map<SessionId, number>()
  /** The containers and TTL nodes. Each TTL is in milliseconds. */
  readonly lifetimes = new Map<string, number | 'container'>()
  private readonly times = new Map<string, number>()
  /** The number of writes in the history that have been applied. */
  private position = 0

  constructor(
    config: ServerConfig,
    private readonly history: OrderedWrite[],
  ) {
    this.service = createService(modelSettingsOf(config))
  }

  /** Applies the history up to `zxid`, and returns the newly applied writes. */
  advance(zxid: Zxid): readonly OrderedWrite[] {
    // `apply` increments `position`.
    const from = this.position
    for (let next = this.history[from]; next && !Zxids.isAfter(next.zxid, zxid); next = this.history[this.position])
      this.apply(next)
    return this.history.slice(from, this.position)
  }

  /**
   * Appends a write to the history. `parts` lists, in order, the changes that the write makes if it succeeds. They are
   * first executed and undone, to compute the watch events. Returns the write's result.
   */
  append(write: ModelWrite, parts: readonly MultiOperation[]): Result {
    const mark = this.service.mark()
    const events = parts.flatMap((part) => this.eventsOf(write, part))
    this.service.undo(mark)
    const result = this.apply(write)
    this.history.push({ ...write, events: errorOf(result) === 'OK' ? events : [] })
    return result
  }

  /** Reads a node without checking its ACL. */
  read(op: 'getData' | 'getACL', path: string): Result {
    return this.service.execute(0n, op === 'getACL' ? { op, path } : { op, path, watch: false }, Zxids.ZERO)
  }

  /** The creation and modification times of a node, according to the leader's wall clock. */
  timesOf({ czxid, mzxid }: NodeStat): { readonly ctimeMs: number; readonly mtimeMs: number } {
    return { ctimeMs: this.times.get(Zxids.show(czxid)) ?? 0, mtimeMs: this.times.get(Zxids.show(mzxid)) ?? 0 }
  }

  /**
   * Executes a write. The session is created first, because a local session may be unknown to the model. The leader
   * checker has already verified that the session is allowed to write.
   */
  private execute({ session, zxid, ids }: ModelWrite, operation: WriteRequest): Result {
    this.service.execute(session, { op: 'createSession', timeoutMs: 0 }, zxid)
    // Closing a session deletes its ephemeral nodes regardless of ACLs, so it runs with every identity.
    return this.service.execute(session, operation, zxid, operation.op === 'closeSession' ? 'everything' : ids)
  }

  /**
   * Executes the next write of the history, and updates the sessions, timestamps and node lifetimes. `flags` is the
   * create mode: 4 is a container, and 5 and 6 are TTL nodes.
   */
  private apply(write: ModelWrite): Result {
    const { operation, session } = write
    const result = this.execute(write, operation)
    this.position += 1
    this.times.set(Zxids.show(write.zxid), write.timeMs)
    if (operation.op === 'createSession') this.sessions.set(session, operation.timeoutMs)
    if (operation.op === 'closeSession') this.sessions.delete(session)
    if (errorOf(result) !== 'OK') return result
    for (const [index, part] of changesOf(operation).entries()) {
      // Prefer the path in the result, which includes the suffix of a sequential node.
      const { path = part.path } = result.results?.[index] ?? result
      // A standalone request creates a container only with the opcode createContainer. Within a multi, any create with
      // mode 4 does too.
      const isContainerInMulti =
        operation.op === 'multi' && 'flags' in part && (part.flags === 4 || part.op === 'createContainer')
      if (part.op === 'delete') this.lifetimes.delete(path)
      else if (part.op === 'createTTL' && part.flags > 4) this.lifetimes.set(path, Number(part.ttlMs))
      else if (operation.op === 'createContainer' || isContainerInMulti) this.lifetimes.set(path, 'container')
    }
    return result
  }

  /**
   * Executes one change of a write and returns the watch events that it triggers. The deletion event is built first,
   * because it needs the ACL of the node that is about to disappear.
   */
  private eventsOf(write: ModelWrite, part: MultiOperation): readonly ModelEvent[] {
    const event = (type: WatchEventType, path: string): ModelEvent => ({
      type,
      path,
      acl: this.read('getACL', path).acl ?? [],
      zxid: write.zxid,
    })
    const deleted = event('NodeDeleted', part.path)
    if (part.op === 'check') return []
    // A part of a multi stays wrapped in one, because create modes have different rules there.
    const result = this.execute(write, write.operation.op === 'multi' ? { op: 'multi', operations: [part] } : part)
    const { path = part.path } = result.results?.[0] ?? result
    if (part.op === 'setData') return [event('NodeDataChanged', path)]
    // Keep at least one character, because the parent of a top-level node is `/`.
    const parent = path.slice(0, Math.max(1, path.lastIndexOf('/')))
    return [part.op === 'delete' ? deleted : event('NodeCreated', path), event('NodeChildrenChanged', parent)]
  }
}

/** Returns the error of a result. For a multi, returns the error of the operation that failed. */
export const errorOf = ({ error, results }: Result): Result['error'] =>
  results?.find((each) => each.error !== 'OK')?.error ?? error

/** Returns an operation that deletes the node regardless of its version. */
export const deletionOf = (path: string): MultiOperation => ({ op: 'delete', path, version: -1 })

/** Returns the creations, deletions, data changes and version checks in a request. */
export const changesOf = (request: Request): readonly MultiOperation[] => {
  if (request.op === 'multi') return request.operations
  if (request.op === 'deleteContainer') return [deletionOf(request.path)]
  return 'flags' in request || request.op === 'delete' || request.op === 'setData' ? [request] : []
}
