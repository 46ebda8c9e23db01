/**
 * A simulated ensemble runs the real server code in this process, without sockets or real time. The same seed and
 * program always produce the same run.
 *
 * Simulated time advances only while the program under test waits. The program must therefore await only the ensemble
 * and its clients. Use `sleep` instead of `setTimeout`.
 */
import type { Client } from '../../src/client/api/client.js'
import type { ClientState, SessionOptions } from '../../src/client/api/options.js'
import { sessionRules } from '../../src/client/api/options.js'
import { ApplicationSession } from '../../src/client/api/application-session.js'
import { SessionClient } from '../../src/client/api/session-client.js'
import { path } from '../../src/client/api/signatures.js'
import { callback, checkArguments, flag, oneOf, optionsOf } from '../../src/client/validation.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { History } from '../consistency/history/history.js'
import type { Verdict } from '../consistency/verdict.js'
import { violated } from '../consistency/verdict.js'
import type { Program } from '../simulator/machines/node.js'
import { renderNarrative } from '../simulator/reports/narrative.js'
import type { CheckedWorld } from '../simulator/checked-world.js'
import { makeCheckedWorld } from '../simulator/checked-world.js'
import type { Fault } from './fault.js'
import { showFault } from './fault.js'
import { Scheduler } from './scheduler.js'
import type { ClientHost, SimulatedTransport } from './simulated-transport.js'
import { simulatedTransport } from './simulated-transport.js'
import { duration, faultRule, worldRules } from './validation.js'
import { recordedHistory, verdictOf } from './verdict.js'

export interface EnsembleOptions {
  /** The number of voters. Defaults to 3. */
  readonly servers?: number | undefined
  readonly observers?: number | undefined
  readonly seed?: number | undefined
  /** The session timeout that clients request. Defaults to 4,000 ms. Servers clamp it to 1,000–10,000 ms. */
  readonly sessionTimeoutMs?: number | undefined
  /** Encodes messages in ZooKeeper's wire format and splits them at random offsets. This slows the simulation. */
  readonly codecs?: boolean | undefined
}

export interface ClientOptions extends SessionOptions {
  /** A prefix for all paths that the client uses, like `/app` in the connect string `host:2181/app`. */
  readonly chroot?: string | undefined
  /** The server that is tried first. */
  readonly server?: ServerId | undefined
}

export interface Ensemble {
  readonly servers: readonly ServerId[]
  /** Returns a `zab/client` client that uses a simulated connection. Requests are queued until the client connects. */
  readonly client: (options?: ClientOptions) => Client
  /**
   * Advances simulated time until the program finishes, and returns its result. Rejects if the program fails, a server
   * violates a clause, or `limitMs` of simulated time passes (default: ten minutes).
   */
  readonly run: <A>(program: () => Promise<A>, limitMs?: number) => Promise<A>
  /** Resolves after the given number of simulated milliseconds. Call it inside `run`. */
  readonly sleep: (ms: number) => Promise<void>
  /** Injects a fault immediately. Throws if the fault is malformed. */
  readonly inject: (fault: Fault) => void
  /** Ends all active faults. Restores links, clocks and disks, and restarts stopped servers. */
  readonly heal: () => void
  readonly isUp: (server: ServerId) => boolean
  readonly leader: () => ServerId | undefined
  readonly nowMs: () => number
  readonly history: () => History
  /**
   * Returns the first violation of a server invariant. If there is none, returns the result of checking the client
   * history.
   */
  readonly verdict: () => Verdict
  /** Returns the main events of the run, in at most twenty lines. */
  readonly summary: () => string
  /** Returns a hash of the run, for checking determinism. */
  readonly fingerprint: () => number
}

const DEFAULT_LIMIT_MS = 600_000
const DEFAULT_TIMEOUT_MS = 4000

const ensembleOptions = optionsOf<EnsembleOptions>({
  servers: worldRules.voters,
  observers: worldRules.observers,
  seed: worldRules.seed,
  sessionTimeoutMs: sessionRules.sessionTimeoutMs,
  codecs: flag,
})

/**
 * Creates an ensemble whose servers start at simulated time 0. Throws if the options are invalid.
 *
 * @param program replaces the server implementation, for example with a mutant
 */
export const createEnsemble = (options: EnsembleOptions = {}, program?: Program): Ensemble => {
  checkArguments('createEnsemble', { options: ensembleOptions }, [options])
  const { servers: voters = 3, observers = 0, seed = 1, codecs = false } = options
  // The world gets no built-in clients, because the program under test creates its own.
  const world = makeCheckedWorld({ seed, voters, observers, clients: 0, codecs, isRecorded: true }, program)
  const scheduler = new Scheduler(world)
  const state: EnsembleState = { options, codecs, world, scheduler, clients: [], stampCount: 0 }
  return {
    servers: world.servers,
    client: (clientOptions = {}) => addClient(state, clientOptions),
    run: async (start, limitMs = DEFAULT_LIMIT_MS) => {
      checkArguments('run', { program: callback, limitMs: duration }, [start, limitMs])
      return scheduler.run(start, limitMs)
    },
    sleep: (ms) => sleep(scheduler, ms),
    inject: (fault) => {
      checkArguments('inject', { fault: faultRule }, [fault])
      inject(state, fault)
    },
    heal: () => heal(state),
    isUp: world.isUp,
    leader: () => leaderOf(world),
    nowMs: world.nowMs,
    history: () => recordedHistory(state.clients, world.commits()),
    verdict: () => checkRun(state),
    summary: () => renderNarrative(world.journal()),
    fingerprint: world.fingerprint,
  }
}

interface EnsembleState {
  readonly options: EnsembleOptions
  readonly codecs: boolean
  readonly world: CheckedWorld
  readonly scheduler: Scheduler
  readonly clients: SimulatedTransport[]
  /** The logical clock that orders the events of all clients. */
  stampCount: number
}

/** Validates the options, and creates a client on a new simulated transport. */
const addClient = (state: EnsembleState, own: ClientOptions): Client => {
  const { options, world, scheduler, clients } = state
  const rules = optionsOf<ClientOptions>({ ...sessionRules, chroot: path, server: oneOf(world.servers) })
  checkArguments('client', { options: rules }, [own])
  const host: ClientHost = {
    world,
    scheduler,
    name: `client ${clients.length}`,
    timeoutMs: own.sessionTimeoutMs ?? options.sessionTimeoutMs ?? DEFAULT_TIMEOUT_MS,
    codecs: state.codecs,
    // By default, clients are spread over the servers in turn.
    firstServer: own.server ?? world.servers[clients.length % world.servers.length] ?? 1,
    stamp: () => (state.stampCount += 1),
  }
  const transport = simulatedTransport(host)
  clients.push(transport)
  return makeClient(host, transport, own)
}

/** Resolves after `ms` of simulated time. Rejects if `ms` is not a valid duration. */
const sleep = (scheduler: Scheduler, ms: number): Promise<void> =>
  new Promise((resolve) => {
    checkArguments('sleep', { ms: duration }, [ms])
    scheduler.setTimer(ms, resolve)
  })

/** Cancels the crashes that still wait for their trigger, and then restores the links and each server. */
const heal = (state: EnsembleState): void => {
  state.world.driver.cancelCrashes()
  inject(state, { kind: 'heal' })
  for (const server of state.world.servers) {
    inject(state, { kind: 'repair', server })
    inject(state, { kind: 'restart', server })
  }
}

/** Returns the first violation of a server invariant, or else the verdict on the client history. */
const checkRun = ({ world, clients }: EnsembleState): Verdict => {
  const violation = world.violation()
  if (violation !== undefined) return violated(violation.clause, violation.what)
  return verdictOf(recordedHistory(clients, world.commits()))
}

/** An isolated former leader may not have stepped down yet, so this picks the leader with the highest epoch. */
const leaderOf = (world: CheckedWorld): ServerId | undefined =>
  world.servers
    .flatMap((id) => {
      const service = world.stateOf(id)?.service
      return service?.kind === 'Leader' ? [{ id, epoch: service.epoch }] : []
    })
    .toSorted((first, second) => second.epoch - first.epoch)[0]?.id

/** Creates an API client on a simulated transport. Its state changes also appear in the run's event log. */
const makeClient = (host: ClientHost, transport: SimulatedTransport, options: ClientOptions): Client => {
  const { chroot = '/' } = options
  const onStateChange = (state: ClientState): void => {
    host.world.driver.note(`${host.name} is ${state}`)
    return options.onStateChange?.(state)
  }
  return new SessionClient(
    // The session prepends the chroot to each path, so the root becomes the empty prefix.
    new ApplicationSession(transport, chroot === '/' ? '' : chroot, { ...options, onStateChange }),
  )
}

/** Applies a fault to a client's connection or to the servers. `heal` also ends the partitions of all clients. */
const inject = ({ world, clients }: EnsembleState, fault: Fault): void => {
  if (fault.kind === 'cutClient' || fault.kind === 'dropClient') {
    world.driver.note(showFault(fault))
    // Client indexes wrap around, so that any generated fault has a target.
    const client = clients[fault.client % Math.max(1, clients.length)]
    if (fault.kind === 'cutClient') client?.connectivity.cut()
    else client?.session.drop()
    return
  }
  world.run(fault)
  if (fault.kind === 'heal') for (const { connectivity } of clients) connectivity.heal()
}
