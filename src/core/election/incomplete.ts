/**
 * The rule for a server whose history is incomplete (ELEC-10).
 *
 * Such a server may have acknowledged transactions that it no longer has. While the complete voters are a quorum, its
 * promises and ACKs do not count until it has passed a leader's fence (leader/fence.ts).
 * Otherwise it must derive what a leader needs from the votes of all voters.
 */
import { contramap, getSemigroup, max } from 'fp-ts/lib/Ord.js'
import type { ServerId } from '../configuration.js'
import { NO_SERVER } from '../configuration.js'
import { lastZxid } from '../history.js'
import { allVoters, isVotingMember, quorumSystems } from '../membership.js'
import type { Notification } from '../message.js'
import type { Rules } from '../rules.js'
import type { Incomplete, Looking, Peer } from '../state.js'
import type { Summary } from '../summary.js'
import * as Summaries from '../summary.js'
import type { Vote } from '../vote.js'
import * as Votes from '../vote.js'
import * as Zxids from '../zxid.js'

/** The part of a server's state that the rule reads. */
export type Voter = Pick<
  Peer<unknown>,
  'self' | 'configuration' | 'acceptedEpoch' | 'currentEpoch' | 'history' | 'incomplete'
>

/**
 * Returns a voter's vote for itself. An incomplete server claims epoch 0, so it loses to every complete server
 * (ELEC-10.1). If it has nothing and should have data, it reports zxid −1, as Apache ZooKeeper does.
 */
export const voteForSelf = ({ self, currentEpoch, history, incomplete }: Voter): Vote => {
  const zxid = lastZxid(history)
  if (incomplete === undefined) return { leader: self, zxid, peerEpoch: currentEpoch }
  const hasNothing = incomplete.loss.kind === 'Unknown' && Zxids.equals(zxid, Zxids.ZERO)
  return { leader: self, zxid: hasNothing ? Zxids.UNTRUSTED : zxid, peerEpoch: Zxids.NO_EPOCH }
}

/** Returns whether the vote names a candidate with a complete history. */
export const isComplete = ({ peerEpoch, zxid }: Vote): boolean =>
  peerEpoch > Zxids.NO_EPOCH && !Zxids.equals(zxid, Zxids.UNTRUSTED)

/** Returns how recent the candidate's history is. An incomplete history counts with the epoch of its last zxid. */
export const summaryOf = (vote: Vote): Summary => ({
  currentEpoch: isComplete(vote) ? vote.peerEpoch : vote.zxid.epoch,
  lastZxid: vote.zxid,
})

/**
 * Records a voter's latest vote, which is at least as recent as that voter's history. This does not hold once the voter
 * has a leader that may have committed more, so its report is then withdrawn.
 */
export const recordReport = <T>(
  peer: Peer<T>,
  { proposal }: Looking,
  from: ServerId,
  { state, vote }: Notification,
): Peer<T> => {
  const { incomplete } = peer
  if (incomplete === undefined) return peer
  // An established leader reports its new epoch, which is above 0 and above the epoch in the votes that elected it.
  const isCurrent = state === 'LOOKING' || vote.peerEpoch === Zxids.NO_EPOCH || Votes.Ord.equals(vote, proposal)
  const before = incomplete.reports.get(from)
  // An incomplete voter does not become complete by voting for a complete candidate.
  if (isCurrent && before !== undefined && !isComplete(before) && isComplete(vote) && vote.leader !== from) return peer
  const others = [...incomplete.reports].filter(([id]) => id !== from)
  const reports = new Map(isCurrent && vote.leader !== NO_SERVER ? [...others, [from, vote]] : others)
  return { ...peer, incomplete: { ...incomplete, reports } }
}

/** Discards the reports of an earlier election. */
export const withoutReports = <T>(peer: Peer<T>): Peer<T> =>
  peer.incomplete === undefined ? peer : { ...peer, incomplete: { ...peer.incomplete, reports: new Map() } }

/** What the reports tell an incomplete server about the history that a leader needs. */
export type Requirement =
  /** The complete voters are a quorum, so their promises decide. */
  | { readonly kind: 'Delegated' }
  /** Any history that is at least as recent as `best` contains what this server has lost. */
  | { readonly kind: 'Known'; readonly best: Vote }
  /** These voters have not reported, and may hold the only copy of a committed transaction. */
  | { readonly kind: 'Unreported'; readonly voters: readonly ServerId[] }
  /** All voters have reported, and even the most recent history may lack committed transactions. */
  | { readonly kind: 'Unmet'; readonly best: Vote }

/** Evaluates the reports that an incomplete server has received. */
export const requirementOf = ({ premises }: Rules, peer: Voter, incomplete: Incomplete): Requirement => {
  const own = voteForSelf(peer)
  const reportOf = (id: ServerId): Vote | undefined => (id === peer.self ? own : incomplete.reports.get(id))
  const voters = allVoters(peer)
  const votes = voters.flatMap((id) => reportOf(id) ?? [])
  const isIntact = (id: ServerId): boolean => isComplete(reportOf(id) ?? own)
  // ELEC-10.2
  if (premises['ELEC-10.completeQuorum'](quorumSystems(peer), isIntact)) return { kind: 'Delegated' }
  // ELEC-10.3: a silent voter may have the last copy of a transaction, or still count a lost acknowledgement.
  const unreported = voters.filter((id) => reportOf(id) === undefined)
  if (!premises['ELEC-10.allReported'](unreported)) return { kind: 'Unreported', voters: unreported }
  if (premises['ELEC-10.intersects'](quorumSystems(peer), isIntact))
    return { kind: 'Known', best: votes.reduce(max(Votes.Ord), own) }
  // A quorum may have lost the same transactions. Compare all that is left with the evidence of the loss.
  const best = votes.reduce(max(BY_HISTORY), own)
  return { kind: isLossCovered(premises, peer, incomplete, best, votes) ? 'Known' : 'Unmet', best }
}

/** Orders votes by their histories. Ties are broken as in an election, so all servers name the same candidate. */
const BY_HISTORY = getSemigroup<Vote>().concat(contramap(summaryOf)(Summaries.Ord), Votes.Ord)

/** Returns whether the most recent of all histories contains everything that this server is known to have lost. */
const isLossCovered = (
  premises: Rules['premises'],
  { acceptedEpoch, currentEpoch, history }: Voter,
  { loss }: Incomplete,
  best: Vote,
  votes: readonly Vote[],
): boolean => {
  switch (loss.kind) {
    // The ensemble is new if no voter is complete, or if this server has seen it begin and nothing has been written.
    case 'Empty':
      return !votes.some(isComplete) || (acceptedEpoch > 0 && Zxids.equals(best.zxid, Zxids.ZERO))
    case 'Bounded': {
      // An epoch that this server's own epoch has superseded may lack transactions, although its zxids are higher.
      const epoch = summaryOf(best).currentEpoch
      const isSuperseded = lastZxid(history).epoch < epoch && epoch < currentEpoch
      return premises['ELEC-10.reaches'](best.zxid, loss.upTo) && !isSuperseded
    }
    case 'Unknown':
      return false
  }
}

/** Returns whether this server may count toward the quorum of the vote's candidate. A complete server always may. */
export const canSupport = (rules: Rules, peer: Voter, vote: Vote): boolean => {
  if (peer.incomplete === undefined) return true
  // Another voter may still vote for the history that this server had before the loss.
  if (vote.leader === peer.self && !Votes.Ord.equals(vote, voteForSelf(peer))) return false
  const requirement = requirementOf(rules, peer, peer.incomplete)
  return requirement.kind === 'Known' && rules.premises['ELEC-10.recent'](summaryOf(vote), summaryOf(requirement.best))
}

/** Returns whether this server may adopt the vote or decide for it. A non-voter always may: its vote never counts. */
export const canVoteFor = (rules: Rules, peer: Voter, vote: Vote): boolean => {
  if (peer.incomplete === undefined || !isVotingMember(peer, peer.self)) return true
  return requirementOf(rules, peer, peer.incomplete).kind === 'Delegated'
    ? vote.leader !== peer.self && isComplete(vote)
    : canSupport(rules, peer, vote)
}
