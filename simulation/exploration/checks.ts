/**
 * The checks of one step in addition to the specification. The specification has no election, and it sees the core's
 * state but not the effects that drive the state machine. These checks cover both, and the invariants of that state.
 */
import type { Effect } from '../../src/core/effect.js'
import type { Event } from '../../src/core/event.js'
import * as Histories from '../../src/core/history.js'
import type { Entry } from '../../src/core/message.js'
import type { Peer } from '../../src/core/peer.js'
import { votersOf } from '../../src/core/quorum.js'
import * as Sequences from '../../src/core/sequence.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { checkPeer } from '../checks/core-state.js'
import { checkVoteOrder, checkWinningRound } from '../checks/elections.js'
import type { Observation } from '../refinement/observation.js'
import type { Violation } from '../refinement/violation.js'
import type { Transaction } from './network.js'

type Effects = readonly Effect<Transaction>[]

/**
 * Checks that each committed entry is delivered once, in order and without gaps, unless a snapshot covers it (BCAST-6,
 * SYNC-8). `lastApplied` is the state machine's zxid before the step. Returns the violation, if any.
 */
export const checkDeliveries = (
  lastApplied: Zxid,
  before: Peer<Transaction>,
  after: Peer<Transaction>,
  effects: Effects,
): Violation | undefined => {
  const server = `server ${after.self}`
  const committed = Histories.committedZxid(after.history)
  if (committed === lastApplied && !effects.some(isDelivery)) return undefined
  let upTo = lastApplied
  // A step can add entries or evict delivered ones, so look in both logs. A snapshot makes the old log irrelevant.
  let entries = [...Sequences.toArray(before.history.entries), ...Sequences.toArray(after.history.entries)]
  for (const effect of effects)
    if (effect.kind === 'InstallSnapshot') {
      upTo = effect.zxid
      entries = [...Sequences.toArray(after.history.entries)]
    } else if (effect.kind === 'Deliver') {
      const error = deliveryError(upTo, effect.entry, entries)
      if (error !== undefined) return deliveryViolation(`${server} delivers ${Zxids.show(effect.entry.zxid)} ${error}`)
      upTo = effect.entry.zxid
    }
  return Zxids.equals(upTo, committed)
    ? undefined
    : deliveryViolation(
        `${server} has delivered up to ${Zxids.show(upTo)}, but its core records ${Zxids.show(committed)} as delivered`,
      )
}

const isDelivery = ({ kind }: Effect<Transaction>): boolean => kind === 'Deliver' || kind === 'InstallSnapshot'

/**
 * Returns why the entry may not be delivered after `lastApplied`, or undefined if it may. `entries` is the server's
 * log. The text completes the sentence "server 1 delivers 1:2 …".
 */
const deliveryError = (
  lastApplied: Zxid,
  { zxid, transaction }: Entry<Transaction>,
  entries: readonly Entry<Transaction>[],
): string | undefined => {
  if (!Zxids.isAfter(zxid, lastApplied)) return `after ${Zxids.show(lastApplied)}`
  const skipped = entries.find((entry) => Zxids.isAfter(entry.zxid, lastApplied) && Zxids.isBefore(entry.zxid, zxid))
  if (skipped !== undefined) return `but skips ${Zxids.show(skipped.zxid)}`
  const logged = entries.find((entry) => Zxids.equals(entry.zxid, zxid))
  // An entry that is no longer in the log cannot be compared.
  return logged === undefined || logged.transaction === transaction
    ? undefined
    : 'with a transaction that differs from its log'
}

const deliveryViolation = (what: string): Violation => ({ id: 'deliveries', what, clauses: ['BCAST-6', 'SYNC-8'] })

/**
 * Checks that the leader proposes only the submitted transaction, and emits a `Proposed` effect for exactly that entry
 * (BCAST-1). The server needs the effect to store the transaction's result by zxid (SM-1).
 */
export const checkProposals = (
  { self }: Peer<Transaction>,
  event: Event<Transaction>,
  observations: readonly Observation[],
  effects: Effects,
): Violation | undefined => {
  const proposed = observations.flatMap((each) => (each.kind === 'Proposed' ? [each.entry] : []))
  const emitted = effects.flatMap((effect) => (effect.kind === 'Proposed' ? [effect.entry] : []))
  const violation = (reason: string): Violation => ({
    id: 'proposals',
    what: `server ${self} proposes ${showEntries(proposed)}, but ${reason}`,
    clauses: ['BCAST-1'],
  })
  if (proposed.some(({ transaction }) => event.kind !== 'Submitted' || transaction !== event.transaction))
    return violation('this step did not submit that transaction')
  return showEntries(proposed) === showEntries(emitted)
    ? undefined
    : violation(`emits Proposed effects for ${showEntries(emitted)}`)
}

const showEntries = (entries: readonly Entry<unknown>[]): string =>
  entries.map(({ zxid, transaction }) => `transaction ${String(transaction)} as ${Zxids.show(zxid)}`).join(', ') ||
  'nothing'

/** Checks that votes only increase (ELEC-3), and that a leader wins with votes of its own round (ELEC-7). */
export const checkElection = (
  before: Peer<Transaction>,
  event: Event<Transaction>,
  after: Peer<Transaction>,
): Violation | undefined => {
  const violations: Violation[] = []
  const report = (id: string, what: string): void => void violations.push({ id, what, clauses: [id] })
  checkWinningRound(before, after, votersOf(before.configuration.committed.quorums).length, report)
  // One notification can both change the vote and end the election. The new vote is then the final one.
  const isVote = event.kind === 'Notified' && event.notification.state === 'LOOKING'
  if (isVote && before.role.kind === 'Looking' && 'finalVote' in after.role)
    checkVoteOrder(before, { ...after, role: { ...before.role, proposal: after.role.finalVote.vote } }, report)
  else checkVoteOrder(before, after, report)
  return violations[0]
}

/** Checks the invariants of the core's state. */
export const checkState = (peer: Peer<Transaction>): Violation | undefined => {
  const violations: Violation[] = []
  checkPeer(peer, (id, what) => void violations.push({ id, what, clauses: [] }))
  return violations[0]
}
