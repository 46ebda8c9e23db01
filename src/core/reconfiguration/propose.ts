/** Validates and proposes reconfigurations at the leader (RECFG-1, RECFG-2). */
import type { Either } from 'fp-ts/lib/Either.js'
import { isRight, left, right } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import { nextZxid, propose } from '../broadcast.js'
import type { CoreConfig } from '../config.js'
import type { Configuration, ServerId } from '../configuration.js'
import type { Leader } from '../leader/learners.js'
import { isLeading } from '../leader/learners.js'
import type { Peer } from '../state.js'
import type { Outcome } from '../step.js'
import { andThen, outcome, stay } from '../step.js'
import { isEnabled } from '../known-configurations.js'
import { onLogged, updateCountedLearners } from './hooks.js'

/** The reason why a reconfiguration cannot be proposed. */
export type ReconfigurationRefusal = 'Disabled' | 'NotLeading' | 'InProgress' | 'NoQuorum'

/** Returns the leader if it can propose the configuration now, or the reason why it cannot (RECFG-1, RECFG-2). */
export const canReconfigure = <T>(
  config: CoreConfig,
  peer: Peer<T>,
  configuration: Configuration,
): Either<ReconfigurationRefusal, Leader<T>> => {
  const { premises } = config.rules
  if (!isEnabled(config)) return left('Disabled')
  if (!isLeading(peer) || nextZxid(config, peer) === undefined) return left('NotLeading')
  const { committed, lastSeen } = peer.configuration
  // RECFG-1.1
  if (!premises['RECFG-1.single'](committed.version, lastSeen.version)) return left('InProgress')
  // RECFG-1.2
  return premises['RECFG-2.quorum']([configuration.quorums], isReady(peer)) ? right(peer) : left('NoQuorum')
}

/**
 * Returns a predicate for the servers that can acknowledge proposals: the leader and its synchronized followers.
 * Excludes followers that are about to become observers.
 */
const isReady =
  ({ self, role, configuration }: Leader<unknown>) =>
  (server: ServerId): boolean => {
    const observes = configuration.committed.members.some(
      (member) => member.id === server && member.role === 'observer',
    )
    return (
      server === self ||
      (!observes &&
        role.learners.some(
          (learner) => learner.id === server && learner.stage.kind === 'Synced' && !learner.isObserver,
        ))
    )
  }

/**
 * Proposes a reconfiguration as an ordinary transaction, or emits `Refused` (RECFG-1.3). From this entry on, commits
 * need a quorum of both configurations (RECFG-3).
 */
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
  return pipe(
    propose(onLogged(config, leader.right, entry), entry),
    andThen((proposing) =>
      stay(updateCountedLearners(config, proposing), ['RECFG-1', 'RECFG-2', 'RECFG-3', 'RECFG-4']),
    ),
  )
}
