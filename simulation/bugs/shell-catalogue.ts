/** The injected faults of the shell, as patches of its `Host`. Unlike catalogue.ts, this file cannot run in a browser. */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { ServerConfig } from '../../src/server/config.js'
import type { Notified, Now } from '../../src/server/event.js'
import { databaseFold } from '../../src/service/snapshot.js'
import { Writer } from '../../src/wire/jute.js'
import { encodePacket, QuorumDecoder } from '../../src/wire/quorum.js'
import { afterTurn } from '../host/system/event-loop.js'
import { PORTS } from '../host/ensemble/installation.js'
import type { HostPatch } from '../host/ensemble/server.js'
import { TcpSocket } from '../host/system/tcp-socket.js'

/** Violates SESS-7.8: heartbeats wait behind all writes on a busy link. */
const omitsPacing: HostPatch = (host) => ({ ...host, limits: { ...host.limits, unpacedBytes: 2 ** 30 } })

/** Violates LIVE-1: votes stay on a connection that a firewall has forgotten. */
const keepsSilentLinks: HostPatch = (host) => ({ ...host, limits: { ...host.limits, voteResponseMs: Infinity } })

/** The client port never subtracts its first socket. Its counts still agree with each other. */
const miscountsSocket: HostPatch = (host) => {
  let isDone = false
  const onAccepted: typeof host.onAccepted = (socket) => {
    if (!isDone && socket instanceof TcpSocket && socket.port === PORTS.client) {
      socket.removeAllListeners('close')
      isDone = true
    }
    host.onAccepted?.(socket)
  }
  return { ...host, onAccepted }
}

/** Storage closes no file that it has opened for reading. */
const leaksFiles: HostPatch = (host) => {
  const open: typeof host.files.open = async (path, mode) => {
    const file = await host.files.open(path, mode)
    return mode === 'update' ? { ...file, close: () => Promise.resolve() } : file
  }
  return { ...host, files: { ...host.files, open } }
}

/** Encodes a learner's first packet again, as Apache ZooKeeper would send it. */
const withoutIds = (bytes: Uint8Array): Uint8Array => {
  const decoded = new QuorumDecoder({ sender: 'learner', maximumLength: bytes.length, fold: databaseFold }).feed(bytes)
  const first = isLeft(decoded) ? undefined : decoded.right[0]
  if (first?.learner === undefined) return bytes
  const writer = new Writer(bytes.length)
  encodePacket(writer, first.packet, { self: first.learner.id, configurationText: '' })
  return writer.written()
}

/** Changes each notification that a server receives, and lets its learner send no id. */
const overlooksIds =
  (change: (event: Notified, config: ServerConfig) => Notified): HostPatch =>
  (host) => ({
    ...host,
    wrapDriver: (driver) => {
      const step: typeof driver.step = (config, server, event, now) =>
        driver.step(config, server, event.kind === 'Notified' ? change(event, config) : event, now)
      return host.wrapDriver?.({ ...driver, step }) ?? { ...driver, step }
    },
    dial: (address, ready) => {
      const socket = host.dial(address, ready)
      // This lies below the check of the sender, so it stands for a leader that overlooks the ids.
      const write = socket._write.bind(socket)
      if (address.port === PORTS.quorum)
        socket._write = (first: Uint8Array, ...rest) => {
          socket._write = write
          write(withoutIds(first), ...rest)
        }
      return socket
    },
  })

/** Violates RECV-16.3 and RECV-16.5: at both ports, a server with another id, or none, passes for Apache ZooKeeper. */
const overlooksMissingId = overlooksIds((event, { ensembleId }) =>
  event.ensembleId === ensembleId ? event : { ...event, history: undefined, isOtherImplementation: true },
)

/** Violates RECV-16.10 and RECV-16.11. */
const overlooksHistoryId = overlooksIds((event) => ({ ...event, history: undefined }))

/** Violates SESS-7.2: after a pause within a turn, a report seems to have arrived when that turn began. */
const keepsTimeOfTurn: HostPatch = (host) => ({
  ...host,
  wrapDriver: (plain) => {
    const driver = host.wrapDriver?.(plain) ?? plain
    let timeOfTurn: Now | undefined
    const step: typeof driver.step = (config, server, event, now) => {
      if (timeOfTurn === undefined) afterTurn(() => (timeOfTurn = undefined))
      timeOfTurn ??= now
      return driver.step(config, server, event, timeOfTurn)
    }
    return { ...driver, step }
  },
})

export const shellFaults = {
  'clock stands still within a turn': keepsTimeOfTurn,
  'server without an id joins a restored ensemble': overlooksMissingId,
  'server ignores the id of a history': overlooksHistoryId,
  'heartbeats wait behind writes on a busy link': omitsPacing,
  'server never replaces a silent election link': keepsSilentLinks,
  'client port keeps counting a closed socket': miscountsSocket,
  'storage leaks the files that it reads': leaksFiles,
} as const
