/**
 * Decides what a server records on its disk besides the core's writes, and when it stops repeating its votes. The shell
 * only executes these effects, so their position in a step is their order on the disk.
 */
import { type Configuration, isReplicated } from '../core/configuration.js'
import { isDeclared } from '../core/election/incomplete.js'
import { isEnabled } from '../core/membership.js'
import * as Sequences from '../core/sequence.js'
import * as Zxids from '../core/zxid.js'
import type { Occasion } from './event.js'
import type { Server, Turn } from './state.js'

/**
 * Precedes the write of `currentEpoch`. From that write on, the server's earlier votes no longer describe its history.
 * A repeated vote that reports no data could tell a wiped peer that the ensemble is new (ELEC-10). The theorem assumes
 * that this never happens.
 */
export const beforeAdoptingEpoch = (turn: Turn): void => {
  turn.effects.push({ kind: 'ForgetVotes' })
  if (turn.config.isStandalone !== true) turn.effects.push({ kind: 'RecordMembers', configuration: membersOf(turn) })
}

/** Returns the members with which the next start must compare its zoo.cfg (RECV-15). */
const membersOf = ({ config: { core }, server }: Turn): Configuration => {
  const { committed, lastSeen } = server.peer.configuration
  // Until the first entry is delivered, `committed` still holds the members of zoo.cfg, so `lastSeen` applies.
  const replicated = isEnabled(core) ? [committed, lastSeen].find(isReplicated) : undefined
  return replicated ?? { ...core.ensemble, version: Zxids.ZERO }
}

/**
 * The file `initialize` declares the ensemble new. When a vote disproves that, the file is deleted, so that a restart
 * does not repeat the declaration (ELEC-10.3). Adopting an epoch also ends it, but storage must write the epoch first,
 * so that write deletes the file itself.
 */
export const recordWithdrawal = ({ effects, server: { peer } }: Turn, before: Server['peer']): void => {
  if (isDeclared(before) && !isDeclared(peer) && peer.incomplete !== undefined)
    effects.push({ kind: 'WithdrawDeclaration' })
}

/** Runs at the end of every step, so that each record follows the writes that it describes. */
export const recordChanges = (turn: Turn, before: Server['peer']): void => {
  const { effects, server } = turn
  if (server.service.kind !== 'NotServing') return
  // The core may have served while the server was still applying earlier transactions, so ask the core.
  const hasStoppedServing = before.service.kind !== 'NotServing' && server.peer.service.kind === 'NotServing'
  if (!hasStoppedServing) return
  // All applied transactions are committed. An election follows.
  recordCommitted(turn, 'ServiceEnd')
  effects.push({ kind: 'PrepareEpoch', name: 'acceptedEpoch' })
}

/** A server that does not serve records nothing, because its applied transactions may still be truncated. */
export const onRecordDue = (turn: Turn, occasion: Occasion): void => {
  if (turn.server.service.kind !== 'NotServing') recordCommitted(turn, occasion)
}

const recordCommitted = ({ effects, server: { database, deferred, peer } }: Turn, occasion: Occasion): void => {
  const unapplied = [
    ...Sequences.toArray(deferred).flatMap((work) => (work.kind === 'Transaction' ? [work.entry] : [])),
    ...Sequences.slice(peer.history.entries, peer.history.delivered),
  ]
  effects.push({ kind: 'RecordCommitted', database, unapplied, occasion })
}
