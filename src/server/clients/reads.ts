/** Serves the requests that need only local state: reads and watch registrations. READ-1. */
import type { RequestResult } from '../../service/apply.js'
import { clientInfo } from '../../service/authentication.js'
import { errorCode } from '../../service/error.js'
import { read } from '../../service/read.js'
import type { SetWatches } from '../../service/request.js'
import { restore } from '../../service/set-watches.js'
import * as Watches from '../../service/watch.js'
import { kindOfMode, kindsOfType } from '../../service/watcher-type.js'
import type { Connection, OrderedRequest, PendingRequest } from '../state.js'
import type { Turn } from '../turn.js'

/** A local request that completes in one step. Only setWatches may take several steps. */
export type ImmediateRequest = Exclude<PendingRequest['request'], OrderedRequest | SetWatches>

export const OK: RequestResult = { error: errorCode.OK, body: undefined }
const MALFORMED: RequestResult = { error: errorCode.MARSHALLINGERROR, body: undefined }
const NO_WATCHER: RequestResult = { error: errorCode.NOWATCHER, body: undefined }

/** Executes a local request and returns its result. */
export const serveLocally = (turn: Turn, connection: Connection, request: ImmediateRequest): RequestResult => {
  switch (request.op) {
    case 'exists':
    case 'getData':
    case 'getChildren':
    case 'getChildren2':
    case 'getACL':
    case 'getAllChildrenNumber':
    case 'getEphemerals':
    case 'multiRead': {
      const result = read(turn.server.database, connection, request, turn.config.limits.multiReadBytes)
      if (result.watch !== undefined) addWatch(turn, connection, result.watch.kind, result.watch.path)
      turn.clauses.push('READ-1')
      return result
    }
    case 'addWatch': {
      // A persistent watch needs neither an existing node nor a permission.
      const kind = kindOfMode(request.mode)
      if (kind === undefined) return MALFORMED
      addWatch(turn, connection, kind, request.path)
      return { error: errorCode.OK, body: { op: 'addWatch' } }
    }
    case 'checkWatches':
    case 'removeWatches':
      return checkOrRemoveWatches(turn, connection, request)
    case 'whoAmI':
      return { error: errorCode.OK, body: { op: 'whoAmI', clients: connection.ids.map(clientInfo) } }
    case 'ping':
      return OK
    case 'malformed':
      return MALFORMED
    case 'unimplemented':
      return { error: errorCode.UNIMPLEMENTED, body: undefined }
  }
}

const addWatch = (turn: Turn, { id }: Connection, kind: Watches.WatchKind, path: string): void =>
  storeWatches(turn, Watches.register(turn.server.watches, kind, path, id), 1)

/** Reports whether the connection has a watch of this type on the path. removeWatches also removes such watches. */
const checkOrRemoveWatches = (
  { server }: Turn,
  { id }: Connection,
  { op, path, watcherType }: Extract<ImmediateRequest, { readonly op: 'checkWatches' | 'removeWatches' }>,
): RequestResult => {
  const kinds = kindsOfType(watcherType)?.filter((kind) => Watches.has(server.watches, kind, path, id))
  if (kinds === undefined) return MALFORMED
  if (op === 'removeWatches')
    for (const kind of kinds) server.watches = Watches.unregister(server.watches, kind, path, id)
  return kinds.length > 0 ? OK : NO_WATCHER
}

/**
 * Restores up to `limit` further watches of a setWatches request. Returns the events that the client has missed, and
 * the number of watches restored so far.
 */
export const restoreWatches = (
  turn: Turn,
  connection: Connection,
  request: SetWatches,
  limit: number,
): { readonly notifications: readonly Watches.WatchNotice[]; readonly next: number } => {
  const { database, watches } = turn.server
  const part = restore(database, watches, connection, request, connection.restored, limit)
  storeWatches(turn, part.table, part.next - connection.restored)
  return part
}

/** Stores a watch table that has `added` new watches. It also sweeps, so that stale watches cannot accumulate. */
const storeWatches = ({ server }: Turn, table: Watches.WatchTable, added: number): void => {
  server.watches = Watches.isSwept(table) ? table : Watches.sweep(table, Watches.SWEEP_COST * added)
}
