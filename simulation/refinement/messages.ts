/**
 * Checks that the abstract state allows each message that the core sends (spec/messages.ts). The ACK of a proposal is
 * checked as an abstract action instead.
 *
 * The *abstract state* is the state of the specification. A *claim* is what a message asserts about that state: the
 * name of a predicate, and its arguments. `claimed` is the currentEpoch in an ACKEPOCH.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { QuorumMessage } from '../../src/core/message.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { compile } from '../../spec/logic/evaluate.js'
import { vocabularyOf } from '../../spec/logic/structure.js'
import type { System } from '../../spec/logic/system.js'
import type { PredicateName } from '../../spec/messages.js'
import { messageVariables, messagePredicates } from '../../spec/messages.js'
import type { AbstractSystem } from './abstract-system.js'
import { describeFacts, factsOf } from './facts.js'

/** The predicate of spec/messages.ts that a message must satisfy, and its arguments. */
export interface Claim {
  readonly predicate: PredicateName
  /** The epoch in the message. Only some messages carry one. */
  readonly epoch?: Epoch
  readonly claimed?: Epoch
  readonly zxid?: Zxid
}

/** A claim in a sent message. */
export interface SentClaim extends Claim {
  /** The sender's epoch. It applies if the message carries none (DISC-4, SYNC-2). */
  readonly senderEpoch: Epoch
  /** A weaker predicate to check instead, if the checker cannot see every fact that `predicate` reads. */
  readonly weakenedTo?: PredicateName
}

/**
 * Returns the name and the arguments of the condition in spec/messages.ts that the message must meet. Every ACK is
 * treated as an ACK of NEWLEADER, so the caller must handle ACKs of proposals first.
 */
export const claimOf = (
  message: Exclude<QuorumMessage<unknown>, { readonly type: 'FOLLOWERINFO' | 'PING' }>,
): Claim => {
  switch (message.type) {
    case 'LEADERINFO':
    case 'NEWLEADER':
      return { predicate: message.type, epoch: message.epoch }
    case 'ACKEPOCH':
      // A learner sends −1 if it had already promised the offered epoch.
      return message.currentEpoch === Zxids.REPEATED_PROMISE
        ? { predicate: 'ACKEPOCH (already promised)' }
        : { predicate: 'ACKEPOCH', claimed: message.currentEpoch, zxid: message.lastZxid }
    case 'ACK':
      return { predicate: 'ACK of NEWLEADER', epoch: message.zxid.epoch }
    case 'UPTODATE':
      return { predicate: 'UPTODATE' }
    case 'PROPOSAL':
    case 'INFORM':
      return { predicate: message.type, zxid: message.entry.zxid }
    case 'DIFF':
    case 'TRUNC':
    case 'SNAP':
    case 'COMMIT':
      return { predicate: message.type, zxid: message.zxid }
    case 'COMMITANDACTIVATE':
      return { predicate: 'COMMIT', zxid: message.zxid }
    case 'INFORMANDACTIVATE':
      return { predicate: 'INFORM', zxid: message.entry.zxid }
  }
}

/** Formats a predicate's name and arguments, for example `COMMIT 1:3`. */
export const describeClaim = ({ predicate, epoch, claimed, zxid }: Claim): string =>
  [
    predicate,
    epoch,
    claimed === undefined ? undefined : `current ${claimed}`,
    zxid === undefined ? undefined : Zxids.show(zxid),
  ]
    .filter((part) => part !== undefined)
    .join(' ')

/** The clauses that define when each kind of message may be sent. */
const clausesOfPredicate: Readonly<Record<PredicateName, readonly string[]>> = {
  LEADERINFO: ['DISC-3', 'RECV-1'],
  ACKEPOCH: ['DISC-4', 'RECV-2'],
  'ACKEPOCH (already promised)': ['DISC-4', 'RECV-2'],
  DIFF: ['SYNC-4', 'SYNC-8'],
  TRUNC: ['SYNC-4', 'SYNC-8'],
  SNAP: ['SYNC-4', 'SYNC-8'],
  PROPOSAL: ['BCAST-1', 'SYNC-5'],
  COMMIT: ['BCAST-6', 'SYNC-5'],
  INFORM: ['OBS-2'],
  NEWLEADER: ['SYNC-1', 'DISC-6'],
  'ACK of NEWLEADER': ['SYNC-2', 'RECV-4'],
  UPTODATE: ['SYNC-3'],
}

type CompiledPredicates = ReadonlyMap<string, ReturnType<typeof compile>>

const compiled = new WeakMap<System, CompiledPredicates>()

/** Returns the predicates for the structures of a system. They are compiled once per system. */
const predicatesFor = (system: System): CompiledPredicates => {
  const known = compiled.get(system)
  if (known !== undefined) return known
  const vocabulary = vocabularyOf(system)
  const predicates = new Map(
    Object.entries(messagePredicates).map(([name, formula]) => [name, compile(vocabulary, formula, messageVariables)]),
  )
  compiled.set(system, predicates)
  return predicates
}

/** Reports a violation unless the abstract state allows `server` to send a message with this claim. */
export const checkClaim = (system: AbstractSystem, server: ServerId, to: ServerId, claim: SentClaim): void => {
  const { nodeOf, epochOf, transactionOf } = system.reader
  const { predicate, weakenedTo = predicate, senderEpoch, epoch = senderEpoch } = claim
  const describeAttempt = (): string =>
    `server ${server} sends ${describeClaim(claim)} to server ${to} in epoch ${epoch}`
  if (claim.zxid !== undefined && system.universe.transactionOf(claim.zxid) === undefined) {
    const what = `${describeAttempt()}, but no leader has proposed ${Zxids.show(claim.zxid)}`
    return system.violated({ id: 'universe', what, clauses: ['BCAST-1'] })
  }
  // The order of the fields matches `messageVariables`.
  const parameters = {
    sender: nodeOf(server),
    receiver: nodeOf(to),
    epoch: epochOf(epoch),
    // A predicate does not read the arguments that its message lacks, so zero is only a placeholder.
    claimed: epochOf(claim.claimed ?? 0),
    zxid: transactionOf(claim.zxid ?? Zxids.ZERO),
  }
  const isAllowed = predicatesFor(system.specification.system).get(weakenedTo)
  if (isAllowed?.(system.universe.structure, Object.values(parameters)) === true) return
  const formula = messagePredicates[weakenedTo]
  const attempt = describeAttempt()
  const reasons = describeFacts(system.universe, factsOf(system.universe, formula, parameters))
  // One condition compares two arguments and reads no fact: `claimed` must differ from `epoch`.
  const fallback =
    claim.claimed === epoch
      ? `its currentEpoch must be below ${epoch}`
      : `the precondition of ${predicate} does not hold`
  const what = `${attempt}, but ${reasons.join('; ') || fallback}`
  const guard = { name: `the precondition of ${predicate} holds`, formula }
  system.violated({ id: predicate, what, clauses: clausesOfPredicate[predicate] }, { attempt, guard, parameters })
}
