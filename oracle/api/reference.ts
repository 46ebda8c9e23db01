/** Our service as the model of another server. It executes one request at a time, without a log or a network. */
import { sha1 } from '@noble/hashes/legacy.js'
import { zxid } from '../../src/core/zxid.js'
import { isAllowed } from '../../src/service/access/authorization.js'
import type { Id } from '../../src/service/acl.js'
import { OPEN, permission, SUPER } from '../../src/service/acl.js'
import type { RequestResult } from '../../src/service/apply.js'
import { withRequestedStats } from '../../src/service/apply.js'
import { authenticate, clientInfo, withIds } from '../../src/service/authentication.js'
import type { Database } from '../../src/service/database.js'
import type { ErrorCode } from '../../src/service/error.js'
import { errorCode } from '../../src/service/error.js'
import { prepare } from '../../src/service/prepare.js'
import { read } from '../../src/service/read.js'
import type { MultiOperation, Request, WriteRequest } from '../../src/service/request.js'
import { restore } from '../../src/service/set-watches.js'
import { withoutSecrets } from '../../src/service/settings.js'
import * as Watches from '../../src/service/watch.js'
import { kindOfMode, kindsOfType } from '../../src/service/watcher-type.js'

export interface Reference {
  readonly database: Database
  readonly watches: Watches.WatchTable
  /** The identities of each connection. */
  readonly ids: Readonly<Record<number, readonly Id[]>>
}

/** A connection and its session. */
export interface Caller {
  readonly on: number
  readonly sessionId: bigint
}

export interface Execution extends RequestResult {
  readonly reference: Reference
  /** The events for all connections, in order. */
  readonly notifications: readonly Watches.WatchNotice[]
}

const settings = { ...withoutSecrets, digest: sha1 }

/** Returns the identities that an auth request adds. */
export const identitiesOf = ({ scheme, auth }: Extract<Request, { readonly op: 'auth' }>): readonly Id[] =>
  authenticate(settings, '', scheme, auth) ?? []

/** Executes a valid request. The modes and types of watches must be known ones. */
export const execute = (reference: Reference, caller: Caller, request: Request): Execution => {
  const { database, watches } = reference
  const { on, sessionId } = caller
  const ids = reference.ids[on] ?? []
  const done: Execution = { reference, notifications: [], error: errorCode.OK, body: undefined }
  const watching = (table: Watches.WatchTable): Execution => ({ ...done, reference: { ...reference, watches: table } })
  switch (request.op) {
    case 'exists':
    case 'getData':
    case 'getChildren':
    case 'getChildren2':
    case 'getACL':
    case 'getAllChildrenNumber':
    case 'getEphemerals':
    case 'multiRead': {
      const { watch, ...result } = read(database, { ids, sessionId }, request)
      return { ...watching(watch ? Watches.register(watches, watch.kind, watch.path, on) : watches), ...result }
    }
    case 'addWatch':
      return watching(Watches.register(watches, kindOfMode(request.mode) ?? 'persistent', request.path, on))
    case 'checkWatches':
    case 'removeWatches': {
      const kinds = kindsOfType(request.watcherType) ?? []
      const fewer = kinds.reduce((table, kind) => Watches.unregister(table, kind, request.path, on), watches)
      if (fewer === watches) return { ...done, error: errorCode.NOWATCHER }
      return request.op === 'removeWatches' ? watching(fewer) : done
    }
    case 'setWatches':
    case 'setWatches2': {
      const { table, notifications } = restore(database, watches, { id: on, ids }, request)
      return { ...watching(table), notifications }
    }
    case 'auth':
      return { ...done, reference: withIdentities(reference, on, identitiesOf(request)) }
    case 'whoAmI':
      return { ...done, body: { op: 'whoAmI', clients: ids.map(clientInfo) } }
    case 'sync':
      return { ...done, body: request }
    case 'ping':
    case 'sasl':
    case 'malformed':
    case 'unimplemented':
      return { ...done, error: errorCode.UNIMPLEMENTED }
    default:
      return write(reference, caller, request)
  }
}

/** Adds identities to a connection. */
export const withIdentities = (reference: Reference, on: number, ids: readonly Id[]): Reference => ({
  ...reference,
  ids: { ...reference.ids, [on]: withIds(reference.ids[on] ?? [], ids) },
})

const write = ({ database, watches, ids }: Reference, { on, sessionId }: Caller, request: WriteRequest): Execution => {
  const header = { zxid: zxid(0, database.lastProcessed.counter + 1), timeMs: 0, sessionId, cxid: 0 }
  const { applied, record, digest } = prepare(
    database,
    { ...header, ids: ids[on] ?? [], session: 'valid', settings },
    request,
  )
  let table = watches
  const notifications = applied.changes.flatMap((change) => {
    const fired = Watches.fire(table, change)
    table = fired.table
    return fired.notifications.filter(({ connection, path }) => {
      const acl = change.type === 'dataChanged' || path === change.path ? change.acl : change.parentAcl
      return isAllowed(acl, permission.READ, ids[connection] ?? [])
    })
  })
  if (request.op === 'closeSession') table = Watches.removeConnection(table, on)
  const transaction = { ...header, record, digest, bytes: new Uint8Array() }
  const result = withRequestedStats(request, { zxid: header.zxid, transaction }, applied.result)
  return { ...result, reference: { database: applied.database, watches: table, ids }, notifications }
}

/** Returns the error of each operation of a multi, or else that of the request. */
export const errorsIn = ({ error, body }: RequestResult): readonly ErrorCode[] =>
  body?.op === 'multi' ? body.results.map((each) => (each.op === 'error' ? each.error : errorCode.OK)) : [error]

/**
 * Returns all errors that apply to the failed operation at `index`. ZooKeeper reports only the first, so this function
 * corrects the ACL, the permission and the version in turn, to reveal the next.
 */
export const applicableErrors = (
  reference: Reference,
  caller: Caller,
  request: Request,
  index: number,
): readonly ErrorCode[] => {
  const asSuperuser = withIdentities(reference, caller.on, [SUPER])
  const errorWith = (state: Reference, correction: object): readonly ErrorCode[] => {
    const correct = (each: MultiOperation, at: number) => (at === index ? { ...each, ...correction } : each)
    const change = request.op === 'multi' ? { operations: request.operations.map(correct) } : correction
    return errorsIn(execute(state, caller, { ...request, ...change })).slice(index, index + 1)
  }
  return [
    ...errorWith(reference, { acl: OPEN }),
    ...errorWith(asSuperuser, { acl: OPEN }),
    ...errorWith(asSuperuser, { acl: OPEN, version: -1 }),
  ].filter((error) => error !== errorCode.OK)
}
