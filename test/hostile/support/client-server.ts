// Runs one server in this process with real client sockets and no disk. Counters track the work per step and the buffer
// sizes, so tests do not need to measure time.
import { defaultLimits, defaultTiming } from '../../../src/core/config.js'
import { rules } from '../../../src/core/rules.js'
import * as Sequences from '../../../src/core/sequence.js'
import { ZERO } from '../../../src/core/zxid.js'
import { defaultServing } from '../../../src/server/config.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { ServerEvent } from '../../../src/server/event.js'
import { type ServerLimits, serverLimits } from '../../../src/server/limits.js'
import { sizeOf } from '../../../src/server/replies.js'
import { type Server, step } from '../../../src/server/server.js'
import * as Databases from '../../../src/service/database.js'
import type { Request } from '../../../src/service/request.js'
import { ClientPort } from '../../../src/transport/client-port.js'
import { plaintext } from '../../../src/transport/node/network.js'
import { Engine } from '../../../src/shell/engine.js'
import { Backlog } from '../../../src/host/runtime/backlog.js'
import { bufferLimitsOf } from '../../../src/host/runtime/memory.js'
import { StatisticsRecorder } from '../../../src/admin/client-statistics.js'
import { makeLoopTurn } from '../../../src/host/runtime/loop-turn.js'
import { intAt } from '../../../src/wire/jute.js'
import { encodeTransaction } from '../../../src/wire/transaction.js'
import { listenOnLoopback, Mailbox, recordingLog } from '../../transport/support.js'
import { withoutSecrets } from '../../../src/service/settings.js'
import { tagged } from '../../support/messages.js'
import { RawConnection } from '../../support/raw.js'
import { hostLimits } from '../../support/limits.js'

export interface Counters {
  /** The highest number of responses in one step. `maxBytes` is the highest number of response bytes in one step. */
  maxResponses: number
  maxBytes: number
  /** The peak buffered output across all clients, in bytes. */
  maxOutput: number
  maxInput: number
}

export interface ClientServer {
  readonly port: number
  readonly counters: Counters
  readonly warnings: Mailbox<string>
  readonly server: () => Server
  readonly stop: () => void
}

/** Starts a single-server ensemble whose disk writes complete in the next event loop iteration. */
export const startClientServer = async (limits: Partial<ServerLimits> = {}): Promise<ClientServer> => {
  const counters: Counters = { maxResponses: 0, maxBytes: 0, maxOutput: 0, maxInput: 0 }
  const serving = new Mailbox<string>()
  const log = recordingLog()
  const warnings = log.lines
  const turn = makeLoopTurn(hostLimits)
  let responses = 0
  let bytes = 0

  const count = (effect: Extract<ServerEffect, { readonly kind: 'ClientSend' }>): void => {
    responses += 1
    bytes += sizeOf(effect.message)
    counters.maxResponses = Math.max(counters.maxResponses, responses)
    counters.maxBytes = Math.max(counters.maxBytes, bytes)
  }

  const perform = (effect: ServerEffect): void => {
    switch (effect.kind) {
      case 'ClientSend':
        count(effect)
        clients.connections.get(effect.connection)?.send(effect.message)
        counters.maxOutput = Math.max(counters.maxOutput, clients.buffered().outputBytes)
        counters.maxInput = Math.max(counters.maxInput, clients.buffered().inputBytes)
        return
      case 'ClientClose':
        return clients.close(effect.connection, effect.reason)
      case 'ClientPause':
        return clients.connections.get(effect.connection)?.pause()
      case 'ClientResume':
        return clients.connections.get(effect.connection)?.resume()
      case 'ClientContinue':
        return clients.connections.get(effect.connection)?.continue()
      case 'Continue':
        return turn.later(() => engine.dispatch({ kind: 'Continued' }))
      case 'Persist':
        setImmediate(() => dispatch({ kind: 'Persisted', token: effect.token }))
        return
      case 'ServiceChanged':
        if (effect.service.kind === 'Leader') serving.put('serving')
        return
      case 'Log':
        if (effect.line[0] === 'warn') warnings.put(tagged(effect.line[1], effect.line[2]))
        return
      default:
    }
  }

  const engine = new Engine(
    {
      core: {
        self: 1,
        ensemble: {
          version: ZERO,
          members: [{ id: 1, role: 'participant', host: '127.0.0.1', quorumPort: 1, electionPort: 2 }],
          quorums: { kind: 'Majority', voters: [1] },
        },
        reconfiguration: 'Disabled',
        timing: defaultTiming,
        limits: defaultLimits,
        rules,
      },
      tickTimeMs: 2000,
      minSessionTimeoutMs: 4000,
      maxSessionTimeoutMs: 40_000,
      globalOutstandingLimit: 1000,
      snapCount: 100_000,
      sessionIdStartMs: 1n,
      service: withoutSecrets,
      ...defaultServing,
      skipAcl: false,
      maximumTransactionBytes: 1 << 21,
      ephemeralLimitBytes: 1 << 20,
      configurationText: '',
      encodeTransaction,
      limits: { ...serverLimits, ...limits },
    },
    turn.now,
    { step, perform },
  )
  const dispatch = (event: ServerEvent): void => {
    responses = 0
    bytes = 0
    engine.dispatch(event)
  }
  const clients = new ClientPort({
    limits: hostLimits,
    backlog: new Backlog(Infinity),
    buffers: bufferLimitsOf(hostLimits, 0),
    maxFrameBytes: 1_048_575,
    maxConnectionsPerHost: 0,
    maxConnections: Infinity,
    dispatch,
    respondToWord: (word) => word,
    turn,
    statistics: new StatisticsRecorder(0),
    log,
  })
  const durable = { acceptedEpoch: 0, currentEpoch: 0, base: ZERO, entries: Sequences.empty<never>() }
  dispatch({ kind: 'Started', durable, database: Databases.empty, applied: 0 })
  await serving.next()
  const listener = await listenOnLoopback((socket) => clients.accept(socket, plaintext))
  const stop = (): void => {
    engine.stop()
    listener.close()
    clients.stop()
  }
  return { port: listener.port, counters, warnings, server: engine.server, stop }
}

/** A session that keeps only the error code of each response, so that it can receive gigabytes. */
export class CountingClient extends RawConnection {
  readonly codes: number[] = []

  /** Connects and establishes a session. */
  static async start(port: number): Promise<CountingClient> {
    const client = await CountingClient.open(port)
    await client.handshake({ timeoutMs: 30_000 })
    client.onFrames = (frames) => frames.forEach((frame) => client.codes.push(intAt(frame, ERROR_OFFSET)))
    return client
  }

  /** Sends the requests with consecutive xids, even if the protocol reserves another xid for them. */
  override send(requests: readonly Request[], firstXid = 1): void {
    this.write(requests.map((request, index) => ({ xid: firstXid + index, request })))
  }

  /** Waits until the given total number of responses has arrived or the connection closes. */
  waitForFrames(count: number): Promise<void> {
    return this.until(() => this.codes.length >= count)
  }
}

/** The error code follows the xid and the zxid. */
const ERROR_OFFSET = 12
