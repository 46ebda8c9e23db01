/** Starts and ends the faults of the network and the machines. These commands take no time. */
import { limits } from '../../../src/configuration/limits.js'
import { impair } from '../../world/network/links.js'
import type { Ensemble } from './ensemble.js'
import type { EventLoop } from '../system/event-loop.js'
import type { Machine } from '../system/machine.js'
import { LOOKUP_MS } from '../system/network.js'
import { type HostCommand, MAX_WRITE_BYTES } from '../schedule/schedule.js'
import type { Server } from './server.js'

type NetworkKind = 'cut' | 'isolate' | 'partition' | 'slowLink' | 'heal' | 'slowDns' | 'failDns' | 'reset'
type LinkKind = 'relocate' | 'narrowLinks' | 'firewall'
type MachineKind = 'pause' | 'pauseUntilTimer' | 'pauseInTurn' | 'slowDisk' | 'failDisk' | 'failFile' | 'repair'
type MachineCommand = Extract<HostCommand, { readonly kind: MachineKind }>

/** A pause that ends just after a timer keeps the order of all timers that have expired. */
const AFTER_TIMER_MS = 0.001

/** Returns the bytes per second that docs/operate.md requires of a link. */
export const leastBandwidth = ({ shortestSyncLimitMs }: Ensemble): number =>
  (MAX_WRITE_BYTES + limits.unpacedBytes) / (shortestSyncLimitMs / 6000)

/** Executes a command on the network or on a machine. */
export const inject = (
  ensemble: Ensemble,
  command: Extract<HostCommand, { readonly kind: NetworkKind | LinkKind }> | MachineCommand,
): void => {
  const { links, loop, network, servers } = ensemble
  const ids = servers.map(({ id }) => id)
  switch (command.kind) {
    case 'cut':
    case 'isolate':
    case 'partition':
    case 'slowLink':
      return impair(links, ids, command)
    case 'heal':
      restoreNetwork(ensemble)
      return links.heal()
    case 'relocate':
      for (const link of ensemble.linksOf(command.server)) {
        link.distanceMs = command.ms
        link.bytesPerSecond = command.bytesPerSecond ?? Infinity
      }
      return
    case 'narrowLinks':
      for (const link of ensemble.linksOf(command.server))
        link.narrowBytesPerSecond = command.bytesPerSecond ?? leastBandwidth(ensemble)
      return
    case 'firewall':
      for (const link of ensemble.linksOf()) link.idleLimitMs = command.idleMs
      return
    case 'slowDns':
      network.dns.delayMs = command.ms
      return
    case 'failDns':
      network.dns.isFailing = true
      return
    case 'reset':
      return resetConnections(ensemble.select([command.first, command.second]))
    default:
      for (const { machine } of ensemble.select([command.server])) impairMachine(machine, command, loop)
  }
}

/** Restores DNS, and the bandwidth of all links. */
export const restoreNetwork = (ensemble: Ensemble): void => {
  const { dns } = ensemble.network
  dns.isFailing = false
  dns.delayMs = LOOKUP_MS
  for (const link of ensemble.linksOf()) link.narrowBytesPerSecond = Infinity
}

/** Makes both ends of every connection between two servers fail. */
const resetConnections = (pair: readonly Server[]): void => {
  const nodes = pair.map(({ machine }) => machine.node)
  for (const socket of nodes.flatMap(({ sockets }) => [...sockets]))
    if (nodes.some((node) => node === socket.peer?.node)) socket.abort()
}

/** Starts or ends a fault of a machine. A pause ends only by itself. */
const impairMachine = (machine: Machine, command: MachineCommand, loop: EventLoop): void => {
  switch (command.kind) {
    case 'pause':
    case 'pauseUntilTimer': {
      const { process } = machine
      if (process === undefined) return
      const endMs = loop.nowMs + command.ms
      const expiries = command.kind === 'pause' ? [] : loop.expiriesOf(process)
      const nextMs = Math.min(...expiries.filter((atMs) => atMs >= endMs && atMs < endMs + command.ms))
      return machine.pause(nextMs < Infinity ? nextMs + AFTER_TIMER_MS : endMs)
    }
    case 'pauseInTurn':
      machine.pauseAfterStepMs = command.ms
      return
    case 'slowDisk':
      machine.diskSlowdown = command.factor
      return
    case 'failDisk':
      machine.diskError = command.error
      machine.failingPart = ''
      return
    case 'failFile':
      machine.diskError = 'ENOSPC'
      machine.failingPart = command.part
      return
    case 'repair':
      machine.pauseAfterStepMs = undefined
      machine.diskSlowdown = 1
      machine.diskError = undefined
  }
}
