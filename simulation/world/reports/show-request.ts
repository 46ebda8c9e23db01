/** Formats a client request on one line, as in `multi [create /a, setData /a version 3]`. Omits default values. */
import { showAcl } from '../../../src/client/acl-text.js'
import type { Acl } from '../../../src/service/acl.js'
import { OPEN } from '../../../src/service/acl.js'
import type { MultiOperation, MultiReadOperation, Request, SetWatches } from '../../../src/service/request.js'
import { kindOfMode, kindsOfType } from '../../../src/service/watcher-type.js'
import { isSameValue } from '../equality.js'
import { ANY_VERSION } from '../raw-request.js'

type Shown = Request | MultiOperation | MultiReadOperation

/** Returns the operation, followed by its target, its contents and its watch options. */
export const showRequest = (request: Shown): string =>
  [request.op, ...targetOf(request), ...contentsOf(request), ...watchesOf(request)].join(' ')

const targetOf = (request: Shown): readonly string[] => {
  if ('operations' in request) return [showOperations(request.operations)]
  if ('path' in request) return [showText(request.path ?? '')]
  if ('prefix' in request) return [showText(request.prefix ?? '')]
  if ('opcode' in request) return [`opcode ${request.opcode}`]
  return 'auth' in request ? [request.scheme, showText(new TextDecoder().decode(request.auth ?? undefined))] : []
}

/** The number of operations up to which a multi is shown in full. */
const MAX_OPERATIONS = 4

const showOperations = (operations: readonly Shown[]): string => {
  const shown = operations.slice(0, MAX_OPERATIONS).map(showRequest)
  const omitted = operations.length - shown.length
  return `[${[...shown, ...(omitted === 0 ? [] : [`and ${omitted} more`])].join(', ')}]`
}

/** The names of ZooKeeper's create modes, except the default. */
const MODES: Readonly<Record<number, string>> = {
  1: 'ephemeral',
  2: 'sequential',
  3: 'ephemeral sequential',
  4: 'container',
  5: 'TTL',
  6: 'sequential TTL',
}

const contentsOf = (request: Shown): readonly string[] => [
  ...('data' in request && request.data?.length !== 0 ? [showData(request.data)] : []),
  ...('flags' in request && request.flags !== 0 ? [MODES[request.flags] ?? `flags ${request.flags}`] : []),
  ...('ttlMs' in request ? [`${request.ttlMs} ms`] : []),
  ...('acl' in request && !isSameValue(request.acl, OPEN) ? [showAcls(request.acl ?? [])] : []),
  ...('version' in request && request.version !== ANY_VERSION ? [`version ${request.version}`] : []),
]

const watchesOf = (request: Shown): readonly string[] => {
  if ('watch' in request) return request.watch ? ['watch'] : []
  if ('mode' in request) return [kindOfMode(request.mode) ?? `mode ${request.mode}`]
  if ('watcherType' in request) return [kindsOfType(request.watcherType)?.join('+') ?? `type ${request.watcherType}`]
  if (!('relativeZxid' in request)) return []
  return watchListsOf(request).map(([kind, paths]) => `${kind} [${paths.map(showText).join(', ')}]`)
}

/** Returns the paths that the request restores for each kind of watch. Omits kinds without paths. */
export const watchListsOf = (request: SetWatches): readonly (readonly [kind: string, paths: readonly string[]])[] =>
  Object.entries({
    ...{ data: request.dataWatches, exist: request.existWatches, child: request.childWatches },
    ...(request.op === 'setWatches2' && { persistent: request.persistentWatches, recursive: request.recursiveWatches }),
  }).filter(([, paths]) => paths.length > 0)

/** Shows the length of the data, which is what limits and quotas depend on. */
const showData = (data: Uint8Array | null): string =>
  data === null ? '(null data)' : `(${data.length} ${data.length === 1 ? 'byte' : 'bytes'})`

const showAcls = (acl: readonly Acl[]): string => `acl [${acl.map(showAcl).join(', ')}]`

/** Escapes spaces and invisible characters, on which the validity of a path may depend. */
const showText = (text: string): string =>
  text === '' ? '""' : text.replace(/[\p{C}\p{Z}]/gu, (each) => `\\u{${each.codePointAt(0)?.toString(16)}}`)
