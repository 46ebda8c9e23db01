/** The faults that a test can inject into a simulated ensemble, and their validation. See docs/testing.md. */
import * as t from 'io-ts'
import type { ServerId } from '../../src/core/configuration.js'
import type { SessionId } from '../../src/service/session.js'
import { fromGuard, oneOf, optional, taggedUnion, textUpTo, wholeNumber } from '../../src/text/json.js'
import type { ServerFault } from '../world/command.js'
import { showCommand } from '../world/command.js'
import { MAX_NUMBER, serverFaultFields } from '../world/scenario/command-codec.js'
import type { MessageName } from './messages.js'

/** @inline */
interface Targeted {
  /**
   * The client's number, or its session id as a bigint or as a decimal or `0x` string. Clients are numbered from 0: a
   * simulated client when it is created, and a client on a socket when it gets its session.
   */
  readonly client?: number | SessionId | string | undefined
}

/** @inline */
interface Matching extends Targeted {
  /** Matches only paths that start with this text. The path includes the client's chroot. */
  readonly path?: string | undefined
}

/** @inline */
interface Lasting {
  /**
   * The duration of the fault in milliseconds. `session` is just long enough to expire the client's session.
   * `twoSessions` is twice that, so the client also gives up the session if no server responds.
   */
  readonly ms?: number | 'session' | 'twoSessions' | undefined
}

/** A fault that waits for the next matching write or watch event. Without `client`, it matches any client. */
export type MessageFault =
  /** The write is executed, and the connection breaks instead of delivering the response. */
  | ({ readonly kind: 'loseResponse' } & Matching)
  /** The connection breaks before the write reaches the server. */
  | ({ readonly kind: 'loseRequest' } & Matching)
  /** The connection breaks, and the write commits `ms` later. The client has usually reconnected by then. */
  | ({ readonly kind: 'delayRequest' } & Matching & Lasting)
  /** The watch event arrives `ms` late. Later responses wait behind it, as ZooKeeper guarantees. */
  | ({ readonly kind: 'delayWatchEvent' } & Matching & Lasting)

/** A fault in one client's session or connection. Without `client`, it hits the client that got the latest response. */
export type ClientFault =
  /**
   * The connection breaks and the session ends, as if another process had closed it. With `byTimeout`, the client cannot
   * reconnect until the servers have timed the session out. It learns of the expiry when it reconnects.
   */
  | ({ readonly kind: 'expireSession'; readonly byTimeout?: boolean | undefined } & Targeted)
  /** The connection breaks. The client reconnects to a server that then receives no commits for `ms`. */
  | ({ readonly kind: 'moveToLaggingServer' } & Targeted & Lasting)
  /** The client's traffic is silently blocked for `ms`, or by default until `heal`. */
  | ({ readonly kind: 'cutClient' } & Targeted & Lasting)
  /** The connection breaks, and the responses in flight are lost. */
  | ({ readonly kind: 'dropClient' } & Targeted)
  /** A follower, preferably the client's, loses its links to the other servers for `ms`. */
  | ({ readonly kind: 'isolateFollower' } & Targeted & Lasting)

/** A fault that chooses its target itself, and ends after `ms`. */
export type EnsembleFault =
  /** The leader crashes, all servers crash, or the leader loses its links to the other servers. */
  | ({ readonly kind: 'crashLeader' | 'crashEnsemble' | 'isolateLeader' } & Lasting)
  /** Waits until a follower's client appears to hold a lock, and isolates that follower. */
  | ({ readonly kind: 'isolateHolder' } & Lasting)
  /**
   * Waits until a client appears to hold a lock, and blocks its traffic, by default until its session has expired. It
   * spares a client that has lost a response, whose deadlock an expiry would hide.
   */
  | ({ readonly kind: 'cutHolder' } & Lasting)

/** An operator deletes a node of a lock, as soon as there is one. Any ephemeral sequential node counts. */
export interface LockFault {
  readonly kind: 'deleteLock'
  /** Matches only nodes whose path starts with this text. Of several locks, the fault hits the first by path. */
  readonly path?: string | undefined
  /** The node's place in the lock's queue. Defaults to 0, which is the holder's. */
  readonly place?: number | undefined
}

/** A fault in a function that {@link Ensemble.process} runs. */
export interface ProcessFault {
  /** The process crashes and restarts after `ms`, or its timers, input and awaits stop for `ms`. */
  readonly kind: 'crashProcess' | 'pauseProcess'
  /** The process's number. Processes are numbered from 0. Defaults to the process that ran last. */
  readonly process?: number | undefined
  /** The duration in milliseconds. `session` is just long enough to expire the longest session. */
  readonly ms?: number | 'session' | 'twoSessions' | undefined
  /** Postpones the fault by this many milliseconds, from the end of `after`. */
  readonly afterMs?: number | undefined
  /** Then postpones it until this process, or by default any, has resumed this often from an await, a timer or input. */
  readonly steps?: number | undefined
}

/** A fault without the fields that say when it starts, and without `required`. */
export type ImmediateFault = MessageFault | ClientFault | EnsembleFault | LockFault | ProcessFault | ServerFault

/** A failure for {@link Ensemble.inject}, as plain data. The default durations are in docs/testing.md. */
export type Fault = ImmediateFault & {
  /**
   * Postpones the fault until this many more phases have begun. `after` counts from there. A phase begins when the
   * clients send another kind of request after dozens of similar ones.
   */
  readonly phase?: number | undefined
  /** Postpones the fault until the clients have together received this many more responses. Pings do not count. */
  readonly after?: number | undefined
  /** Postpones the fault until the response to this request. */
  readonly afterResponse?: MessageName | undefined
  /** Postpones the fault until this request or watch event is sent. A {@link MessageFault} hits only that message. */
  readonly on?: MessageName | undefined
  /** Fails a run that ends before the fault has taken effect. Defaults to false. */
  readonly required?: boolean | undefined
}

/** One entry of {@link Ensemble.faults}. */
export interface FaultEffect {
  /** The fault as it was injected, without the fields that say when it starts. */
  readonly fault: ImmediateFault
  /** The simulated time at which it took effect. */
  readonly atMs: number
}

/**
 * The random faults with their relative frequencies. Writes with an unknown outcome cause most bugs in applications.
 * Apache ZooKeeper must be able to produce each fault, or a correct application would fail. The comments say how.
 */
const WEIGHTS: readonly (readonly [weight: number, fault: MessageFault | ClientFault | EnsembleFault])[] = [
  // A TCP connection can be reset at any byte: after a request, before it, or between requests.
  [7, { kind: 'loseResponse' }],
  [2, { kind: 'loseRequest' }],
  [1, { kind: 'dropClient' }],
  // A reset during a slow fsync. docs/findings/reproduce.py shows the late commit on Apache ZooKeeper.
  [6, { kind: 'delayRequest' }],
  // TCP retransmits a lost segment, and later bytes wait for it. That delays a client or the commits of a follower.
  [1, { kind: 'delayWatchEvent' }],
  [1, { kind: 'moveToLaggingServer' }],
  // The client's network rejects or drops its packets. Only the leader's own timeout ends the session.
  [2, { kind: 'expireSession', byTimeout: true }],
  [1, { kind: 'cutClient', ms: 'session' }],
  [2, { kind: 'cutHolder' }],
  // A partition between servers. Until `syncLimit`, a server answers reads and pings that the others never learn of.
  [1, { kind: 'isolateFollower' }],
  [3, { kind: 'isolateHolder' }],
  [1, { kind: 'isolateLeader' }],
  // Machines lose power. Sessions outlive an outage of any length, because a new leader restarts their timeouts.
  [1, { kind: 'crashLeader' }],
  [1, { kind: 'crashEnsemble', ms: 'session' }],
]

/** The faults from which `arbitraries` and `--chaos` choose uniformly. Each ends by itself and names no target. */
export const DEFAULT_FAULTS = WEIGHTS.flatMap(([weight, fault]) => Array.from({ length: weight }, () => fault))

/** The faults of processes from which `scenario` chooses uniformly. A restart comes before or after the session's expiry. */
export const PROCESS_FAULTS: readonly ProcessFault[] = [
  { kind: 'crashProcess' },
  { kind: 'crashProcess' },
  { kind: 'crashProcess', ms: 'session' },
  { kind: 'pauseProcess' },
  { kind: 'pauseProcess' },
  { kind: 'pauseProcess' },
  { kind: 'pauseProcess', ms: 1000 },
]

/** The faults that `scenario` adds with an operator. No lock can keep its holders apart after a deletion. */
export const OPERATOR_FAULTS: readonly (LockFault | EnsembleFault)[] = [
  { kind: 'deleteLock' },
  { kind: 'deleteLock' },
  { kind: 'deleteLock', place: 1 },
  { kind: 'crashEnsemble', ms: 'twoSessions' },
  { kind: 'crashEnsemble', ms: 'twoSessions' },
]

const MAX_TEXT = 1000

/** An optional count or duration. */
export const optionalCount = optional(wholeNumber(0, MAX_NUMBER))
const isClient = (value: unknown): value is number | SessionId | string =>
  typeof value === 'string' || typeof value === 'bigint'
    ? /^(?:-?\d{1,20}|0x[\da-f]{1,16})$/i.test(`${value}`)
    : wholeNumber(0, MAX_NUMBER).is(value)
const client = optional(fromGuard("a client's number, or a session id as a bigint or a string", isClient))
const path = optional(t.refinement(textUpTo(MAX_TEXT), (text) => text.startsWith('/'), 'text that starts with /'))
const isDuration = (value: unknown): value is number | 'session' | 'twoSessions' =>
  value === 'session' || value === 'twoSessions' || wholeNumber(0, MAX_NUMBER).is(value)
const ms = optional(fromGuard('a whole number of milliseconds, "session" or "twoSessions"', isDuration))

/** Validates the fields that depend on the kind of a fault. */
export const immediateFault = taggedUnion<ImmediateFault, 'kind'>('a fault', 'kind', {
  loseResponse: { client, path },
  loseRequest: { client, path },
  delayRequest: { client, path, ms },
  delayWatchEvent: { client, path, ms },
  expireSession: { client, byTimeout: optional(oneOf(true, false)) },
  moveToLaggingServer: { client, ms },
  cutClient: { client, ms },
  dropClient: { client },
  isolateFollower: { client, ms },
  isolateHolder: { ms },
  cutHolder: { ms },
  isolateLeader: { ms },
  crashLeader: { ms },
  crashEnsemble: { ms },
  deleteLock: { path, place: optionalCount },
  crashProcess: { process: optionalCount, ms, afterMs: optionalCount, steps: optionalCount },
  pauseProcess: { process: optionalCount, ms, afterMs: optionalCount, steps: optionalCount },
  ...serverFaultFields,
})

/** Returns whether the fault waits for a write or a watch event. */
export const isMessageFault = (fault: ImmediateFault): fault is MessageFault =>
  ['loseResponse', 'loseRequest', 'delayRequest', 'delayWatchEvent'].includes(fault.kind)

/** Returns whether the fault hits one client's session or connection. */
export const isClientFault = (fault: ImmediateFault): fault is ClientFault =>
  ['expireSession', 'moveToLaggingServer', 'cutClient', 'dropClient', 'isolateFollower'].includes(fault.kind)

/** Returns whether the fault chooses its target itself. */
export const isEnsembleFault = (fault: ImmediateFault): fault is EnsembleFault =>
  ['crashLeader', 'crashEnsemble', 'isolateLeader'].includes(fault.kind) || awaitsHolder(fault)

/** Returns whether the fault hits a process of the application. */
export const isProcessFault = (fault: ImmediateFault): fault is ProcessFault =>
  fault.kind === 'crashProcess' || fault.kind === 'pauseProcess'

const isServerFault = (fault: ImmediateFault): fault is ServerFault => Object.hasOwn(serverFaultFields, fault.kind)

/** Returns whether the fault waits until a client appears to hold a lock. */
export const awaitsHolder = ({ kind }: ImmediateFault): boolean => kind === 'isolateHolder' || kind === 'cutHolder'

/** Returns the servers that a fault names. */
export const serversIn = (fault: ImmediateFault): readonly ServerId[] => {
  if ('server' in fault) return [fault.server]
  if ('from' in fault) return [fault.from, fault.to]
  if ('first' in fault) return [fault.first, fault.second]
  return 'group' in fault ? fault.group : []
}

/** Formats a fault as one line, such as `loseResponse (client 0, path /lock)`. */
export const showFault = (fault: ImmediateFault): string => {
  if (isServerFault(fault)) return showCommand(fault)
  const { kind, ...options } = fault
  const shown = Object.entries(options).flatMap(([name, value]) => (value === undefined ? [] : [`${name} ${value}`]))
  return shown.length === 0 ? kind : `${kind} (${shown.join(', ')})`
}
