// Tests the HTTP port's limits and error handling.
import { isLeft } from 'fp-ts/lib/Either.js'
import { afterEach, describe, expect, it, vi } from 'vitest'
import type { HttpPort, HttpPortOptions } from '../../../../src/shell/node/http/http-port.js'
import { openHttpPort, text } from '../../../../src/shell/node/http/http-port.js'
import { limits } from '../../../../src/configuration/limits.js'
import { plaintext } from '../../../../src/transport/node/network.js'
import { makeLoopTurn } from '../../../../src/host/runtime/loop-turn.js'
import { get } from '../../../support/http.js'
import { untilTrue } from '../../../support/wait.js'
import { endTurns, FakeSocket, useFakeClock } from '../../../transport/fake-socket.js'
import { closed, exchange, Mailbox, open, recordingLog } from '../../../transport/support.js'
import { messageWith } from '../../../support/messages.js'
import { hostLimits, NEVER_MS } from '../../../support/limits.js'

/** Enough chunks to fill the socket buffers. */
const PIECES = 400

const opened: HttpPort[] = []

afterEach(() => {
  vi.useRealTimers()
  for (const port of opened.splice(0)) port.close()
})

const start = async (
  handle: HttpPortOptions['handle'],
  port = 0,
  idleTimeoutMs = NEVER_MS,
  transport: HttpPortOptions['transport'] = plaintext,
) => {
  const log = recordingLog()
  const http = await openHttpPort({
    address: { host: '127.0.0.1', port },
    transport,
    idleTimeoutMs,
    handle,
    turn: makeLoopTurn(hostLimits),
    log,
  })
  if (isLeft(http)) throw new Error(http.left.reason)
  opened.push(http.right)
  return { ...http.right, log }
}

describe('the HTTP port', () => {
  it('passes the request to the handler and closes the connection after the response', async () => {
    const { port } = await start(({ path, query, remoteAddress }) =>
      text(200, JSON.stringify([path, query.get('b'), remoteAddress])),
    )
    const answer = await get(port, '/a%20b?b=1')
    expect(JSON.parse(answer.text)).toEqual(['/a%20b', '1', '127.0.0.1'])
    expect(answer.headers.get('connection')).toBe('close')
  })

  it('streams chunks in order with back-pressure', { tags: 'gate' }, async () => {
    const piece = 'x'.repeat(100_000)
    const made: number[] = []
    const pieces = function* (): Generator<string> {
      const request = made.push(0) - 1
      for (let index = 0; index < PIECES; index += 1) {
        made[request] = index
        // Every second chunk is empty.
        yield index % 2 === 0 ? `${index}${piece}` : ''
      }
    }
    const { port } = await start(() => ({ status: 200, type: 'text/plain', body: pieces() }))
    const slow = await open(port)
    slow.pause()
    slow.write('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n')
    await untilTrue('the response has started', () => made.length === 1)
    const { text: whole } = await get(port, '/')
    expect(whole.match(/\d+/g)).toEqual(Array.from({ length: PIECES / 2 }, (_, index) => String(2 * index)))
    // The slow client's response stalls once the socket buffers are full.
    expect(made[0]).toBeLessThan(PIECES - 1)
    slow.destroy()
  })

  it('logs an exception in a handler and keeps running', async () => {
    const { log, port } = await start(({ path }) => {
      if (path === '/throws') throw new Error('injected')
      const body = function* (): Generator<string> {
        yield 'a'
        throw new Error('injected')
      }
      return { status: 200, type: 'text/plain', body: body() }
    })
    await expect(get(port, '/throws')).rejects.toThrow()
    const socket = await open(port)
    socket.write('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n')
    // A complete response would end with an empty chunk.
    expect(await closed(socket)).toMatch(/\r\n1\r\na\r\n$/)
    expect(log.lines.waiting).toEqual([expect.stringContaining('injected'), expect.stringContaining('injected')])
  })

  it('rejects a Host header that names another machine', async () => {
    const { port } = await start(() => text(200, 'secret'))
    const socket = await open(port)
    socket.write('GET / HTTP/1.1\r\nHost: evil.example\r\n\r\n')
    const answer = await closed(socket)
    expect(answer).toMatch(/^HTTP\/1\.1 403 /)
    expect(answer).not.toContain('secret')
  })

  it('discards a request body without parsing it as further requests', async () => {
    const requested: string[] = []
    const { port } = await start(({ path }) => {
      requested.push(path)
      return text(200, 'fine')
    })
    const hidden = 'GET /hidden HTTP/1.1\r\nHost: localhost\r\n\r\n'
    const body = hidden.repeat(10_000)
    const socket = await open(port)
    const end = closed(socket)
    socket.write(`POST /first HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}${hidden}`)
    expect(await end).toMatch(/\r\n\r\nfine$/)
    expect(requested).toEqual(['/first'])
  })

  it('responds to Expect: 100-continue without requesting the body', async () => {
    const { port } = await start(() => text(200, 'fine'))
    const socket = await open(port)
    const end = closed(socket)
    socket.write('POST / HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n')
    expect(await end).toMatch(/^HTTP\/1\.1 200 /)
  })

  it('closes the connection on an oversized, malformed or stalled request', async () => {
    // The timeout for the headers must not be what closes the first two connections.
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    const { port } = await start(() => text(200, 'fine'))
    const send = async (request: string): Promise<string> => {
      const socket = await open(port)
      const answer = closed(socket)
      socket.write(request)
      return answer
    }
    expect(await send(`GET / HTTP/1.1\r\nA: ${'x'.repeat(2 * limits.httpHeaderBytes)}\r\n\r\n`)).not.toContain('fine')
    expect(await send('\0\0\0\x05nonsense\r\n\r\n')).not.toContain('fine')
    const silent = await open(port)
    const end = closed(silent)
    silent.write('GET / HTTP/1.1\r\n')
    await get(port, '/')
    vi.advanceTimersByTime(limits.timeoutMs)
    expect(await end).toBe('')
  })

  it('rejects new connections at the limit of concurrent requests', async () => {
    const waiting: (() => void)[] = []
    const { port } = await start(() => new Promise((resolve) => void waiting.push(() => resolve(text(200, 'fine')))))
    const others = Array.from({ length: limits.httpConnections }, () => get(port, '/'))
    await untilTrue('all requests have reached the handler', () => waiting.length === others.length)
    await expect(get(port, '/')).rejects.toThrow()
    for (const answer of waiting) answer()
    expect((await Promise.all(others)).map((answer) => answer.text)).toEqual(others.map(() => 'fine'))
  })

  it('responds to a probe despite many idle connections', async () => {
    const { port } = await start(() => text(200, 'fine'))
    const silent = await Promise.all(Array.from({ length: 2 * limits.pendingPerAddress }, () => open(port)))
    expect((await get(port, '/')).text).toBe('fine')
    for (const socket of silent) socket.destroy()
  })

  it('keeps serving health probes and other clients while many clients have stopped reading', {
    tags: 'gate',
  }, async () => {
    const pieces = (count: number) =>
      function* (): Generator<string> {
        for (let index = 0; index < count; index += 1) yield 'x'.repeat(100_000)
      }
    const started: string[] = []
    const { port } = await start(({ path }) => {
      started.push(path)
      return path === '/probe' ? text(200, 'fine') : { status: 200, type: 'text/plain', body: pieces(PIECES)() }
    })
    const slow = await Promise.all(
      Array.from({ length: limits.httpConnections }, async () => {
        const socket = await open(port)
        socket.pause()
        socket.write('GET /slow HTTP/1.1\r\nHost: localhost\r\n\r\n')
        return socket
      }),
    )
    await untilTrue('all requests have reached the handler', () => started.length === slow.length)
    const whole = get(port, '/whole')
    expect((await get(port, '/probe')).text).toBe('fine')
    expect((await whole).text).toHaveLength(PIECES * 100_000)
    for (const socket of slow) socket.destroy()
  })

  it('does not apply the idle timeout while the handler runs', { tags: 'gate' }, async () => {
    const IDLE_MS = 1000
    const waiting: (() => void)[] = []
    const { port } = await start(
      () => new Promise((resolve) => void waiting.push(() => resolve(text(200, 'fine')))),
      0,
      IDLE_MS,
    )
    const answer = get(port, '/')
    await untilTrue('the request has reached the handler', () => waiting.length === 1)
    await new Promise((resolve) => setTimeout(resolve, 2 * IDLE_MS))
    waiting[0]?.()
    expect((await answer).text).toBe('fine')
  })

  it.each([
    ['together', ''],
    ['after an empty line', '\r\n\r\n'],
    ['after an unsupported Expect header', 'GET /0 HTTP/1.1\r\nHost: localhost\r\nExpect: more\r\n\r\n'],
  ])('handles only one request per connection when thousands arrive %s', async (_how, first) => {
    const requested: string[] = []
    const { port } = await start(({ path }) => {
      requested.push(path)
      return text(200, 'fine')
    })
    const socket = await open(port)
    const end = closed(socket)
    if (first !== '') await new Promise((sent) => socket.write(first, sent))
    socket.write('GET /0 HTTP/1.1\r\nHost: localhost\r\n\r\n'.repeat(2_000))
    await end
    expect(requested).toEqual(['/0'])
  })

  it('returns an error if the port is in use', async () => {
    const { port } = await start(() => text(200, 'fine'))
    await expect(start(() => text(200, 'other'), port)).rejects.toMatchObject({
      message: messageWith('EADDRINUSE', `:${port}`),
    })
  })
})

describe('a connection of the HTTP port', () => {
  const headOf = (path: string): string => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`

  /**
   * Starts a port whose transport returns fake sockets, so that the test decides when a client reads. `/held` waits for
   * `held`, `/full` endlessly fills the socket, and `/empty` endlessly yields to the event loop.
   */
  const startWithFakes = async () => {
    useFakeClock()
    const [accepted, held, generated] = [new Mailbox<FakeSocket>(), new Mailbox<() => void>(), vi.fn()]
    const endless = function* (chunk: string): Generator<string> {
      for (; ; generated()) yield chunk
    }
    const handle: HttpPortOptions['handle'] = ({ path }) => {
      if (path === '/held') return new Promise((resolve) => held.put(() => resolve(text(200, path))))
      if (path === '/') return text(200, 'ü')
      return { status: 200, type: 'text/plain', body: endless(path === '/full' ? 'x'.repeat(20_000) : '') }
    }
    const accept: HttpPortOptions['transport']['accept'] = (real, ready) => {
      const fake = Object.assign(new FakeSocket(), { setTimeout: vi.fn() }).once('close', () => real.destroy())
      real.once('close', () => fake.destroy())
      ready(fake)
      accepted.put(fake)
    }
    const { close, port } = await start(handle, 0, NEVER_MS, { accept })
    const send = async (bytes: string, isStuck = false): Promise<FakeSocket> => {
      void closed(await open(port))
      const socket = Object.assign(await accepted.next(), { isStuck })
      await socket.receive(bytes).then(endTurns)
      return socket
    }
    const sendMany = async (count: number, path: string): Promise<readonly FakeSocket[]> => {
      const sockets: FakeSocket[] = []
      while (sockets.length < count) sockets.push(await send(headOf(path), true))
      return sockets
    }
    return { close, generated, held, send, sendMany }
  }

  it('is evicted at the limit if it has not read for the longest time, but never while its handler runs', async () => {
    const { close, send, sendMany } = await startWithFakes()
    const sockets = [await send(headOf('/held')), ...(await sendMany(limits.httpConnections - 1, '/full'))]
    const evicted = () => sockets.flatMap(({ destroyed }, index) => (destroyed ? [index] : []))
    expect(evicted()).toEqual([])
    sockets[1]?.drainOnce()
    await endTurns()
    sockets.push(...(await sendMany(2, '/held')))
    expect(evicted()).toEqual([2, 3])
    close()
    expect(evicted()).toHaveLength(sockets.length)
  })

  it('is evicted if it does not read a complete response, and frees its place if it breaks', async () => {
    const { send, sendMany } = await startWithFakes()
    const [broken] = await sendMany(limits.httpConnections - 1, '/held')
    const unread = await send(headOf('/'), true)
    const admitted = await send(headOf('/held'))
    expect([unread, admitted, await send(headOf('/'))].map(({ destroyed }) => destroyed)).toEqual([true, false, true])
    await broken?.disconnect('ECONNRESET')
    expect((await send(headOf('/'))).text).toMatch(/^HTTP\/1\.1 200 /)
  })

  it('gets one more chunk each time that it drains, and no more once it has closed', async () => {
    const { generated, send } = await startWithFakes()
    const slow = await send(headOf('/full'), true)
    slow.drainOnce()
    await endTurns()
    expect(generated).toHaveBeenCalledTimes(1)
    const gone = await send(headOf('/empty'))
    expect(generated.mock.calls.length).toBeGreaterThan(1)
    await gone.disconnect('ECONNRESET')
    generated.mockClear()
    await endTurns()
    expect([generated.mock.calls, gone.text]).toEqual([[], ''])
  })

  it('has a timeout for its headers, which ends when they are complete', async () => {
    const { held, send } = await startWithFakes()
    const [split, stalled] = [await send('\r\n'), await send('GET')]
    vi.advanceTimersByTime(limits.timeoutMs - 1)
    for (const character of headOf('/held')) await split.receive(character)
    const respond = await held.next()
    const ended = closed(stalled)
    vi.advanceTimersByTime(1)
    await ended
    respond()
    await endTurns()
    expect(split.text).toMatch(/^HTTP\/1\.1 200 /)
  })

  it.each([
    ['a length in bytes', headOf('/'), /^Content-Length: 2\r$/m],
    ['no length for chunks', headOf('/full'), /^Transfer-Encoding: chunked\r$/m],
    ['status 400 for an invalid path', headOf('//'), /^HTTP\/1\.1 400 /],
    ['no response to unfinished headers at the limit', 'GET /'.padEnd(limits.httpHeaderBytes, 'a'), /^$/],
    ['status 431 for longer ones', 'GET /'.padEnd(2 * limits.httpHeaderBytes, 'a'), /^HTTP\/1\.1 431 /],
  ])('gets %s', async (_, request, response) => {
    const socket = await (await startWithFakes()).send(request, true)
    socket.drainOnce()
    expect(socket.text).toMatch(response)
  })

  it('is closed after the idle timeout if its response makes no progress', async () => {
    const idle = function* (): Generator<string> {
      for (yield 'begun'; ;) yield ''
    }
    const { port } = await start(() => ({ status: 200, type: 'text/plain', body: idle() }), 0, 20)
    expect(await exchange(port, headOf('/'))).not.toMatch(/\r\n0\r\n\r\n$/)
  })
})
