/**
 * All logs that the servers of one run have written. A zxid names one transaction and all its predecessors, so the logs
 * form a tree, and a node of that tree stands for a whole log.
 */
import type { Entry } from '../../../../src/core/message.js'
import type { Zxid } from '../../../../src/core/zxid.js'
import * as Zxids from '../../../../src/core/zxid.js'
import { apply } from '../../../../src/service/apply.js'
import type { Database } from '../../../../src/service/database.js'
import * as Databases from '../../../../src/service/database.js'
import * as SortedMaps from '../../../../src/collections/sorted-map.js'
import type { Transaction } from '../../../../src/service/transaction.js'
import { describeDatabaseDifferences } from '../../../world/database-differences.js'
import type { Sides } from '../../../world/differences.js'
import { describeDifferences } from '../../../world/differences.js'
import { isSameValue } from '../../../world/equality.js'

export interface Log {
  readonly zxid: Zxid
  /** The last entry, and the log before it. Undefined for the empty log. */
  readonly last: { readonly entry: Entry<Transaction>; readonly previous: Log } | undefined
  /** The state machine after all entries. No server has computed it. */
  readonly state: Database
}

export class Logs {
  readonly empty: Log = { zxid: Zxids.ZERO, last: undefined, state: Databases.empty }
  private readonly byZxid = new Map([[Zxids.show(Zxids.ZERO), this.empty]])
  /** The longest log that any server has delivered. */
  private longest = this.empty

  /** Returns the log that ends at this zxid, if a server has written it. */
  endingAt(zxid: Zxid): Log | undefined {
    return this.byZxid.get(Zxids.show(zxid))
  }

  /** Returns the log with one more entry, or undefined if its zxid names another transaction or follows another log. */
  extend(previous: Log, entry: Entry<Transaction>): Log | undefined {
    const { zxid } = entry
    const known = this.endingAt(zxid)
    if (known !== undefined)
      return known.last?.previous === previous && isSameEntry(known.last.entry, entry) ? known : undefined
    const log = { zxid, last: { entry, previous }, state: apply(previous.state, entry).database }
    this.byZxid.set(Zxids.show(zxid), log)
    return log
  }

  /** Like `extend`, for any number of entries. */
  extendAll(previous: Log | undefined, entries: readonly Entry<Transaction>[]): Log | undefined {
    return entries.reduce((log, entry) => log && this.extend(log, entry), previous)
  }

  /** Records that a server has delivered the log. Returns false if it conflicts with an earlier delivery. */
  deliver(log: Log): boolean {
    if (isPrefix(this.longest, log)) this.longest = log
    return this.isDelivered(log)
  }

  isDelivered(log: Log): boolean {
    return isPrefix(log, this.longest)
  }
}

/** Compares the zxids and the encoded transactions. V8 has aborted in the native `Buffer.compare` on this hot path. */
export const isSameEntry = (one: Entry<Transaction>, other: Entry<Transaction>): boolean =>
  Zxids.equals(one.zxid, other.zxid) && isSameValue(one.transaction.bytes, other.transaction.bytes)

/** Returns the log without its entries after `zxid`. */
export const upTo = (log: Log, zxid: Zxid): Log => {
  let prefix = log
  while (prefix.last !== undefined && Zxids.isAfter(prefix.zxid, zxid)) prefix = prefix.last.previous
  return prefix
}

export const isPrefix = (shorter: Log, longer: Log): boolean => upTo(longer, shorter.zxid) === shorter

/** Returns the entries after `zxid`, oldest first. */
export const entriesAfter = (log: Log, zxid: Zxid): readonly Entry<Transaction>[] => {
  const entries: Entry<Transaction>[] = []
  for (let { last } = log; last !== undefined && Zxids.isAfter(last.entry.zxid, zxid); { last } = last.previous)
    entries.push(last.entry)
  return entries.reverse()
}

export const lastReconfiguration = (log: Log): Entry<Transaction> | undefined =>
  entriesAfter(log, Zxids.ZERO).findLast(({ transaction }) => transaction.record.type === 'reconfig')

/** Returns whether the database is the result of applying the log. The digest covers the tree, but no sessions. */
export const isStateOf = (database: Database, { state }: Log): boolean =>
  Zxids.equals(database.lastProcessed, state.lastProcessed) &&
  Databases.digestOf(database) === Databases.digestOf(state) &&
  database.sessions.size === state.sessions.size &&
  SortedMaps.keys(state.sessions).every((id) => SortedMaps.has(database.sessions, id))

/** Names the fields in which the database differs from the result of the log. Call it only if `isStateOf` fails. */
export const describeStateDifferences = (database: Database, { state }: Log): string | undefined => {
  const sides: Sides = ['on the server', 'in a replay of the log']
  return (
    describeDatabaseDifferences(database, state, sides) ??
    describeDifferences({ lastProcessed: database.lastProcessed }, { lastProcessed: state.lastProcessed }, sides)
  )
}
