// Tests listening on hosts with several addresses, some of which may be unavailable.
import { once } from 'node:events'
import { connect, createServer, type Server } from 'node:net'
import { networkInterfaces } from 'node:os'
import * as E from 'fp-ts/lib/Either.js'
import { afterEach, expect, it, vi } from 'vitest'
import { listen, type Listener, type ListenProblem, plainIp, remoteOf } from '../../src/transport/listener.js'
import type { Network } from '../../src/host/host.js'
import type { Socket } from '../../src/host/socket.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { eventLine, tagged, lineWith } from '../support/messages.js'
import { value } from '../support/decoded.js'
import { FakeSocket } from './fake-socket.js'
import { recordingLog } from './support.js'

const ends: (() => void)[] = []
afterEach(() => {
  for (const end of ends.splice(0)) end()
})

/** An address that does not belong to this machine. */
const ELSEWHERE = '192.0.2.1'

const hasIPv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ family }) => family === 'IPv6'))

const warnings: string[] = []
/** The source addresses of accepted connections. */
const callers: string[] = []

const open = async (
  addresses: readonly string[],
  port = 0,
  host = 'zoo.example',
): Promise<E.Either<ListenProblem, Listener>> => {
  warnings.length = 0
  callers.length = 0
  const accepted = (socket: Socket): void => {
    callers.push(plainIp(socket.remoteAddress ?? ''))
    socket.on('error', () => undefined).end('x')
  }
  const opened = await listen({ ...nodeHost, lookup: () => Promise.resolve(addresses) }, { host, port }, accepted, {
    warn: (text, event) => warnings.push(tagged(text, event)),
  })
  if (E.isRight(opened)) ends.push(opened.right.close)
  return opened
}

const isReachable = async (host: string, port: number): Promise<boolean> => {
  const socket = connect({ host, port })
  try {
    await once(socket, 'data')
    return true
  } catch {
    return false
  } finally {
    socket.destroy()
  }
}

const listening = async (host: string): Promise<{ readonly server: Server; readonly port: number }> => {
  const server = createServer().listen(0, host)
  await once(server, 'listening')
  ends.push(() => void server.close())
  const address = server.address()
  return { server, port: typeof address === 'object' && address !== null ? address.port : 0 }
}

it('listens on the same port on all addresses of a name', async () => {
  const { port, hosts } = value(await open(['127.0.0.1', '127.0.0.2', '127.0.0.3']))
  expect(hosts).toEqual(['127.0.0.1', '127.0.0.2', '127.0.0.3'])
  for (const host of hosts) expect(await isReachable(host, port)).toBe(true)
  expect(await isReachable('127.0.0.4', port)).toBe(false)
})

it('warns if one address is unavailable, and returns NotYet if no address is available', async () => {
  value(await open([ELSEWHERE, '127.0.0.1']))
  expect(warnings).toEqual([expect.stringMatching(eventLine('port.partial', 'zoo.example:0', ELSEWHERE))])

  const none = await open([ELSEWHERE])
  expect(none).toMatchObject({ left: { kind: 'NotYet', reason: expect.stringContaining('EADDRNOTAVAIL') } })
})

it('returns NotYet if the name does not resolve', async () => {
  expect(await open([])).toMatchObject({ left: { kind: 'NotYet' } })
  const lookup = () => Promise.reject(new Error('getaddrinfo ENOTFOUND zoo.example'))
  const fails = await listen({ ...nodeHost, lookup }, { host: 'zoo.example', port: 0 }, () => undefined, {
    warn: () => undefined,
  })
  expect(fails).toMatchObject({ left: { kind: 'NotYet', reason: expect.stringContaining('ENOTFOUND') } })
})

it('fails and closes all listeners if the port is in use on one address', async () => {
  const { port } = await listening('127.0.0.2')
  const refused = await open(['127.0.0.1', '127.0.0.2'], port)
  expect(refused).toMatchObject({
    left: { kind: 'Never', reason: expect.stringMatching(lineWith('EADDRINUSE', `127.0.0.2:${port}`)) },
  })
  expect(await isReachable('127.0.0.1', port)).toBe(false)
})

it.each(['0.0.0.0', '::', '0:0:0:0:0:0:0:0'])(
  'listens on all addresses for %s, including IPv6 if available',
  async (host) => {
    const { port } = value(await open([], 0, host))
    expect(await isReachable('127.0.0.1', port)).toBe(true)
    expect(await isReachable('127.0.0.2', port)).toBe(true)
    // The addresses appear as IPv4, although the socket is dual-stack.
    expect(callers).toEqual(['127.0.0.1', '127.0.0.1'])
    expect(await isReachable('::1', port)).toBe(hasIPv6)
  },
)

it.each([
  ['tries another free port', 0, 9, { right: { port: 10 } }],
  ['gives up after ten free ports', 0, 10, { left: { kind: 'Never' } }],
  ['does not replace a configured port', 7, 1, { left: { kind: 'Never' } }],
])('%s if the second address has that port in use', async (_, wanted, failures, outcome) => {
  let attempts = 0
  const network: Pick<Network, 'listen' | 'lookup'> = {
    lookup: () => Promise.resolve(['first', 'second']),
    listen: async ({ ip = '', port }) => {
      if (ip === 'first') attempts += 1
      else if (attempts <= failures) throw Object.assign(new Error('in use'), { code: 'EADDRINUSE' })
      return { ip, port: port || attempts, close: () => undefined }
    },
  }
  expect(await listen(network, { host: 'zoo', port: wanted }, () => undefined, recordingLog())).toMatchObject(outcome)
})

it.each([
  ['NotYet', ['EADDRNOTAVAIL', 'EAFNOSUPPORT'], 0, ['EADDRNOTAVAIL', 'EAFNOSUPPORT']],
  ['Never', ['EADDRNOTAVAIL', 'EACCES'], 80, ['EADDRNOTAVAIL', 'EACCES', 1024]],
])('returns %s after one attempt if the addresses fail with %j', async (kind, codes, port, values) => {
  const bind = vi.fn<Network['listen']>(({ ip }) => Promise.reject(Object.assign(new Error(ip), { code: ip })))
  const network = { lookup: () => Promise.resolve(codes), listen: bind }
  const opened = await listen(network, { host: 'zoo', port }, vi.fn(), recordingLog())
  expect(opened).toMatchObject({ left: { kind, reason: expect.stringMatching(lineWith(...values)) } })
  expect(bind).toHaveBeenCalledTimes(2)
})

it('opens one socket if a name has a wildcard among its addresses, and ignores errors of accepted sockets', async () => {
  const [socket, accepted] = [new FakeSocket('::ffff:10.0.0.9'), vi.fn(remoteOf)]
  const bind: Network['listen'] = async ({ ip = 'all', port }, accept) => {
    accept(socket)
    return { ip, port, close: vi.fn() }
  }
  const network = { lookup: () => Promise.resolve(['10.0.0.1', '0.0.0.0']), listen: bind }
  expect(value(await listen(network, { host: 'zoo', port: 7 }, accepted, recordingLog())).hosts).toEqual(['all'])
  expect(accepted).toHaveReturnedWith('10.0.0.9:50000')
  expect(() => socket.emit('error', new Error('ECONNRESET'))).not.toThrow()
})

it('warns about a connection that it cannot accept, and closes its port only once', async () => {
  const [log, close] = [recordingLog(), vi.fn()]
  const failing: Network['listen'] = async ({ ip = '', port }, _, failed) => {
    failed(new Error('EMFILE'))
    return { ip, port, close }
  }
  const listener = value(await listen({ ...nodeHost, listen: failing }, { host: '::', port: 7 }, vi.fn(), log))
  for (const _ of [1, 2]) listener.close()
  expect(log.lines.waiting).toEqual([expect.stringMatching(eventLine('port.partial', 7, 'EMFILE'))])
  expect(close).toHaveBeenCalledOnce()
})

it('converts only IPv4-mapped IPv6 addresses to IPv4', () => {
  expect(['::ffff:10.1.2.3', '::FFFF:10.1.2.3'].map(plainIp)).toEqual(['10.1.2.3', '10.1.2.3'])
  const others = ['10.1.2.3', '::1', 'fe80::ffff:1', '::ffff:1', '1::ffff:1.2.3.4']
  expect(others.map(plainIp)).toEqual(others)
})
