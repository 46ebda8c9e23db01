/** Types and builders for scenarios. A scenario lists the requests and expected responses of each connection. */
import type { Claim, Scenario, ScenarioStep } from '../../../../oracle/api/scenario.js'
import { ROOT } from '../../../../oracle/api/scenario.js'
import { ZERO } from '../../../../src/core/zxid.js'
import type { Acl } from '../../../../src/service/acl.js'
import type { ErrorName } from '../../../../src/service/error.js'
import type { CreateOperation, MultiOperation, Request } from '../../../../src/service/request.js'
import type { WatchEventType } from '../../../../src/service/response.js'
import { addWatchMode } from '../../../../src/service/watcher-type.js'
import { anyone } from './acl.js'

export type { Scenario, ScenarioStep }
export { ROOT }

/** Ends the name of each scenario that ZooKeeper 3.8.0 fails. */
export const NOT_IN_3_8 = ' (not in 3.8.0)'

export const scenario = (name: string, ...steps: readonly (readonly ScenarioStep[])[]): Scenario => ({
  name,
  steps: steps.flat(),
})

/** Moves steps to connection 2. `third` and `fourth` do the same for connections 3 and 4. */
export const second = (...steps: readonly (readonly ScenarioStep[])[]): readonly ScenarioStep[] => on(2, steps)
export const third = (...steps: readonly (readonly ScenarioStep[])[]): readonly ScenarioStep[] => on(3, steps)
export const fourth = (...steps: readonly (readonly ScenarioStep[])[]): readonly ScenarioStep[] => on(4, steps)

const on = (connection: number, steps: readonly (readonly ScenarioStep[])[]): readonly ScenarioStep[] =>
  steps.flat().map((step) => ({ ...step, on: connection }))

// --- steps (on connection 1 by default)

export const connects = (
  connection: number,
  claim: Claim = 'new',
  options: { readonly isBrief?: boolean; readonly isElsewhere?: boolean } = {},
): readonly ScenarioStep[] => [
  { on: connection, kind: 'connect', claim, ...options },
  { on: connection, kind: 'session', session: claim === 'new' ? 'new' : 'resumed' },
]

export const expectRejection = (connection: number, claim: Claim): readonly ScenarioStep[] => [
  { on: connection, kind: 'connect', claim },
  { on: connection, kind: 'session', session: 'refused' },
  { on: connection, kind: 'end' },
]

/** Closes the session and expects the server to close the connection. */
export const closeSession = (connection: number): readonly ScenarioStep[] =>
  on(connection, [sends({ op: 'closeSession' }), expectReply(), expectClose()])

export const sends = (request: Request): readonly ScenarioStep[] => [{ on: 1, kind: 'send', request }]
/** The recording adds the other fields of the reply. */
export const expectReply = (err: ErrorName = 'OK', otherErrors?: readonly ErrorName[]): readonly ScenarioStep[] => [
  { on: 1, kind: 'reply', reply: { err }, ...(otherErrors && { otherErrors }) },
]
export const expectClose = (): readonly ScenarioStep[] => [{ on: 1, kind: 'end' }]

export const cut = (): readonly ScenarioStep[] => [{ kind: 'cut', on: 1 }]
export const heartbeat = (request: Request | null): readonly ScenarioStep[] => [{ kind: 'heartbeat', on: 1, request }]
export const waits = (timeouts: number): readonly ScenarioStep[] => [{ kind: 'wait', on: 1, timeouts }]
export const expectExpiry = (path: string): readonly ScenarioStep[] => [{ kind: 'expiry', on: 1, path: ROOT + path }]
export const expectReaping = (path: string): readonly ScenarioStep[] => [{ kind: 'reaping', on: 1, path: ROOT + path }]

/** Sends a request many times, and expects the last one to succeed. */
export const repeats = (times: number, request: Request): readonly ScenarioStep[] => [
  { on: 1, kind: 'send', request, times },
  ...expectReply(),
]

export const event = (type: WatchEventType, path: string): readonly ScenarioStep[] => [
  { on: 1, kind: 'event', type, path: ROOT + path },
]

/** Sends a request and expects success. `events` must arrive on the same connection before the reply. */
export const ok = (request: Request, ...events: readonly (readonly ScenarioStep[])[]): readonly ScenarioStep[] =>
  [sends(request), ...events, expectReply()].flat()

export const fails = (
  error: ErrorName,
  request: Request,
  otherErrors?: readonly ErrorName[],
): readonly ScenarioStep[] => [sends(request), expectReply(error, otherErrors)].flat()

/** Like `ok`, for setWatches. `since` is an index into the sorted zxids of all stats so far, and −1 is the newest. */
export const restores = (
  since: number,
  lists: Partial<Record<'data' | 'exist' | 'child', readonly string[]>>,
  ...events: readonly (readonly ScenarioStep[])[]
): readonly ScenarioStep[] => {
  const below = (paths: readonly string[] = []): readonly string[] => paths.map((path) => ROOT + path)
  const watches = { dataWatches: below(lists.data), existWatches: below(lists.exist), childWatches: below(lists.child) }
  const request: Request = { op: 'setWatches', relativeZxid: ZERO, ...watches }
  return [{ on: 1, kind: 'send', request, since }, ...events.flat(), ...expectReply()]
}

/** Sends a multi that fails, and expects the given result for each operation. */
export const failsAt = (
  ...operations: readonly (readonly [error: ErrorName, operation: MultiOperation])[]
): readonly ScenarioStep[] => [
  ...sends(multi(...operations.map(([, operation]) => operation))),
  { on: 1, kind: 'reply', reply: { err: 'OK', results: operations.map(([err]) => ({ op: 'error', err })) } },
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

export const text = (value: string): Uint8Array => new TextEncoder().encode(value)

/** Options for a node that a scenario reads, so that a server that confuses null and empty data still passes. */
export const withData = { data: text('0') }
