// Clients without a socket: what they ask of the server, what they make of its answers, and that they end when it says so.
import { isLeft, left } from 'fp-ts/lib/Either.js'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { ZERO } from '../../../src/core/zxid.js'
import type { ServerEvent } from '../../../src/server/event.js'
import type { ErrorCode } from '../../../src/service/error.js'
import { errorCode } from '../../../src/service/error.js'
import type { ClientMessage } from '../../../src/service/response.js'
import type { ClientPort } from '../../../src/shell/network/client-port.js'
import type { Applicant, InProcessClient } from '../../../src/shell/server/in-process-clients.js'
import { makeInProcessClients } from '../../../src/shell/server/in-process-clients.js'

const TIMEOUT_MS = 3000
const APPLICANT: Applicant = {
  address: '10.0.0.1',
  subject: undefined,
  credential: { scheme: 'digest', proof: new TextEncoder().encode('super:secret') },
}

/** Behind these clients; it is asked for nothing but to stop. */
const makePort = () => {
  const stop = vi.fn()
  const send = vi.fn()
  const nothing = (): void => undefined
  const port: ClientPort = {
    listen: () => Promise.reject(new Error('nobody listens')),
    send,
    close: nothing,
    continue: nothing,
    pause: nothing,
    resume: nothing,
    connections: () => [],
    connectionCount: () => 0,
    resetStatistics: nothing,
    waiting: () => ({ inputBytes: 0, outputBytes: 0 }),
    stop,
  }
  return { port, send, stop }
}

/** A server that grants a session, and answers what `answers` has an answer for. */
const make = (answers: (op: string) => ErrorCode | undefined = () => errorCode.OK, sessionId = 5n) => {
  const asked: string[] = []
  const { port, send, stop } = makePort()
  const dispatch = (event: ServerEvent): void => {
    if (event.kind === 'ClientConnect') {
      const session = { timeoutMs: TIMEOUT_MS, sessionId, password: new Uint8Array(16), readOnly: false }
      clients.send(event.connection, { kind: 'ConnectResponse', ...session })
    }
    if (event.kind !== 'ClientRequested') return
    const { request, xid } = event.request
    asked.push(request.op)
    const error = answers(request.op)
    if (error === undefined) return
    clients.send(event.connection, { kind: 'Reply', xid, zxid: ZERO, error, body: undefined })
    if (error !== errorCode.OK || request.op === 'closeSession') clients.close(event.connection)
  }
  const inProcess = makeInProcessClients(dispatch, { later: (slice) => slice() })
  const clients = inProcess.behind(port)
  const connected = async (): Promise<InProcessClient> => {
    const client = await inProcess.connect(APPLICANT)
    if (isLeft(client)) throw new Error(client.left)
    return client.right
  }
  return { asked, clients, connect: () => inProcess.connect(APPLICANT), connected, send, stop }
}

describe('a client in the process of the server', () => {
  beforeEach(() => void vi.useFakeTimers())
  afterEach(() => void vi.useRealTimers())

  it('proves who it is, is answered, and closes its session', async () => {
    const { asked, connected } = make()
    const client = await connected()
    expect(await client.ask({ op: 'sync', path: '/' }, 0)).toMatchObject({ kind: 'Reply', xid: 1, error: errorCode.OK })
    client.close()
    client.close()
    expect(asked).toEqual(['auth', 'sync', 'closeSession'])
    expect(await client.ask({ op: 'sync', path: '/' }, 0)).toBeUndefined()
  })

  it('is none without a session, or with a credential that the server refuses', async () => {
    const sessionless = make(undefined, 0n)
    expect(await sessionless.connect()).toEqual(left(expect.any(String)))
    expect(sessionless.asked).toEqual([])
    const refusing = make((op) => (op === 'auth' ? errorCode.AUTHFAILED : errorCode.OK))
    expect(await refusing.connect()).toEqual(left(expect.any(String)))
    vi.advanceTimersByTime(10 * TIMEOUT_MS)
    expect(refusing.asked).toEqual(['auth'])
  })

  it('keeps its session alive while it waits, and no longer', async () => {
    const { asked, connected } = make()
    const client = await connected()
    vi.advanceTimersByTime(TIMEOUT_MS)
    expect(asked).toEqual(['auth', 'ping', 'ping', 'ping'])
    client.close()
    vi.advanceTimersByTime(TIMEOUT_MS)
    expect(asked).toEqual(['auth', 'ping', 'ping', 'ping', 'closeSession'])
  })

  it('is told that nobody will answer when the port stops', async () => {
    const { asked, clients, connected, stop } = make((op) => (op === 'sync' ? undefined : errorCode.OK))
    const answer = (await connected()).ask({ op: 'sync', path: '/' }, 0)
    clients.stop()
    expect(await answer).toBeUndefined()
    expect(stop).toHaveBeenCalledOnce()
    vi.advanceTimersByTime(TIMEOUT_MS)
    expect(asked).toEqual(['auth', 'sync'])
  })

  it('leaves to the port whom the port has let in', () => {
    const { clients, send } = make()
    const message: ClientMessage = { kind: 'Reply', xid: 1, zxid: ZERO, error: errorCode.OK, body: undefined }
    clients.send(1, message)
    expect(send).toHaveBeenCalledExactlyOnceWith(1, message)
  })
})
