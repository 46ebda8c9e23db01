/**
 * Follows what the ensemble does with each write of a client. The client itself may never learn this: its view is
 * `ClientWrite.outcome`.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { ClientWrite, EstablishedLeader, Frame, Proposal } from '../run/frame.js'
import type { View } from '../run/view.js'
import { isOnDisk } from './quorums.js'

/** What is known of a proposal that is not committed. */
interface Uncommitted {
  readonly proposal: Proposal
  readonly proposedAt: number
  /** The servers that have ever had it on disk. */
  readonly storedBy: readonly ServerId[]
  /** The first trouble of its leader since the proposal, if any. */
  readonly obstacle: 'no-quorum' | 'crash' | undefined
}

/** A proposal that can never commit, because `successor` has established a later epoch without it (K2). */
export interface Superseded extends Uncommitted {
  readonly successor: EstablishedLeader
}

/** The fate of a write so far. Each field that ends in `At` is the number of a step. */
export type Fate =
  | { readonly kind: 'sent' }
  | ({ readonly kind: 'proposed' } & Uncommitted)
  | { readonly kind: 'committed'; readonly proposedAt: number; readonly committedAt: number }
  /** Some log still has the write. */
  | ({ readonly kind: 'doomed' } & Superseded)
  /** No log has the write any more. */
  | ({ readonly kind: 'dropped'; readonly droppedAt: number } & Superseded)

export const SENT: Fate = { kind: 'sent' }

/** Returns the fate of each write of `view`, by id. Returns `before` itself if no fate has changed. */
export const fatesAfter = (before: readonly Fate[], frame: Frame, view: View): readonly Fate[] => {
  const after = view.writes.map((write) => fateAfter(before[write.id] ?? SENT, write, frame, view))
  return after.every((fate, id) => fate === before[id]) ? before : after
}

const fateAfter = (fate: Fate, { proposal }: ClientWrite, frame: Frame, view: View): Fate => {
  if (proposal === undefined || fate.kind === 'committed') return fate
  const { position } = view
  const proposedAt = fate.kind === 'sent' ? position : fate.proposedAt
  if (frame.isCommitted(proposal)) return { kind: 'committed', proposedAt, committedAt: position }
  const isHeld = view.servers.some(({ id }) => isHeldBy(id, proposal.zxid, view))
  // A server that crashes before its truncation is durable has the write again.
  if (fate.kind === 'dropped') return isHeld ? { ...fate, kind: 'doomed' } : fate
  if (fate.kind === 'doomed') return isHeld ? fate : { ...fate, kind: 'dropped', droppedAt: position }
  const open = uncommittedIn(view, proposal, fate.kind === 'sent' ? undefined : fate)
  // A leader commits its whole log when it is established, so an older proposal that is uncommitted is not in it.
  const successor = frame.leader
  if (successor === undefined || successor.epoch <= proposal.zxid.epoch) return { ...open, kind: 'proposed' }
  return isHeld ? { ...open, successor, kind: 'doomed' } : { ...open, successor, kind: 'dropped', droppedAt: position }
}

/** Adds what `view` shows of a proposal to what is `known`. */
const uncommittedIn = (view: View, proposal: Proposal, known: Uncommitted | undefined): Uncommitted => {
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
