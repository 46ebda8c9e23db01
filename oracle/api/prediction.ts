/** Turns a program into a scenario, in which our service provides the expected responses and events. */
import { ZERO } from '../../src/core/zxid.js'
import { addressId, OPEN, permission } from '../../src/service/acl.js'
import { isAllowed } from '../../src/service/access/authorization.js'
import * as Databases from '../../src/service/database.js'
import { errorCode, errorNameOf } from '../../src/service/error.js'
import type { Request, SetWatches } from '../../src/service/request.js'
import * as SortedMaps from '../../src/collections/sorted-map.js'
import * as Trees from '../../src/service/tree.js'
import * as Watches from '../../src/service/watch.js'
import type { Caller, Reference } from './reference.js'
import { applicableErrors, errorsIn, execute, identitiesOf, withIdentities } from './reference.js'
import { GENERATED } from './result.js'
import type { Fields, Operation, Scenario, ScenarioStep } from './scenario.js'
import {
  accessOf,
  isSequential,
  LOGINS,
  mapPaths,
  mapStats,
  operationsOf,
  resultsIn,
  ROOT,
  textIn,
  withSymbols,
} from './scenario.js'
import type { Trait } from './traits.js'
import { traitsOf } from './traits.js'
import { bodyFields } from './transcript.js'

/** A client connects before its first action. After `cut`, it resumes its session and restores its watches. */
export interface Action {
  readonly client: number
  readonly request: Request | { readonly op: 'cut' }
  /** Whether the client sends the request before the reply to the previous action, if that was its own. */
  readonly isPipelined: boolean
}

export type Program = readonly Action[]

/** A drawn action. A request that fails or has no effect is left out, unless `mayFail` is set. */
export interface Candidate extends Action {
  readonly mayFail: boolean
}

/** Stands for the newest sequential node whose name the clients have received. A program never guesses a number. */
export const NEWEST_SEQUENTIAL = `${ROOT}/$sequential`

interface State {
  readonly reference: Reference
  /** `cutAt` is the state in which the client cut its connection. */
  readonly clients: Readonly<Record<number, (Caller & { readonly cutAt?: Reference }) | undefined>>
  readonly connections: number
  readonly steps: readonly ScenarioStep[]
  /** The responses and events of the requests in flight. They follow the last request of the pipeline. */
  readonly due: readonly ScenarioStep[]
  /** The state before each setACL. */
  readonly former: readonly Reference[]
  /** All nodes that were created, with the step that did so. */
  readonly created: readonly { readonly path: string; readonly step: number; readonly flags: number }[]
}

/** Returns the scenario of a program. It leaves out the actions that have more than one correct outcome. */
export const predict = (program: Program): Scenario => {
  const last = program.reduce((state, action) => perform(state, action) ?? state, start())
  const cut = Object.entries(last.clients).filter(([, client]) => client?.cutAt !== undefined)
  return {
    name: GENERATED,
    steps: awaitAll(cut.reduce((state, [client]) => connect(state, Number(client)), last)).steps,
  }
}

/** Returns the program of those candidates that have no forbidden trait, and that succeed unless they may fail. */
export const selectActions = (candidates: readonly Candidate[], forbidden: readonly Trait[]): Program => {
  const program: Action[] = []
  let state = start()
  for (const { mayFail, ...drawn } of candidates) {
    const chosen = (drawn.isPipelined ? program.at(-1)?.client : undefined) ?? drawn.client
    // Another client usually acts for a disconnected one, which then misses some events.
    const client =
      state.clients[chosen]?.cutAt === undefined || (mayFail && !drawn.isPipelined) ? chosen : (chosen % 2) + 1
    const request = mayFail ? drawn.request : withoutFailures(state, client, drawn.request)
    const next = request && perform(state, { ...drawn, client, request })
    if (request === undefined || next === undefined) continue
    // A cut has the traits of the reconnect that follows it.
    const { steps } = awaitAll(request.op === 'cut' ? connect(next, client) : next)
    if (traitsOf(steps, state.steps.length).some((trait) => forbidden.includes(trait))) continue
    program.push({ ...drawn, client, request })
    state = next
  }
  return program
}

/** Removes the operations that would fail. It keeps a watch on a missing node, and the rare NOAUTH late in a multi. */
const withoutFailures = (state: State, client: number, request: Action['request']): Action['request'] | undefined => {
  if (request.op === 'exists' && request.watch) return request
  const caller = state.clients[client]
  if (request.op === 'cut')
    return Watches.usageOf(state.reference.watches, caller?.on ?? 0).size > 0 ? request : undefined
  if (caller === undefined) return request.op === 'closeSession' ? undefined : request
  const errors = errorsIn(execute(state.reference, caller, resolve(awaitAll(state), request)))
  const index = errors.findIndex((error) => error !== errorCode.OK)
  if (index < 0 || (request.op === 'multi' && index > 0 && errors[index] === errorCode.NOAUTH)) return request
  if (request.op !== 'multi' || errors.length === 1) return undefined
  return withoutFailures(state, client, { ...request, operations: request.operations.toSpliced(index, 1) })
}

/** Connection 1 is open before the first step of a scenario, and ROOT exists. */
const start = (): State => {
  const reference = { database: Databases.empty, watches: Watches.empty, ids: {} }
  const state = connect({ reference, clients: {}, connections: 0, steps: [], due: [], former: [], created: [] }, 1)
  const root: Request = { op: 'create', path: ROOT, data: null, acl: OPEN, flags: 0 }
  return { ...state, steps: [], reference: execute(state.reference, { on: 1, sessionId: 1n }, root).reference }
}

/** Returns undefined if the action leaves a state that is not predictable. */
const perform = (before: State, action: Action): State | undefined => {
  const { client, request } = action
  const caller = before.clients[client]
  if (caller === undefined || caller.cutAt !== undefined) return perform(connect(before, client), action)
  // An auth request takes effect at once, and so could overtake the requests before it.
  const isPipelined = action.isPipelined && request.op !== 'auth' && before.steps.at(-1)?.on === caller.on
  const state = isPipelined ? before : awaitAll(before)
  if (request.op === 'cut') return cut(state, client, caller)
  const next = send(state, caller, resolve(state, request))
  if (!isPredictable(next)) return undefined
  return request.op === 'closeSession' ? { ...next, clients: { ...next.clients, [client]: undefined } } : next
}

const CONTAINER = 4
const LOOPBACK = addressId('127.0.0.1')
const ALL_IDENTITIES = [LOOPBACK, ...LOGINS.flatMap(identitiesOf)]

/** False if a container is emptied, so that a server may delete it at any time, or if an ACL would block the cleanup. */
const isPredictable = ({ reference, created }: State): boolean =>
  [...new Map(created.map(({ path, flags }) => [path, flags]))].every(([path, flags]) => {
    const node = Trees.find(reference.database.tree, path)
    if (node === undefined) return true
    if (node.descendantCount === 0) return flags !== CONTAINER || node.stat.cversion === 0
    return isAllowed(node.acl, permission.DELETE | permission.ADMIN, ALL_IDENTITIES)
  })

/** Replaces NEWEST_SEQUENTIAL, and gives each sequential node its own prefix, so that no numbering repeats a name. */
const resolve = ({ reference, created, steps }: State, request: Request): Request => {
  const sequential = created.filter(isSequential)
  const pipelineStart = steps.findLastIndex(({ kind }) => kind !== 'send')
  const newest = sequential.findLast(
    ({ path, step }) => step < pipelineStart && Trees.find(reference.database.tree, path),
  )
  let count = sequential.length
  return mapPaths(request, (path, operation) => {
    const resolved = path.replace(NEWEST_SEQUENTIAL, () => newest?.path ?? `${ROOT}/a`)
    return isSequential(operation) && count++ > 0 ? `${resolved}-${count}-` : resolved
  })
}

const awaitAll = (state: State): State => ({ ...state, steps: state.steps.concat(state.due), due: [] })

const send = (state: State, caller: Caller, request: Request): State => {
  const { on } = caller
  const step = state.steps.length
  const { reference, notifications, ...result } = execute(state.reference, caller, request)
  const reply = mapStats({ err: errorNameOf(result.error), ...(result.body && bodyFields(result.body)) }, symbolic)
  const failed = errorsIn(result).findIndex((error) => error !== errorCode.OK)
  const otherErrors = failed < 0 ? [] : applicableErrors(state.reference, caller, request, failed).map(errorNameOf)
  const hasAccessChanged = operationsOf(request).map((each) => dependsOnSetAcl(state, caller, each))
  const events = notifications.map(
    ({ connection, ...event }): ScenarioStep => ({ ...event, on: connection, kind: 'event', cause: step }),
  )
  const created = operationsOf(request).flatMap((each, at) =>
    'flags' in each && failed < 0
      ? [{ path: textIn((resultsIn(reply)[at] ?? reply)['path']), step, flags: each.flags }]
      : [],
  )
  const sent =
    'relativeZxid' in request ? { request: { ...request, relativeZxid: ZERO }, since: 'cut' as const } : { request }
  return {
    ...state,
    reference,
    steps: [...state.steps, { on, kind: 'send', ...sent }],
    due: [...state.due, ...events, { on, kind: 'reply', reply, otherErrors, hasAccessChanged }],
    former: request.op === 'setACL' ? [...state.former, state.reference] : state.former,
    created: [...state.created, ...created],
  }
}

/** True if the present and former ACLs of a node disagree on whether the caller may perform a write. */
const dependsOnSetAcl = ({ reference, former }: State, { on }: Caller, operation: Request | Operation): boolean => {
  const access = accessOf(operation)
  if (access === undefined) return false
  const nodes = [...former, reference].flatMap(({ database }) => Trees.find(database.tree, access.path) ?? [])
  return new Set(nodes.map(({ acl }) => isAllowed(acl, access.needed, reference.ids[on] ?? []))).size > 1
}

/** Replaces a stat's zxids, times and owner with symbols. A session's id is the number of its first connection. */
const symbolic = (stat: Fields): Fields => {
  const owner = textIn(stat['ephemeralOwner'])
  return { ...withSymbols(stat, Number), ephemeralOwner: owner === '0' ? 0 : `session-${owner}` }
}

// --- connections

/** Closes a client's connection, after a read that gives the client all earlier events and the latest zxid. */
const cut = (state: State, client: number, caller: Caller): State => {
  const { reference, steps, ...rest } = awaitAll(send(state, caller, { op: 'getData', path: ROOT, watch: false }))
  return {
    ...rest,
    reference: { ...reference, watches: Watches.removeConnection(reference.watches, caller.on) },
    clients: { ...state.clients, [client]: { ...caller, cutAt: reference } },
    steps: [...steps, { on: caller.on, kind: 'cut' }],
  }
}

const connect = (before: State, client: number): State => {
  const old = before.clients[client]
  const on = before.connections + 1
  const caller = { on, sessionId: old?.sessionId ?? BigInt(on) }
  const { reference } = old ? before : execute(before.reference, caller, { op: 'createSession', timeoutMs: 1 })
  const state = awaitAll({
    ...before,
    reference: withIdentities(reference, on, [LOOPBACK]),
    clients: { ...before.clients, [client]: caller },
    connections: on,
    due: [
      ...before.due,
      { on, kind: 'connect', claim: old?.on ?? 'new' },
      { on, kind: 'session', session: old ? 'resumed' : 'new' },
    ],
  })
  const request = old?.cutAt && restorationOf(old.cutAt, old.on)
  return request === undefined ? state : send(state, caller, request)
}

/** Returns the request that restores the watches of a connection, if it had any. */
const restorationOf = ({ database, watches }: Reference, on: number): SetWatches | undefined => {
  const watched = SortedMaps.get(watches.byConnection, on)
  if (watched === undefined) return undefined
  const [data = [], childWatches = [], persistentWatches = [], recursiveWatches = []] = Watches.KINDS.map((kind) =>
    SortedMaps.keys(watched[kind]),
  )
  const dataWatches = data.filter((path) => Trees.find(database.tree, path) !== undefined)
  const existWatches = data.filter((path) => !dataWatches.includes(path))
  const lists = { relativeZxid: database.lastProcessed, dataWatches, existWatches, childWatches }
  return Watches.hasPersistentWatch(watches, on)
    ? { op: 'setWatches2', ...lists, persistentWatches, recursiveWatches }
    : { op: 'setWatches', ...lists }
}
