/**
 * Tells the checkers since when a process, a disk or a link has worked as usual. The machines and the network record
 * each delay that they cause, so a random stall counts as a brief fault, and deadlines can be short.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { Health } from '../checks/budgets/health.js'
import type { Ensemble } from './ensemble.js'
import { zooCfgOf } from './installation.js'
import type { Server } from './server.js'

/** Each function returns the time from which its component is healthy. During a fault, that time is in the future. */
export const healthOf = ({ links, servers }: Ensemble): Health => {
  const serverOf = (id: ServerId): Server | undefined => servers[id - 1]
  const isCut = (from: ServerId, to: ServerId): boolean =>
    links.isCut(from, to, 'quorum') || links.isCut(from, to, 'election')
  return {
    process: (id) => {
      const server = serverOf(id)
      return server?.isStopping === false ? (server.machine.process?.pausedUntilMs ?? Infinity) : Infinity
    },
    disk: (id) => {
      const machine = serverOf(id)?.machine
      return machine?.diskSlowdown === 1 && machine.diskError === undefined ? machine.diskSlowUntilMs : Infinity
    },
    link: (first, second) => {
      const [one, other] = [serverOf(first), serverOf(second)]
      if (one === undefined || other === undefined || isCut(first, second) || isCut(second, first)) return Infinity
      return one.machine.node.lateUntilMs.get(other.machine.node) ?? 0
    },
  }
}

/** Like `healthOf`, but adds the effects that outlast their faults. */
export const lastingHealthOf = (ensemble: Ensemble): Health => {
  const { network, schedule } = ensemble
  const { process, disk, link } = healthOf(ensemble)
  const tickMs = Number(zooCfgOf(schedule)['tickTime'])
  return {
    disk,
    // After a pause, a server gives its peers one more tick (LIVE-3).
    process: (id) => (process(id) === 0 ? 0 : process(id) + tickMs),
    // Slow lookups take turns, so a server may wait for those of other names.
    link: (one, other) => Math.max(network.dnsHealthySinceMs, link(one, other)),
  }
}
