/**
 * The history of a server: the transactions that it has accepted, in zxid order.
 *
 * Only a suffix is kept in memory. Recently delivered entries stay there so that a leader can send a DIFF (SYNC-4).
 */
import type { Entry } from './message.js'
import * as Sequences from './sequence.js'
import type { Sequence } from './sequence.js'
import type { Zxid } from './zxid.js'
import * as Zxids from './zxid.js'

/** The in-memory part of a history. */
export interface History<T> {
  /** The zxid that precedes `entries`. All transactions up to it are in the snapshot or the applied state. */
  readonly base: Zxid
  /** The entries in memory, in zxid order. */
  readonly entries: Sequence<Entry<T>>
  /** The length of the delivered prefix of `entries`. */
  readonly delivered: number
}

/** Returns a history that consists of a snapshot up to `base` and no entries. */
export const fromBase = <T>(base: Zxid): History<T> => ({ base, entries: Sequences.empty(), delivered: 0 })

/** Returns the zxid of the last entry, or `base` if there are no entries. */
export const lastZxid = <T>(history: History<T>): Zxid => Sequences.last(history.entries)?.zxid ?? history.base

/** Returns the zxid of the last delivered entry, or `base` if none is in memory. */
export const committedZxid = <T>(history: History<T>): Zxid => zxidBefore(history, history.delivered)

/** Returns the first undelivered entry, if any. */
export const nextUndelivered = <T>(history: History<T>): Entry<T> | undefined =>
  Sequences.at(history.entries, history.delivered)

/** Returns the index of the first entry after `zxid`, or the number of entries if there is none. */
export const indexAfter = <T>({ entries }: Pick<History<T>, 'entries'>, zxid: Zxid): number =>
  Sequences.lowerBound(entries, (entry) => Zxids.isAfter(entry.zxid, zxid))

/** Returns whether `zxid` is `base` or the zxid of an entry in memory. Always false for a zxid before `base`. */
export const contains = <T>(history: History<T>, zxid: Zxid): boolean =>
  Zxids.equals(zxid, zxidBefore(history, indexAfter(history, zxid)))

/** Returns the zxid that precedes the entry at `index`. That is `base` for the first entry. */
export const zxidBefore = <T>(history: History<T>, index: number): Zxid =>
  Sequences.at(history.entries, index - 1)?.zxid ?? history.base

/** Returns the entries in memory with after < zxid ≤ upTo. */
export const between = <T>(history: History<T>, after: Zxid, upTo: Zxid): readonly Entry<T>[] =>
  Sequences.slice(history.entries, indexAfter(history, after), indexAfter(history, upTo))

/**
 * Returns whether `zxid` can directly follow `last` (SYNC-11, BCAST-1). It must have the next counter of the same
 * epoch, or counter 1 of a later epoch.
 */
export const isNext = (last: Zxid, zxid: Zxid): boolean =>
  zxid.epoch === last.epoch ? zxid.counter === last.counter + 1 : zxid.epoch > last.epoch && zxid.counter === 1

/** Returns the undelivered entries up to and including `upTo`. The common case is a single entry. */
export const undeliveredUpTo = <T>(history: History<T>, upTo: Zxid): readonly Entry<T>[] => {
  const next = nextUndelivered(history)
  return next !== undefined && Zxids.equals(next.zxid, upTo)
    ? [next]
    : Sequences.slice(history.entries, history.delivered, indexAfter(history, upTo))
}

/** Appends one entry. Its zxid must be greater than the last zxid. */
export const append = <T>(history: History<T>, entry: Entry<T>): History<T> => ({
  base: history.base,
  entries: Sequences.append(entry)(history.entries),
  delivered: history.delivered,
})

/** Appends entries, which must be in zxid order and follow the last zxid. */
export const appendAll = <T>(history: History<T>, entries: readonly Entry<T>[]): History<T> =>
  entries.length === 0 ? history : { ...history, entries: Sequences.appendAll(entries)(history.entries) }

/**
 * Removes the entries after `zxid`. The caller must check that the history contains `zxid` and that no delivered entry
 * follows it.
 */
export const truncate = <T>(history: History<T>, zxid: Zxid): History<T> => {
  const kept = indexAfter(history, zxid)
  return { ...history, entries: Sequences.take(kept)(history.entries), delivered: Math.min(history.delivered, kept) }
}

/** Marks the next `count` entries as delivered, and keeps at most `window` delivered entries in memory. */
export const deliver = <T>(history: History<T>, count: number, window: number): History<T> => {
  const delivered = history.delivered + count
  // The number of oldest delivered entries to evict. `base` advances to the last of them.
  const surplus = delivered - window
  return surplus <= 0
    ? { base: history.base, entries: history.entries, delivered }
    : {
        base: zxidBefore(history, surplus),
        entries: Sequences.drop(surplus)(history.entries),
        delivered: window,
      }
}

/** Evicts the oldest delivered entries until the rest have a size of at most `maxWeight`, as measured by `weigh`. */
export const trimWindow = <T>(
  history: History<T>,
  weigh: (transaction: T) => number,
  maxWeight: number,
): History<T> => {
  // Count the delivered entries that fit, newest first.
  const retained = Sequences.slice(history.entries, 0, history.delivered).reduceRight(
    ({ weight, kept }, { transaction }) => {
      const total = weight + weigh(transaction)
      return { weight: total, kept: total > maxWeight ? kept : kept + 1 }
    },
    { weight: 0, kept: 0 },
  )
  // Delivering no entries only shrinks the window.
  return deliver(history, 0, retained.kept)
}
