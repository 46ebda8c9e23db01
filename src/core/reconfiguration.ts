/**
 * Changes the members (RECFG-1, RECFG-2). A reconfiguration is an ordinary transaction that membership.ts reads.
 *
 * That is safe because the old and the new quorums overlap, and because a leader starts a change only after its own
 * epoch has committed the previous one. Any two servers that can still get a quorum are then at most one change apart.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { isRight, left, right } from 'fp-ts/lib/Either.js'
import { nextZxid, propose } from './broadcast.js'
import type { CoreConfig } from './config.js'
import type { Configuration, ServerId } from './configuration.js'
import type { Leader } from './leader/learners.js'
import { isLeading, learnerOf, withLearners } from './leader/learners.js'
import { isEnabled, isVotingMember, lacksConfiguration, onLogged, quorumsOf } from './membership.js'
import { areSame, votersOf } from './quorum.js'
import type { Learner, Peer } from './state.js'
import type { Outcome } from './step.js'
import { outcome } from './step.js'

/** The reason why a reconfiguration cannot be proposed. */
export type ReconfigurationRefusal =
  'Disabled' | 'NotLeading' | 'InProgress' | 'NoOverlap' | 'NotSynchronized' | 'VoterMissing' | 'NoQuorum'

/** Returns the leader if it can propose the configuration now, or the reason why it cannot (RECFG-1, RECFG-2). */
export const canReconfigure = <T>(
  config: CoreConfig,
  peer: Peer<T>,
  { quorums }: Configuration,
): Either<ReconfigurationRefusal, Leader<T>> => {
  const { premises } = config.rules
  if (!isEnabled(config)) return left('Disabled')
  if (!isLeading(peer) || nextZxid(config, peer) === undefined) return left('NotLeading')
  const { committed, lastSeen } = peer.configuration
  // RECFG-1.1
  if (!premises['RECFG-1.single'](committed.version, lastSeen.version)) return left('InProgress')
  // RECFG-9: the first entry only records the voters that have established this leader.
  if (lacksConfiguration(config, peer)) return areSame(lastSeen.quorums, quorums) ? right(peer) : left('NoOverlap')
  // RECFG-1.2
  if (!premises['RECFG-1.overlap'](lastSeen.quorums, quorums)) return left('NoOverlap')
  // RECFG-1.3
  const added = votersOf(quorums).filter((id) => !isVotingMember(peer, id))
  if (!premises['RECFG-2.synchronized'](added, isSynchronized(peer))) return left('NotSynchronized')
  if (added.length > 0 && !premises['RECFG-2.present'](votersOf(lastSeen.quorums), isSynchronized(peer)))
    return left('VoterMissing')
  return premises['RECFG-2.quorum'](quorums, isReady(peer)) ? right(peer) : left('NoQuorum')
}

/** Returns a predicate for the leader and its synchronized learners. */
export const isSynchronized =
  ({ self, role }: Leader<unknown>) =>
  (server: ServerId): boolean =>
    server === self || learnerOf(role, server)?.stage.kind === 'Synced'

/** Returns a predicate for the leader and its synchronized followers, except those that are about to observe. */
const isReady =
  ({ self, role, configuration }: Leader<unknown>) =>
  (server: ServerId): boolean =>
    server === self ||
    (!configuration.lastSeen.members.some((member) => member.id === server && member.role === 'observer') &&
      role.learners.some(({ id, stage, isObserver }) => id === server && stage.kind === 'Synced' && !isObserver))

/** Proposes a reconfiguration, or emits `Refused`. From now on, every commit needs a quorum of the new voters only. */
export const onReconfiguration = <T>(
  config: CoreConfig,
  peer: Peer<T>,
  transaction: T,
  proposed: Configuration,
): Outcome<T> => {
  const leader = canReconfigure(config, peer, proposed)
  const zxid = nextZxid(config, peer)
  if (!isRight(leader) || zxid === undefined)
    return outcome(peer, [{ kind: 'Refused', transaction }], ['RECFG-1', 'RECFG-2'])
  const entry = { zxid, transaction, configuration: { ...proposed, version: zxid } }
  const logged = onLogged(config, leader.right, entry)
  const recount = (learner: Learner): Learner => ({
    ...learner,
    isCounted:
      learner.stage.kind !== 'Connected' &&
      config.rules.premises['OBS-1.counted'](quorumsOf(logged), learner.id, learner.isObserver),
  })
  // RECFG-1.4
  const { state, effects, clauses } = propose(withLearners(logged, logged.role.learners.map(recount)), entry)
  return outcome(state, effects, [
    ...clauses,
    lacksConfiguration(config, peer) ? 'RECFG-9' : 'RECFG-2',
    'RECFG-1',
    'RECFG-3',
  ])
}
