/**
 * Stores the order and contents of the transactions in each epoch history.
 * An epoch history is a prefix of an earlier epoch history, followed by the epoch's own proposals. Each transaction
 * therefore has the same predecessor in every log.
 * The origin is the last zxid before the first checked event. An epoch's initial history is the inherited prefix.
 */
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { firstIndex } from '../../model/consistency/lists.js'
import type { Content } from './event.js'

interface Proposals {
  initialEnd: Zxid
  /** Sorted in ascending order. Only a faulty leader leaves gaps. */
  readonly counters: number[]
  readonly contents: (Content | undefined)[]
}

export class Histories {
  private readonly epochs = new Map<Epoch, Proposals>()

  constructor(private readonly origin: Zxid) {}

  /** Starts an epoch whose initial history ends at `initialEnd`. */
  start(epoch: Epoch, initialEnd: Zxid): void {
    this.proposalsOf(epoch).initialEnd = initialEnd
  }

  /** Appends a transaction to its epoch history. */
  propose({ epoch, counter }: Zxid, content: Content | undefined): void {
    const { counters, contents } = this.proposalsOf(epoch)
    counters.push(counter)
    contents.push(content)
  }

  /** Sets the content of a proposed transaction, unless the content is already known. */
  learn({ epoch, counter }: Zxid, content: Content): void {
    const { counters, contents } = this.proposalsOf(epoch)
    const index = indexOf(counters, counter)
    if (counters[index] === counter) contents[index] ??= content
  }

  has({ epoch, counter }: Zxid): boolean {
    const proposals = this.epochs.get(epoch)
    return proposals !== undefined && proposals.counters[indexOf(proposals.counters, counter)] === counter
  }

  contentOf({ epoch, counter }: Zxid): Content | undefined {
    const proposals = this.epochs.get(epoch)
    return proposals?.contents[indexOf(proposals.counters, counter)]
  }

  /** Returns the last zxid of the initial history, or the origin if the epoch has not started. */
  initialEndOf(epoch: Epoch): Zxid {
    return this.epochs.get(epoch)?.initialEnd ?? this.origin
  }

  lastOf(epoch: Epoch): Zxid {
    const counter = this.epochs.get(epoch)?.counters.at(-1)
    return counter === undefined ? this.initialEndOf(epoch) : { epoch, counter }
  }

  /** Returns the zxid of the preceding transaction. */
  before({ epoch, counter }: Zxid): Zxid {
    return this.upTo(epoch, counter - 1)
  }

  /** Returns the last zxid at or before `zxid` in the epoch history. ⟨e, 0⟩ maps to the end of e's initial history. */
  pointIn(epoch: Epoch, zxid: Zxid): Zxid {
    // Transactions up to the origin are not stored individually.
    if (!Zxids.isAfter(zxid, this.origin)) return this.origin
    if (zxid.epoch > epoch) return this.lastOf(epoch)
    if (zxid.epoch === epoch) return this.upTo(epoch, zxid.counter)
    // The zxid is from an earlier epoch, so only the inherited prefix can contain it.
    const initialEnd = this.initialEndOf(epoch)
    if (!Zxids.isBefore(zxid, initialEnd)) return initialEnd
    // The recursion terminates because the epoch decreases.
    return initialEnd.epoch < epoch ? this.pointIn(initialEnd.epoch, zxid) : this.origin
  }

  /** Returns the epoch's last proposal up to `counter`, or the end of its initial history if there is none. */
  private upTo(epoch: Epoch, counter: number): Zxid {
    const proposals = this.epochs.get(epoch)
    const found = proposals?.counters[indexOf(proposals.counters, counter)]
    return found === undefined ? this.initialEndOf(epoch) : { epoch, counter: found }
  }

  /** Returns the proposals of an epoch, and creates an empty list on first use. */
  private proposalsOf(epoch: Epoch): Proposals {
    const proposals = this.epochs.get(epoch) ?? { initialEnd: this.origin, counters: [], contents: [] }
    this.epochs.set(epoch, proposals)
    return proposals
  }
}

/** Returns the index of the last counter that is at most `counter`, or −1. Tries a direct lookup first. */
const indexOf = (counters: readonly number[], counter: number): number => {
  // Counters normally have no gaps, so the distance from the first counter is the index.
  const guess = counter - (counters[0] ?? 0)
  if (counters[guess] === counter) return guess
  return firstIndex(counters, (each) => each > counter) - 1
}
