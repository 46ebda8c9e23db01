/** Compares the sockets, files and buffers that idle servers account for with those of their machines, and counts their timers. */
import type { Network } from '../../../src/host/host.js'
import { pick } from '../../world/random.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { PORTS } from '../ensemble/installation.js'
import type { Server } from '../ensemble/server.js'
import { flood } from '../clients/silent-connections.js'

/** The counts differ while a connection opens or closes, and while a snapshot is written. Only a leak lasts this long. */
const LIMIT_MS = 120_000

/** An idle server has only its periodic tasks and its attempts to reach peers, whatever it has been through. */
const MAX_TIMERS = { own: 10, perMember: 2 }

/** Waits until the counts of each server agree with its machine, and reports a server whose counts do not. */
export const checkCounters = async (
  ensemble: Ensemble,
  network: Network,
  servers: readonly Server[],
): Promise<void> => {
  // A port uses its counts only at its limits, so a flood lets contract/clients.ts check them.
  const peerPort = pick(ensemble.loop.random, [PORTS.quorum, PORTS.election])
  await Promise.all(
    servers.map((server, nth) => flood(ensemble, network, server, nth > 0 ? [PORTS.client] : [PORTS.client, peerPort])),
  )
  for (const server of servers) {
    if (!(await ensemble.loop.waitFor(() => findMismatch(server, servers) === undefined, LIMIT_MS)))
      ensemble.log.report('COUNTERS', `server ${server.id} ${findMismatch(server, servers)}`)
  }
}

const findMismatch = (server: Server, idle: readonly Server[]): string | undefined => {
  const { loop, process } = server.machine
  if (server.view === undefined || process === undefined) return 'does not run'
  const { clientQueues, connectionCount, disk, learnerConnections, state } = server.view()
  const sockets = [...server.machine.node.sockets].filter(({ peer }) => peer !== undefined)
  const compare = (name: keyof typeof PORTS, counted: number): string | undefined => {
    const open = sockets.filter(({ port }) => port === PORTS[name]).length
    return open === counted ? undefined : `counts ${counted} ${name} connections, but ${open} are open`
  }
  const learners = learnerConnections.filter((each) => idle.some(({ id }) => id === each.server))
  const buffers = {
    'the input of clients': clientQueues.inputBytes,
    'the output to clients': clientQueues.outputBytes,
    'the output to learners': learners.reduce((sum, { queuedBytes }) => sum + queuedBytes, 0),
    'its backlog': disk.backlogBytes,
  }
  const used = Object.entries(buffers).find(([, bytes]) => bytes !== 0)
  const unsynced = learners.find(({ synced }) => !synced)
  const timers = loop.expiriesOf(process).length
  const maxTimers = MAX_TIMERS.own + MAX_TIMERS.perMember * state.peer.configuration.committed.members.length
  const ended = sockets.find(({ hasEnded }) => hasEnded)
  return (
    (ended && `keeps a connection on port ${ended.port} that its peer has closed`) ??
    compare('client', connectionCount) ??
    compare('client', state.connections.size) ??
    compare('quorum', state.service.kind === 'Leader' ? learnerConnections.length : 1) ??
    (used && `counts ${used[1]} bytes for ${used[0]}`) ??
    (unsynced && `counts server ${unsynced.server} as not synchronized`) ??
    (timers > maxTimers ? `has ${timers} timers` : undefined) ??
    server.describeOpenFiles()
  )
}
