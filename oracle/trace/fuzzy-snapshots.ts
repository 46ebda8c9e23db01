/**
 * Lets a server replay its log over a fuzzy snapshot, which already contains some of the replayed transactions.
 * Only the first transaction of the replay may go back. The delivery checker then checks order and gaps as usual.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import type { DeliveryChecker, DeliveryEvent } from '../delivery/checker.js'
import type { Place, Verdict } from '../verdict.js'

/** A snapshot that its server has loaded, and not yet moved beyond. */
interface Loaded {
  readonly install: Extract<DeliveryEvent, { readonly kind: 'Installed' }>
  readonly stage: 'Exact' | 'Fuzzy' | 'Replaying'
}

/** The properties that going back to an earlier transaction can violate. */
const ORDER = ['TOTAL-ORDER', 'LOCAL-PRIMARY-ORDER', 'GLOBAL-PRIMARY-ORDER']

const MAY_BE_FUZZY = 'If the snapshot is fuzzy, so that this replay is intended, add "fuzzy":true to its install event.'

/** Passes events to a delivery checker, which knows only exact snapshots. */
export class FuzzySnapshots {
  private readonly loaded = new Map<ServerId, Loaded>()
  /** The applications that would start a valid replay if their snapshots were fuzzy. */
  private readonly undeclaredReplays = new Set<Place>()

  constructor(private readonly deliveries: DeliveryChecker) {}

  /** @param isFuzzy whether an `Installed` event loads a fuzzy snapshot */
  add(event: DeliveryEvent, isFuzzy = false): void {
    if (event.kind === 'Applied') return this.apply(event, event.zxid)
    if (event.kind === 'Unknown') this.loaded.delete(event.server)
    if (event.kind === 'Installed')
      this.loaded.set(event.server, { install: event, stage: isFuzzy ? 'Fuzzy' : 'Exact' })
    this.deliveries.add(event)
  }

  /** Returns the verdict of the delivery checker. */
  end(broadcastsFrom?: Zxid): Verdict {
    const verdict = this.deliveries.end(broadcastsFrom)
    if (verdict.kind !== 'Violation' || !ORDER.includes(verdict.property)) return verdict
    const last = verdict.evidence.at(-1)?.place
    const mayBeFuzzy = last !== undefined && this.undeclaredReplays.has(last)
    return mayBeFuzzy ? { ...verdict, what: `${verdict.what} ${MAY_BE_FUZZY}` } : verdict
  }

  private apply(event: DeliveryEvent, zxid: Zxid): void {
    const { deliveries, loaded } = this
    const { place, server } = event
    const snapshot = loaded.get(server)
    if (snapshot === undefined) return deliveries.add(event)
    const { install, stage } = snapshot
    const isReplayed = !Zxids.isAfter(zxid, install.zxid)
    // The trace does not show where the snapshot began, so the state before the replay is unknown.
    if (isReplayed && stage === 'Fuzzy') deliveries.add({ kind: 'Unknown', place, server })
    if (isReplayed && stage === 'Exact' && !Zxids.equals(install.zxid, Zxids.ZERO)) this.undeclaredReplays.add(place)
    deliveries.add(event)
    if (isReplayed && stage !== 'Exact') return void loaded.set(server, { install, stage: 'Replaying' })
    loaded.delete(server)
    // The first new transaction builds on both the replay and the snapshot, which may contain a discarded transaction.
    if (stage === 'Replaying') for (const each of [install, event]) deliveries.add(each)
  }
}
