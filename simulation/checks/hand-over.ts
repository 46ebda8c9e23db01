/** Checks the final vote of a leader that shuts down (ELEC-14). failover.ts checks that it shortens the election. */
import type { ServerId } from '../../src/core/configuration.js'
import { committedZxid } from '../../src/core/history.js'
import type { Notification } from '../../src/core/message.js'
import * as Zxids from '../../src/core/zxid.js'
import { isSameValue } from '../world/equality.js'
import type { Checker } from '../world/options.js'
import { votersIn } from './members.js'

/** Checks that a resigned leader only repeats the vote of all other voters, which must have its last commit. */
export const checkFinalVote: Checker = (_options, report) => {
  /** The latest notifications that each leader has received since it resigned, by sender. */
  const heard = new Map<ServerId, Map<ServerId, Notification>>()
  return {
    resigned: ({ id, event, before: { peer }, effects }) => {
      if (event.kind === 'Stopping') heard.set(id, new Map())
      if (event.kind === 'Notified') heard.get(id)?.set(event.from, event.notification)
      const others = votersIn(peer.configuration.lastSeen).filter((voter) => voter !== id)
      for (const effect of effects) {
        if (effect.kind !== 'Notify') continue
        const { round, vote } = effect.notification
        const dissenter = others.find((voter) => {
          const theirs = heard.get(id)?.get(voter)
          return theirs?.state !== 'LOOKING' || theirs.round !== round || !isSameValue(theirs.vote, vote)
        })
        if (dissenter !== undefined)
          report('ELEC-14', `server ${id} has resigned, and sends a vote that server ${dissenter} has not cast`)
        else if (vote.leader === id || Zxids.isBefore(vote.zxid, committedZxid(peer.history)))
          report('ELEC-14', `server ${id} has resigned, and votes for itself or for a history without its last commit`)
      }
    },
  }
}
