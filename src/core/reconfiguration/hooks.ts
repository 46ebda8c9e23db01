/**
 * The points at which discovery, synchronization and broadcast handle a change of membership, in protocol order. If the
 * membership is fixed, the `before…`, `on…` and `after…` functions return their input unchanged.
 */
import { pipe } from 'fp-ts/lib/function.js'
import type { CoreConfig } from '../config.js'
import type { Configuration, ServerId } from '../configuration.js'
import * as Histories from '../history.js'
import type { Leader } from '../leader/learners.js'
import { disconnect, withoutLearner } from '../leader/learners.js'
import type { LearnerPeer } from '../learner/learner.js'
import { abandon, withPhase } from '../learner/learner.js'
import { isKnownMember, isReconfiguring, learnerRoleOf, quorumSystems } from '../membership.js'
import type { Entry, LeaderMessage, MessageOf } from '../message.js'
import type { QuorumSystem } from '../quorum.js'
import { isVoter } from '../quorum.js'
import type { Leading, Learner, Learning, Peer, PhaseOf, Role } from '../state.js'
import type { Outcome } from '../step.js'
import { andThen, become, outcome, roleFor, stay } from '../step.js'
import type { Epoch, Zxid } from '../zxid.js'
import * as Zxids from '../zxid.js'
import * as Configurations from '../known-configurations.js'

// --- discovery

/**
 * Handles a learner that has a newer configuration (DISC-8). A prospective leader might never reach a quorum with its
 * stale configuration. It therefore steps down, and adopts the newer configuration during the election (RECFG-7). In
 * all other cases the leader disconnects the learner.
 */
export const onNewerConfiguration = <T>(config: CoreConfig, peer: Leader<T>, id: ServerId): Outcome<T, Leading> =>
  Configurations.isEnabled(config) &&
  peer.role.phase.kind !== 'Broadcasting' &&
  isKnownMember(peer, config.ensemble, id)
    ? become(peer, { role: 'Looking' }, ['DISC-8', 'RECFG-7'])
    : outcome(withoutLearner(peer, id), [disconnect(id)], ['DISC-8'])

// --- synchronization

/** Gives a static configuration its first version, as the leader starts to synchronize its learners (RECFG-9). */
export const onEpochAdopted = <T>(config: CoreConfig, peer: Leader<T>, epoch: Epoch): Outcome<T, Leading> => {
  const configuration = Configurations.withFirstVersion(config, peer.configuration, epoch)
  return configuration === peer.configuration ? stay(peer) : stay({ ...peer, configuration }, ['RECFG-9'])
}

/**
 * Adds a configuration to SNAP and NEWLEADER (RECFG-4, RECFG-6). SNAP carries the committed one. In NEWLEADER, a
 * prospective leader sends its latest one, which commits when the leader is established. An established leader sends
 * the committed one. If it sent a pending one, the learner would activate it and stop requiring the old quorum.
 */
export const annotate = <T>(config: CoreConfig, peer: Leader<T>, message: LeaderMessage<T>): LeaderMessage<T> => {
  const { committed, lastSeen } = peer.configuration
  if (!Configurations.isEnabled(config)) return message
  if (message.type === 'SNAP') return { ...message, configuration: committed }
  if (message.type !== 'NEWLEADER') return message
  return { ...message, configuration: peer.role.phase.kind === 'Broadcasting' ? committed : lastSeen }
}

/** Enters `phase`. The configuration in NEWLEADER becomes the pending one, until UPTODATE activates it (RECFG-6). */
export const onNewLeader = <T>(
  config: CoreConfig,
  peer: LearnerPeer<T>,
  phase: PhaseOf<T, 'Acknowledging'>,
  { configuration }: MessageOf<'NEWLEADER'>,
): LearnerPeer<T> =>
  configuration === undefined || !Configurations.isEnabled(config)
    ? withPhase(peer, phase)
    : withPhase(
        { ...peer, configuration: Configurations.withLastSeen(peer.configuration, configuration) },
        { ...phase, configuration },
      )

/**
 * Recomputes a learner's configurations after TRUNC or NEWLEADER has changed its history. It combines those from the
 * snapshot, the log and NEWLEADER, in that order (RECFG-4, RECFG-6).
 */
export const onHistoryReplaced = <T>(config: CoreConfig, peer: LearnerPeer<T>): LearnerPeer<T> => {
  const { phase } = peer.role
  const received = phase.kind === 'Acknowledging' ? phase : undefined
  const inSnapshot = received?.batch.snapshotConfiguration
  const committed = Configurations.newerCommitted(config, peer.configuration.committed, inSnapshot)
  const inLog = Configurations.fromLog(config, committed, peer.history)
  return { ...peer, configuration: Configurations.withLastSeen(inLog, received?.configuration) }
}

/** Completes a pending reconfiguration before the leader's first proposal (RECFG-6). */
export const onEstablished = <T>(config: CoreConfig, peer: Leader<T>): Outcome<T, Leading> =>
  isReconfiguring(peer)
    ? pipe(
        activateAtLeader(config, peer, peer.configuration.lastSeen),
        andThen((leader) => stay(leader, ['RECFG-6'])),
      )
    : stay(peer)

/** Activates the last delivered reconfiguration or the one from NEWLEADER, which are both committed now (RECFG-6). */
export const onUptodate = <T>(
  config: CoreConfig,
  peer: LearnerPeer<T>,
  delivered: readonly Entry<T>[],
  offered: Configuration | undefined,
): Outcome<T> => {
  const inLog = Configurations.lastProposedConfiguration(config, delivered)
  return activateAtLearner(config, peer, Configurations.newest(inLog, offered))
}

// --- broadcast

/**
 * Returns whether a committed reconfiguration has removed this leader from the voters (RECFG-5). A retired leader only
 * waits for its followers to disconnect.
 */
export const isRetired = <T>(config: CoreConfig, peer: Peer<T>): boolean =>
  !Configurations.canLead(config, peer, peer.self)

/**
 * Stores the agreed configuration before a learner logs a reconfiguration that has overtaken UPTODATE (RECFG-9). No log
 * entry names the first voters, so after a restart the learner would otherwise take them from its own zoo.cfg.
 */
export const beforeLogging = <T>(
  config: CoreConfig,
  peer: LearnerPeer<T>,
  entry: Entry<T>,
): Outcome<T, Learning<T>> => {
  const { phase } = peer.role
  if (phase.kind !== 'AwaitingUptodate' || Configurations.proposedConfigurationOf(config, entry) === undefined)
    return stay(peer)
  // The configuration from NEWLEADER is committed if a later one follows it (RECFG-1).
  const isAgreed = phase.configuration !== undefined && Zxids.isBefore(phase.configuration.version, entry.zxid)
  return isAgreed && Zxids.equals(peer.configuration.committed.version, Zxids.ZERO)
    ? Configurations.activate(peer, phase.configuration)
    : stay(peer)
}

/** A reconfiguration becomes the pending configuration as soon as a server logs it (RECFG-4, RECV-9). */
export const onLogged = <T, R extends Role<T>>(config: CoreConfig, peer: Peer<T, R>, entry: Entry<T>): Peer<T, R> => {
  const configuration = Configurations.afterLogging(config, peer.configuration, entry)
  return configuration === peer.configuration ? peer : { ...peer, configuration }
}

/**
 * Returns how far the leader may commit before it must count again. The entries before a pending reconfiguration, the
 * reconfiguration itself and the later entries each need different quorums (RECFG-3). `oldest` is in the current part.
 */
export const limitCommit = <T>({ configuration, history }: Leader<T>, oldest: Zxid, commitPoint: Zxid): Zxid => {
  // A configuration's version is the zxid of the entry that proposed it.
  const { version } = configuration.lastSeen
  const lastBefore = Histories.zxidBefore(history, Histories.indexAfter(history, version) - 1)
  const boundary = Zxids.isBefore(oldest, version) ? lastBefore : version
  return Zxids.isAfter(commitPoint, boundary) && !Zxids.isAfter(oldest, boundary) ? boundary : commitPoint
}

/** Returns the messages that replace COMMIT and INFORM, if the entry is a reconfiguration (RECFG-5). */
export const activationMessages = <T>(
  config: CoreConfig,
  peer: Leader<T>,
  entry: Entry<T>,
): { readonly commit: LeaderMessage<T>; readonly inform: LeaderMessage<T> } | undefined => {
  const proposed = Configurations.proposedConfigurationOf(config, entry)
  if (proposed === undefined) return undefined
  const leader = designatedLeader(peer, proposed.quorums)
  return {
    commit: { type: 'COMMITANDACTIVATE', zxid: entry.zxid, leader },
    inform: { type: 'INFORMANDACTIVATE', entry, leader },
  }
}

/**
 * Returns the leader for the new configuration (RECFG-5): this server if it remains a voter, otherwise the voter with
 * the highest ACK. Such a voter exists, because a quorum of the new configuration has acknowledged the change.
 */
const designatedLeader = <T>({ self, role }: Leader<T>, quorums: QuorumSystem): ServerId => {
  if (isVoter(quorums, self)) return self
  const ackedBy = ({ stage }: Learner): Zxid => (stage.kind === 'Synced' ? stage.acked : Zxids.ZERO)
  const chosen = role.learners
    .filter((learner) => isVoter(quorums, learner.id) && !learner.isObserver)
    .reduce<Learner | undefined>(
      (best, learner) => (best === undefined || Zxids.isAfter(ackedBy(learner), ackedBy(best)) ? learner : best),
      undefined,
    )
  return chosen?.id ?? self
}

/** Activates the last reconfiguration among the entries that the leader has delivered (RECFG-5). */
export const afterLeaderDelivery = <T>(
  config: CoreConfig,
  delivered: Outcome<T, Leading>,
  entries: readonly Entry<T>[],
): Outcome<T, Leading> => {
  const committed = Configurations.lastProposedConfiguration(config, entries)
  if (committed === undefined) return delivered
  return pipe(
    delivered,
    andThen((leader) => activateAtLeader(config, leader, committed)),
  )
}

/** Activates the entry that a learner has delivered, if it is a reconfiguration (RECFG-5). */
export const afterLearnerDelivery = <T>(
  config: CoreConfig,
  delivered: Outcome<T, Learning<T>>,
  entry: Entry<T>,
  designated: ServerId | undefined,
): Outcome<T> => {
  const committed = Configurations.proposedConfigurationOf(config, entry)
  if (committed === undefined) return delivered
  return pipe(
    delivered,
    andThen((learner) => activateAtLearner(config, learner, committed, designated)),
  )
}

// --- activation

/** Activates a newly committed configuration and updates which learners count toward quorums (RECFG-5). */
const activateAtLeader = <T>(config: CoreConfig, peer: Leader<T>, committed: Configuration): Outcome<T, Leading> =>
  Zxids.isAfter(committed.version, peer.configuration.committed.version)
    ? pipe(
        Configurations.activate(peer, committed),
        andThen((leader) => stay(updateCountedLearners(config, leader), ['RECFG-5'])),
      )
    : stay(peer)

/** Recomputes which learners count toward quorums after a configuration change (OBS-1, RECFG-3, RECFG-10). */
export const updateCountedLearners = <T>({ rules }: CoreConfig, peer: Leader<T>): Leader<T> => {
  // A learner does not count until it has registered.
  const isCounted = ({ id, stage, isObserver }: Learner): boolean =>
    stage.kind !== 'Connected' && rules.premises['OBS-1.counted'](quorumSystems(peer), id, isObserver)
  const learners = peer.role.learners.map((learner) => ({ ...learner, isCounted: isCounted(learner) }))
  return { ...peer, role: { ...peer.role, learners } }
}

/**
 * Activates the configuration (RECFG-5). `designated` is the leader chosen for that configuration. The learner then
 * keeps its current leader, switches to the designated leader, or starts an election.
 */
const activateAtLearner = <T>(
  config: CoreConfig,
  peer: LearnerPeer<T>,
  configuration: Configuration | undefined,
  designated: ServerId = peer.role.leader,
): Outcome<T> =>
  pipe(
    // RECFG-5.1
    Configurations.activate(peer, configuration),
    andThen((learner): Outcome<T> => {
      if (!Configurations.isEnabled(config)) return stay(learner)
      const { kind, leader } = learner.role
      const hasVote = Configurations.canLead(config, learner, designated)
      // RECFG-5.2: the leader is still a voter and this server's role is unchanged.
      if (hasVote && designated === leader && kind === learnerRoleOf(config, learner)) return stay(learner, ['RECFG-5'])
      // RECFG-5.3: another voter takes over.
      if (hasVote && designated !== leader) return handOver(learner, designated)
      // RECFG-5.4: the designated leader is not a voter, or this server must change its role.
      return abandon(learner, ['RECFG-5'])
    }),
  )

/**
 * Switches to the designated leader without an election, as Apache ZooKeeper does (RECFG-5). The old leader chose the
 * most up-to-date voter. That server must still win a quorum in discovery (ELEC-12).
 */
const handOver = <T>(peer: Peer<T>, leader: ServerId): Outcome<T, never> => {
  const vote = { leader, zxid: Histories.lastZxid(peer.history), peerEpoch: peer.currentEpoch }
  return become(peer, roleFor(peer, { vote, round: peer.round }), ['RECFG-5'])
}
