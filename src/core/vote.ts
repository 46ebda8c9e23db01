/** The votes and rounds of fast leader election (ELEC-3). */
import type { Ord as OrdOf } from 'fp-ts/lib/Ord.js'
import { contramap, getSemigroup } from 'fp-ts/lib/Ord.js'
import type { Show as ShowOf } from 'fp-ts/lib/Show.js'
import { pipe } from 'fp-ts/lib/function.js'
import * as Numbers from 'fp-ts/lib/number.js'
import type { ServerId } from './configuration.js'
import { NO_SERVER } from './configuration.js'
import type { Summary } from './summary.js'
import * as Summaries from './summary.js'
import type { Epoch, Zxid } from './zxid.js'
import { MINIMAL } from './zxid.js'

/** A candidate, with the epoch and zxid that show how recent its history is. */
export interface Vote {
  /** The candidate's id. */
  readonly leader: ServerId
  /** The candidate's last logged zxid. */
  readonly zxid: Zxid
  /** The candidate's currentEpoch. */
  readonly peerEpoch: Epoch
}

/** The logical clock of leader election. As in ZooKeeper, it is a signed 64-bit integer that wraps around (ELEC-2). */
export type Round = bigint

const ROUND_BITS = 64

/** Returns the next round, wrapping from the maximum to the minimum. */
export const nextRound = (round: Round): Round => BigInt.asIntN(ROUND_BITS, round + 1n)

/** The initial vote of a non-voter. It loses to every other vote (ELEC-1). */
export const MINIMAL_VOTE: Vote = { leader: NO_SERVER, zxid: MINIMAL, peerEpoch: MINIMAL.epoch }

/** The epoch in the abstention of an empty voter. It is negative, so that an abstention loses to every vote. */
export const EMPTY_EPOCH: Epoch = -1

/** The epoch in the abstention of a damaged voter. */
export const DAMAGED_EPOCH: Epoch = -2

/** Returns whether the sender is incomplete, and votes for no candidate (ELEC-10.1). */
export const isAbstention = ({ peerEpoch }: Vote): boolean => peerEpoch === EMPTY_EPOCH || peerEpoch === DAMAGED_EPOCH

const summaryOf = ({ peerEpoch, zxid }: Vote): Summary => ({ currentEpoch: peerEpoch, lastZxid: zxid })

/** Orders votes by epoch, then zxid, then server id. The greater vote wins (ELEC-3, ZOOKEEPER-1419). */
export const Ord: OrdOf<Vote> = getSemigroup<Vote>().concat(
  pipe(Summaries.Ord, contramap(summaryOf)),
  pipe(
    Numbers.Ord,
    contramap(({ leader }: Vote) => leader),
  ),
)

/** Formats a vote, such as `the vote for 3 (epoch 2, last 1:7)`. */
export const Show: ShowOf<Vote> = {
  show: (vote) =>
    isAbstention(vote)
      ? `the abstention of ${vote.leader}`
      : `the vote for ${vote.leader} (${Summaries.Show.show(summaryOf(vote))})`,
}
