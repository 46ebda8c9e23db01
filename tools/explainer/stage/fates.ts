/**
 * Follows what the ensemble does with each write of a client. The client itself may never learn this: its view is
 * `ClientWrite.outcome`.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { ClientWrite, EstablishedLeader, Frame, Proposal } from '../run/frame.js'
import type { InteractiveRun } from '../run/play.js'
import type { View } from '../run/view.js'
import { isOnDisk } from './quorums.js'

/** What is known of a proposal. */
export interface Proposed {
  readonly proposal: Proposal
  readonly proposedAt: number
  /** The servers that have had it on disk at any time before its commit. */
  readonly storedBy: readonly ServerId[]
  /** The first trouble of its leader since the proposal, if any. */
  readonly obstacle: 'no-quorum' | 'crash' | undefined
}

export interface Committed extends Proposed {
  readonly committedAt: number
  /** The leader of a later epoch, if that one has committed the write with its whole log. */
  readonly heir: EstablishedLeader | undefined
}

/** A proposal that can never commit, because `successor` has established a later epoch without it (K2). */
export interface Superseded extends Proposed {
  readonly successor: EstablishedLeader
}

/** A write that is on its way to no leader. The cause describes the server that the client has chosen. */
export interface Unproposed {
  readonly kind: 'unproposed'
  readonly cause: 'down' | 'frozen' | 'minority' | 'timed-out' | 'unreachable' | 'disconnected' | 'rejected'
}

/** The fate of a write that the client has not sent. It waits for its server's leader, or for a connection. */
export type Unsent = { readonly kind: 'waiting'; readonly for: 'leader' | 'connection' } | Unproposed

/** The fate of a write so far. Each field that ends in `At` is the number of a step. */
export type Fate =
  /** The write may still reach a leader. It was last seen on its way at the simulated time `seenMs`. */
  | { readonly kind: 'sent'; readonly seenMs: number; readonly frozen: ServerId | undefined }
  | Unproposed
  | ({ readonly kind: 'proposed' } & Proposed)
  | ({ readonly kind: 'committed' } & Committed)
  /** The write was committed, but `successor` lacks it. Only an injected bug causes this. */
  | ({ readonly kind: 'lost'; readonly successor: EstablishedLeader } & Committed)
  /** Some log still has the write, and will discard it. */
  | ({ readonly kind: 'doomed' } & Superseded)
  /** No log has the write any more. */
  | ({ readonly kind: 'dropped'; readonly droppedAt: number } & Superseded)
  /** Some logs have the write although it was dropped, or in a run whose bug allows no prediction. */
  | ({ readonly kind: 'stray'; readonly droppedAt?: number; readonly heldBy: readonly ServerId[] } & Superseded)

/** One step of a run. */
export interface Step {
  readonly run: InteractiveRun
  readonly frame: Frame
  readonly view: View
}

/** Returns the fate of each write of the step, by id. Returns `before` itself if no fate has changed. */
export const fatesAfter = (before: readonly Fate[], step: Step): readonly Fate[] => {
  const sent: Fate = { kind: 'sent', seenMs: step.view.atMs, frozen: undefined }
  const after = step.view.writes.map((write) => fateAfter(before[write.id] ?? sent, write, step))
  return after.every((fate, id) => fate === before[id]) ? before : after
}

const fateAfter = (fate: Fate, write: ClientWrite, step: Step): Fate => {
  const { frame, view } = step
  const { proposal, isMissing } = write
  if (proposal === undefined) return fate.kind === 'sent' ? sentAfter(fate, write, view) : fate
  const { leader } = frame
  if ('committedAt' in fate) return committedAfter(fate, isMissing ? leader : undefined)
  const known = proposedIn(view, proposal, 'proposal' in fate ? fate : undefined)
  const later = leader !== undefined && leader.epoch > proposal.zxid.epoch ? leader : undefined
  if (frame.isCommitted(proposal)) {
    const committed = { ...known, kind: 'committed', committedAt: view.position, heir: later } as const
    return committedAfter(committed, isMissing ? leader : undefined)
  }
  if ('successor' in fate) return supersededAfter(fate, step)
  // A leader commits its whole log when it is established, so an older proposal that is uncommitted is not in it.
  // After a bug has overflowed the counter, the zxid has the successor's own epoch.
  const successor = later ?? (isMissing && leader?.id !== proposal.leader ? leader : undefined)
  return successor === undefined
    ? { ...known, kind: 'proposed' }
    : supersededAfter({ ...known, successor, kind: 'doomed' }, step)
}

/** The simulated time after which a request that is nowhere to be seen has either arrived or is gone. */
const TRANSIT_MS = 50

/** A request outlives its client's connection on a link between servers, and in the input of a frozen server. */
const sentAfter = (fate: Extract<Fate, { readonly kind: 'sent' }>, write: ClientWrite, view: View): Fate => {
  const { servers, messages, atMs } = view
  if (write.outcome === 'failed') return { kind: 'unproposed', cause: 'rejected' }
  const frozen = servers.find(({ id, role, isFrozen }) => isFrozen && (id === write.server || role === 'leading'))?.id
  const isForwarded = messages.some(({ type, from }) => type === 'REQUEST' && from === write.server)
  if (isForwarded || (frozen ?? fate.frozen) !== undefined) return { kind: 'sent', seenMs: atMs, frozen }
  const isInTransit = atMs < fate.seenMs + TRANSIT_MS && servers.some(({ role }) => role === 'leading')
  if (write.outcome === 'pending' || isInTransit) return fate
  const server = servers.find(({ id }) => id === write.server)
  if (server?.status === 'down') return { kind: 'unproposed', cause: 'down' }
  return {
    kind: 'unproposed',
    cause: server?.status === 'stale-leader' && !server.hasLease ? 'timed-out' : 'disconnected',
  }
}

/** `successor` is the latest leader if it lacks the write. */
const committedAfter = (fate: Extract<Fate, Committed>, successor: EstablishedLeader | undefined): Fate => {
  if (fate.kind === 'committed') return successor === undefined ? fate : { ...fate, kind: 'lost', successor }
  const { successor: _first, ...committed } = fate
  return successor === undefined ? { ...committed, kind: 'committed' } : fate
}

const supersededAfter = (fate: Exclude<Extract<Fate, Superseded>, Committed>, { run, view }: Step): Fate => {
  const { zxid } = fate.proposal
  const isHidden = (id: ServerId): boolean =>
    fate.kind === 'stray' && fate.heldBy.includes(id) && reappearsAt(id, zxid, run.frames.slice(view.position))
  const heldBy = view.servers.map(({ id }) => id).filter((id) => isHeldBy(id, zxid, view) || isHidden(id))
  if (heldBy.length === 0)
    return fate.kind === 'dropped' ? fate : { ...fate, kind: 'dropped', droppedAt: view.position }
  // Even a correct server has the write again if it crashes before its truncation is durable.
  return fate.kind === 'doomed' && run.bug === undefined ? fate : { ...fate, kind: 'stray', heldBy }
}

/**
 * Returns whether a server's log has the entry again before the server's next election. It has then kept the entry all
 * along: an injected bug that keeps a log after a snapshot shows that log only from the next commit on.
 */
const reappearsAt = (server: ServerId, zxid: Zxid, frames: readonly Frame[]): boolean => {
  for (const { servers } of frames) {
    const peer = servers.find(({ id, isUp }) => id === server && isUp)?.state?.peer
    if (peer === undefined || peer.role.kind === 'Looking') return false
    if (Sequences.toArray(peer.history.entries).some((entry) => Zxids.equals(entry.zxid, zxid))) return true
  }
  return false
}

/** Adds what `view` shows of a proposal to what is `known`. */
const proposedIn = (view: View, proposal: Proposal, known: Proposed | undefined): Proposed => {
  const { servers, logs, position } = view
  const status = servers.find(({ id }) => id === proposal.leader)?.status
  const obstacle = status === 'down' ? 'crash' : status === 'stale-leader' ? 'no-quorum' : undefined
  const hasStored = (id: ServerId): boolean =>
    known?.storedBy.includes(id) === true || isOnDisk(logs.rows.get(id)?.get(Zxids.show(proposal.zxid)))
  return {
    proposal,
    proposedAt: known?.proposedAt ?? position,
    storedBy: servers.map(({ id }) => id).filter(hasStored),
    obstacle: known?.obstacle ?? obstacle,
  }
}

/** Returns whether a server has the transaction in its log, or in a snapshot of the same epoch. */
export const isHeldBy = (server: ServerId, zxid: Zxid, { logs }: View): boolean =>
  [...(logs.rows.get(server)?.values() ?? [])].some(
    ({ at, stage }) =>
      at.epoch === zxid.epoch && (stage === 'snapshot' ? at.counter >= zxid.counter : at.counter === zxid.counter),
  )
