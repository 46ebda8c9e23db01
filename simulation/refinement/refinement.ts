/**
 * The refinement checker for simulated runs, which connects the proof to the code. It observes each server, and a
 * mapping turns each *observation*, such as "its log is durable up to 1:3", into actions of a specification. Each
 * action must satisfy its guards and preserve the properties and the invariant. Each message must satisfy its
 * predicate (spec/messages.ts).
 *
 * Every run starts on the *protocol* (spec/protocol, refinement/protocol-mapping.ts). That includes crashes, torn
 * writes, failed fsyncs and lost disks (refinement/data-loss.ts). It stays there until the first of these events, which
 * the protocol does not describe:
 *
 * - A leader proposes a change of the voters.
 * - A wiped server supports a leader or leads, because no voter has a transaction yet (ELEC-10.3).
 * - An operator restores the disk of a voter that has made a promise since its loss.
 * - An incomplete observer joins an epoch below a promise that it has lost.
 *
 * From that event on, the run is checked against the *abstract system* (spec/zab.ts, refinement/mapping.ts). It
 * continues in the same state. configuration-tracker.ts derives the required quorums from the abstract histories.
 *
 * The abstract system never loses durable data. There, an incomplete server keeps its former log and promises until it
 * adopts an epoch. A new leader may lack an uncommitted entry of that log, for example. The check then ends without a
 * verdict, and only the simulator's own checkers cover the rest of the run.
 *
 * The checker ignores elections, addresses, and the configurations in NEWLEADER and notifications. It also does not
 * check that a quorum of the new configuration is connected before a reconfiguration is proposed (RECFG-2).
 */
import type { Checker } from '../world/options.js'
import type { CompiledSystem } from '../../spec/logic/perform.js'
import { compileSystem } from '../../spec/logic/perform.js'
import type { Change, Structure } from '../../spec/logic/structure.js'
import { showChange } from '../../spec/logic/structure.js'
import type { System } from '../../spec/logic/system.js'
import { protocol } from '../../spec/protocol/system.js'
import * as Symbols from '../../spec/symbols.js'
import { zab } from '../../spec/zab.js'
import type { ServerId } from '../../src/core/configuration.js'
import * as Histories from '../../src/core/history.js'
import type { Peer } from '../../src/core/peer.js'
import { areSame } from '../../src/core/quorum.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import type { AbstractSystem } from './abstract-system.js'
import { makeAbstractSystem } from './abstract-system.js'
import type { CoreChecker, CoreHost, CoreHooks } from './core-hooks.js'
import { onCore } from './core-hooks.js'
import type { Loss } from './data-loss.js'
import { hasPromisedSince, isAboutLog, lossOf, observeCatchUp, treatmentOf, undoLoss } from './data-loss.js'
import type { Storage, StorageStep } from './disk.js'
import { completeWrite, emptyDisk, issueWrite, lastZxidOn, logOf, observeRecovery } from './disk.js'
import type { Observation } from './mapping.js'
import { abstractMapping, applyObservation } from './mapping.js'
import { monitorFor, violationOfStatement } from './monitors.js'
import type { Context } from './observe.js'
import { contextOfStep, NO_CONTEXT, observeMessage, observeStep } from './observe.js'
import { protocolMapping } from './protocol-mapping.js'
import type { Universe } from './universe.js'
import { makeUniverse } from './universe.js'
import type { Violation } from './violation.js'
import { showViolation } from './violation.js'

/** Difficult cases that the schedules should reach, in addition to every action. */
export const situations = {
  withdrawn: 'an acknowledgement is withdrawn by TRUNC or SNAP',
  suffixLost: 'a crash loses records that were not synced',
  truncated: 'synchronization truncates log records',
  window: 'a server starts with the history of a later epoch than its currentEpoch',
  snapshot: 'a server starts from a snapshot',
} as const

export interface RefinementOptions {
  /** Checks the whole invariant once per this many actions. Other steps check only what they changed. */
  readonly fullCheckInterval?: number
  /** Called with each `actionEvent`, each of the `runEvents`, and each of the `situations` that the run reaches. */
  readonly count?: (what: string) => void
  /** Called for each performed action with its name, the concrete step and the changes to the abstract state. */
  readonly performed?: (action: string, description: string, changes: readonly string[]) => void
  /** Called with the abstract state after each change. If set, it replaces the invariant and property checks. */
  readonly checkState?: (state: Structure) => void
  /** The abstract system or a mutant of it. If set, the whole run is checked against it instead of the protocol. */
  readonly system?: CompiledSystem
}

/** The interval that `zab fuzz` uses. A run of 60 commands has a few hundred actions. */
export const FULL_CHECK_INTERVAL = 200

/** The events that say which specification covers a run. Each is passed to `count` at most once per run. */
export const runEvents = {
  started: 'the refinement check starts',
  leftProtocol: 'the refinement check continues on the abstract system',
  /** No abstract action explains the step of an incomplete server. */
  unexplainedLoss: 'the refinement check ends without a verdict',
} as const

/** Returns the name under which `count` receives an action. The two systems share some names of actions. */
export const actionEvent = (system: 'protocol' | 'abstract', action: string): string => `${system} action: ${action}`

const compiledProtocol = compileSystem(protocol)
/** The abstract system with all symbols of the protocol, so that a run can continue on it. */
const abstractContinuation = compileSystem({ ...protocol, name: zab.name, actions: zab.actions })

const isOnProtocol = ({ specification }: AbstractSystem): boolean => specification === compiledProtocol

/** Returns a checker of a simulated world. It reports the first step that the specification forbids. */
export const refinement = (options: RefinementOptions = {}): Checker => onCore(coreRefinement(options))

/** Like `refinement`, but takes the events of the core directly. */
export const coreRefinement =
  (options: RefinementOptions = {}): CoreChecker<unknown> =>
  (host) =>
    hooksOf(startRun(host, options), options)

/** The abstract side of one run. */
interface AbstractRun {
  readonly system: AbstractSystem
  readonly servers: Map<ServerId, TrackedServer>
  /** Marks the start of a real server's step. `what` describes that step in any violation that follows. */
  readonly begin: (what: () => string) => void
  /** Runs steps that rely on an incomplete server. If the abstract system forbids one, checking ends silently. */
  readonly attempt: (steps: () => void) => void
  /** Checks the remaining steps against the abstract system. */
  readonly leaveProtocol: () => void
}

/**
 * Starts the specification for one simulated run. After each action, a monitor checks the invariant and the
 * properties. The first violation goes to the host and ends checking.
 */
const startRun = (host: CoreHost, options: RefinementOptions): AbstractRun => {
  const { report, isSame } = host
  const { count, performed, system: specification = compiledProtocol } = options
  const universe = universeOf(host, specification.system)
  const { structure } = universe
  const checkState = makeStateCheck(structure, options)
  const show = (changes: readonly Change[]): readonly string[] =>
    changes.filter(isWorthShowing).map((each) => showChange(structure, each))
  // The real step in progress and its abstract changes, for the violation message.
  let current = { what: (): string => 'start', changes: new Array<readonly Change[]>() }
  let isOver = false
  let isAttempt = false

  const system: AbstractSystem = makeAbstractSystem({
    universe,
    specification,
    isSame,
    isOver: () => isOver,
    onViolation: (violation) => {
      isOver = true
      if (isAttempt) count?.(runEvents.unexplainedLoss)
      else report(violation.id, showViolation(violation, current.what(), show(current.changes.flat())))
    },
    onChange: (changes, step) => {
      current.changes.push(changes)
      // `step` is absent if the model only gained an element, such as a new epoch.
      if (step !== undefined) performed?.(step.action, step.attempt, show(changes))
      if (step !== undefined && count !== undefined) countAction(count, system, step.action, changes)
      const violation = checkState(system.specification.system, changes)
      if (violation !== undefined) system.violated(violation)
    },
  })
  const attempt = (steps: () => void): void => {
    isAttempt = !isOnProtocol(system)
    steps()
    isAttempt = false
  }
  const servers = new Map<ServerId, TrackedServer>()
  const leaveProtocol = (): void => {
    if (!isOnProtocol(system) || isOver) return
    system.specification = abstractContinuation
    count?.(runEvents.leftProtocol)
    for (const { id, loss } of servers.values()) if (loss !== undefined) attempt(() => undoLoss(system, id, loss))
  }
  count?.(runEvents.started)
  return { system, servers, attempt, leaveProtocol, begin: (what) => (current = { what, changes: [] }) }
}

/** `omitted` changes for every earlier epoch at once, which would hide the other changes. */
const isWorthShowing = (change: Change): boolean =>
  change.kind !== 'Relation' || change.symbol !== Symbols.omitted.symbol

/** Counts a performed action and the situations that it reached. */
const countAction = (
  count: (what: string) => void,
  system: AbstractSystem,
  action: string,
  changes: readonly Change[],
): void => {
  count(actionEvent(isOnProtocol(system) ? 'protocol' : 'abstract', action))
  // Only crashes, losses and synchronization remove entries.
  const drops = (name: string): boolean =>
    changes.some((change) => change.kind === 'Relation' && change.value === 0 && change.symbol.name === name)
  if (drops('acknowledged')) count(situations.withdrawn)
  if (action !== 'loseDisk' && drops('log')) count(action === 'crash' ? situations.suffixLost : situations.truncated)
}

/** Creates the model's servers and initial quorums. `origin` is the zxid of the initial snapshot. */
const universeOf = ({ voters, observers, quorums, origin }: CoreHost, system: System): Universe => {
  const quorumSystem = quorums ?? { kind: 'Majority', voters }
  const useDefaultMaximumEpoch = undefined
  return makeUniverse([...voters, ...observers], quorumSystem, useDefaultMaximumEpoch, origin, system)
}

/** Returns the check to run after each change: the caller's `checkState`, or else the invariant and the properties. */
const makeStateCheck = (
  structure: Structure,
  { checkState, fullCheckInterval = Infinity }: RefinementOptions,
): ((system: System, changes: readonly Change[]) => Violation | undefined) => {
  let checks = 0
  return (system, changes) => {
    if (checkState !== undefined) {
      checkState(structure)
      return undefined
    }
    const monitor = monitorFor(system)
    checks += 1
    const broken = checks % fullCheckInterval === 0 ? monitor.checkAll(structure) : monitor.check(structure, changes)
    return broken && violationOfStatement(broken)
  }
}

/** The checker's record of one server. It is built from the observed writes, independently of the abstract state. */
interface TrackedServer {
  readonly id: ServerId
  /** The epoch and the leader under which the server currently acts. Undefined while the server is down. */
  context: Context | undefined
  storage: Storage<unknown>
  /** Present while the server is incomplete. Only the protocol needs it. */
  loss?: Loss | undefined
}

/** Returns the hooks that turn each server's steps, messages, writes and crashes into observations. */
const hooksOf = (run: AbstractRun, { count }: RefinementOptions): CoreHooks<unknown> => {
  const { system, servers, begin } = run
  /** Returns the server's record, which it creates on first use. `what` begins a new step and describes it. */
  const track = (id: ServerId, what?: () => string): TrackedServer => {
    if (what !== undefined) begin(() => `server ${id} ${what()}`)
    const server = servers.get(id) ?? { id, context: undefined, storage: { disk: emptyDisk, writes: [] } }
    servers.set(id, server)
    return server
  }
  return {
    started: (id, disk) => {
      const server = track(id, () => 'starts')
      trackLoss(run, server, disk)
      // Forget the previous process's epoch, leader and write queue before recovering from the disk.
      const hasShrunk = Zxids.isBefore(lastZxidOn(disk), lastZxidOn(server.storage.disk))
      stop(server, disk)
      // The machine may have lost the records of a failed fsync while the process was down.
      if (hasShrunk) crash(run, server)
      observe(run, server, observeRecovery(disk))
      countRecovery(system, server, count)
    },
    stepped: (id, before, after, what, applied, sends) => {
      const server = track(id, what)
      // The context is the epoch and the leader under which the server sends this step's messages and writes.
      server.context = contextOfStep(before, after)
      const observations = observeStep(before, after, sends)
      const reliesOnLoss = observations.some(
        (each) => each.kind === 'Discovered' && each.among.some((voter) => isIncomplete(track(voter))),
      )
      if (reliesOnLoss) run.attempt(() => observe(run, server, observations))
      else observe(run, server, observations)
      if (applied !== undefined) checkApplied(system, after, applied)
    },
    sent: (id, to, message) => {
      const server = track(id)
      if (server.context !== undefined) observe(run, server, observeMessage(to, server.context.epoch, message))
    },
    written: (id, durable) => {
      const server = track(id, durable.kind === 'Append' ? () => 'writes to its log' : undefined)
      store(run, server, issueWrite(server.storage, { ...(server.context ?? NO_CONTEXT), durable }))
    },
    synced: (id, durable) => {
      const server = track(id, () => `syncs ${durable.kind} to disk`)
      // The oldest queued write supplies the epoch and the leader under which the server issued it.
      const step = completeWrite(id, server.storage, { ...NO_CONTEXT, ...server.storage.writes[0], durable })
      if (durable.kind === 'CurrentEpoch' && isIncomplete(server)) recover(run, server, step)
      else store(run, server, step)
    },
    crashed: (id) => {
      const server = track(id, () => 'crashes')
      crash(run, server)
    },
  }
}

/** Resets the record to a server that is down, with this disk and no pending writes. */
const stop = (server: TrackedServer, disk: Storage<unknown>['disk']): void => {
  server.context = undefined
  server.storage = { disk, writes: [] }
}

/** Applies a crash. The server keeps its durable log, but its state machine is lost, so `applied` is zero. */
const crash = (run: AbstractRun, server: TrackedServer): void => {
  const { reader } = run.system
  stop(server, server.storage.disk)
  const zxid = isIncomplete(server)
    ? reader.lastZxidOf(Symbols.log, reader.nodeOf(server.id))
    : durableEndOf(run, server)
  observe(run, server, [{ kind: 'Crashed', zxid, applied: Zxids.ZERO }])
  observe(run, server, [{ kind: 'HasLog', log: logOf(server.storage.disk) }])
}

const isIncomplete = ({ storage }: TrackedServer): boolean => storage.disk.loss !== undefined

/** Records the loss that the disk of a starting server reports. If it no longer does, an operator has restored it. */
const trackLoss = (
  { system, leaveProtocol }: AbstractRun,
  server: TrackedServer,
  disk: Storage<unknown>['disk'],
): void => {
  if (disk.loss === undefined && server.loss !== undefined && hasPromisedSince(server.loss)) leaveProtocol()
  server.loss = disk.loss && (server.loss ?? lossOf(system, server.id))
}

/** Applies the write of currentEpoch that makes a server complete. Its log becomes the history that it has received. */
const recover = (run: AbstractRun, server: TrackedServer, step: StorageStep<unknown>): void => {
  const { acceptedEpoch, currentEpoch } = step.disk
  server.storage = step
  server.loss = undefined
  if (isOnProtocol(run.system)) observe(run, server, observeCatchUp(step.disk))
  else
    run.attempt(() => observe(run, server, [{ kind: 'Logged', epoch: currentEpoch, zxid: durableEndOf(run, server) }]))
  observe(run, server, [...step.observations, { kind: 'HasEpochs', acceptedEpoch, currentEpoch }])
}

/** Counts two rare cases for coverage: a log from a later epoch than currentEpoch, and a start from a snapshot. */
const countRecovery = (
  { reader }: AbstractSystem,
  { id, storage: { disk } }: TrackedServer,
  count: RefinementOptions['count'],
): void => {
  if (reader.lineageOf(reader.nodeOf(id)) > reader.epochOf(disk.currentEpoch)) count?.(situations.window)
  if (!Zxids.equals(disk.base, Zxids.ZERO)) count?.(situations.snapshot)
}

/** Records the server's new disk and write queue, and applies the observations that the change produced. */
const store = (run: AbstractRun, server: TrackedServer, step: StorageStep<unknown>): void => {
  server.storage = step
  observe(run, server, step.observations)
}

/**
 * Applies the observations, but delays each flush until the server acknowledges a proposal or adopts an epoch. Until
 * then, a failed fsync may safely lose the entries.
 */
const observe = (run: AbstractRun, server: TrackedServer, observations: readonly Observation[]): void => {
  for (const observation of observations) {
    if (isIncomplete(server)) observeIncomplete(run, server, observation)
    else {
      if (observation.kind === 'Acknowledged' || observation.kind === 'Adopted')
        apply(run, server, { kind: 'Flushed', zxid: durableEndOf(run, server) })
      if (observation.kind !== 'Flushed') apply(run, server, observation)
    }
  }
}

const observeIncomplete = (run: AbstractRun, server: TrackedServer, observation: Observation): void => {
  if (isOnProtocol(run.system)) {
    const treatment = treatmentOf(run.system, server.id, observation)
    if (treatment === 'Apply') apply(run, server, observation)
    if (treatment === 'Defer') server.loss?.deferred.push(observation)
    if (treatment !== 'Leave') return
    run.leaveProtocol()
  }
  if (!isAboutLog(observation)) run.attempt(() => apply(run, server, observation))
}

const apply = ({ system, leaveProtocol }: AbstractRun, { id }: TrackedServer, observation: Observation): void => {
  const proposed = observation.kind === 'Proposed' ? observation.entry.configuration : undefined
  if (proposed !== undefined && !areSame(proposed.quorums, system.universe.quorumSystem)) leaveProtocol()
  applyObservation(system, id, observation, isOnProtocol(system) ? protocolMapping : abstractMapping)
}

const durableEndOf = ({ system }: AbstractRun, { storage }: TrackedServer): Zxid => system.reader.endOf(storage.disk)

/** Checks that the state machine has applied exactly the transactions that the core counts as delivered. */
const checkApplied = ({ violated }: AbstractSystem, { self, history }: Peer<unknown>, applied: Zxid): void => {
  const delivered = Histories.committedZxid(history)
  if (Zxids.equals(delivered, applied)) return
  const counted = `server ${self} counts ${Zxids.show(delivered)} as delivered`
  const what = `${counted}, but its state machine is at ${Zxids.show(applied)}`
  violated({ id: 'deliveries', what, clauses: ['BCAST-6', 'SYNC-8'] })
}
