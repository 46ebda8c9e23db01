/** Dead-variable reduction for election notifications. */
import { usageOf } from '../system/budget-counters.js'
import { EMPTY } from '../system/channels.js'
import type { EnsembleModel } from '../system/ensemble.js'

/**
 * Removes notifications that can no longer have an effect from `ensemble.next`.
 *
 * Once the election bound is reached, a server that has decided never returns to LOOKING. Notifications cannot change
 * its state, and its responses matter only to servers that are still LOOKING.
 */
export const dropDeadNotifications = ({
  bounds,
  reductions,
  servers,
  enabledAt,
  layout,
  channels,
  next,
}: EnsembleModel): void => {
  if (!reductions.deadNotifications || usageOf(next[layout.budget] ?? 0, 'elections') !== bounds.elections) return
  const looking = servers.map((server) => enabledAt(next[server - 1] ?? 0).role === 'Looking')
  for (const server of servers) {
    if (looking[server - 1] === true) continue
    for (const from of servers) {
      if (from === server) continue
      const index = layout.toVoter(from, server)
      const channel = next[index] ?? EMPTY
      // `server` has decided. Keep only the notifications that it would answer, and only if the sender still needs
      // that.
      if (channel !== EMPTY) next[index] = looking[from - 1] === true ? channels.lookingOnly(channel) : EMPTY
    }
  }
}
