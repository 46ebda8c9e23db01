/** Types and builders for scenarios. A scenario lists the requests and expected responses of each connection. */
import type * as Data from '../../../../oracle/api/scenario.js'
import { ROOT } from '../../../../oracle/api/scenario.js'
import type { Acl } from '../../../../src/service/acl.js'
import type { ErrorName } from '../../../../src/service/error.js'
import type { CreateOperation, MultiOperation, Request } from '../../../../src/service/request.js'
import type { WatchEventType } from '../../../../src/service/response.js'
import { addWatchMode, watcherType } from '../../../../src/service/watcher-type.js'
import { anyone } from './acl.js'

/** The session to request: a new or unknown one, that of connection 1 with a wrong password, or that of a connection. */
export type Claim = 'new' | 'unknown' | 'forged' | 'blank' | { readonly of: number }

/**
 * A setWatches request. `since` selects its zxid, as an index into the sorted zxids of all stats received so far. Index
 * −1 is the newest.
 */
export interface WatchesToRestore {
  readonly op: 'restoreWatches'
  readonly since: number
  readonly data?: readonly string[]
  readonly exist?: readonly string[]
  readonly child?: readonly string[]
}

type ConnectOptions = Pick<Extract<Data.Step, { readonly kind: 'connect' }>, 'isBrief' | 'isElsewhere'>

export type Step =
  /** Opens the connection. With `isAhead`, the client claims a last zxid that no server has reached. */
  | {
      readonly kind: 'connect'
      readonly on: number
      readonly claim: Claim
      readonly isAhead: boolean
      readonly options?: ConnectOptions
    }
  /** Sends a request. */
  | {
      readonly kind: 'request'
      readonly on: number
      readonly request: Request | WatchesToRestore
      readonly times?: number
    }
  /** Expects the ConnectResponse. */
  | { readonly kind: 'session'; readonly on: number; readonly isRefused: boolean }
  /** Expects a reply. For a failed multi, `results` has the error code of each operation. */
  | {
      readonly kind: 'reply'
      readonly on: number
      readonly error: ErrorName
      readonly results?: readonly ErrorName[]
    }
  | { readonly kind: 'event'; readonly on: number; readonly type: WatchEventType; readonly path: string }
  /** Expects the server to close the connection. */
  | { readonly kind: 'end'; readonly on: number }
  | Extract<Data.Step, { readonly kind: 'cut' | 'heartbeat' | 'wait' | 'expiry' | 'reaping' }>

export interface Scenario {
  readonly name: string
  readonly steps: readonly Step[]
}

export { ROOT }

/** Ends the name of each scenario that ZooKeeper 3.8.0 fails. */
export const NOT_IN_3_8 = ' (not in 3.8.0)'

export const scenario = (name: string, ...steps: readonly (readonly Step[])[]): Scenario => ({
  name,
  steps: steps.flat(),
})

/** Moves steps to connection 2. `third` and `fourth` do the same for connections 3 and 4. */
export const second = (...steps: readonly (readonly Step[])[]): readonly Step[] => on(2, steps)
export const third = (...steps: readonly (readonly Step[])[]): readonly Step[] => on(3, steps)
export const fourth = (...steps: readonly (readonly Step[])[]): readonly Step[] => on(4, steps)

const on = (connection: number, steps: readonly (readonly Step[])[]): readonly Step[] =>
  steps.flat().map((step) => ({ ...step, on: connection }))

// --- steps (on connection 1 by default)

export const connects = (connection: number, claim: Claim = 'new', options: ConnectOptions = {}): readonly Step[] => [
  { kind: 'connect', on: connection, claim, isAhead: false, options },
  { kind: 'session', on: connection, isRefused: false },
]

export const expectRejection = (connection: number, claim: Claim): readonly Step[] => [
  { kind: 'connect', on: connection, claim, isAhead: false },
  { kind: 'session', on: connection, isRefused: true },
  { kind: 'end', on: connection },
]

/** Closes the session and expects the server to close the connection. */
export const closeSession = (connection: number): readonly Step[] =>
  on(connection, [sends({ op: 'closeSession' }), expectReply(), expectClose()])

export const sends = (request: Request | WatchesToRestore): readonly Step[] => [{ kind: 'request', on: 1, request }]
export const expectReply = (error: ErrorName = 'OK'): readonly Step[] => [{ kind: 'reply', on: 1, error }]
export const expectClose = (): readonly Step[] => [{ kind: 'end', on: 1 }]

export const cut = (): readonly Step[] => [{ kind: 'cut', on: 1 }]
export const heartbeat = (request: Request | null): readonly Step[] => [{ kind: 'heartbeat', on: 1, request }]
export const waits = (timeouts: number): readonly Step[] => [{ kind: 'wait', on: 1, timeouts }]
export const expectExpiry = (path: string): readonly Step[] => [{ kind: 'expiry', on: 1, path: ROOT + path }]
export const expectReaping = (path: string): readonly Step[] => [{ kind: 'reaping', on: 1, path: ROOT + path }]

/** Sends a request many times, and expects the last one to succeed. */
export const repeats = (times: number, request: Request): readonly Step[] => [
  { kind: 'request', on: 1, request, times },
  ...expectReply(),
]

export const event = (type: WatchEventType, path: string): readonly Step[] => [
  { kind: 'event', on: 1, type, path: ROOT + path },
]

/** Sends a request and expects success. `events` must arrive on the same connection before the reply. */
export const ok = (request: Request | WatchesToRestore, ...events: readonly (readonly Step[])[]): readonly Step[] =>
  [sends(request), ...events, expectReply()].flat()

export const fails = (error: ErrorName, request: Request): readonly Step[] =>
  [sends(request), expectReply(error)].flat()

/** Sends a multi that fails, and expects the given result for each operation. */
export const failsAt = (
  ...operations: readonly (readonly [error: ErrorName, operation: MultiOperation])[]
): readonly Step[] => [
  ...sends(multi(...operations.map(([, operation]) => operation))),
  { kind: 'reply', on: 1, error: 'OK', results: operations.map(([error]) => error) },
]

// --- requests (paths are relative to ROOT)

type Create = Extract<MultiOperation, { readonly op: 'create' | 'create2' }>

/** The create mode flags. */
export const mode = {
  ephemeral: 1,
  sequential: 2,
  ephemeralSequential: 3,
  container: 4,
  ttl: 5,
  ttlSequential: 6,
} as const

export const create = (path: string, options: Partial<Create> = {}): Create => ({
  op: 'create',
  path: ROOT + path,
  data: null,
  acl: anyone('cdrwa'),
  flags: 0,
  ...options,
})

export const create2 = (path: string, options: Partial<Create> = {}): Create =>
  create(path, { ...options, op: 'create2' })

export const createContainer = (path: string): CreateOperation => ({
  ...create(path, { flags: mode.container }),
  op: 'createContainer',
})

export const createTtl = (path: string, ttlMs: bigint, flags: number = mode.ttl): CreateOperation => ({
  ...create(path, { flags }),
  op: 'createTTL',
  ttlMs,
})

export const remove = (path: string, version = -1): Extract<MultiOperation, { readonly op: 'delete' }> => ({
  op: 'delete',
  path: ROOT + path,
  version,
})

export const setData = (
  path: string,
  data: Uint8Array | null,
  version = -1,
): Extract<MultiOperation, { readonly op: 'setData' }> => ({ op: 'setData', path: ROOT + path, data, version })

export const check = (path: string, version: number): MultiOperation => ({ op: 'check', path: ROOT + path, version })

export const multi = (...operations: readonly MultiOperation[]): Request => ({ op: 'multi', operations })

const read =
  (op: 'exists' | 'getData' | 'getChildren' | 'getChildren2') =>
  (path: string, watch: 'watch' | 'once' = 'once'): Request => ({ op, path: ROOT + path, watch: watch === 'watch' })

export const exists = read('exists')
export const getData = read('getData')
export const getChildren = read('getChildren')
export const getChildren2 = read('getChildren2')

export const multiRead = (...reads: readonly (readonly [op: 'getData' | 'getChildren', path: string])[]): Request => ({
  op: 'multiRead',
  operations: reads.map(([op, path]) => ({ op, path: ROOT + path })),
})

export const getAcl = (path: string): Request => ({ op: 'getACL', path: ROOT + path })

export const setAcl = (path: string, acl: readonly Acl[], version = -1): Request => ({
  op: 'setACL',
  path: ROOT + path,
  acl,
  version,
})

export const addWatch = (path: string, kind: keyof typeof addWatchMode): Request => ({
  op: 'addWatch',
  path: ROOT + path,
  mode: addWatchMode[kind],
})

const watchesOfType =
  (op: 'checkWatches' | 'removeWatches') =>
  (path: string, type: keyof typeof watcherType): Request => ({ op, path: ROOT + path, watcherType: watcherType[type] })

export const checkWatches = watchesOfType('checkWatches')
export const removeWatches = watchesOfType('removeWatches')

export const text = (value: string): Uint8Array => new TextEncoder().encode(value)

/** Options for a node that a scenario reads, so that a server that confuses null and empty data still passes. */
export const withData = { data: text('0') }
