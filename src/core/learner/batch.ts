/** The buffer in which a learner collects its sync batch, until it can persist the batch at NEWLEADER (SYNC-10). */
import type { History } from '../history.js'
import * as Histories from '../history.js'
import type { Entry, MessageOf } from '../message.js'
import * as Sequences from '../sequence.js'
import type { Batch, PhaseOf } from '../state.js'
import type { Epoch, Zxid } from '../zxid.js'

/** A phase in which the learner buffers proposals. */
type Buffering<T> = PhaseOf<T, 'Receiving' | 'Acknowledging'>

/** A phase in which the learner records COMMITs without delivering. */
type BeforeUptodate<T> = Buffering<T> | PhaseOf<T, 'AwaitingUptodate'>

/** Starts a batch that extends the history. The history counts as committed, because the leader has it too. */
export const afterHistory = <T>(epoch: Epoch, history: History<T>): Buffering<T> => ({
  kind: 'Receiving',
  epoch,
  batch: { snapshot: undefined, entries: Sequences.empty(), committedZxid: Histories.lastZxid(history) },
})

/** Starts a batch that extends a received snapshot. */
export const afterSnapshot = <T>(epoch: Epoch, { zxid, configuration }: MessageOf<'SNAP'>): Buffering<T> => ({
  kind: 'Receiving',
  epoch,
  batch: {
    snapshot: zxid,
    ...(configuration === undefined ? {} : { snapshotConfiguration: configuration }),
    entries: Sequences.empty(),
    committedZxid: zxid,
  },
})

/** Returns the zxid that the next entry must follow. */
export const lastZxid = <T>({ batch }: Buffering<T>, history: History<T>): Zxid =>
  Sequences.last(batch.entries)?.zxid ?? batch.snapshot ?? Histories.lastZxid(history)

/** Buffers an entry, which must directly follow `lastZxid`. */
export const append = <T>(phase: Buffering<T>, entry: Entry<T>): Buffering<T> => ({
  ...phase,
  batch: { ...phase.batch, entries: Sequences.append(entry)(phase.batch.entries) },
})

/**
 * Returns the zxid of the last COMMIT, and the entry after it. That entry is in the batch or, once the learner has
 * acknowledged NEWLEADER, in the history.
 */
export const commitPoint = <T>(
  phase: BeforeUptodate<T>,
  history: History<T>,
): { readonly committedZxid: Zxid; readonly next: Entry<T> | undefined } => {
  const { entries, committedZxid } = phase.kind === 'AwaitingUptodate' ? { ...history, ...phase } : phase.batch
  return { committedZxid, next: Sequences.at(entries, Histories.indexAfter({ entries }, committedZxid)) }
}

/** Records a COMMIT, which takes effect at UPTODATE (SYNC-10.3). */
export const commit = <T>(phase: BeforeUptodate<T>, committedZxid: Zxid): BeforeUptodate<T> =>
  phase.kind === 'AwaitingUptodate'
    ? { ...phase, committedZxid }
    : { ...phase, batch: { ...phase.batch, committedZxid } }

/** Separates the committed part of the batch, which is its snapshot and a prefix of its entries (SYNC-10.1). */
export const split = <T>(
  batch: Batch<T>,
): { readonly snapshot: Zxid | undefined; readonly entries: readonly Entry<T>[]; readonly uncommitted: Batch<T> } => {
  const count = Histories.indexAfter(batch, batch.committedZxid)
  return {
    snapshot: batch.snapshot,
    entries: Sequences.slice(batch.entries, 0, count),
    uncommitted: { ...batch, snapshot: undefined, entries: Sequences.drop(count)(batch.entries) },
  }
}
