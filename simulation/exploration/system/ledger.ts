/**
 * Replaces the abstract state when disks can be damaged, because the specification has no action that loses durable
 * data. The ledger checks one property: no delivered transaction is lost or contradicted (ELEC-10).
 */
import type { Epoch, Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Violation } from '../../refinement/violation.js'
import { makeInterner, serialize } from '../engine/intern.js'
import type { Abstraction } from './abstraction.js'
import type { ObservedStep } from './finite-system.js'

interface Ledger {
  /** The last zxid of each established epoch's initial history. */
  readonly initial: ReadonlyMap<Epoch, Zxid>
  /** The highest zxid of each epoch that any server has ever delivered. */
  readonly delivered: ReadonlyMap<Epoch, Zxid>
}

/** Creates the table of ledgers. */
export const makeLedger = (): Abstraction => {
  const ledgers = makeInterner<Ledger>(serialize)
  return {
    initial: ledgers.intern({ initial: new Map(), delivered: new Map() }),
    applyStep: (state, step) => {
      const next = record(ledgers.valueOf(state), step)
      return 'what' in next ? next : (findLoss(next) ?? ledgers.intern(next))
    },
    // A ledger contains no server ids.
    permute: (state) => state,
    textOf: (state) => serialize(ledgers.valueOf(state)),
    highOf: ledgers.highOf,
    lowOf: ledgers.lowOf,
    size: ledgers.size,
  }
}

/** Adds a step to the ledger. An epoch must not be established twice, or one zxid could name two transactions. */
const record = (ledger: Ledger, { server, observations }: ObservedStep): Ledger | Violation => {
  const [initial, delivered] = [new Map(ledger.initial), new Map(ledger.delivered)]
  for (const [index, observation] of observations.entries()) {
    if (observation.kind !== 'Delivered' && observation.kind !== 'Restored') continue
    const { zxid } = observation
    delivered.set(zxid.epoch, Zxids.max(zxid, delivered.get(zxid.epoch) ?? zxid))
    // A leader delivers its initial history directly after it is established.
    const previous = observations[index - 1]
    if (previous?.kind !== 'Established') continue
    if (initial.has(previous.epoch))
      return violation('duplicate epoch', `server ${server} establishes epoch ${previous.epoch} a second time`)
    initial.set(previous.epoch, zxid)
  }
  return { initial, delivered }
}

/**
 * Checks that each initial history reaches every zxid that is delivered in an earlier epoch. By induction over the
 * epochs, it then contains that zxid.
 */
const findLoss = ({ initial, delivered }: Ledger): Violation | undefined => {
  for (const [epoch, last] of initial)
    for (const zxid of delivered.values())
      if (zxid.epoch < epoch && Zxids.isBefore(last, zxid))
        return violation('lost transaction', `epoch ${epoch} lacks the delivered transaction ${Zxids.show(zxid)}`)
  return undefined
}

const violation = (id: string, what: string): Violation => ({ id, what, clauses: ['ELEC-10'] })
