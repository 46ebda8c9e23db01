/** The production client on a machine of its own, which reaches every server. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { protocolConfig } from '../../../src/client/api/options.js'
import type { ClientOperation, Notice } from '../../../src/client/protocol.js'
import type { Configuration } from '../../../src/core/configuration.js'
import { OPEN } from '../../../src/service/acl.js'
import { configurationFrom } from '../../../src/membership/configuration-text.js'
import { NO_SESSION } from '../../../src/server/clients/connections.js'
import type { ConnectRequest, CreateOperation } from '../../../src/service/request.js'
import type { Reply } from '../../../src/service/response.js'
import type { SessionId } from '../../../src/service/session.js'
import { ClientSession } from '../../../src/client/shell/session.js'
import type { Network } from '../../../src/host/host.js'
import { decodeConnectRequest, encodeConnectRequest } from '../../../src/wire/client.js'
import type { ClientLog } from '../../world/clients/client-log.js'
import { PORTS } from '../ensemble/installation.js'
import type { Server } from '../ensemble/server.js'
import { bytesOf, LENGTH_BYTES } from './frames.js'

export interface ClientOptions {
  /** The servers, in the order in which the client tries them. */
  readonly servers: readonly Server[]
  readonly sessionTimeoutMs: number
  readonly connectTimeoutMs?: number
  readonly reconnectDelayMs?: number
  /** Records the client's history. */
  readonly log?: Pick<ClientLog, 'sending' | 'onNotice'>
}

type Receive = (reply: Reply | undefined) => void

export const RECONNECT_DELAY_MS = 200

/** One session. It reconnects until it expires or is closed, and restarts its xids on each connection. */
export class Client {
  state: 'connecting' | 'connected' | 'ended' = 'connecting'
  sessionId: SessionId = 0n
  /** The session timeout that the latest connection has got. */
  timeoutMs = 0
  /** Called at each watch event and each change of state. */
  onChange: () => void = () => undefined
  private readonly session: ClientSession<Receive>

  constructor(network: Network, options: ClientOptions) {
    const { servers, sessionTimeoutMs, reconnectDelayMs = RECONNECT_DELAY_MS, log } = options
    // A history needs xids that are unique within the session.
    let requests = 0
    this.session = new ClientSession<Receive>({
      network,
      servers: servers.map(({ machine }) => ({ host: machine.node.ip, port: PORTS.client })),
      config: {
        ...protocolConfig(servers.length, sessionTimeoutMs, options.connectTimeoutMs),
        reconnectDelayMs,
        restartsXids: true,
        // Each watch needs its own request, so that a fault can come between two of them.
        setWatchesBytes: 1,
      },
      onSend: (_, request) => log?.sending((requests += 1), request),
      onNotice: (notice) => {
        log?.onNotice(notice)
        this.handle(notice)
      },
    })
  }

  /** Resolves to the reply, or to undefined if the connection or the session ends first. */
  request(operation: ClientOperation): Promise<Reply | undefined> {
    return new Promise((resolve) => this.session.submit(operation, resolve))
  }

  dropConnection(): void {
    this.session.dropConnection()
  }

  /** Closes the session if the client is connected, and otherwise lets it expire. */
  close(): void {
    if (this.state !== 'connected') return this.session.abandon()
    void this.request({ op: 'closeSession' }).then(() => this.session.abandon())
  }

  /** Gives up at once. A server that responds only to pings would keep `close` waiting. */
  abandon(): void {
    this.session.abandon()
  }

  private handle(notice: Notice<Receive>): void {
    switch (notice.kind) {
      case 'Completed':
        return notice.token(notice.outcome.kind === 'Answered' ? notice.outcome.reply : undefined)
      case 'ProtocolViolated':
        throw new Error(`a server violated the client protocol: ${notice.reason}`)
      case 'SessionConnected':
        this.state = 'connected'
        this.sessionId = notice.sessionId
        this.timeoutMs = notice.timeoutMs
        break
      case 'ConnectionLost':
        this.state = 'connecting'
        break
      case 'SessionEnded':
        this.state = 'ended'
        break
      case 'WatchFired':
      case 'WatchesRestored':
        break
    }
    this.onChange()
  }
}

/** Returns a network that replaces each handshake. Undefined closes its connection instead. */
const onHandshakes = (network: Network, replace: (request: ConnectRequest) => ConnectRequest | undefined): Network => ({
  ...network,
  dial: (...target) => {
    const socket = network.dial(...target)
    const write = socket.write.bind(socket)
    socket.write = (frame: Uint8Array) => {
      socket.write = write
      const request = decodeConnectRequest(frame.subarray(LENGTH_BYTES))
      if (isLeft(request)) throw new Error('the first frame of a client is no handshake')
      const replaced = replace(request.right)
      if (replaced !== undefined) return write(bytesOf(encodeConnectRequest, replaced))
      socket.destroy()
      return true
    }
    return socket
  },
})

/**
 * Returns a network on which each handshake asks for the next timeout. The production client always resumes a session
 * with the timeout that it has, but a program that passes a session id to another library need not.
 */
export const askingFor = (network: Network, nextTimeoutMs: () => number): Network =>
  onHandshakes(network, (request) => ({ ...request, timeoutMs: nextTimeoutMs() }))

/** Returns a network on which clients can always resume a session, but can open one only while `mayOpen` holds. */
export const openingSessionsIf = (network: Network, mayOpen: () => boolean): Network =>
  onHandshakes(network, (request) => (request.sessionId !== NO_SESSION || mayOpen() ? request : undefined))

/** The flag of a node that ends with its session. */
export const EPHEMERAL = 1

/** Returns a request that creates a node which every client may change. */
export const create = (path: string, data = new Uint8Array(0), flags = 0): CreateOperation => ({
  op: 'create',
  path,
  data,
  acl: OPEN,
  flags,
})

/** Sends a four-letter word to a client port. Resolves to the text that has arrived in time, or to none after an error. */
export const ask = (network: Network, host: string, word: string, limitMs: number): Promise<string> =>
  new Promise((resolve) => {
    const socket = network.dial({ host, port: PORTS.client })
    const timer = setTimeout(() => socket.destroy(), limitMs)
    let text = ''
    socket.on('data', (chunk) => (text += String(chunk))).on('error', () => (text = ''))
    socket.on('close', () => {
      clearTimeout(timer)
      resolve(text)
    })
    socket.write(word)
  })

const CONF_LIMIT_MS = 5000

/** Resolves to the configuration that a server uses, or to undefined if it does not respond to `conf` with one. */
export const askConfiguration = async (network: Network, { machine }: Server): Promise<Configuration | undefined> => {
  const text = await ask(network, machine.node.ip, 'conf', CONF_LIMIT_MS)
  return configurationFrom(/^membership: \n(.*version=\w+)/ms.exec(text)?.[1] ?? '')
}
