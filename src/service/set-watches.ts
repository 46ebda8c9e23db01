/**
 * A client that comes back puts its watches back, and hears what it has missed. It may name a hundred thousand, so this is
 * done in parts: between two of them others have their turn.
 */
import * as Zxids from '../core/zxid.js'
import * as Trees from './tree.js'
import * as Watches from './watch.js'
import type { Database } from './database.js'
import type { SetWatches } from './request.js'
import type { WatchEventType } from './response.js'
import type { Node } from './tree.js'

/** How many watches that puts back. */
export const watchesOf = (request: SetWatches): number => {
  const { dataWatches, existWatches, childWatches } = request
  const once = dataWatches.length + existWatches.length + childWatches.length
  return request.op === 'setWatches' ? once : once + request.persistentWatches.length + request.recursiveWatches.length
}

/**
 * A client that comes back names its watches and the last zxid that it saw: each one fires at once if its change has
 * happened since, and is registered otherwise. Up to `most` of them, beginning with number `from`.
 */
export const restore = (
  database: Database,
  table: Watches.WatchTable,
  connection: Watches.WatcherId,
  request: SetWatches,
  from = 0,
  most = Infinity,
): Restored => {
  const notifications: Watches.WatchNotice[] = []
  const next = Math.min(from + most, watchesOf(request))
  let current = table
  for (let index = from; index < next; index += 1) {
    const { kind, path, missed } = restored(request, index)
    const type = missed(Trees.find(database.tree, path), request.relativeZxid)
    if (type === undefined) current = Watches.register(current, kind, path, connection)
    else notifications.push({ connection, type, path })
  }
  return { table: current, notifications, next }
}

/** A part of `restore`. */
export interface Restored extends Watches.Fired {
  /** Where to go on; `watchesOf` the request when all is done. */
  readonly next: number
}

/** What has happened to a watched node since that zxid; undefined: nothing that its watch waits for. */
type Missed = (node: Node | undefined, since: Zxids.Zxid) => WatchEventType | undefined

interface ToRestore {
  readonly kind: Watches.WatchKind
  readonly path: string
  readonly missed: Missed
}

/**
 * The watch of that number, in the order of the lists. A persistent watch is put back whatever has happened, and tells nothing of
 * it: its client reads again.
 */
const restored = (request: SetWatches, index: number): ToRestore => {
  const { dataWatches, existWatches, childWatches } = request
  let rest = index
  if (rest < dataWatches.length) return { kind: 'data', path: dataWatches[rest] ?? '', missed: missedData }
  rest -= dataWatches.length
  if (rest < existWatches.length) return { kind: 'data', path: existWatches[rest] ?? '', missed: missedCreation }
  rest -= existWatches.length
  if (rest < childWatches.length || request.op === 'setWatches')
    return { kind: 'child', path: childWatches[rest] ?? '', missed: missedChildren }
  rest -= childWatches.length
  const { persistentWatches, recursiveWatches } = request
  if (rest < persistentWatches.length)
    return { kind: 'persistent', path: persistentWatches[rest] ?? '', missed: NOTHING }
  return { kind: 'recursive', path: recursiveWatches[rest - persistentWatches.length] ?? '', missed: NOTHING }
}

const NOTHING: Missed = () => undefined
const missedData: Missed = (node, since) =>
  node === undefined ? 'NodeDeleted' : Zxids.isAfter(node.stat.mzxid, since) ? 'NodeDataChanged' : undefined
const missedCreation: Missed = (node) => (node === undefined ? undefined : 'NodeCreated')
const missedChildren: Missed = (node, since) =>
  node === undefined ? 'NodeDeleted' : Zxids.isAfter(node.stat.pzxid, since) ? 'NodeChildrenChanged' : undefined
