/** Records simulated runs as packet captures, using the real wire format. */
import { drawCommands } from '../../../model/schedules/workloads/workloads.js'
import type { Program } from '../../../model/simulator/machines/node.js'
import type { Observe } from '../../../model/simulator/observer.js'
import type { WorldOptions } from '../../../model/simulator/options.js'
import { ensembleOf, memberOf } from '../../../model/simulator/options.js'
import { runSchedule } from '../../../model/simulator/schedule.js'
import type { CaptureSource } from '../../../oracle/capture/captures.js'
import { captureHeader, ConnectionWriter } from '../../../oracle/capture/file/writer.js'
import type { Endpoint } from '../../../oracle/capture/network/segment.js'
import type { Side } from '../../../oracle/capture/tcp/connection.js'
import type { Variation } from '../../../proofs/museum/bug.js'
import { worldOf } from '../../../proofs/museum/variation-world.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Notification, QuorumMessage } from '../../../src/core/message.js'
import * as server from '../../../src/server/server.js'
import type { Packet } from '../../../src/server/packet.js'
import { renderConfigurationText } from '../../../src/service/configuration/text.js'
import * as Databases from '../../../src/service/database.js'
import { itemsOf } from '../../../src/service/snapshot.js'
import type { Transaction } from '../../../src/service/transaction.js'
import { encodeHandshake, encodeNotification } from '../../../src/wire/election.js'
import { encodePacket, encodeSnapshotStream } from '../../../src/wire/quorum.js'
import { Writer } from '../../../src/wire/jute.js'
import { isTraceable } from '../protocol/runs.js'

const FIRST_OWN_PORT = 40_000

/** Returns an endpoint whose address ends in the server id. */
const endpoint = (id: ServerId, port: number): Endpoint => ({ host: `10.0.0.${id}`, port })

export interface CaptureRecording {
  readonly program: Program
  readonly observe: Observe<unknown>
  /** The records of the pcap file. */
  readonly records: Uint8Array[]
}

/** Wraps `program` to capture its traffic. `text` is the initial configuration. */
const record = (program: Program, text: string): CaptureRecording => {
  const records = [captureHeader()]
  const streams = new Map<string, ConnectionWriter>()
  /** The open quorum connection of each learner. */
  const following = new Map<ServerId, ConnectionWriter>()
  let timeMs = 1_000_000_000_000

  const open = (key: string, dialler: ServerId, listener: Endpoint): ConnectionWriter => {
    const connection = new ConnectionWriter(endpoint(dialler, FIRST_OWN_PORT + streams.size + records.length), listener)
    streams.set(key, connection)
    records.push(connection.open(timeMs))
    return connection
  }
  const transmit = (connection: ConnectionWriter | undefined, from: Side, bytes: Uint8Array): void => {
    timeMs += 0.01
    if (connection !== undefined) records.push(...connection.send(from, bytes, timeMs))
  }
  const close = (learner: ServerId): void => {
    const connection = following.get(learner)
    if (connection !== undefined) records.push(connection.close('dialler', timeMs))
    following.delete(learner)
  }
  const notify = (from: ServerId, to: ServerId, notification: Notification): void => {
    if (notification.state === 'LOOKING') close(from)
    const [first, second] = from < to ? [from, to] : [to, from]
    const key = `election ${first} ${second}`
    let link = streams.get(key)
    if (link === undefined) {
      link = open(key, second, endpoint(first, memberOf(first, 'participant').electionPort))
      const { host, electionPort } = memberOf(second, 'participant')
      transmit(link, 'dialler', encodeHandshake({ id: second, addresses: [`${host}:${electionPort}`] }))
    }
    transmit(link, from === second ? 'dialler' : 'listener', encodeNotification(notification, text))
  }
  const send = (from: ServerId, to: ServerId, message: QuorumMessage<unknown>): void => {
    const isFromLearner = ['FOLLOWERINFO', 'ACKEPOCH', 'ACK'].includes(message.type)
    const [learner, leader] = isFromLearner ? [from, to] : [to, from]
    const key = `quorum ${learner} ${leader}`
    if (message.type === 'FOLLOWERINFO') {
      close(learner)
      following.set(learner, open(key, learner, endpoint(leader, memberOf(leader, 'participant').quorumPort)))
    }
    // The leader writes to the previous connection until it sends LEADERINFO on the new one.
    const latest = streams.get(key)
    if (message.type === 'LEADERINFO' && latest !== undefined) streams.set(`answered ${key}`, latest)
    const connection = isFromLearner ? latest : streams.get(`answered ${key}`)
    transmit(
      connection,
      isFromLearner ? 'dialler' : 'listener',
      bytesOf(message as QuorumMessage<Transaction>, from, text),
    )
  }
  return {
    records,
    program: {
      initial: program.initial,
      step: (config, before, event, now) => {
        const step = program.step(config, before, event, now)
        for (const effect of step.effects)
          if (effect.kind === 'Notify') notify(before.peer.self, effect.to, effect.notification)
        return step
      },
    },
    observe: () => ({
      started: () => undefined,
      stepped: () => undefined,
      sent: send,
      written: () => undefined,
      synced: () => undefined,
      crashed: close,
    }),
  }
}

const bytesOf = (message: QuorumMessage<Transaction>, self: ServerId, configurationText: string): Uint8Array => {
  const writer = new Writer(256)
  const packet: Packet =
    message.type === 'SNAP'
      ? { ...message, snapshot: Databases.empty }
      : message.type === 'PING'
        ? { ...message, touched: undefined }
        : message
  encodePacket(writer, packet, { self, configurationText })
  if (message.type === 'SNAP') for (const chunk of encodeSnapshotStream(itemsOf(Databases.empty))) writer.raw(chunk)
  return writer.written()
}

/** Captures one run. The simulator's checks are disabled, so the run continues after a violation. */
export const captureRun = (variation: Variation, seed: number): CaptureSource & { readonly records: Uint8Array[] } => {
  const options: WorldOptions = { ...worldOf(variation, seed), codecs: true }
  const text = renderConfigurationText(ensembleOf(options))
  const { observe, program, records } = record(variation.program ?? server, text)
  const commands = drawCommands(options, variation.schedule)
  runSchedule({ ...options, observe, isUnchecked: true }, commands.filter(isTraceable), program)
  return { name: `seed ${seed}`, records, chunks: () => records }
}
