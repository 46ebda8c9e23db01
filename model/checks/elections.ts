/** Checks leader election, which the abstract system omits. Elections affect liveness but not safety (ELEC-12). */
import type { Observe } from '../simulator/observer.js'
import type { Vote } from '../../src/core/vote.js'
import * as Votes from '../../src/core/vote.js'
import * as Zxids from '../../src/core/zxid.js'

/**
 * Checks that a server is elected with votes from its current round (ELEC-7). With three or more voters, a server that
 * changes its round and wins in the same step must have counted stale votes.
 */
export const checkElections = <T>({ voters, report }: Parameters<Observe<T>>[0]): ReturnType<Observe<T>> => ({
  started: nothing,
  stepped: (server, before, { role }) => {
    if (before.role.kind !== 'Looking' || role.kind !== 'Leading' || voters.length < 3) return
    const { round } = role.finalVote
    if (round !== before.round)
      report('ELEC-7', `server ${server} is in round ${before.round} but becomes leader with votes from round ${round}`)
  },
  sent: nothing,
  written: nothing,
  synced: nothing,
  crashed: nothing,
})

/**
 * Checks that a server's vote only increases within a round, ordered by epoch, zxid and id (ELEC-3). If votes could
 * cycle, an election might never end.
 */
export const checkVotes = <T>({ report }: Parameters<Observe<T>>[0]): ReturnType<Observe<T>> => ({
  started: nothing,
  stepped: (server, before, after) => {
    if (before.role.kind !== 'Looking' || after.role.kind !== 'Looking' || before.round !== after.round) return
    const { proposal: former } = before.role
    const { proposal: latter } = after.role
    if (former !== latter && compareVotes(latter, former) < 0)
      report(
        'ELEC-3',
        `server ${server} replaces ${Votes.Show.show(former)} ` +
          `with a worse one, ${Votes.Show.show(latter)} in round ${after.round}`,
      )
  },
  sent: nothing,
  written: nothing,
  synced: nothing,
  crashed: nothing,
})

/** Compares votes by epoch, then zxid, then server id. The result is negative if `first` is worse. */
const compareVotes = (first: Vote, second: Vote): number =>
  first.peerEpoch - second.peerEpoch || Zxids.compare(first.zxid, second.zxid) || first.leader - second.leader

const nothing = (): void => undefined
