/**
 * Checks the six delivery properties (spec/properties.ts) for any implementation of ZAB.
 *
 * The checker assumes only that zxids order the transactions by primary (epoch) and then by broadcast (counter).
 * Counters may start anywhere and have gaps. Each server's events must keep their order, but the order across servers
 * does not matter.
 *
 * Together, the properties say that all servers deliver prefixes of one sequence that is sorted by zxid. A server that
 * goes from zxid a to zxid b therefore claims that no server ever delivers a transaction between a and b.
 */
import { firstIndex } from '../../model/consistency/lists.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import type { Evidence, Place, Verdict, Violation } from '../verdict.js'
import { unconfirmed } from '../verdict.js'

export type DeliveryEvent = { readonly place: Place; readonly server: ServerId } & (
  | TransactionEvent
  /** The state machine now holds the state at `zxid`. 0:0 is the empty state. */
  | { readonly kind: 'Installed'; readonly zxid: Zxid }
  /** The state of the state machine is unknown, for example after a restart or after lost events. */
  | { readonly kind: 'Unknown' }
)

/** A primary broadcasts a transaction, or a state machine applies one. Equal transactions have equal `content`. */
interface TransactionEvent {
  readonly kind: 'Broadcast' | 'Applied'
  readonly zxid: Zxid
  readonly content?: string | undefined
}

export interface DeliveryChecker {
  readonly add: (event: DeliveryEvent) => void
  /**
   * Returns the verdict on the events so far. Takes time O(n log n) for n transactions.
   * @param broadcastsFrom the events include every broadcast from this zxid on. Omit it if there is no such zxid.
   */
  readonly end: (broadcastsFrom?: Zxid) => Verdict
}

/**
 * Returns an incremental checker. It keeps one record per transaction, because a restart can revisit any of them.
 * @param show names a transaction in a report
 */
export const createDeliveryChecker = (show: (zxid: Zxid) => string = Zxids.show): DeliveryChecker =>
  new Deliveries(show)

/** The clauses that ensure each property. */
const CLAUSES = {
  INTEGRITY: ['BCAST-6', 'BCAST-2'],
  'TOTAL-ORDER': ['BCAST-6', 'BCAST-7'],
  AGREEMENT: ['DISC-5', 'SYNC-4'],
  'LOCAL-PRIMARY-ORDER': ['BCAST-6', 'BCAST-2'],
  'GLOBAL-PRIMARY-ORDER': ['SYNC-3', 'BCAST-6'],
  'PRIMARY-INTEGRITY': ['DISC-5', 'SYNC-3'],
  H2: ['DISC-7', 'BCAST-1'],
} as const

/** An event that names a zxid. */
type ZxidEvent = Exclude<DeliveryEvent, { readonly kind: 'Unknown' }>
type Transfer = Extract<DeliveryEvent, TransactionEvent>

/** An event, and the event that set the server's state before it. */
interface Move {
  readonly from: ZxidEvent
  readonly to: Transfer
}

/** A transaction that some server has applied. */
interface Delivered {
  readonly first: Transfer
  readonly servers: ServerId[]
  /** The application from the oldest state, which skips the most. */
  longestMove: Move | undefined
}

/** An event of a server whose state is unknown. */
interface BlindMove {
  /** The newest state that the server had been seen in. */
  readonly newest: Zxid | undefined
  readonly to: Transfer
}

const VERBS = { Broadcast: 'broadcasts', Applied: 'applies', Installed: 'loads the state at' } as const

class Deliveries implements DeliveryChecker {
  /** The event that set each server's state, if that state is known. */
  private readonly states = new Map<ServerId, ZxidEvent>()
  /** The newest state that each server has been seen in. */
  private readonly newestStates = new Map<ServerId, Zxid>()
  /** These three maps are keyed by zxid. */
  private readonly delivered = new Map<string, Delivered>()
  private readonly broadcasts = new Map<string, Transfer>()
  private readonly contents = new Map<string, Transfer>()
  /** The first broadcast of each epoch for which the primary's state is known. */
  private readonly primaries = new Map<Epoch, Move>()
  /** Applications on top of a snapshot. */
  private readonly resumptions: Move[] = []
  private readonly blindMoves: BlindMove[] = []
  /** The first violation that one event showed by itself. */
  private violation: Violation | undefined

  constructor(private readonly show: (zxid: Zxid) => string) {}

  add(event: DeliveryEvent): void {
    if (event.kind === 'Unknown') {
      this.states.delete(event.server)
      return
    }
    const from = this.states.get(event.server)
    const newest = this.newestStates.get(event.server)
    if (event.kind !== 'Broadcast') {
      this.states.set(event.server, event)
      if (!hasReached(newest, event.zxid)) this.newestStates.set(event.server, event.zxid)
    }
    if (event.kind === 'Installed') return
    if (from === undefined) this.blindMoves.push({ newest, to: event })
    const move = from && { from, to: event }
    this.violation ??= this.checkContent(event)
    if (event.kind === 'Broadcast') return this.addBroadcast(event, move)
    this.violation ??= move && this.checkOrder(move)
    this.addDelivery(event, move)
  }

  end(broadcastsFrom?: Zxid): Verdict {
    const sequence = [...this.delivered.values()].sort((one, other) => Zxids.compare(one.first.zxid, other.first.zxid))
    const violation =
      this.violation ??
      (broadcastsFrom && this.checkBroadcasts(sequence, broadcastsFrom)) ??
      this.checkPrimaries(sequence) ??
      this.checkSkips(sequence)
    if (violation !== undefined) return violation
    const stale = this.checkSnapshots(sequence)
    if (stale !== undefined) return hasUnappliedZxids(sequence) ? unconfirmed(stale, [MAY_BE_NO_OP]) : stale
    const suspected = this.checkBlindMoves(sequence)
    if (suspected !== undefined) return unconfirmed(suspected, [STATE_IS_UNKNOWN])
    const notChecked = this.listUnchecked(sequence)
    const coverage = { grain: [CHECKED], counts: new Map(), ...(notChecked.length > 0 && { notChecked }) }
    return sequence.some(({ servers }) => servers.length > 1)
      ? { kind: 'Consistent', coverage }
      : { kind: 'Inconclusive', reasons: [NOTHING_TO_COMPARE], coverage }
  }

  private addBroadcast(event: Transfer, move: Move | undefined): void {
    const key = Zxids.show(event.zxid)
    if (!this.broadcasts.has(key)) this.broadcasts.set(key, event)
    if (move !== undefined && !this.primaries.has(event.zxid.epoch)) this.primaries.set(event.zxid.epoch, move)
  }

  private addDelivery(event: Transfer, move: Move | undefined): void {
    const key = Zxids.show(event.zxid)
    const delivered = this.delivered.getOrInsert(key, { first: event, servers: [], longestMove: move })
    if (!delivered.servers.includes(event.server)) delivered.servers.push(event.server)
    if (move === undefined) return
    if (move.from.kind === 'Installed') this.resumptions.push(move)
    const { longestMove } = delivered
    if (longestMove === undefined || Zxids.isBefore(move.from.zxid, longestMove.from.zxid)) delivered.longestMove = move
  }

  /** A primary broadcasts one transaction per zxid, so of two different contents at least one was never broadcast. */
  private checkContent(event: Transfer): Violation | undefined {
    if (event.content === undefined) return undefined
    const key = Zxids.show(event.zxid)
    const first = this.contents.getOrInsert(key, event)
    if (first.content === event.content) return undefined
    const property = first.kind === 'Broadcast' && event.kind === 'Broadcast' ? 'H2' : 'INTEGRITY'
    return this.report(property, [first, event], `, but server ${first.server} ${VERBS[first.kind]} different content`)
  }

  /** Checks that a server applies transactions once each, in the order of their zxids. */
  private checkOrder({ from, to }: Move): Violation | undefined {
    // If epochs and counters start at 0, then 0:0 names both the empty state and the first transaction.
    const isEmpty = from.kind === 'Installed' && Zxids.equals(from.zxid, Zxids.ZERO)
    if (isEmpty || Zxids.isAfter(to.zxid, from.zxid)) return undefined
    const isRepeated = this.delivered.get(Zxids.show(to.zxid))?.servers.includes(to.server) === true
    if (isRepeated) return this.report('TOTAL-ORDER', [from, to], ` again, on top of ${this.show(from.zxid)}`)
    const property = to.zxid.epoch === from.zxid.epoch ? 'LOCAL-PRIMARY-ORDER' : 'GLOBAL-PRIMARY-ORDER'
    return this.report(property, [from, to], `, but its state already includes ${this.show(from.zxid)}`)
  }

  /** Checks that the transactions delivered from each primary are a prefix of its broadcasts, starting at `start`. */
  private checkBroadcasts(sequence: readonly Delivered[], start: Zxid): Violation | undefined {
    const recent = sequence.slice(countBefore(sequence, start))
    const forged = recent.find(({ first }) => !this.broadcasts.has(Zxids.show(first.zxid)))
    if (forged !== undefined) return this.report('INTEGRITY', [forged.first], ', but no primary broadcast it')
    for (const broadcast of this.broadcasts.values()) {
      const { zxid } = broadcast
      const move = recent[countBefore(recent, zxid)]?.longestMove
      if (move?.to.zxid.epoch === zxid.epoch && !Zxids.isBefore(zxid, start) && isSkippedBy(move, zxid))
        return this.report('LOCAL-PRIMARY-ORDER', [broadcast, move.from, move.to], this.without(broadcast))
    }
    return undefined
  }

  /** Checks that each primary has applied all that any server delivers from earlier epochs, before it broadcasts. */
  private checkPrimaries(sequence: readonly Delivered[]): Violation | undefined {
    for (const [epoch, { from, to }] of this.primaries) {
      const missed = sequence[countBefore(sequence, Zxids.zxid(epoch, 0)) - 1]?.first
      if (missed !== undefined && Zxids.isAfter(missed.zxid, from.zxid))
        return this.report('PRIMARY-INTEGRITY', [missed, from, to], this.without(missed))
    }
    return undefined
  }

  /** Checks that no server skips a transaction that any server delivers, whether earlier or later. */
  private checkSkips(sequence: readonly Delivered[]): Violation | undefined {
    for (const [index, next] of sequence.entries()) {
      const [skipped, move] = [sequence[index - 1], next.longestMove]
      if (skipped !== undefined && move !== undefined && isSkippedBy(move, skipped.first.zxid))
        return this.report(
          propertyOfSkip(skipped, next),
          [skipped.first, move.from, move.to],
          this.without(skipped.first),
        )
    }
    return undefined
  }

  /**
   * Checks that no server builds on a snapshot with a transaction that a later epoch has discarded. Loading such a
   * snapshot is harmless by itself, because ZooKeeper loads its uncommitted tail and truncates it later.
   */
  private checkSnapshots(sequence: readonly Delivered[]): Violation | undefined {
    for (const { from: snapshot, to } of this.resumptions) {
      const { epoch, counter } = snapshot.zxid
      const move = sequence[countBefore(sequence, snapshot.zxid)]?.longestMove
      // Counter 0 may mark the start of an epoch. A zxid that is skipped within its epoch may be a no-op.
      if (counter === 0 || move === undefined || move.to.zxid.epoch === epoch) continue
      if (isSkippedBy(move, snapshot.zxid))
        return this.report('TOTAL-ORDER', [snapshot, to, move.from, move.to], this.without(snapshot))
    }
    return undefined
  }

  /** Checks that a server in an unknown state needs no transaction beyond those that it has been seen with. */
  private checkBlindMoves(sequence: readonly Delivered[]): Violation | undefined {
    for (const { newest, to } of this.blindMoves) {
      const { epoch, counter } = to.zxid
      const isPrimary = to.kind === 'Broadcast'
      const broadcast =
        isPrimary || counter === 0 ? undefined : this.broadcasts.get(Zxids.show(Zxids.zxid(epoch, counter - 1)))
      const needed = broadcast ?? sequence[countBefore(sequence, isPrimary ? Zxids.zxid(epoch, 0) : to.zxid) - 1]?.first
      if (needed !== undefined && !hasReached(newest, needed.zxid))
        return this.report(isPrimary ? 'PRIMARY-INTEGRITY' : 'AGREEMENT', [needed, to], this.without(needed))
    }
    return undefined
  }

  /** Lists the parts of the properties that these events cannot show. */
  private listUnchecked(sequence: readonly Delivered[]): readonly string[] {
    const unmatched = [...this.delivered.keys()].filter((key) => !this.broadcasts.has(key)).length
    const epochs = [...new Set(sequence.map(({ first }) => first.zxid.epoch))].slice(1)
    const unseen = epochs.filter((epoch) => !this.primaries.has(epoch)).length
    const unlabelled = [...this.delivered.keys()].filter((key) => !this.contents.has(key)).length
    const snapshots = this.resumptions.filter(({ from }) => !Zxids.equals(from.zxid, Zxids.ZERO)).length
    const parts = [
      [unmatched, 'integrity and local primary order against the broadcasts (transactions without a broadcast event'],
      [unseen, 'primary integrity (epochs without a broadcast from a known state'],
      [unlabelled, 'equal content on all servers (transactions without content'],
      [snapshots, 'the content of snapshots (snapshots'],
      [this.blindMoves.length, 'the state after a start or a gap (events in an unknown state'],
    ] as const
    return parts.flatMap(([count, text]) => (count === 0 ? [] : [`${text}: ${count})`]))
  }

  private without({ server, kind, zxid }: ZxidEvent): string {
    const source = kind === 'Installed' ? `is in the snapshot of server ${server}` : `server ${server} ${VERBS[kind]}`
    return ` without ${this.show(zxid)}, which ${source}`
  }

  /** Describes a violation. `remark` continues the description of the last step. */
  private report(property: keyof typeof CLAUSES, steps: readonly ZxidEvent[], remark: string): Violation {
    const evidence = [...new Set(steps)].map(
      ({ place, server, kind, zxid }): Evidence => ({
        place,
        text: `Server ${server} ${VERBS[kind]} ${this.show(zxid)}`,
        from: server,
      }),
    )
    const what = `${evidence.at(-1)?.text ?? ''}${remark}.`
    return { kind: 'Violation', property, clauses: CLAUSES[property], what, instead: [], evidence }
  }
}

const CHECKED = 'the six delivery properties: servers apply the same transactions in zxid order, and skip none'
const NOTHING_TO_COMPARE = 'no transaction was applied by two servers, so there is nothing to compare'
const MAY_BE_NO_OP = 'some zxids are never applied. Identify each snapshot by the last transaction that was applied'
const STATE_IS_UNKNOWN = 'the state of a server is unknown after a start or a gap. Follow each with an install event'

const hasReached = (state: Zxid | undefined, zxid: Zxid): boolean => state !== undefined && !Zxids.isBefore(state, zxid)

const isSkippedBy = ({ from, to }: Move, zxid: Zxid): boolean =>
  Zxids.isBefore(from.zxid, zxid) && Zxids.isBefore(zxid, to.zxid)

/** Returns whether the counters have gaps, so that a zxid which no server applies may be a no-op entry. */
const hasUnappliedZxids = (sequence: readonly Delivered[]): boolean =>
  sequence.some(({ first: { zxid } }, index) => {
    const previous = sequence[index - 1]?.first.zxid
    return zxid.counter > (previous?.epoch === zxid.epoch ? previous.counter : 0) + 1
  })

/** Names the most specific property that a server violates if it applies `next` without its predecessor. */
const propertyOfSkip = (skipped: Delivered, next: Delivered): keyof typeof CLAUSES => {
  if (skipped.first.zxid.epoch === next.first.zxid.epoch) return 'LOCAL-PRIMARY-ORDER'
  return skipped.servers.some((server) => next.servers.includes(server)) ? 'TOTAL-ORDER' : 'AGREEMENT'
}

/** Returns the number of transactions before `zxid` in a sorted sequence. */
const countBefore = (sequence: readonly Delivered[], zxid: Zxid): number =>
  firstIndex(sequence, ({ first }) => !Zxids.isBefore(first.zxid, zxid))
