/** Checks that a leader which receives SIGTERM leaves at once, and casts the final vote for its successor (ELEC-14). */
import type { Activity } from '../../checks/budgets/activity.js'
import type { Context } from '../../checks/budgets/context.js'
import { votersIn } from '../../checks/budgets/context.js'
import { isSameValue } from '../../world/equality.js'
import type { Ensemble } from '../ensemble.js'
import { lastingHealthOf } from '../health.js'
import { PORTS } from '../installation.js'
import type { HostHooks } from '../observe.js'

/** Returns the checker for one run. */
export const checkHandOver = (ensemble: Ensemble, shared: Context): HostHooks => {
  const context: Context = { ...shared, health: lastingHealthOf(ensemble) }
  const { activities, budgets, nowMs, report } = context
  /** The latest leader that has stopped, and the time since which it has had no outstanding proposal. */
  let stopping: { readonly leader: Activity; readonly atMs: number } | undefined
  return {
    beforeEffects: ({ id }) => {
      for (const leader of activities.values()) {
        const server = ensemble.servers[leader.id - 1]
        if (server?.isEnabled !== false || leader.server.service.kind !== 'Leader') continue
        const isPaused = (server.machine.process?.pausedUntilMs ?? Infinity) >= nowMs() - budgets.joinMs
        if (isPaused || leader.server.leadership?.outstanding.length !== 0) stopping = undefined
        else if (stopping?.leader !== leader) stopping = { leader, atMs: nowMs() }
        else if (nowMs() - stopping.atMs > budgets.joinMs && server.machine.node.listeners.has(PORTS.quorum))
          report('ELEC-14', `server ${leader.id} has finished its writes after SIGTERM, but keeps leading`)
      }
      const own = activities.get(id)
      if (own !== undefined && stopping !== undefined && lacksFinalVote(context, own, stopping.leader, stopping.atMs))
        report('ELEC-14', `server ${stopping.leader.id} has stopped without the final vote for its successor`)
    },
  }
}

/**
 * Returns whether a voter waits only for the vote of the leader that stopped at `stoppedAtMs`, although that leader has
 * had time to send it. With reconfiguration, the vote would not end the wait (ELEC-5).
 */
const lacksFinalVote = (
  { activities, budgets, health, nowMs, options }: Context,
  { server: { peer } }: Activity,
  { id: leader, server: stopped }: Activity,
  stoppedAtMs: number,
): boolean => {
  const { configuration, incomplete, role, round, self } = peer
  if (options.reconfiguration === true || role.kind !== 'Looking' || incomplete !== undefined) return false
  if (role.proposal.leader === leader || role.received.has(leader) || !role.finalizing) return false
  const voters = votersIn(configuration.committed)
  // The leader waits for the voters in its own zoo.cfg, which differs while the operator changes them.
  if (!isSameValue(voters, votersIn(stopped.peer.configuration.committed))) return false
  const others = voters.filter((id) => id !== leader)
  if (!others.includes(self)) return false
  return others.every((id) => {
    const voter = activities.get(id)
    const votedAtMs = voter?.votedAtMs[0] ?? Infinity
    const hasAgreed = isSameValue(role.received.get(id), { vote: role.proposal, round, state: 'LOOKING' })
    const isInTime = votedAtMs + budgets.joinMs < Math.min(nowMs(), stoppedAtMs + budgets.timing.finalizeWaitMs)
    const healthySinceMs = Math.max(health.process(id), health.link(id, leader))
    return hasAgreed && isInTime && votedAtMs >= stoppedAtMs && healthySinceMs < stoppedAtMs - budgets.joinMs
  })
}
