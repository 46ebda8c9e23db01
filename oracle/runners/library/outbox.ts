/**
 * The actions of one server that the simulator has not received yet.
 *
 * A synchronous write cannot wait, because the simulator confirms it only in a later event. So the outbox holds back the
 * later actions instead. Other servers then see the same as if the library had waited for an fsync.
 */
import type { NodeAction } from '../../node/protocol.js'

export class Outbox {
  /** The number of records that the library has written, including the recovered ones. */
  written: number
  /** The number of records that survive every crash. */
  durable: number
  /** The number of records up to the latest synchronous write. */
  private awaited = 0
  /** Each action may leave once `awaited` records are durable. */
  private pending: { readonly action: NodeAction; readonly awaited: number }[] = []

  constructor(recovered: number) {
    this.written = recovered
    this.durable = recovered
  }

  add(action: NodeAction): void {
    if (action.type === 'write') this.written += 1
    // A write need not wait for an earlier one, because a crash keeps a prefix of the records.
    this.pending.push({ action, awaited: action.type === 'write' ? 0 : this.awaited })
  }

  /** Makes all later actions wait for the records that have been written so far. */
  block(): void {
    this.awaited = this.written
  }

  /** Drops the waiting messages to a peer, so that none crosses from one connection to the next. */
  dropMessagesTo(peer: number): void {
    this.pending = this.pending.filter(({ action }) => action.type !== 'send' || action.to !== peer)
  }

  /** Removes and returns the actions that may take effect. */
  take(): readonly NodeAction[] {
    const index = this.pending.findIndex(({ awaited }) => awaited > this.durable)
    return this.pending.splice(0, index === -1 ? Infinity : index).map(({ action }) => action)
  }
}
