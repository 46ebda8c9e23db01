/**
 * Treats the work in progress like a brief fault, so that deadlines count only the time in which nothing moves.
 *
 * The time that a server needs depends on its limits, on the size of the data and on the queue of its disk. A deadline
 * that allowed for all of them would exceed a heartbeat, and the next heartbeat hides a lost flush or wake-up.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Health } from '../../checks/budgets/health.js'
import type { Step } from '../../world/world-hooks.js'
import type { Ensemble } from '../ensemble.js'
import { lastingHealthOf } from '../health.js'
import { PORTS } from '../installation.js'

export interface Idleness {
  /** A disk is healthy once its server has no work left. A link needs that at both ends, because of back-pressure. */
  readonly health: Health
  /** Call for each step, before any deadline is checked. */
  readonly record: (step: Step) => void
}

/** A link is busy whenever it has moved this many bytes. Heartbeats alone need seconds for that. */
const BUSY_BYTES = 1024

export const makeIdleness = (ensemble: Ensemble): Idleness => {
  const measured = lastingHealthOf(ensemble)
  const transferredAtMs = makeTransferClock(ensemble)
  const workedAtMs = new Map<ServerId, number>()
  const disk = (id: ServerId): number =>
    Math.max(measured.disk(id), ensemble.servers[id - 1]?.machine.diskBusyUntilMs ?? 0, workedAtMs.get(id) ?? 0)
  return {
    health: {
      process: measured.process,
      clients: (id) => ensemble.servers[id - 1]?.machine.slowReadUntilMs ?? 0,
      disk,
      link: (one, other) => Math.max(measured.link(one, other), disk(one), disk(other), transferredAtMs(one, other)),
    },
    record: ({ id, event }) => {
      if (event.kind === 'Continued' || event.kind === 'ClientReady') workedAtMs.set(id, ensemble.loop.nowMs)
    },
  }
}

/** Returns a function that tells when the quorum connections between two servers were last seen to be busy. */
const makeTransferClock = ({ loop, servers }: Ensemble): ((one: ServerId, other: ServerId) => number) => {
  const marks = new Map<number, { readonly bytes: number; readonly atMs: number }>()
  return (one, other) => {
    const [from, to] = [servers[one - 1]?.machine.node, servers[other - 1]?.machine.node]
    let bytes = 0
    for (const { bytesRead, peer, port } of from?.sockets ?? [])
      if (port === PORTS.quorum && peer !== undefined && peer.node === to) bytes += bytesRead + peer.bytesRead
    const key = one * servers.length + other
    if (Math.abs(bytes - (marks.get(key)?.bytes ?? 0)) >= BUSY_BYTES) marks.set(key, { bytes, atMs: loop.nowMs })
    return marks.get(key)?.atMs ?? 0
  }
}
