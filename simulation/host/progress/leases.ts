/**
 * Checks that a merely busy ensemble keeps its leases and its learners (SESS-7.8). The other checks of progress count a
 * queue on a link as a fault. This check counts only a lost or slow packet, a pause, a slow disk, a power cut and a
 * changed connection.
 */
import type { Context } from '../../checks/budgets/context.js'
import type { Ensemble } from '../ensemble.js'
import { healthOf } from '../health.js'
import { PORTS } from '../installation.js'
import type { HostHooks, HostStep } from '../observe.js'

/** Returns the checker for one run. */
export const checkLeases = (ensemble: Ensemble, { budgets, nowMs, report }: Context): HostHooks => {
  const health = healthOf(ensemble)
  let disturbedAtMs = 0

  const lastFaultMs = (): number =>
    Math.max(
      disturbedAtMs,
      ensemble.network.impairedUntilMs.get(PORTS.quorum) ?? 0,
      ...ensemble.servers.map(({ machine }) => machine.silencedAtMs),
      ...ensemble.servers.filter(({ isRunning }) => isRunning).map(({ id }) => health.process(id)),
    )

  return {
    beforeEffects: (step) => {
      const { after, before, effects, event, id } = step
      const isDropping = effects.some(({ kind }) => kind === 'Disconnect')
      const isTimeout = isDropping && event.kind === 'TimerFired' && event.timer === 'liveness'
      const delayMs = isTimeout ? Math.max(budgets.dropMs, budgets.lagMs) : 2 * budgets.syncMs
      if ((isTimeout || hasLostLease(step)) && nowMs() > lastFaultMs() + delayMs)
        report(
          'SESS-7',
          `server ${id} loses ${isTimeout ? 'a peer' : 'its lease'}, although its links are at most busy`,
        )
      const isChange = event.kind === 'Connected' || event.kind === 'Disconnected' || after.service !== before.service
      const isDiskSlow = health.disk(id) > nowMs() + budgets.heartbeatMs
      if (isChange || isDropping || isDiskSlow) disturbedAtMs = nowMs()
    },
  }
}

const hasLostLease = ({ before, after }: HostStep): boolean =>
  after.service === before.service && before.leaseEndedAtMs === undefined && after.leaseEndedAtMs !== undefined
