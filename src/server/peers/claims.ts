/**
 * Checks what a peer's packet claims before the core sees it (EDGE-2).
 *
 * The core trusts its peers. Without authentication, however, any host that passes admission can claim any epoch.
 * Epochs are durable and never decrease, so one forged packet could use up all of them.
 */
import type { CoreConfig } from '../../core/config.js'
import { NO_SERVER } from '../../core/configuration.js'
import type { Effect } from '../../core/effect.js'
import { knownVoters } from '../../core/election/hints.js'
import type { Event } from '../../core/event.js'
import { lastZxid } from '../../core/history.js'
import { isLeading, learnerOf } from '../../core/leader/learners.js'
import { isLearning } from '../../core/learner/learner.js'
import { isEnabled } from '../../core/membership.js'
import type { Notification } from '../../core/message.js'
import type { Peer, Step } from '../../core/peer.js'
import { step } from '../../core/peer.js'
import { votersOf } from '../../core/quorum.js'
import { MINIMAL_VOTE, nextRound } from '../../core/vote.js'
import type { Epoch } from '../../core/zxid.js'
import { MAX_EPOCH, show } from '../../core/zxid.js'
import { MAX_MEMBERS } from '../../membership/configuration-text.js'

/** How many epochs a peer's claim may be ahead of this server. */
export const epochLimits = {
  /** In one leadership attempt. Honest voters need hours of failed attempts to diverge this far. */
  step: 1_000,
  /** The same limit within the reserved epochs. It leaves the operator time for a repair. */
  reservedStep: 16,
  /** For a voter that the leader approaches by one `step` per attempt. */
  catchUp: 64_000,
  /** For the vote of a LOOKING server. */
  vote: 10_000,
  /** For the attempts that a peer can make a prospective leader abandon, counted from the epoch of its last zxid. */
  stepDown: 8,
} as const

/** The first of the last 65,536 epochs, which are reserved. */
export const RESERVED_EPOCH: Epoch = MAX_EPOCH - 65_536

/** Returns the highest promise that is within reach of a server at epoch `own`. */
const reachOf = (own: Epoch): Epoch =>
  // One `step` ahead, but only one `reservedStep` into the reserved epochs, and never beyond the last usable epoch.
  Math.min(Math.max(Math.min(own + epochLimits.step, RESERVED_EPOCH), own + epochLimits.reservedStep), MAX_EPOCH - 1)

/** A step of the core. `objection` is the reason to log if the packet was refused or corrected. */
export type CheckedStep<T> = Step<T> & { readonly objection?: string }

/** Runs one step of the `core`, after refusing or correcting a packet that makes an implausible claim (EDGE-2). */
export const checkedStep = <T>(config: CoreConfig, peer: Peer<T>, event: Event<T>, core = step<T>): CheckedStep<T> => {
  const objection = checkClaims(config, peer, event)
  if (objection === undefined) return core(config, peer, event)
  const { reason, instead } = objection
  // Drop the packet, or run its replacement, which must pass the checks too.
  const { state, effects, clauses } =
    instead === undefined ? { state: peer, effects: [], clauses: [] } : checkedStep(config, peer, instead, core)
  // A refusal replaces the packet with a `Disconnected` event. The shell must then really close that connection.
  const closing: readonly Effect<T>[] = instead?.kind === 'Disconnected' ? [{ ...instead, kind: 'Disconnect' }] : []
  return { state, effects: [...closing, ...effects], clauses: ['EDGE-2', ...clauses], objection: reason }
}

/** Why a packet is implausible, and the event that replaces it, if any. `Disconnected` also closes the connection. */
interface Objection<T> {
  readonly reason: string
  readonly instead?: Event<T>
}

type Notified = Extract<Event<never>, { readonly kind: 'Notified' }>
type Received<T> = Extract<Event<T>, { readonly kind: 'Received' }>

/** Returns the first objection to an event, or undefined if it is plausible (EDGE-2). `side` is the role of the sender. */
const checkClaims = <T>(config: CoreConfig, peer: Peer<T>, event: Event<T>): Objection<T> | undefined => {
  if (event.kind === 'Notified')
    return checkHint<T>(event) ?? checkSenders(config, peer, event) ?? checkVote(peer, event)
  if (event.kind !== 'Received') return undefined
  if (event.side === 'leader') return checkLeader(peer, event)
  return checkPromise(peer, event) ?? checkSummary(peer, event) ?? checkStepDown(config, peer, event)
}

// --- the election port

/** Removes a hint whose version no leader can assign, because the election would wait for its voters (RECFG-7). */
const checkHint = <T>(event: Notified): Objection<T> | undefined => {
  const { configuration, ...notification } = event.notification
  if (configuration === undefined || configuration.version.epoch < MAX_EPOCH) return undefined
  const reason = `ignored configuration ${show(configuration.version)} from server ${event.from}: its version is out of range`
  return { reason, instead: { ...event, notification } }
}

/** Bounds the servers in one election, because each sender can vouch for further ids (RECFG-7). */
const checkSenders = <T>(
  config: CoreConfig,
  peer: Peer<T>,
  { from, notification }: Notified,
): Objection<T> | undefined => {
  const { role } = peer
  if (role.kind !== 'Looking' || !isEnabled(config)) return undefined
  const senders = [role.hints, role.received, role.outOfElection].flatMap((each) => [...each.keys()])
  const known = new Set([...knownVoters(peer), ...senders])
  const named = notification.configuration === undefined ? [] : votersOf(notification.configuration.quorums)
  const candidate = notification.vote.leader === NO_SERVER ? [] : [notification.vote.leader]
  return new Set([...known, ...named, ...candidate]).size > Math.max(MAX_MEMBERS, known.size)
    ? { reason: `ignored server ${from}: its vote would enlarge this election beyond ${MAX_MEMBERS} servers` }
    : undefined
}

/**
 * Bounds the epoch of a vote, because a learner later accepts any offered epoch near that of the winning vote. An epoch
 * above the ceiling is lowered. A vote with MAX_EPOCH, which no leader can exceed, is dropped or made to lose.
 */
const checkVote = <T>({ acceptedEpoch, round: ownRound }: Peer<T>, event: Notified): Objection<T> | undefined => {
  const { state, vote, round } = event.notification
  // A new server (epoch 0) may be arbitrarily far behind, and so may a server that joins an existing leader.
  const ceiling = acceptedEpoch > 0 && state === 'LOOKING' ? acceptedEpoch + epochLimits.vote : MAX_EPOCH
  if (vote.peerEpoch < MAX_EPOCH && vote.peerEpoch <= ceiling) return undefined
  const reason = `server ${event.from} voted for server ${vote.leader} with the implausible epoch ${vote.peerEpoch}`
  const corrected = (change: Partial<Notification>): Objection<T> => ({
    reason,
    instead: { ...event, notification: { ...event.notification, ...change } },
  })
  if (vote.peerEpoch < MAX_EPOCH) return corrected({ vote: { ...vote, peerEpoch: ceiling } })
  // An Apache ZooKeeper server keeps a MAX_EPOCH vote until its round ends, so treat it as a losing vote in the next
  // round. This server then moves all voters to that round. Drop the vote instead if the round would wrap around,
  // because the two servers would reply to each other forever.
  if (state !== 'LOOKING' || nextRound(round) < round) return { reason }
  return corrected({
    vote: { ...MINIMAL_VOTE, leader: event.from },
    round: round < ownRound ? round : nextRound(round),
  })
}

// --- the quorum port

const refuse = <T>({ from, side }: Received<T>, why: string): Objection<T> => ({
  reason: `refused ${side} ${from}: ${why}`,
  instead: { kind: 'Disconnected', from, side },
})

/**
 * Bounds a learner's promise, the acceptedEpoch in FOLLOWERINFO. A promise up to `accepted` passes, one above `refused`
 * closes the connection, and one in between is lowered to `accepted`. Lowering is safe, because an honest learner then
 * rejects the offered epoch (DISC-4) and registers again.
 */
const checkPromise = <T>(peer: Peer<T>, event: Received<T>): Objection<T> | undefined => {
  const { message } = event
  if (message.type !== 'FOLLOWERINFO') return undefined
  const { accepted, refused } = promiseLimitsOf(peer)
  if (message.acceptedEpoch >= -1 && message.acceptedEpoch <= accepted) return undefined
  const why =
    `its accepted epoch ${message.acceptedEpoch} is too far from this server's epoch ${peer.acceptedEpoch}. ` +
    'If that epoch is genuine, see docs/troubleshooting.md#if-the-leader-rejects-one-servers-epoch. Otherwise, another host is impersonating the learner'
  if (message.acceptedEpoch < -1 || message.acceptedEpoch > refused) return refuse(event, why)
  const instead = { ...event, message: { ...message, acceptedEpoch: accepted } }
  return { reason: `assumed epoch ${accepted} for learner ${event.from}: ${why}`, instead }
}

/** Returns the limit above which a promise is lowered, and the limit above which it is refused. */
const promiseLimitsOf = <T>({
  role,
  acceptedEpoch,
  history,
}: Peer<T>): Readonly<{ accepted: Epoch; refused: Epoch }> => {
  const reach = reachOf(acceptedEpoch)
  // No epoch is chosen yet, so a voter that is far ahead can be approached over several attempts.
  if (role.kind !== 'Leading' || role.phase.kind === 'CollectingEpochs')
    return { accepted: reach, refused: Math.min(acceptedEpoch + epochLimits.catchUp, RESERVED_EPOCH) }
  if (role.phase.kind === 'Broadcasting') return { accepted: reach, refused: reach }
  // A higher promise makes a prospective leader step down (DISC-2). Without a limit, it might never be established.
  return { accepted: Math.max(acceptedEpoch, lastZxid(history).epoch + epochLimits.stepDown), refused: reach }
}

/** Refuses an ACKEPOCH whose state summary is from a later epoch than the learner has promised. */
const checkSummary = <T>(peer: Peer<T>, event: Received<T>): Objection<T> | undefined => {
  const { message } = event
  if (message.type !== 'ACKEPOCH' || !isLeading(peer)) return undefined
  const stage = learnerOf(peer.role, event.from)?.stage
  if (stage?.kind !== 'Offered') return undefined
  const { currentEpoch, lastZxid: last } = message
  // −1 is valid. It marks a repeated promise (DISC-4).
  return currentEpoch < -1 || Math.max(currentEpoch, last.epoch) > Math.max(stage.acceptedEpoch, peer.acceptedEpoch)
    ? refuse(event, `its current epoch ${currentEpoch} or last zxid ${show(last)} exceeds its accepted epoch`)
    : undefined
}

/**
 * Refuses a learner that claims to be ahead of a prospective leader, if several epochs have passed without a
 * transaction. Such a claim makes the leader step down and try a higher epoch. A forger could repeat it every few
 * milliseconds until no epoch is left.
 */
const checkStepDown = <T>(config: CoreConfig, peer: Peer<T>, event: Received<T>): Objection<T> | undefined => {
  if (!isLeading(peer)) return undefined
  const { phase } = peer.role
  if (phase.kind !== 'CollectingAckEpochs' || event.message.type !== 'ACKEPOCH') return undefined
  // An honest learner may be ahead, so allow the claim in the first few epochs after the last transaction.
  if (phase.epoch <= lastZxid(peer.history).epoch + epochLimits.stepDown) return undefined
  return config.rules.premises['DISC-5.followerAhead'](event.message, peer.role.summary)
    ? refuse(
        event,
        `it claims to be ahead of this server, which has reached epoch ${phase.epoch} without a transaction`,
      )
    : undefined
}

/** Refuses a leader that offers an implausibly high epoch, or whose sync batch has a zxid from a later epoch. */
const checkLeader = <T>(peer: Peer<T>, event: Received<T>): Objection<T> | undefined => {
  if (!isLearning(peer) || peer.role.leader !== event.from) return undefined
  const { phase, finalVote } = peer.role
  const { message } = event
  if (message.type === 'LEADERINFO') {
    // A new or long-absent server may be many epochs behind, so the winning vote counts too.
    const { peerEpoch, zxid } = finalVote.vote
    const known = Math.max(peer.acceptedEpoch, Math.min(peerEpoch > 0 ? peerEpoch : zxid.epoch, RESERVED_EPOCH))
    // `reachOf` is the highest promise that a leader at epoch `known` accepts. The leader offers one more than that.
    return message.epoch < 0 || message.epoch > reachOf(known) + 1
      ? refuse(event, `the offered epoch ${message.epoch} is too far from the last known epoch ${known}`)
      : undefined
  }
  // After the sync batch, the core accepts only the next zxid of the current epoch (BCAST-2).
  if (phase.kind === 'Broadcasting' || !('epoch' in phase)) return undefined
  const zxid = 'entry' in message ? message.entry.zxid : 'zxid' in message ? message.zxid : undefined
  return zxid !== undefined && zxid.epoch > phase.epoch
    ? refuse(event, `it sent ${message.type} ${show(zxid)}, which is later than its epoch ${phase.epoch}`)
    : undefined
}
