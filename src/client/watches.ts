/** The watches of a session, as its client knows them: so that the next server can be told. SESS-6. */
import type { Zxid } from '../core/zxid.js'
import { errorCode } from '../service/error.js'
import type { ErrorCode } from '../service/error.js'
import type { SortedMap } from '../service/sorted-map.js'
import * as SortedMaps from '../service/sorted-map.js'
import type { Reply, WatchEventType } from '../service/response.js'
import type { NodeRead, SetWatches } from '../service/request.js'
import { utf8Length } from '../service/utf8.js'
import { kindOfMode, kindsOfType } from '../service/watcher-type.js'
import type { ClientOperation } from './operation.js'

/** `exist`: left by an exists that found nothing. In the order in which a server puts them back. */
const KINDS = ['data', 'exist', 'child', 'persistent', 'recursive'] as const
type WatchKind = (typeof KINDS)[number]

/** The watched paths of each kind. */
export type ClientWatches = Readonly<Record<WatchKind, SortedMap<string, true>>>

const forEachKind = <A>(of: (kind: WatchKind) => A): Readonly<Record<WatchKind, A>> => ({
  data: of('data'),
  exist: of('exist'),
  child: of('child'),
  persistent: of('persistent'),
  recursive: of('recursive'),
})

export const NO_WATCHES: ClientWatches = forEachKind(() => SortedMaps.empty())

/** Servers refuse frames of a megabyte, so a hundred thousand watches are put back by several requests. */
const REQUEST_BYTES = 128 * 1024

/** With the watch that an answered operation has left, or without those that it has removed. */
export const withWatchOf = (watches: ClientWatches, operation: ClientOperation, { error }: Reply): ClientWatches => {
  switch (operation.op) {
    case 'addWatch': {
      const kind = error === errorCode.OK ? kindOfMode(operation.mode) : undefined
      return kind === undefined ? watches : add(watches, kind, operation.path)
    }
    case 'removeWatches':
      // Of what is not there, nothing is to be put back either.
      return error === errorCode.OK || error === errorCode.NOWATCHER
        ? without(watches, kindsOfType(operation.watcherType) ?? [], operation.path)
        : watches
    case 'exists':
    case 'getData':
    case 'getChildren':
    case 'getChildren2':
      return operation.watch ? withWatchOfRead(watches, operation, error) : watches
    default:
      return watches
  }
}

const withWatchOfRead = (watches: ClientWatches, { op, path }: NodeRead, error: ErrorCode): ClientWatches => {
  if (error === errorCode.OK) return add(watches, op === 'exists' || op === 'getData' ? 'data' : 'child', path)
  return op === 'exists' && error === errorCode.NONODE ? add(watches, 'exist', path) : watches
}

const add = (watches: ClientWatches, kind: WatchKind, path: string): ClientWatches => ({
  ...watches,
  [kind]: SortedMaps.set(watches[kind], path, true),
})

/** Where there is no watch for data, there is none for its coming either: for a server they are one. */
const without = (watches: ClientWatches, kinds: readonly WatchKind[], path: string): ClientWatches =>
  forEachKind((kind) =>
    kinds.includes(kind === 'exist' ? 'data' : kind) ? SortedMaps.remove(watches[kind], path) : watches[kind],
  )

/** Without those that an event of this type ends: persistent ones stay. */
export const withoutFired = (watches: ClientWatches, type: WatchEventType, path: string): ClientWatches =>
  without(watches, endedBy[type], path)

const endedBy: Readonly<Record<WatchEventType, readonly WatchKind[]>> = {
  NodeCreated: ['data'],
  NodeDataChanged: ['data'],
  NodeDeleted: ['data', 'child'],
  NodeChildrenChanged: ['child'],
}

/** The requests that put all of them back; none when there is none. `since`: what happened up to there has been told. */
export const restoring = (watches: ClientWatches, since: Zxid): readonly SetWatches[] => {
  const requests: SetWatches[] = []
  let paths = forEachKind((): string[] => [])
  let bytes = 0
  const next = (): void => {
    if (bytes > 0) requests.push(requestFor(paths, since))
    paths = forEachKind(() => [])
    bytes = 0
  }
  for (const kind of KINDS)
    SortedMaps.forEach(watches[kind], (path) => {
      const length = 4 + utf8Length(path)
      if (bytes + length > REQUEST_BYTES) next()
      paths[kind].push(path)
      bytes += length
    })
  next()
  return requests
}

/** Servers older than 3.6 know the first kinds only, and the request for them. */
const requestFor = (paths: Readonly<Record<WatchKind, readonly string[]>>, relativeZxid: Zxid): SetWatches => {
  const { data: dataWatches, exist: existWatches, child: childWatches, persistent, recursive } = paths
  const once = { relativeZxid, dataWatches, existWatches, childWatches }
  return persistent.length + recursive.length === 0
    ? { op: 'setWatches', ...once }
    : { op: 'setWatches2', ...once, persistentWatches: persistent, recursiveWatches: recursive }
}
