/** Compares the sockets and files that idle servers account for with those that are open on their machines. */
import type { Network } from '../../../src/host/host.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { PORTS } from '../ensemble/installation.js'
import type { Server } from '../ensemble/server.js'
import { flood } from '../clients/silent-connections.js'

/** The counts differ while a connection opens or closes, and while a snapshot is written. Only a leak lasts this long. */
const LIMIT_MS = 120_000

/** Waits until the counts of each server agree with its machine, and reports a server whose counts do not. */
export const checkCounters = async (
  ensemble: Ensemble,
  network: Network,
  servers: readonly Server[],
): Promise<void> => {
  // The port shows its own counts only at its limits, where contract/clients.ts checks them.
  await Promise.all(servers.map((server) => flood(ensemble, network, server, [PORTS.client])))
  for (const server of servers) {
    if (!(await ensemble.loop.waitFor(() => findMismatch(server) === undefined, LIMIT_MS)))
      ensemble.log.report('COUNTERS', `server ${server.id} ${findMismatch(server)}`)
  }
}

const findMismatch = (server: Server): string | undefined => {
  if (server.view === undefined) return 'does not run'
  const { connectionCount, learnerConnections, state } = server.view()
  const sockets = [...server.machine.node.sockets].filter(({ peer }) => peer !== undefined)
  const compare = (name: keyof typeof PORTS, counted: number): string | undefined => {
    const open = sockets.filter(({ port }) => port === PORTS[name]).length
    return open === counted ? undefined : `counts ${counted} ${name} connections, but ${open} are open`
  }
  const ended = sockets.find(({ hasEnded }) => hasEnded)
  return (
    (ended && `keeps a connection on port ${ended.port} that its peer has closed`) ??
    compare('client', connectionCount) ??
    compare('client', state.connections.size) ??
    compare('quorum', state.service.kind === 'Leader' ? learnerConnections.length : 1) ??
    server.describeOpenFiles()
  )
}
