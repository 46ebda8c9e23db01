// Network test utilities: an asynchronous queue and raw TCP peers.
import { connect, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { zxid } from '../../src/core/zxid.js'
import type { Reply } from '../../src/service/response.js'
import { listen, type Listener } from '../../src/transport/listener.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { Writer } from '../../src/wire/jute.js'
import type { LogEvent } from '../../src/server/log-event.js'
import { tagged } from '../support/messages.js'
import type { EndingLog } from '../../src/host/runtime/endings.js'
import { type Ending, lineOf, type ReasonCode } from '../../src/server/reason.js'
import { value } from '../support/decoded.js'
import { ZERO_STAT } from '../../src/service/stat.js'

/** An asynchronous FIFO queue. */
export class Mailbox<A> {
  private readonly values: A[] = []
  private readonly takers: ((value: A) => void)[] = []

  put(value: A): void {
    const taker = this.takers.shift()
    if (taker === undefined) this.values.push(value)
    else taker(value)
  }

  next(): Promise<A> {
    const value = this.values.shift()
    return value === undefined ? new Promise((resolve) => this.takers.push(resolve)) : Promise.resolve(value)
  }

  /** The values that have not been consumed yet. */
  get waiting(): readonly A[] {
    return this.values
  }
}

export interface RecordingLog extends EndingLog {
  /** The warnings and errors. */
  readonly lines: Mailbox<string>
  /** The events of all lines. */
  readonly events: LogEvent[]
  /** The reasons of all endings, including those without a line. */
  readonly codes: ReasonCode[]
}

/** Returns a log without a rate limit. */
export const recordingLog = (onInfo: EndingLog['info'] = () => undefined): RecordingLog => {
  const lines = new Mailbox<string>()
  const events: LogEvent[] = []
  const codes: ReasonCode[] = []
  const info: EndingLog['info'] = (text, event) => {
    events.push(event)
    onInfo(text, event)
  }
  const put = (text: string, event: LogEvent): void => {
    events.push(event)
    lines.put(tagged(text, event))
  }
  const ended = (ending: Ending): void => {
    codes.push(ending.reason.code)
    const line = lineOf(ending)
    if (line?.[0] === 'info') info(line[1], line[2])
    else if (line !== undefined) put(line[1], line[2])
  }
  return { codes, events, lines, ended, info, warn: put, error: put }
}

/** Listens on a free loopback port. */
export const listenOnLoopback = async (accept: Parameters<typeof listen>[2]): Promise<Listener> =>
  value(await listen(nodeHost, { host: '127.0.0.1', port: 0 }, accept, { warn: () => undefined }))

/** Opens a raw TCP connection on loopback. */
export const open = (port: number): Promise<Socket> =>
  new Promise((resolve, reject) => {
    const socket = connect({ host: '127.0.0.1', port }, () => resolve(socket))
    socket.once('error', reject)
  })

/** Resolves with the received data when the socket closes. */
export const closed = (socket: Duplex): Promise<string> =>
  new Promise((resolve) => {
    const chunks: Buffer[] = []
    socket.on('error', () => undefined)
    socket.on('data', (chunk: Buffer) => chunks.push(chunk))
    socket.once('close', () => resolve(Buffer.concat(chunks).toString('latin1')))
    if (socket.destroyed) resolve('')
  })

/** Sends the bytes on a new connection, and returns the response once the server has closed it. */
export const exchange = async (port: number, bytes: string | Uint8Array): Promise<string> => {
  const socket = await open(port)
  const response = closed(socket)
  socket.write(bytes)
  return response
}

export const hex = (text: string): Uint8Array => Buffer.from(text.replaceAll(' ', ''), 'hex')

/** Prefixes the payload with its length. */
export const frame = (payload: Uint8Array | string): Uint8Array => {
  const writer = new Writer()
  writer.buffer(typeof payload === 'string' ? Buffer.from(payload) : payload)
  return writer.written()
}

/** Returns a getData response. */
export const replyOf = (data: Uint8Array): Reply => ({
  kind: 'Reply',
  xid: 1,
  zxid: zxid(1, 1),
  error: 0,
  body: {
    op: 'getData',
    data,
    stat: {
      ...ZERO_STAT,
      czxid: zxid(1, 1),
      mzxid: zxid(1, 1),
      pzxid: zxid(1, 1),
      dataLength: data.length,
      childCount: 0,
    },
  },
})
