/**
 * Defines the meaning of each protocol message in the abstract system, which has no messages of its own. Each message
 * maps to a predicate that must hold when it is sent. The exception is the ACK of a proposal, which is the
 * `acknowledge` action.
 *
 * A message about `zxid` goes from `sender` to `receiver`. `epoch` is the epoch that the sender leads or follows.
 */
import type { LeaderMessage, LearnerMessage } from '../src/core/message.js'
import type { Formula } from './logic/formula.js'
import { all, and, equal, or, variable, when } from './logic/formula.js'
import {
  adopted,
  atMost,
  committed,
  committedIn,
  delivered,
  epochAtMost,
  epochBelow,
  established,
  f,
  epochHistory,
  initialHistory,
  leaderOf,
  promised,
  promisedTo,
  reported,
  started,
  t,
} from './symbols.js'

const sender = variable('sender', 'node')
const receiver = variable('receiver', 'node')
const epoch = variable('epoch', 'epoch')
/** The `currentEpoch` reported in an ACKEPOCH that makes a new promise. */
const claimed = variable('claimed', 'epoch')
const zxid = variable('zxid', 'transaction')

/** The free variables of the predicates, in argument order. */
export const messageVariables = [sender, receiver, epoch, claimed, zxid] as const

/**
 * The kinds of message that are checked against the abstract state. A repeated ACKEPOCH and the ACK of NEWLEADER have
 * their own names. COMMITANDACTIVATE and INFORMANDACTIVATE use the predicates of COMMIT and INFORM.
 */
export type PredicateName =
  | Exclude<
      (LeaderMessage<unknown> | LearnerMessage)['type'],
      'FOLLOWERINFO' | 'PING' | 'ACKEPOCH' | 'ACK' | 'COMMITANDACTIVATE' | 'INFORMANDACTIVATE'
    >
  | 'ACKEPOCH'
  | 'ACKEPOCH (already promised)'
  | 'ACK of NEWLEADER'

export const messagePredicates: Readonly<Record<PredicateName, Formula>> = {
  /** The leader has promised its own epoch (DISC-3). */
  LEADERINFO: promisedTo(sender, epoch, sender),
  /** The sender has promised the epoch to the receiver and reports its `currentEpoch` and last zxid (DISC-4). */
  ACKEPOCH: and(
    promisedTo(sender, epoch, receiver),
    adopted(sender, claimed),
    epochBelow(claimed, epoch),
    all(f)(when(adopted(sender, f), epochBelow(f, epoch)).then(epochAtMost(f, claimed))),
    reported(sender, epoch, zxid),
    all(t)(when(reported(sender, epoch, t)).then(atMost(t, zxid))),
  ),
  /** The sender had already promised the epoch, so this message does not count toward the quorum (DISC-4). */
  'ACKEPOCH (already promised)': promised(sender, epoch),
  /** The zxid is in the leader's epoch history (SYNC-4). */
  DIFF: epochHistory(epoch, zxid),
  TRUNC: epochHistory(epoch, zxid),
  /** The sender has delivered the transactions in the snapshot (SYNC-8). */
  SNAP: delivered(sender, zxid),
  PROPOSAL: epochHistory(epoch, zxid),
  /** The transaction is committed or will commit with the initial history (SYNC-5, BCAST-6). */
  COMMIT: or(committedIn(epoch, zxid), initialHistory(epoch, zxid)),
  /** The transaction is committed (OBS-2). Synchronization sends the initial history as PROPOSAL and COMMIT instead. */
  INFORM: committed(zxid),
  /** The sender has started the epoch as its leader and has adopted it (SYNC-1, DISC-6). */
  NEWLEADER: and(started(epoch), equal(leaderOf(epoch), sender), adopted(sender, epoch)),
  /** The sender has adopted the epoch (SYNC-2, RECV-4). */
  'ACK of NEWLEADER': adopted(sender, epoch),
  /** A quorum has adopted the epoch (SYNC-3). */
  UPTODATE: established(epoch),
}
