/**
 * Patches of the core's `step` that break the order of writes and messages (RECV-1 … RECV-6). catalogue.ts names them.
 *
 * For each write, the core queues a *completion*: a note of what to do once the write is durable. These patches run a
 * completion too early. They keep one completion per unsynced write, so the tokens still match the writes on disk.
 */
import type { CoreConfig } from '../../src/core/config.js'
import type { Durable, Effect } from '../../src/core/effect.js'
import type { Event } from '../../src/core/event.js'
import { isLearning } from '../../src/core/learner/learner.js'
import type { Peer, Step } from '../../src/core/peer.js'
import { step } from '../../src/core/peer.js'
import * as Sequences from '../../src/core/sequence.js'
import type { Completion } from '../../src/core/state.js'
import type { CoreProgram } from './fault.js'

// --- constructors

type Write<T> = Extract<Effect<T>, { readonly kind: 'Persist' }>

/** Selects writes by their kind and by the state of the server that has just issued them. */
type IsSelected = (kind: Durable<unknown>['kind'], state: Peer<unknown>) => boolean

const isWrite = <T>(effect: Effect<T>): effect is Write<T> => effect.kind === 'Persist'

const concat = <T>(first: Step<T>, second: Step<T>): Step<T> => ({
  state: second.state,
  effects: [...first.effects, ...second.effects],
  clauses: [...first.clauses, ...second.clauses],
})

/** Makes the core act on `completions` as if their writes were durable. The pending writes stay pending. */
const complete = <T>(config: CoreConfig, peer: Peer<T>, completions: readonly Completion[]): Step<T> => {
  const pretended = { ...peer, pending: Sequences.fromArray(completions) }
  const after = step(config, pretended, { kind: 'Persisted', token: peer.nextToken - 1 })
  const pending = [...Sequences.toArray(peer.pending), ...Sequences.toArray(after.state.pending)]
  return { ...after, state: { ...after.state, pending: Sequences.fromArray(pending) } }
}

/** Makes the core act as if `write` were durable. Nothing happens when the write really becomes durable. */
const completeEarly = <T>(config: CoreConfig, peer: Peer<T>, write: Write<T>): Step<T> => {
  const pending = Sequences.toArray(peer.pending)
  const index = write.token - (peer.nextToken - pending.length)
  const cleared = { ...peer, pending: Sequences.fromArray(pending.with(index, { kind: 'Nothing' })) }
  return complete(config, cleared, pending.slice(index, index + 1))
}

/** Returns a patch that does not wait for the selected writes. It sends its messages first and writes afterwards. */
const skipWaiting =
  (isSelected: IsSelected): CoreProgram =>
  <T>(config: CoreConfig, before: Peer<T>, event: Event<T>) => {
    /** Completes the selected writes of a step, and the selected writes that follow from them. */
    const completeAll = (issuing: Step<T>): Step<T> =>
      issuing.effects
        .filter(isWrite)
        .filter(({ durable }) => isSelected(durable.kind, issuing.state))
        .reduce((done, write) => concat(done, completeAll(completeEarly(config, done.state, write))), issuing)
    const correct = step(config, before, event)
    const after = completeAll(correct)
    if (after === correct) return correct
    const others = after.effects.filter((effect) => !isWrite(effect))
    return { ...after, effects: [...others, ...after.effects.filter(isWrite)] }
  }

/** Removes the last write of a step if it stores currentEpoch. The core continues as if that write were durable. */
const omitEpochWrite = <T>(config: CoreConfig, after: Step<T>): Step<T> => {
  const write = after.effects.findLast(isWrite)
  if (write?.durable.kind !== 'CurrentEpoch') return after
  const pending = Sequences.toArray(after.state.pending)
  const state = { ...after.state, nextToken: write.token, pending: Sequences.fromArray(pending.slice(0, -1)) }
  const effects = after.effects.filter((effect) => effect !== write)
  return concat({ ...after, effects }, complete(config, state, pending.slice(-1)))
}

/**
 * Returns a patch in which a learner persists currentEpoch before the selected writes of its history. The learner
 * postpones NEWLEADER until the epoch is durable, and keeps that message in its phase meanwhile.
 */
const persistEpochBefore =
  (isSelected: IsSelected): CoreProgram =>
  (config, before, event) => {
    const after = step(config, before, event)
    if (event.kind === 'Persisted') return resumeNewLeader(config, before, after)
    if (event.kind !== 'Received' || event.message.type !== 'NEWLEADER' || !isLearning(before)) return after
    const write = after.effects.find(isWrite)
    if (write === undefined || !isSelected(write.durable.kind, after.state)) return after
    const { epoch } = event.message
    const { nextToken, pending } = after.state
    const phase = { ...before.role.phase, postponed: event }
    const role = { ...before.role, phase }
    return {
      state: { ...before, currentEpoch: epoch, incomplete: undefined, nextToken, pending, role },
      effects: [{ ...write, durable: { kind: 'CurrentEpoch', epoch } }],
      clauses: after.clauses,
    }
  }

/** Handles the postponed NEWLEADER once currentEpoch is durable. The learner does not write that epoch again. */
const resumeNewLeader = <T>(config: CoreConfig, before: Peer<T>, after: Step<T>): Step<T> => {
  const { state } = after
  if (!isLearning(before) || !isLearning(state)) return after
  if (before.role.phase.kind === 'Acknowledging' && before.currentEpoch === before.role.phase.epoch)
    return omitEpochWrite(config, after)
  const phase: { readonly kind: string; readonly postponed?: Event<T> } = state.role.phase
  const { postponed } = phase
  return postponed === undefined || isWaiting(state) ? after : concat(after, step(config, state, postponed))
}

/** Returns whether the current role waits for a write. */
const isWaiting = ({ pending, incarnation }: Peer<unknown>): boolean =>
  Sequences.toArray(pending).some((each) => each.kind !== 'Nothing' && each.incarnation === incarnation)

/** Returns whether the server is a learner that has received NEWLEADER and has not acknowledged it. */
const isAdopting = (peer: Peer<unknown>): boolean => isLearning(peer) && peer.role.phase.kind === 'Acknowledging'

// --- discovery

/** A leader without learners has no offer to send, so it still waits. */
export const offersBeforePromise = skipWaiting(
  (kind, { role }) => kind === 'AcceptedEpoch' && role.kind === 'Leading' && role.learners.length > 0,
)

export const acknowledgesBeforePromise = skipWaiting((kind, state) => kind === 'AcceptedEpoch' && isLearning(state))

export const leadsBeforeEpoch = skipWaiting((kind, state) => kind === 'CurrentEpoch' && !isLearning(state))

/** The leader does not adopt its own epoch, either on disk or in memory. */
export const leadsWithoutEpoch: CoreProgram = (config, before, event) => {
  const correct = step(config, before, event)
  const after = isLearning(correct.state) ? correct : omitEpochWrite(config, correct)
  const { currentEpoch, incomplete } = before
  return after === correct ? correct : { ...after, state: { ...after.state, currentEpoch, incomplete } }
}

// --- synchronization

export const acknowledgesBeforeEpoch = skipWaiting((kind, state) => kind === 'CurrentEpoch' && isAdopting(state))

export const acknowledgesBeforeHistory = skipWaiting((_, state) => isAdopting(state))

export const persistsEpochFirst = persistEpochBefore((kind) => kind === 'Append' || kind === 'Snapshot')

/** A learner persists the epoch, acknowledges NEWLEADER, and only then writes its snapshot. */
export const acknowledgesBeforeSnapshot: CoreProgram = (config, before, event) => {
  const after = persistEpochBefore((kind) => kind === 'Snapshot')(config, before, event)
  const write = after.effects.filter(isWrite).find(({ durable }) => durable.kind === 'Snapshot')
  return write === undefined ? after : concat(after, omitEpochWrite(config, completeEarly(config, after.state, write)))
}

// --- broadcast

/** A follower sends ACK, and the leader counts itself, before the entry is durable. */
export const acknowledgesBeforeEntry = skipWaiting((kind, state) => kind === 'Append' && !isAdopting(state))
