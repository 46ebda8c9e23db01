// A minimal, correct ensemble that generates client histories. It models one write log, lagging replicas, pipelined
// requests, lost connections and watches. It does not use the server implementation.
import type {
  Call,
  Commit,
  History,
  CallOutcome,
  Reconnection,
  SessionEnd,
  WatchEvent,
} from '../../../model/consistency/history/history.js'
import type { Result } from '../../../model/sequential/result.js'
import type { Operation, Service } from '../../../model/sequential/service.js'
import { createService } from '../../../model/sequential/service.js'
import type { Random } from '../../../simulation/world/random.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { WatchEventType } from '../../../src/service/response.js'

export interface Sizes {
  readonly sessions: number
  readonly replicas: number
  readonly steps: number
  readonly paths: readonly string[]
  /** The percentage of steps that drop a connection. */
  readonly losses: number
  /** The percentage of steps that expire a session. */
  readonly expiries: number
  readonly pipeline: number
  /** Whether clients may send closeSession. */
  readonly closes: boolean
  /** The percentage of reads that set a watch. */
  readonly watches: number
}

interface Replica {
  readonly service: Service
  applied: number
}

interface SentRequest {
  readonly xid: number
  readonly operation: Operation
  readonly invoked: number
  committed: { readonly index: number; readonly result: Result } | undefined
  outcome: CallOutcome
}

interface Session {
  readonly id: bigint
  replica: Replica
  /** The highest log index that the session has observed. */
  seen: number
  xid: number
  isAlive: boolean
  /** Pending requests on the current connection. */
  queue: SentRequest[]
  /** Writes from lost connections that may still commit. */
  stray: SentRequest[]
  /** Each watch is encoded as `kind path`. */
  readonly watches: Set<string>
}

interface LogEntry extends Commit {
  readonly operation: Operation
}

/** Returns a random element. Throws if the array is empty. */
const pick = <A>(random: Random, elements: readonly A[]): A => {
  const element = elements[random.below(elements.length)]
  if (element === undefined) throw new RangeError('cannot pick from an empty array')
  return element
}

const READS = ['exists', 'getData', 'getChildren', 'getChildren2'] as const

interface Ensemble {
  readonly random: Random
  readonly sizes: Sizes
  clock: number
  epoch: number
  counter: number
  readonly master: Service
  readonly log: LogEntry[]
  readonly calls: (SentRequest & { readonly session: bigint })[]
  readonly events: WatchEvent[]
  readonly reconnections: Reconnection[]
  readonly ends: SessionEnd[]
  readonly replicas: readonly Replica[]
  readonly sessions: Session[]
}

/** Generates a valid history, which every checker must accept. */
export const simulate = (random: Random, sizes: Sizes): History => {
  const ensemble: Ensemble = {
    random,
    sizes,
    clock: 0,
    epoch: 1,
    counter: 0,
    master: createService(),
    log: [],
    calls: [],
    events: [],
    reconnections: [],
    ends: [],
    replicas: Array.from({ length: sizes.replicas }, (): Replica => ({ service: createService(), applied: 0 })),
    sessions: [],
  }
  for (let id = 1n; id <= BigInt(sizes.sessions); id += 1n) {
    append(ensemble, id, 0, { op: 'createSession', timeoutMs: 1 }, true)
    const replica = pick(random, ensemble.replicas)
    ensemble.sessions.push({
      id,
      replica,
      seen: 0,
      xid: 0,
      isAlive: true,
      queue: [],
      stray: [],
      watches: new Set(),
    })
  }
  for (let index = 0; index < sizes.steps; index += 1) step(ensemble)
  const { calls, log, events, reconnections, ends } = ensemble
  return {
    calls: calls.map(
      ({ session, xid, operation, invoked, outcome }): Call => ({ session, xid, operation, invoked, outcome }),
    ),
    commits: log.map(({ operation: _, ...commit }) => commit),
    events,
    reconnections,
    ends,
  }
}

const step = (ensemble: Ensemble): void => {
  const { random, sizes, sessions, replicas } = ensemble
  const dice = random.below(10_000) / 100
  const living = sessions.filter(({ isAlive }) => isAlive)
  if (living.length === 0) return
  const session = pick(random, living)
  if (dice < sizes.losses) reconnect(ensemble, session)
  else if (dice < sizes.losses + sizes.expiries && living.length > 1) expire(ensemble, session)
  else if (dice < 40) {
    if (session.queue.length < sizes.pipeline) sendRequest(ensemble, session)
  } else if (dice < 65) commit(ensemble, session)
  else if (dice < 90) respond(ensemble, session)
  else applyNext(ensemble, pick(random, replicas))
}

/** Advances the global clock and returns the new time. */
const tick = (ensemble: Ensemble): number => (ensemble.clock += 1)

const zxidAt = ({ log }: Ensemble, applied: number): Zxid => log[applied - 1]?.zxid ?? Zxids.ZERO

const append = (
  ensemble: Ensemble,
  session: bigint,
  xid: number,
  operation: Operation,
  isInternal: boolean,
): Result => {
  const { random, master, log } = ensemble
  if (random.below(50) === 0) {
    ensemble.epoch += 1
    ensemble.counter = 0
  }
  ensemble.counter += 1
  const zxid = Zxids.zxid(ensemble.epoch, ensemble.counter)
  log.push({ zxid, session, xid, operation, ...(isInternal ? { internal: operation } : {}) })
  return master.execute(session, operation, zxid)
}

/** Applies the next write to the replica and fires its watches. */
const applyNext = (ensemble: Ensemble, replica: Replica): void => {
  const { log, events, sessions } = ensemble
  const write = log[replica.applied]
  if (write === undefined) return
  const watchers = sessions.filter((session) => session.replica === replica && session.watches.size > 0)
  const before = watchers.map(({ watches }) => [...watches].map((watch) => stateOf(replica.service, watch)))
  replica.service.execute(write.session, write.operation, write.zxid)
  replica.applied += 1
  for (const [index, session] of watchers.entries()) {
    const fired = new Set<string>()
    for (const [at, watch] of [...session.watches].entries()) {
      const type = eventOf(watch, before[index]?.[at], stateOf(replica.service, watch))
      if (type === undefined) continue
      session.watches.delete(watch)
      const path = watch.slice(watch.indexOf(' ') + 1)
      if (!fired.has(`${type} ${path}`)) events.push({ session: session.id, type, path, receivedAt: tick(ensemble) })
      fired.add(`${type} ${path}`)
    }
  }
}

const applyUpTo = (ensemble: Ensemble, replica: Replica, position: number): void => {
  while (replica.applied < position) applyNext(ensemble, replica)
}

const sendRequest = (ensemble: Ensemble, session: Session): void => {
  const { random, sizes, calls } = ensemble
  session.xid += 1
  const operation = draw(random, sizes, session.xid, Number(session.id))
  const request: SentRequest & { readonly session: bigint } = {
    session: session.id,
    xid: session.xid,
    operation,
    invoked: tick(ensemble),
    committed: undefined,
    outcome: { kind: 'unknown' },
  }
  calls.push(request)
  session.queue.push(request)
}

/** Commits the session's next write. */
const commit = (ensemble: Ensemble, session: Session): void => {
  const { log } = ensemble
  const stray = session.stray.shift()
  const request =
    stray ?? session.queue.find(({ committed, operation }) => committed === undefined && isWrite(operation))
  // Earlier reads must complete first. Otherwise, they could observe a later write of their own session.
  if (request === undefined || (stray === undefined && session.queue.indexOf(request) > 0)) return
  const result = append(ensemble, session.id, request.xid, request.operation, false)
  request.committed = { index: log.length, result }
  if (request.operation.op === 'closeSession') session.isAlive = false
}

const respond = (ensemble: Ensemble, session: Session): void => {
  const [head] = session.queue
  if (head === undefined || (isWrite(head.operation) && head.committed === undefined)) return
  session.queue.shift()
  const { replica } = session
  applyUpTo(ensemble, replica, Math.max(session.seen, head.committed?.index ?? 0))
  const result = head.committed?.result ?? replica.service.execute(session.id, head.operation, Zxids.ZERO)
  const position = head.committed?.index ?? replica.applied
  session.seen = Math.max(session.seen, position)
  head.outcome = { kind: 'ok', returned: tick(ensemble), zxid: zxidAt(ensemble, position), result }
  const watch = watchOf(head.operation, result)
  if (watch !== undefined) session.watches.add(watch)
}

const reconnect = (ensemble: Ensemble, session: Session): void => {
  const { random, events, reconnections, replicas } = ensemble
  session.stray.push(
    ...session.queue.filter((request) => isWrite(request.operation) && request.committed === undefined),
  )
  if (random.below(2) === 0) session.stray = session.stray.slice(0, random.below(session.stray.length + 1))
  session.queue = []
  const at = tick(ensemble)
  const since = zxidAt(ensemble, session.seen)
  session.replica = pick(random, replicas)
  const watches = [...session.watches]
  session.watches.clear()
  applyUpTo(ensemble, session.replica, session.seen)
  if (random.below(2) === 0 || watches.length === 0) {
    reconnections.push({ session: session.id, at })
    return
  }
  for (const watch of watches.sort((first, second) => KINDS.indexOf(kindOf(first)) - KINDS.indexOf(kindOf(second)))) {
    const type = missedEvent(session.replica.service, watch, since)
    const path = watch.slice(watch.indexOf(' ') + 1)
    if (type === undefined) session.watches.add(watch)
    else events.push({ session: session.id, type, path, receivedAt: tick(ensemble) })
  }
  session.seen = session.replica.applied
  reconnections.push({
    session: session.id,
    at,
    restored: { at: tick(ensemble), zxid: zxidAt(ensemble, session.seen) },
  })
}

const expire = (ensemble: Ensemble, session: Session): void => {
  const { ends } = ensemble
  session.queue = []
  session.stray = []
  session.isAlive = false
  append(ensemble, session.id, 0, { op: 'closeSession' }, true)
  ends.push({ session: session.id, receivedAt: tick(ensemble) })
}

const draw = (random: Random, { paths, closes, watches }: Sizes, xid: number, session: number): Operation => {
  const path = pick(random, paths)
  const data = Uint8Array.of(session, xid & 0xff, xid >> 8)
  const dice = random.below(100)
  if (dice < 18) return { op: 'create', path, data, acl: null, flags: random.below(4) === 0 ? 1 : 0 }
  if (dice < 24) return { op: 'create2', path: `${path}/s-`, data, acl: null, flags: 2 }
  if (dice < 40) return { op: 'setData', path, data, version: -1 }
  if (dice < 46) return { op: 'setData', path, data, version: random.below(3) }
  if (dice < 55) return { op: 'delete', path, version: -1 }
  if (dice < 60)
    return {
      op: 'multi',
      operations: [
        { op: 'check', path, version: -1 },
        { op: 'setData', path: pick(random, paths), data, version: -1 },
      ],
    }
  if (dice === 60 && closes && random.below(4) === 0) return { op: 'closeSession' }
  return { op: pick(random, READS), path, watch: random.below(100) < watches }
}

const isWrite = ({ op }: Operation): boolean => !READS.some((read) => read === op)

const KINDS = ['data', 'exist', 'child']
const kindOf = (watch: string): string => watch.slice(0, watch.indexOf(' '))

const watchOf = (operation: Operation, { error }: Result): string | undefined => {
  if (!('watch' in operation) || !operation.watch) return undefined
  const { op, path } = operation
  if (error !== 'OK') return op === 'exists' ? `exist ${path}` : undefined
  return op.startsWith('getChildren') ? `child ${path}` : `data ${path}`
}

/** Returns the zxid of the last change relevant to the watch, or undefined if the node does not exist. */
const stateOf = (service: Service, watch: string): Zxid | undefined => {
  const { stat } = service.execute(
    0n,
    { op: 'exists', path: watch.slice(watch.indexOf(' ') + 1), watch: false },
    Zxids.ZERO,
  )
  return kindOf(watch) === 'child' ? stat?.pzxid : stat?.mzxid
}

const eventOf = (watch: string, before: Zxid | undefined, after: Zxid | undefined): WatchEventType | undefined => {
  if (before === undefined) return after === undefined ? undefined : 'NodeCreated'
  if (after === undefined) return 'NodeDeleted'
  if (Zxids.equals(before, after)) return undefined
  return kindOf(watch) === 'child' ? 'NodeChildrenChanged' : 'NodeDataChanged'
}

const missedEvent = (service: Service, watch: string, since: Zxid): WatchEventType | undefined => {
  const state = stateOf(service, watch)
  if (kindOf(watch) === 'exist') return state === undefined ? undefined : 'NodeCreated'
  if (state === undefined) return 'NodeDeleted'
  if (!Zxids.isAfter(state, since)) return undefined
  return kindOf(watch) === 'child' ? 'NodeChildrenChanged' : 'NodeDataChanged'
}
