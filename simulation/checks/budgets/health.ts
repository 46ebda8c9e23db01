/** Tracks when injected faults stop affecting each process, disk and link. It never looks at the state of a server. */
import type { ServerId } from '../../../src/core/configuration.js'
import { timerNames } from '../../../src/core/timer.js'
import type { Command } from '../../world/command.js'
import { cutsBetween, MAX_DELAY_MS } from '../../world/network/links.js'
import type { WorldView } from '../../world/world.js'

/** Four methods return the time from which a component is healthy. In a fault, it is in the future or infinite. */
export interface Health {
  /** A process is healthy if it handles events and timers on time. */
  readonly process: (server: ServerId) => number
  readonly disk: (server: ServerId) => number
  /** A link is healthy only if it works in both directions and on both ports. */
  readonly link: (first: ServerId, second: ServerId) => number
  /** Covers all processes, disks and links, but ignores whether a link is still partitioned. */
  readonly all: () => number
  /** Records a command before it runs. Returns whether it injects or repairs a fault. */
  readonly record: (command: Command) => boolean
}

/** The faults of one process, disk or link. */
interface Part {
  /** End of the latest temporary fault. */
  untilMs: number
  /** The slowdown or the clock rate until the next repair. It is 1 for a healthy component. */
  factor: number
}

interface Parts extends WorldView {
  readonly process: (server: ServerId) => Part
  readonly disk: (server: ServerId) => Part
  readonly link: (first: ServerId, second: ServerId) => Part
}

/** Returns a lookup function that creates a healthy record for each key on first use. */
const makeTable = (): ((key: number) => Part) => {
  const parts: Part[] = []
  return (key) => (parts[key] ??= { untilMs: -Infinity, factor: 1 })
}

export const makeHealth = (host: WorldView): Health => {
  const links = makeTable()
  const parts: Parts = {
    ...host,
    process: makeTable(),
    disk: makeTable(),
    // Both directions share one record, so the key is built from the sorted pair of ids.
    link: (first, second) => links(Math.min(first, second) * host.servers.length + Math.max(first, second)),
  }
  const healthySinceMs = ({ untilMs, factor }: Part): number => (factor === 1 ? untilMs : Infinity)
  return {
    process: (server) => healthySinceMs(parts.process(server)),
    disk: (server) => healthySinceMs(parts.disk(server)),
    link: (first, second) =>
      cutsBetween(host.network.links, first, second).includes(true)
        ? Infinity
        : healthySinceMs(parts.link(first, second)),
    all: () =>
      Math.max(
        ...host.servers
          .flatMap((id) => [parts.process(id), parts.disk(id), ...host.servers.map((other) => parts.link(id, other))])
          .map(healthySinceMs),
      ),
    record: (command) => {
      recordMachineFault(parts, command)
      recordLinkFault(parts, command)
      return !WORKLOAD.includes(command.kind)
    },
  }
}

/** The commands that neither inject nor repair a fault. */
const WORKLOAD: readonly Command['kind'][] = [
  'advance',
  'next',
  'request',
  'cache',
  'rawConnect',
  'rawSend',
  'move',
  'drop',
  'storm',
  'restart',
  'setTimeouts',
]

const extendFault = (part: Part, untilMs: number): void => {
  part.untilMs = Math.max(part.untilMs, untilMs)
}

/** Records how a command affects the health of a process or disk. Firing a timer early counts as a brief fault. */
const recordMachineFault = (parts: Parts, command: Command): void => {
  switch (command.kind) {
    case 'pause':
    case 'stallTimers':
      return extendFault(parts.process(command.server), parts.nowMs() + command.ms)
    case 'fire':
      return extendFault(parts.process(command.server), parts.nowMs())
    case 'drift':
      return setClockRate(parts, command.server, command.permille / 1000)
    case 'slowDisk':
      return setDiskFactor(parts, command.server, command.factor)
    case 'repair':
      setClockRate(parts, command.server, 1)
      return setDiskFactor(parts, command.server, 1)
    default:
  }
}

/** Records a new clock rate. Running timers keep the old rate, so a previous drift lasts until they have all fired. */
const setClockRate = ({ process, nodeOf, nowMs }: Parts, server: ServerId, rate: number): void => {
  const part = process(server)
  // Only the protocol's timers (`timerNames`) affect progress. Service timers, such as session expiry, do not.
  const timers = (nodeOf(server)?.timers.running() ?? []).filter(({ timer }) =>
    timerNames.some((name) => name === timer),
  )
  if (part.factor !== 1) extendFault(part, Math.max(nowMs(), ...timers.map(({ atMs }) => atMs)))
  part.factor = rate
}

/** Records a new disk slowdown. A previous one lasts until the fsync in progress ends. */
const setDiskFactor = ({ disk, nodeOf, nowMs }: Parts, server: ServerId, factor: number): void => {
  const part = disk(server)
  if (part.factor !== 1) extendFault(part, nodeOf(server)?.queue.syncing?.atMs ?? nowMs())
  part.factor = factor
}

const recordLinkFault = (parts: Parts, command: Command): void => {
  const { link, servers } = parts
  /** Keeps a link unhealthy for one more round trip plus `ms`, because traffic in flight keeps its delay. */
  const extendByRoundTrip = (part: Part, ms = 0): void =>
    extendFault(part, Math.max(part.untilMs, parts.nowMs()) + 2 * MAX_DELAY_MS * part.factor + ms)
  switch (command.kind) {
    case 'slowLink': {
      const part = link(command.from, command.to)
      // Both directions share the record, so keep the worse slowdown.
      part.factor = Math.max(part.factor, command.factor)
      return
    }
    case 'delay':
      return extendByRoundTrip(link(command.from, command.to), command.ms)
    case 'reset':
    case 'halfOpen':
      return extendByRoundTrip(link(command.first, command.second))
    case 'heal':
      for (const first of servers)
        for (const second of servers.filter((id) => id >= first)) {
          const part = link(first, second)
          // A link that was slow or partitioned needs one more round trip to deliver its delayed traffic.
          if (part.factor !== 1 || cutsBetween(parts.network.links, first, second).includes(true))
            extendByRoundTrip(part)
          part.factor = 1
        }
      return
    default:
  }
}
