/**
 * A small port for people and monitoring: one request a connection, a bounded number of them, each bounded in size and time, and
 * answers made in slices of the turn, as fast as they are read.
 */
import { createServer } from 'node:http'
import type { IncomingHttpHeaders, IncomingMessage, Server, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, right } from 'fp-ts/lib/Either.js'
import type { Address } from '../network/address.js'
import type { ListenProblem } from '../network/listener.js'
import { listen, plainIp } from '../network/listener.js'
import { makePendingConnections } from '../network/pending.js'
import { provenSubject } from '../network/tls/names.js'
import type { Transport } from '../network/transport.js'
import { limits } from '../runtime/limits.js'
import type { Log } from '../runtime/log.js'
import type { LoopTurn } from '../runtime/loop-turn.js'
import { isAskedByOwnName } from './guard.js'
import type { Readers } from './readers.js'
import { makeReaders } from './readers.js'
import { ignoreMore, untilHead } from './request-head.js'

export interface HttpRequest {
  readonly path: string
  readonly query: URLSearchParams
  readonly headers: IncomingHttpHeaders
  readonly remoteAddress: string
  /** Of the certificate that who asks has proved to have. */
  readonly subject?: string | undefined
}

export interface HttpAnswer {
  readonly status: number
  readonly type: string
  readonly headers?: Readonly<Record<string, string>>
  /** All at once, or in pieces, one a slice; an empty piece is a pause. */
  readonly body: string | Iterable<string | Uint8Array>
}

export interface HttpPortOptions {
  readonly address: Address
  /** Plaintext, TLS, or either. */
  readonly transport: Pick<Transport, 'accept'>
  /** Who takes nothing of his answer for so long is closed. What it takes to make one does not count. */
  readonly idleTimeoutMs: number
  readonly answer: (request: HttpRequest) => HttpAnswer | Promise<HttpAnswer>
  readonly turn: Pick<LoopTurn, 'later'>
  readonly log: Pick<Log, 'warn'>
}

export interface HttpPort {
  readonly port: number
  readonly close: () => void
}

export const openHttpPort = async (options: HttpPortOptions): Promise<Either<ListenProblem, HttpPort>> => {
  /** The oldest of them makes room: silence must not keep a probe out, since whoever probes then ends this server. */
  const arriving = makePendingConnections<Socket>((socket) => socket.destroy())
  const readers = makeReaders(limits.httpConnections)
  const server = makeServer(options, readers)
  const accept = (socket: Socket): void => {
    socket.on('error', () => undefined)
    arriving.add(socket, socket.remoteAddress)
    const timer = setTimeout(() => socket.destroy(), limits.httpRequestMs)
    const arrived = (): void => {
      clearTimeout(timer)
      arriving.delete(socket)
    }
    socket.once('close', arrived)
    options.transport.accept(socket, (speaking) => {
      speaking.on('error', () => undefined)
      untilHead(speaking, () => {
        arrived()
        if (readers.admit(speaking)) server.emit('connection', speaking)
        else speaking.destroy()
      })
    })
  }
  const opened = await listen(options.address, accept, options.log)
  if (isLeft(opened)) return opened
  const close = (): void => {
    opened.right.close()
    for (const socket of [...arriving.all(), ...readers.all()]) socket.destroy()
  }
  return right({ port: opened.right.port, close })
}

export const text = (status: number, body: string, headers: HttpAnswer['headers'] = {}): HttpAnswer => ({
  status,
  type: 'text/plain; charset=utf-8',
  headers,
  body,
})

// --- parts

const makeServer = (options: HttpPortOptions, readers: Readers): Server => {
  const respond = (request: IncomingMessage, response: ServerResponse): void => {
    // No command takes a request body, so it is discarded.
    ignoreMore(request.socket)
    // Whoever waits for us does not idle.
    request.socket.setTimeout(0)
    // Who has gone needs no answer.
    request.on('error', () => undefined)
    response.on('error', () => undefined)
    const fail = (error: unknown): void => {
      // Looking at a server must not end it.
      options.log.warn(`a request over HTTP could not be answered: ${String(error)}`, 'http.failed')
      response.destroy()
    }
    // In a slice of the turn, as all that may take its time.
    options.turn.later(() => void answerTo(options, readers, request, response).catch(fail))
  }
  // Heads have their time before they come here, and Node's parser sees no body: it would take each for one that is late.
  const server = createServer({ maxHeaderSize: limits.httpHeaderBytes, requestTimeout: 0 }, respond)
  // Who asks first whether to send its body has the answer before it does.
  server.on('checkContinue', respond)
  // By itself Node would refuse, and go on with the connection.
  server.on('checkExpectation', respond)
  server.timeout = options.idleTimeoutMs
  return server
}

const answerTo = async (
  options: HttpPortOptions,
  readers: Readers,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> => {
  const { socket } = request
  const answer = await answerOf(options, request)
  const given = (): void => readers.given(socket)
  socket.setTimeout(options.idleTimeoutMs)
  given()
  response.writeHead(answer.status, {
    ...HEADERS,
    'Content-Type': answer.type,
    ...(typeof answer.body === 'string' ? { 'Content-Length': Buffer.byteLength(answer.body) } : {}),
    ...answer.headers,
  })
  if (typeof answer.body === 'string') response.end(answer.body)
  else writePieces(options, response, answer.body[Symbol.iterator](), given)
}

const HEADERS = { Connection: 'close', 'Cache-Control': 'no-store', 'X-Content-Type-Options': 'nosniff' }

const answerOf = ({ answer }: HttpPortOptions, request: IncomingMessage): HttpAnswer | Promise<HttpAnswer> => {
  const { headers, socket, url = '/' } = request
  if (!isAskedByOwnName(headers.host, socket.localAddress ?? ''))
    return text(403, `${JSON.stringify(headers.host)} is no name of this machine; ask for localhost or an address\n`)
  if (!URL.canParse(url, 'http://server')) return text(400, 'this is no path\n')
  const { pathname, searchParams } = new URL(url, 'http://server')
  return answer({
    path: pathname,
    query: searchParams,
    headers,
    remoteAddress: plainIp(socket.remoteAddress ?? ''),
    subject: provenSubject(socket),
  })
}

const writePieces = (
  options: HttpPortOptions,
  response: ServerResponse,
  pieces: Iterator<string | Uint8Array>,
  /** It has taken what there was. */
  taken: () => void,
): void => {
  const goOn = (): void => writePieces(options, response, pieces, taken)
  options.turn.later(() => {
    if (response.destroyed) return
    taken()
    const piece = nextOf(pieces, options.log)
    // Who reads sees that this was not all.
    if (piece === undefined) response.destroy()
    else if (piece.done === true) response.end()
    else if (piece.value.length === 0 || response.write(piece.value)) goOn()
    else response.once('drain', goOn)
  })
}

/** Undefined when there is none because of a defect. */
const nextOf = <A>(pieces: Iterator<A>, log: HttpPortOptions['log']): IteratorResult<A> | undefined => {
  try {
    return pieces.next()
  } catch (error) {
    log.warn(`an answer over HTTP was cut: ${String(error)}`, 'http.failed')
    return undefined
  }
}
