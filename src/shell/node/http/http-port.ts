/**
 * A small HTTP server for operators and monitoring. It serves one request per connection and limits the number, size
 * and duration of requests. Long responses are generated incrementally as the client reads them.
 */
import type { IncomingHttpHeaders, IncomingMessage, Server, ServerResponse } from 'node:http'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, right } from 'fp-ts/lib/Either.js'
import type { Address } from '../../../transport/address.js'
import type { ListenProblem } from '../../../transport/listener.js'
import { listen, plainIp } from '../../../transport/listener.js'
import { makePendingConnections } from '../../../transport/pending.js'
import type { Socket } from '../../../host/socket.js'
import { nodeNetwork } from '../../../transport/node/network.js'
import { provenSubject } from '../../../transport/node/tls/names.js'
import type { Transport } from '../../../host/transport.js'
import { limits } from '../../../configuration/limits.js'
import type { Log } from '../../../host/runtime/log.js'
import type { LoopTurn } from '../../../host/runtime/loop-turn.js'
import { isAllowedHost } from './guard.js'

// An import would evaluate every export, and `WebSocket` then loads a whole HTTP client into memory.
const { createServer } = process.getBuiltinModule('node:http')

export interface HttpRequest {
  readonly path: string
  readonly query: URLSearchParams
  readonly headers: IncomingHttpHeaders
  readonly remoteAddress: string
  /** The subject of the client's verified certificate. */
  readonly subject?: string | undefined
}

export interface HttpResponse {
  readonly status: number
  readonly type: string
  readonly headers?: Readonly<Record<string, string>>
  /** The complete body, or chunks that are written one at a time. An empty chunk yields to the event loop. */
  readonly body: string | Iterable<string | Uint8Array>
}

export interface HttpPortOptions {
  readonly address: Address
  /** Plaintext, TLS, or either. */
  readonly transport: Pick<Transport, 'accept'>
  /** Idle timeout for clients that stop reading. It starts when the response is ready. */
  readonly idleTimeoutMs: number
  readonly handle: (request: HttpRequest) => HttpResponse | Promise<HttpResponse>
  readonly turn: Pick<LoopTurn, 'later'>
  readonly log: Pick<Log, 'warn'>
}

export interface HttpPort {
  readonly port: number
  readonly close: () => void
}

/** Starts the HTTP server. Returns Left if it cannot listen on the address. */
export const openHttpPort = async (options: HttpPortOptions): Promise<Either<ListenProblem, HttpPort>> => {
  /** The oldest idle connection is evicted at the limit. Otherwise idle clients could make a liveness probe fail. */
  const pending = makePendingConnections<Socket>(limits, (socket) => socket.destroy())
  const active: ActiveConnections = new Map()
  const server = makeServer(options, active)
  /** Waits for the TLS handshake and the request headers, within a timeout. Then passes the socket to Node's server. */
  const accept = (socket: Socket): void => {
    socket.on('error', () => undefined)
    pending.add(socket, socket.remoteAddress)
    const timer = setTimeout(() => socket.destroy(), limits.timeoutMs)
    const clearPending = (): void => {
      clearTimeout(timer)
      pending.delete(socket)
    }
    socket.once('close', clearPending)
    options.transport.accept(socket, (readySocket) => {
      readySocket.on('error', () => undefined)
      waitForHead(readySocket, () => {
        clearPending()
        if (admit(active, readySocket)) server.emit('connection', readySocket)
        else readySocket.destroy()
      })
    })
  }
  const opened = await listen(nodeNetwork, options.address, accept, options.log)
  if (isLeft(opened)) return opened
  const close = (): void => {
    opened.right.close()
    for (const socket of [...pending.all(), ...active.keys()]) socket.destroy()
  }
  return right({ port: opened.right.port, close })
}

/** Returns a plain-text response. */
export const text = (status: number, body: string, headers: HttpResponse['headers'] = {}): HttpResponse => ({
  status,
  type: 'text/plain; charset=utf-8',
  headers,
  body,
})

/** The connections with a request in progress, least recently active first. */
type ActiveConnections = Map<Socket, 'waiting' | 'reading'>

/**
 * Adds a connection. At the limit, evicts the client that has not read its response for the longest time. Otherwise
 * slow readers could make a liveness probe fail. Returns false if no response has started, so nothing can be evicted.
 */
const admit = (active: ActiveConnections, socket: Socket): boolean => {
  if (active.size >= limits.httpConnections) {
    const [slowest] = [...active].find(([, state]) => state === 'reading') ?? []
    if (slowest === undefined) return false
    active.delete(slowest.destroy())
  }
  active.set(socket, 'waiting')
  socket.once('close', () => active.delete(socket))
  return true
}

const END = '\r\n\r\n'
const isLineEnd = (byte: number): boolean => byte === 0x0d || byte === 0x0a

/**
 * Calls `ready` once the first request line and its headers are complete or exceed the size limit. Any later bytes are
 * discarded. Node's parser handles all pipelined requests at once, and thousands of them would block the event loop.
 */
const waitForHead = (socket: Socket, ready: () => void): void => {
  let bytes: Buffer = Buffer.alloc(0)
  /** Buffers the next chunk. After the headers, puts them back on the socket for Node's parser. */
  const onReadable = (): void => {
    const chunk: unknown = socket.read()
    if (!(chunk instanceof Uint8Array)) return
    bytes = Buffer.concat([bytes, chunk])
    // HTTP allows empty lines before the request line. They do not terminate the headers.
    const start = bytes.findIndex((byte) => !isLineEnd(byte))
    bytes = bytes.subarray(start < 0 ? bytes.length : start)
    const end = bytes.indexOf(END)
    if (end < 0 && bytes.length <= limits.httpHeaderBytes) return
    socket.off('readable', onReadable)
    socket.unshift(end < 0 ? bytes : bytes.subarray(0, end + END.length))
    ready()
  }
  socket.on('readable', onReadable)
}

/** Creates Node's HTTP server. It does not listen, because `openHttpPort` passes it the admitted sockets. */
const makeServer = (options: HttpPortOptions, active: ActiveConnections): Server => {
  /** Discards the request body and schedules the response. */
  const respond = (request: IncomingMessage, response: ServerResponse): void => {
    // No command takes a request body, so it is discarded. The socket must keep reading to detect a disconnect.
    request.socket
      .removeAllListeners('data')
      .on('data', () => undefined)
      .resume()
    // The client is not idle while it waits for the response.
    request.socket.setTimeout(0)
    // Ignore errors from clients that have disconnected.
    request.on('error', () => undefined)
    response.on('error', () => undefined)
    const fail = (error: unknown): void => {
      options.log.warn(`HTTP request failed: ${String(error)}`, 'http.failed')
      // Abort the connection so that the client can detect the incomplete response.
      response.destroy()
    }
    // The handler may be slow, so it runs as deferred work.
    options.turn.later(() => void sendResponse(options, active, request, response).catch(fail))
  }
  // `openHttpPort` enforces the header timeout. Node's own timeout is disabled because its parser never receives the
  // body.
  const server = createServer({ maxHeaderSize: limits.httpHeaderBytes, requestTimeout: 0 }, respond)
  // Respond to `Expect: 100-continue` without requesting the body.
  server.on('checkContinue', respond)
  // By default, Node rejects other Expect values but keeps the connection open.
  server.on('checkExpectation', respond)
  server.timeout = options.idleTimeoutMs
  return server
}

/**
 * Runs the handler and writes its response. From then on, the client can be evicted or time out if it stops reading.
 */
const sendResponse = async (
  options: HttpPortOptions,
  active: ActiveConnections,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> => {
  const { socket } = request
  const { body, headers, status, type } = await responseOf(options, request)
  /** Moves the connection to the end of the eviction order. */
  const markActive = (): void => {
    if (active.delete(socket)) active.set(socket, 'reading')
  }
  socket.setTimeout(options.idleTimeoutMs)
  markActive()
  const length = typeof body === 'string' && { 'Content-Length': Buffer.byteLength(body) }
  response.writeHead(status, { ...HEADERS, 'Content-Type': type, ...length, ...headers })
  if (typeof body === 'string') response.end(body)
  else await writeChunks(options.turn, response, body[Symbol.iterator](), markActive)
}

const HEADERS = { Connection: 'close', 'Cache-Control': 'no-store', 'X-Content-Type-Options': 'nosniff' }

/** Validates the Host header and the URL, and passes the request to the handler. */
const responseOf = ({ handle }: HttpPortOptions, request: IncomingMessage): HttpResponse | Promise<HttpResponse> => {
  const { headers, socket, url = '/' } = request
  if (!isAllowedHost(headers.host, socket.localAddress ?? ''))
    return text(403, `Host ${JSON.stringify(headers.host)} is not allowed. Use localhost or an IP address.\n`)
  if (!URL.canParse(url, 'http://server')) return text(400, 'Invalid request path.\n')
  const { pathname, searchParams } = new URL(url, 'http://server')
  return handle({
    path: pathname,
    query: searchParams,
    headers,
    remoteAddress: plainIp(socket.remoteAddress ?? ''),
    subject: provenSubject(socket),
  })
}

/** Generates and writes one chunk per time slice, with back-pressure. Rejects if the iterator throws. */
const writeChunks = (
  turn: HttpPortOptions['turn'],
  response: ServerResponse,
  chunks: Iterator<string | Uint8Array>,
  onProgress: () => void,
): Promise<void> =>
  new Promise((resolve, reject) => {
    /** Writes one chunk and schedules the next, after the socket has drained if it is full. */
    const writeNext = (): void => {
      if (response.destroyed) return
      onProgress()
      try {
        const next = chunks.next()
        if (next.done === true) response.end()
        else if (next.value.length === 0 || response.write(next.value)) turn.later(writeNext)
        else response.once('drain', () => turn.later(writeNext))
      } catch (cause) {
        reject(new Error(`response aborted: ${String(cause)}`, { cause }))
      }
    }
    response.once('close', resolve)
    turn.later(writeNext)
  })
