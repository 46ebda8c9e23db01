/** Phase 1, discovery, at a learner: connects to the leader and promises its epoch (DISC-1, DISC-4). */
import type { CoreConfig } from '../config.js'
import type { Effect } from '../effect.js'
import { canSupport, voteForSelf } from '../election/incomplete.js'
import { lastZxid } from '../history.js'
import { isVotingMember } from '../membership.js'
import { learnerRoleOf } from '../reconfiguration.js'
import { runPlan } from '../plan.js'
import type { Rules } from '../rules.js'
import type { FinalVote, Learning, LearnerPhase, Peer } from '../state.js'
import type { Outcome } from '../step.js'
import { outcome, persist, stay } from '../step.js'
import { initLimitTimer } from '../timer.js'
import { UNTRUSTED } from '../zxid.js'
import type { Epoch } from '../zxid.js'
import type { LearnerPeer } from './learner.js'
import { abandon, abandonUnresponsive, sendToLeader, withPhase } from './learner.js'

/** The number of connection retries. The leader may finish its election later than this server. */
const CONNECT_ATTEMPTS = 20

/** Enters FOLLOWING or OBSERVING, depending on the configuration, and connects to the leader (OBS-3, RECFG-10). */
export const startLearning = <T>(config: CoreConfig, peer: Peer<T>, finalVote: FinalVote): Outcome<T, Learning<T>> => {
  const { leader } = finalVote.vote
  // A voter follows. So does a non-member that waits for a reconfiguration to add it. Any other server observes.
  const kind = learnerRoleOf(config, peer)
  const phase = { kind: 'Connecting', attemptsLeft: CONNECT_ATTEMPTS } as const
  return outcome(
    // `activity` is the failure detector's state. The leader starts as alive.
    { ...peer, role: { kind, leader, finalVote, phase, activity: 'active' } },
    // DISC-1.1: connect, and start the timeout for discovery and synchronization.
    [{ kind: 'Connect', to: leader }, initLimitTimer(config.timing)],
    // The spec clauses that justify this step. RECFG-10 is the one that lets a non-member follow.
    kind === 'Following' && !isVotingMember(peer, peer.self) ? NON_MEMBER_CLAUSES : MEMBER_CLAUSES,
  )
}

const MEMBER_CLAUSES = ['DISC-1', 'OBS-3'] as const
const NON_MEMBER_CLAUSES = [...MEMBER_CLAUSES, 'RECFG-10'] as const

/** Sends acceptedEpoch to the leader in FOLLOWERINFO, which is CEPOCH in the paper (DISC-1.2). */
export const onLeaderConnected = <T>(peer: LearnerPeer<T>): Outcome<T, Learning<T>> => {
  const { phase, kind } = peer.role
  if (phase.kind !== 'Connecting') return stay(peer)
  return outcome(
    withPhase(peer, { kind: 'AwaitingLeaderInfo', attemptsLeft: phase.attemptsLeft }),
    [
      sendToLeader(peer, {
        type: 'FOLLOWERINFO',
        role: kind === 'Observing' ? 'observer' : 'participant',
        acceptedEpoch: peer.acceptedEpoch,
        configurationVersion: peer.configuration.committed.version,
      }),
    ],
    ['DISC-1'],
  )
}

/**
 * Handles a lost connection to the leader (DISC-1.3). Before LEADERINFO, the learner retries because the leader may not
 * be ready. After LEADERINFO or the last retry, it returns to LOOKING.
 */
export const onLeaderDisconnected = <T>(config: CoreConfig, peer: LearnerPeer<T>): Outcome<T, Learning<T>> => {
  const { phase } = peer.role
  if (phase.kind !== 'Connecting' && phase.kind !== 'AwaitingLeaderInfo') return abandon(peer, ['BCAST-8'])
  if (phase.attemptsLeft === 0) return abandonUnresponsive(peer, 'Unreachable', ['DISC-1'])
  return outcome(
    withPhase(peer, { kind: 'Connecting', attemptsLeft: phase.attemptsLeft - 1 }),
    [{ kind: 'SetTimer', timer: 'learner.reconnect', afterMs: config.timing.reconnectDelayMs }],
    ['DISC-1'],
  )
}

/** Abandons a leader that has not synchronized this server within initLimit (LIVE-2). */
export const onPhaseLimit = <T>(peer: LearnerPeer<T>): Outcome<T, Learning<T>> => {
  const { kind } = peer.role.phase
  // Synchronization has finished, so the timeout no longer applies.
  if (kind === 'Broadcasting') return stay(peer)
  return abandonUnresponsive(peer, 'TimedOut', kind === 'Connecting' ? ['DISC-1'] : ['DISC-1', 'SYNC-1'])
}

/** Retries the connection to the leader (DISC-1). */
export const onReconnectTimer = <T>(peer: LearnerPeer<T>): Outcome<T, Learning<T>> =>
  peer.role.phase.kind === 'Connecting'
    ? outcome(peer, [{ kind: 'Connect', to: peer.role.leader }], ['DISC-1'])
    : stay(peer)

/** Handles LEADERINFO, which is NEWEPOCH in the paper (DISC-4). Promises the epoch, or abandons a stale leader. */
export const onLeaderInfo = <T>(config: CoreConfig, peer: LearnerPeer<T>, epoch: Epoch): Outcome<T, Learning<T>> => {
  const { premises } = config.rules
  if (peer.role.phase.kind !== 'AwaitingLeaderInfo') return abandon(peer, ['DISC-4'])
  // DISC-4.1: a new promise. Report the currentEpoch that this server votes with.
  if (premises['DISC-4.newer'](epoch, peer.acceptedEpoch))
    return startPromise(config, peer, epoch, voteForSelf(peer).peerEpoch)
  // DISC-4.2: a repeated promise. Report −1, so that the leader does not count it toward its quorum.
  if (premises['DISC-4.same'](epoch, peer.acceptedEpoch)) return startPromise(config, peer, epoch, -1)
  // DISC-4.3: this server has promised a later epoch, so the leader is stale.
  return abandon(peer, ['DISC-4', 'DISC-7'])
}

/** Starts promising the epoch (DISC-4). `reported` is the currentEpoch to send in ACKEPOCH. */
const startPromise = <T>(
  config: CoreConfig,
  peer: LearnerPeer<T>,
  epoch: Epoch,
  reported: Epoch,
): Outcome<T, Learning<T>> => {
  const phase: Promising = { kind: 'StoringAcceptedEpoch', epoch, reported }
  return promiseEpoch(config, withPhase(peer, phase), phase)
}

type Promising = Extract<LearnerPhase<unknown>, { readonly kind: 'StoringAcceptedEpoch' }>

/** Persists acceptedEpoch, then sends ACKEPOCH (DISC-4, RECV-2). `next` is the index of the plan step to resume at. */
export const promiseEpoch = <T>(
  { rules }: CoreConfig,
  peer: LearnerPeer<T>,
  { epoch, reported }: Promising,
  next = 0,
): Outcome<T, Learning<T>> =>
  runPlan(peer, rules.plans['DISC-4'], next, {
    // DISC-4.4: persist the promise.
    persistAcceptedEpoch: (learner, completion) =>
      persist({ ...learner, acceptedEpoch: epoch }, { kind: 'AcceptedEpoch', epoch }, completion),
    // DISC-4.5: send ACKEPOCH.
    acknowledge: (learner) => outcome(learner, [ackEpoch(rules, learner, reported)], ['DISC-4', 'RECV-2']),
    afterwards: (learner) => stay(withPhase(learner, { kind: 'AwaitingSync', epoch })),
  })

/**
 * Returns the effect that sends ACKEPOCH. An incomplete server that cannot support this leader reports UNTRUSTED.
 * The leader then does not count its promise, and sends it a snapshot (ELEC-10.4).
 */
const ackEpoch = <T>(rules: Rules, peer: LearnerPeer<T>, currentEpoch: Epoch): Effect<T> =>
  sendToLeader(peer, {
    type: 'ACKEPOCH',
    currentEpoch,
    lastZxid: canSupport(rules, peer, peer.role.finalVote.vote) ? lastZxid(peer.history) : UNTRUSTED,
  })
