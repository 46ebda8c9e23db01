/** Checks leader election, which the abstract system omits. Only incomplete servers need it for safety (ELEC-12). */
import type { Peer } from '../../src/core/peer.js'
import type { Vote } from '../../src/core/vote.js'
import * as Votes from '../../src/core/vote.js'
import * as Zxids from '../../src/core/zxid.js'
import type { VotingOptions } from '../world/options.js'
import { votersOf } from '../world/options.js'
import { quorumPredicateOf } from '../world/quorums.js'
import type { Report, WorldHooks } from '../world/world-hooks.js'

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
 * Checks a server that sends a promise which counts. If it is incomplete, all other voters must have reported, and the
 * complete ones must not form a quorum (ELEC-10.2, ELEC-10.3). A violation loses data only if a report is outdated.
 */
const checkSupport = <T>(options: VotingOptions, { self, incomplete }: Peer<T>, report: Report): void => {
  if (incomplete === undefined || options.reconfiguration === true) return
  const voters = votersOf(options)
  const silent = voters.filter((id) => id !== self && !incomplete.reports.has(id))
  const complete = voters.filter((id) => (incomplete.reports.get(id)?.peerEpoch ?? Zxids.NO_EPOCH) > Zxids.NO_EPOCH)
  const what = `server ${self} is incomplete, but supports a leader`
  if (silent.length > 0) report('ELEC-10', `${what} without the reports of [${silent.join(', ')}]`)
  else if (quorumPredicateOf(voters, options.groups)(complete))
    report('ELEC-10', `${what} although the complete voters [${complete.join(', ')}] are a quorum`)
}

/** Applies `checkWinningRound` and `checkSupport` to every step of a run. */
export const checkElections = (options: VotingOptions, report: Report): WorldHooks => ({
  beforeEffects: ({ before, after, effects }) => {
    checkWinningRound(before.peer, after.peer, options.voters, report)
    for (const effect of effects)
      if (effect.kind === 'Send' && effect.packet.type === 'ACKEPOCH')
        if (!Zxids.equals(effect.packet.lastZxid, Zxids.UNTRUSTED)) checkSupport(options, after.peer, report)
  },
})

/** Applies `checkVoteOrder` to every step of a run. */
export const checkVotes = (_options: VotingOptions, report: Report): WorldHooks => ({
  beforeEffects: ({ before, after }) => checkVoteOrder(before.peer, after.peer, report),
})
