/**
 * Filters out duplicate election notifications.
 * A server repeats its last notification on every new connection and may send queued notifications minutes late. These
 * duplicates do not reflect its current state.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { Notification } from '../../src/core/message.js'
import * as Zxids from '../../src/core/zxid.js'

/**
 * The maximum number of notifications stored per server. At this limit, they are all discarded. Normal elections need
 * far fewer.
 */
const MAX_NOTIFICATIONS = 10_000

export class DuplicateFilter {
  private readonly seen = new Map<ServerId, Set<string>>()

  /** Records the notification and returns true if the server has not sent it before. */
  isNew(from: ServerId, { state, vote, round }: Notification): boolean {
    const keys = this.seen.getOrInsertComputed(from, () => new Set())
    const key = `${state} ${vote.leader} ${Zxids.show(vote.zxid)} ${vote.peerEpoch} ${round}`
    if (keys.has(key)) return false
    if (keys.size >= MAX_NOTIFICATIONS) keys.clear()
    keys.add(key)
    return true
  }
}
