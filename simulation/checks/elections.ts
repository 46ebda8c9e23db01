/** Checks leader election, which the specification omits. Only a first start needs it for safety (ELEC-12). */
import { isEnabled, isVotingMember, quorumsOf } from '../../src/core/membership.js'
import type { ServerId } from '../../src/core/configuration.js'
import * as Incomplete from '../../src/core/election/incomplete.js'
import type { Notification } from '../../src/core/message.js'
import type { Peer } from '../../src/core/peer.js'
import { isQuorum, votersOf } from '../../src/core/quorum.js'
import type { Vote } from '../../src/core/vote.js'
import * as Votes from '../../src/core/vote.js'
import * as Zxids from '../../src/core/zxid.js'
import type { VotingOptions } from '../world/options.js'
import type { Report, WorldStep, WorldHooks } from '../world/world-hooks.js'

/**
 * Checks that a server is elected with votes from its current round (ELEC-7). With three or more voters, a server that
 * changes its round and wins in the same step must have counted stale votes.
 */
export const checkWinningRound = <T>(before: Peer<T>, { role }: Peer<T>, voterCount: number, report: Report): void => {
  if (before.role.kind !== 'Looking' || role.kind !== 'Leading' || voterCount < 3) return
  const { round } = role.finalVote
  if (round !== before.round)
    report(
      'ELEC-7',
      `server ${before.self} is in round ${before.round} but becomes leader with votes from round ${round}`,
    )
}

/**
 * Checks that a server's vote only increases within a round, ordered by epoch, zxid and id (ELEC-3). If votes could
 * cycle, an election might never end.
 */
export const checkVoteOrder = <T>(before: Peer<T>, after: Peer<T>, report: Report): void => {
  if (before.role.kind !== 'Looking' || after.role.kind !== 'Looking' || before.round !== after.round) return
  const { proposal: former } = before.role
  const { proposal: latter } = after.role
  // At a first start, an empty observer replaces its abstention with the placeholder of a non-voter.
  if (Votes.isAbstention(former) && latter === Votes.MINIMAL_VOTE) return
  if (former !== latter && compareVotes(latter, former) < 0)
    report(
      'ELEC-3',
      `server ${before.self} replaces ${Votes.Show.show(former)} ` +
        `with a worse one, ${Votes.Show.show(latter)} in round ${after.round}`,
    )
}

/** Compares votes by epoch, then zxid, then server id. The result is negative if `first` is worse. */
const compareVotes = (first: Vote, second: Vote): number =>
  first.peerEpoch - second.peerEpoch || Zxids.compare(first.zxid, second.zxid) || first.leader - second.leader

/**
 * Checks that an incomplete voter votes, leads or sends a promise that counts only in a first start (ELEC-10.3).
 * `blank` holds the voters that have sent a blank vote in this round. If the operator has declared the ensemble new, a
 * quorum of them suffices. Otherwise all voters must be blank.
 */
const checkSupport = <T>(peer: Peer<T>, blank: readonly ServerId[], isDeclared: boolean, report: Report): void => {
  const { self, incomplete } = peer
  const canBeNew = incomplete?.loss.kind === 'Empty' && incomplete.loss.firstStart !== 'Never'
  const voters = votersOf(quorumsOf(peer))
  const others = voters.filter((id) => (id === self ? !canBeNew : !blank.includes(id)))
  if (isDeclared && isQuorum(quorumsOf(peer), (id) => !others.includes(id))) return
  if (voters.includes(self) && others.length > 0)
    report(
      'ELEC-10',
      `server ${self} is incomplete, but supports a leader although [${others.join(', ')}] may have had data`,
    )
}

/** Checks that a server records votes only from its voters, and from those that they have named in this election. */
const makeSenderCheck = (report: Report): ((step: WorldStep) => void) => {
  const vouched = new Map<ServerId, readonly ServerId[]>()
  return ({ id, event, after: { peer } }) => {
    const { role, configuration } = peer
    if (role.kind !== 'Looking' || event.kind === 'Started') vouched.delete(id)
    if (role.kind !== 'Looking' || event.kind !== 'Notified') return
    const { from, notification } = event
    const known =
      vouched.get(id) ?? [configuration.committed, configuration.lastSeen].flatMap(({ quorums }) => votersOf(quorums))
    const named = notification.configuration
      ? [notification.vote.leader, ...votersOf(notification.configuration.quorums)]
      : []
    if (known.includes(from)) vouched.set(id, [...new Set([...known, ...named])])
    else if (role.received.has(from) || role.outOfElection.has(from))
      report('ELEC-9', `server ${id} records the vote of server ${from}, for which no voter has vouched`)
  }
}

/** Applies `checkWinningRound`, `makeSenderCheck` and `checkSupport` to every step of a run. */
export const checkElections = (_options: VotingOptions, report: Report): WorldHooks => {
  const blankReports = new Map<ServerId, readonly ServerId[]>()
  /** Whether each server has started with a declaration that no voter has contradicted since. */
  const declarations = new Map<ServerId, boolean>()
  const checkSender = makeSenderCheck(report)
  return {
    beforeEffects: (step) => {
      const {
        before,
        after: { peer },
        config,
        event,
        effects,
      } = step
      checkSender(step)
      checkWinningRound(before.peer, peer, votersOf(quorumsOf(peer)).length, report)
      if (peer.incomplete === undefined) return
      if (event.kind === 'Started') declarations.set(peer.self, Incomplete.isDeclared(peer) && !isEnabled(config.core))
      if (event.kind === 'Notified' && isVotingMember(before.peer, event.from) && hasDataOrDamage(event.notification))
        declarations.set(peer.self, false)
      const isNewRound = event.kind === 'Started' || (peer.role.kind === 'Looking' && peer.round !== before.peer.round)
      const earlier = isNewRound ? [] : (blankReports.get(peer.self) ?? [])
      const blank = event.kind === 'Notified' && isBlank(event.notification) ? [...earlier, event.from] : earlier
      blankReports.set(peer.self, blank)
      const isVoting = peer.role.kind === 'Looking' && peer.role.proposal.peerEpoch >= 0
      const isPromising = effects.some(
        (each) =>
          each.kind === 'Send' &&
          each.packet.type === 'ACKEPOCH' &&
          !Zxids.equals(each.packet.lastZxid, Zxids.UNTRUSTED),
      )
      if (isVoting || isPromising || peer.role.kind === 'Leading')
        checkSupport(peer, blank, declarations.get(peer.self) === true, report)
    },
  }
}

/** Returns whether a notification reports a transaction or a damaged history. */
export const hasDataOrDamage = ({ vote }: Notification): boolean =>
  Zxids.isAfter(vote.zxid, Zxids.ZERO) || vote.peerEpoch === Votes.DAMAGED_EPOCH

const isBlank = ({ state, vote }: Notification): boolean =>
  state === 'LOOKING' && Zxids.equals(vote.zxid, Zxids.ZERO) && vote.peerEpoch !== Votes.DAMAGED_EPOCH

/** Applies `checkVoteOrder` to every step of a run. */
export const checkVotes = (_options: VotingOptions, report: Report): WorldHooks => ({
  beforeEffects: ({ before, after }) => checkVoteOrder(before.peer, after.peer, report),
})
