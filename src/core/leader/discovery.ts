/**
 * Phase 1, discovery, at the leader: obtains a quorum's promise for a new epoch (DISC-2, DISC-3, DISC-5, DISC-6,
 * DISC-8).
 */
import { pipe } from 'fp-ts/lib/function.js'
import type { ServerId } from '../configuration.js'
import type { CoreConfig } from '../config.js'
import { summaryOf, voteForSelf } from '../election/incomplete.js'
import { isKnownMember, isVotingMember, quorumSystems } from '../membership.js'
import { lastZxid } from '../history.js'
import { runPlan } from '../plan.js'
import { isEnabled } from '../reconfiguration.js'
import type { FinalVote, Leading, Learner, LearnerInfo, Peer } from '../state.js'
import { evolveLearner } from '../state.js'
import type { Outcome } from '../step.js'
import { andThen, become, forEach, halt, outcome, persist, stay } from '../step.js'
import type { Summary } from '../summary.js'
import { initLimitTimer } from '../timer.js'
import * as Zxids from '../zxid.js'
import type { Leader } from './learners.js'
import { isCountedWith, disconnect, learnerOf, send, withLearner, withoutLearner, withRole } from './learners.js'
import { startSynchronization, synchronize } from './synchronization.js'

/** Enters LEADING. Saves currentEpoch and the last zxid before discovery changes the epoch (DISC-5, ZOOKEEPER-790). */
export const startLeading = <T>(
  config: CoreConfig,
  peer: Peer<T>,
  finalVote: FinalVote,
  waiting: ReadonlyMap<ServerId, LearnerInfo | undefined>,
): Outcome<T, Leading> => {
  const role: Leading = {
    kind: 'Leading',
    finalVote,
    summary:
      peer.incomplete === undefined
        ? { currentEpoch: peer.currentEpoch, lastZxid: lastZxid(peer.history) }
        : summaryOf(voteForSelf(peer)),
    phase: { kind: 'CollectingEpochs' },
    learners: [],
    // The end of the initial history, which commits when this leader is established.
    committedFloor: lastZxid(peer.history),
    // Placeholders. Synchronization sets the leader's own ACK and the mark for lagging followers.
    ownAck: Zxids.ZERO,
    lagMark: Zxids.ZERO,
  }
  return pipe(
    outcome(withRole(peer, role), [initLimitTimer(config.timing)]),
    andThen(forEach([...waiting], (leader, [id, info]) => addWaitingLearner(config, leader, id, info))),
    andThen((leader) => tryChooseEpoch(config, leader)),
  )
}

/**
 * Adds a learner that connected during the election. The caller adds all such learners before choosing the epoch, so
 * that the new epoch exceeds all their promises.
 */
const addWaitingLearner = <T>(
  config: CoreConfig,
  peer: Leader<T>,
  id: ServerId,
  info: LearnerInfo | undefined,
): Outcome<T, Leading> =>
  pipe(
    onConnected(peer, id),
    andThen((leader) => (info === undefined ? stay(leader) : registerLearner(config, leader, newLearner(id), info))),
  )

/** Adds a newly connected learner, replacing any earlier connection with the same id. */
export const onConnected = <T>(peer: Leader<T>, id: ServerId): Outcome<T, Leading> =>
  stay(withRole(peer, withLearner(peer.role, newLearner(id))))

const newLearner = (id: ServerId): Learner => ({
  id,
  isObserver: false,
  isCounted: false,
  stage: { kind: 'Connected' },
  activity: 'active',
  isOverdue: false,
})

/** Handles FOLLOWERINFO or OBSERVERINFO, which is CEPOCH in the paper (DISC-1, DISC-2, DISC-8, RECFG-10). */
export const onLearnerInfo = <T>(
  config: CoreConfig,
  peer: Leader<T>,
  learner: Learner,
  info: LearnerInfo,
): Outcome<T, Leading> =>
  learner.stage.kind === 'Connected'
    ? pipe(
        registerLearner(config, peer, learner, info),
        andThen((leader) => tryChooseEpoch(config, leader)),
      )
    : stay(peer)

/** Records a learner's acceptedEpoch. If the leader has already chosen its epoch, it offers that epoch (DISC-2). */
const registerLearner = <T>(
  config: CoreConfig,
  peer: Leader<T>,
  learner: Learner,
  { role, acceptedEpoch, configurationVersion }: LearnerInfo,
): Outcome<T, Leading> => {
  const { premises } = config.rules
  const { id } = learner
  if (premises['DISC-8.newerConfiguration'](configurationVersion, peer.configuration.committed.version))
    return onNewerConfiguration(config, peer, id)
  // OBS-1, OBS-3: a learner counts only if it registers as a follower and the configuration lists it as a voter.
  const isObserver = role === 'observer'
  const isCounted = premises['OBS-1.counted'](isVotingMember(peer, id), isObserver)
  const stage = { kind: 'Registered', acceptedEpoch } as const
  const registered = withRole(peer, withLearner(peer.role, { ...learner, isObserver, isCounted, stage }))
  const { phase } = peer.role
  if (phase.kind === 'CollectingEpochs') return stay(registered)
  // A voter that has promised a later epoch would reject this one (DISC-4), so the leader steps down to start a new
  // epoch. An established leader keeps serving until its next initLimit check.
  if (isCounted && premises['DISC-2.promisedLater'](acceptedEpoch, phase.epoch))
    return phase.kind === 'Broadcasting'
      ? stay(registered, ['DISC-2'])
      : become(registered, { role: 'Looking' }, ['DISC-2', 'DISC-4'])
  return phase.kind === 'StoringAcceptedEpoch' ? stay(registered, ['DISC-3']) : offer(registered, id, phase.epoch)
}

/**
 * Handles a learner that has a newer configuration (DISC-8). A prospective leader might never reach a quorum with its
 * stale configuration. It therefore steps down, and adopts the newer configuration during the election (RECFG-7). In
 * all other cases the leader disconnects the learner.
 */
const onNewerConfiguration = <T>(config: CoreConfig, peer: Leader<T>, id: ServerId): Outcome<T, Leading> =>
  isEnabled(config) && peer.role.phase.kind !== 'Broadcasting' && isKnownMember(peer, config.ensemble, id)
    ? become(peer, { role: 'Looking' }, ['DISC-8', 'RECFG-7'])
    : outcome(withRole(peer, withoutLearner(peer.role, id)), [disconnect(id)], ['DISC-8'])

/** Chooses an epoch above every registered voter's acceptedEpoch, once a quorum has registered (DISC-2). */
const tryChooseEpoch = <T>(config: CoreConfig, peer: Leader<T>): Outcome<T, Leading> => {
  if (peer.role.phase.kind !== 'CollectingEpochs') return stay(peer)
  // Tests whether a server has reported its acceptedEpoch. The leader itself always has.
  const reported = isCountedWith(peer, ({ stage }) => stage.kind === 'Registered')
  // DISC-2.1
  if (!config.rules.premises['DISC-2.quorum'](quorumSystems(peer), reported)) return stay(peer, ['DISC-2'])
  // DISC-2.2
  const reports = peer.role.learners.flatMap(({ stage, isCounted }) =>
    isCounted && stage.kind === 'Registered' ? [stage.acceptedEpoch] : [],
  )
  const promised = reports.reduce((highest, report) => Math.max(highest, report), peer.acceptedEpoch)
  if (!config.rules.premises['DISC-2.epochLeft'](promised)) return halt(peer, NO_EPOCH_LEFT, ['DISC-2'])
  // DISC-2.3
  const epoch = 1 + promised
  return offerEpoch(config, withRole(peer, { ...peer.role, phase: { kind: 'StoringAcceptedEpoch', epoch } }), epoch)
}

const NO_EPOCH_LEFT =
  `no epoch is left: the highest epoch, ${Zxids.MAX_EPOCH - 1}, has already been promised. ` +
  'Stop the ensemble and repair it as described in docs/troubleshooting.md'

/**
 * Persists the new acceptedEpoch, then offers it to the learners (DISC-3, ZOOKEEPER-1291). `next` is the index of the
 * plan step to resume at.
 */
export const offerEpoch = <T>(config: CoreConfig, peer: Leader<T>, epoch: Zxids.Epoch, next = 0): Outcome<T, Leading> =>
  runPlan(peer, config.rules.plans['DISC-3'], next, {
    // DISC-3.1: persist the leader's own promise.
    persistAcceptedEpoch: (leader, completion) =>
      persist({ ...leader, acceptedEpoch: epoch }, { kind: 'AcceptedEpoch', epoch }, completion),
    // DISC-3.2: send LEADERINFO to all registered learners.
    offer: (leader) =>
      pipe(
        leader,
        forEach(leader.role.learners, (offering, { id }) => offer(offering, id, epoch)),
      ),
    // DISC-3.3: count the leader toward the ACKEPOCH quorum.
    acknowledge: (leader) =>
      tryEndDiscovery(config, withRole(leader, { ...leader.role, phase: { kind: 'CollectingAckEpochs', epoch } })),
  })

/** Sends LEADERINFO to a registered learner. */
const offer = <T>(peer: Leader<T>, id: ServerId, epoch: Zxids.Epoch): Outcome<T, Leading> => {
  const learner = learnerOf(peer.role, id)
  if (learner?.stage.kind !== 'Registered') return stay(peer)
  const stage = { kind: 'Offered', acceptedEpoch: learner.stage.acceptedEpoch } as const
  return outcome(
    withRole(peer, withLearner(peer.role, evolveLearner(learner, stage))),
    [send(id, { type: 'LEADERINFO', epoch })],
    ['DISC-3', 'RECV-1'],
  )
}

/**
 * Handles ACKEPOCH, which is ACK-E in the paper (DISC-5). During discovery, the leader steps down if a voter has a more
 * recent history. After discovery, it synchronizes the learner.
 */
export const onAckEpoch = <T>(
  config: CoreConfig,
  peer: Leader<T>,
  learner: Learner,
  reported: Summary,
): Outcome<T, Leading> => {
  const { phase } = peer.role
  if (learner.stage.kind !== 'Offered' || phase.kind === 'CollectingEpochs') return stay(peer)
  // Whether this ACKEPOCH counts toward the quorum. It does not if the follower had already promised this epoch, which
  // it reports as currentEpoch −1 (DISC-4, DISC-7), or if it has lost its data, which it reports as UNTRUSTED.
  const counts = reported.currentEpoch !== -1 && !Zxids.equals(reported.lastZxid, Zxids.UNTRUSTED)
  const { acceptedEpoch } = learner.stage
  const stage = { kind: 'AcknowledgedEpoch', acceptedEpoch, counts, lastZxid: reported.lastZxid } as const
  // DISC-5.1
  const acknowledged = withRole(peer, withLearner(peer.role, evolveLearner(learner, stage)))
  switch (phase.kind) {
    case 'StoringAcceptedEpoch':
    case 'StoringCurrentEpoch':
      return stay(acknowledged, ['DISC-5'])
    case 'CollectingAckEpochs':
      // DISC-5.2: the leader never fetches a follower's history, so it steps down if a voter is ahead.
      return counts && learner.isCounted && mayBeAhead(config, peer.role, reported)
        ? become(acknowledged, { role: 'Looking' }, ['DISC-5'])
        : tryEndDiscovery(config, acknowledged)
    case 'CollectingAcks':
    case 'Broadcasting':
      return synchronize(config, acknowledged, learner.id)
  }
}

/**
 * Returns whether the follower may have acknowledged a transaction that the leader lacks (DISC-5). An incomplete
 * follower reports epoch 0 and relies on the winning vote. That vote can name writes that the leader has since lost in
 * a crash (ELEC-10.4).
 */
const mayBeAhead = ({ rules }: CoreConfig, { summary, finalVote }: Leading, reported: Summary): boolean =>
  rules.premises['DISC-5.followerAhead'](reported, summary) ||
  (reported.currentEpoch === 0 && Zxids.isAfter(finalVote.vote.zxid, summary.lastZxid))

/**
 * Ends discovery once a quorum has sent ACKEPOCH. The leader's history becomes the initial history (DISC-5, DISC-6).
 */
const tryEndDiscovery = <T>(config: CoreConfig, peer: Leader<T>): Outcome<T, Leading> => {
  const acknowledged = isCountedWith(peer, ({ stage }) => stage.kind === 'AcknowledgedEpoch' && stage.counts)
  const { phase } = peer.role
  if (phase.kind !== 'CollectingAckEpochs') return stay(peer)
  // DISC-5.3
  if (!config.rules.premises['DISC-5.quorum'](quorumSystems(peer), acknowledged)) return stay(peer, ['DISC-5'])
  const { epoch } = phase
  return adoptEpoch(config, withRole(peer, { ...peer.role, phase: { kind: 'StoringCurrentEpoch', epoch } }), epoch)
}

/**
 * Persists currentEpoch, then starts synchronization (DISC-6, RECV-5). The leader's history is already durable. `next`
 * is the index of the plan step to resume at.
 */
export const adoptEpoch = <T>(config: CoreConfig, peer: Leader<T>, epoch: Zxids.Epoch, next = 0): Outcome<T, Leading> =>
  runPlan(peer, config.rules.plans['DISC-6'], next, {
    // DISC-6.1: persist currentEpoch.
    persistCurrentEpoch: (leader, completion) =>
      persist({ ...leader, currentEpoch: epoch, incomplete: undefined }, { kind: 'CurrentEpoch', epoch }, completion),
    // DISC-6.2: count the leader toward the NEWLEADER quorum.
    acknowledge: (leader) => startSynchronization(config, leader, epoch),
  })
