// Tests that dialling tries every address of a host, and the other functions of Node's network.
import { once } from 'node:events'
import { createServer } from 'node:net'
import { afterEach, expect, it } from 'vitest'
import type { Lookup, Socket } from '../../../src/host/socket.js'
import { clientNetwork, nodeNetwork, plaintext } from '../../../src/transport/node/network.js'
import { problemOf } from '../../../src/host/runtime/problem.js'
import { listenOnLoopback, Mailbox, open } from '../support.js'

const ends: (() => void)[] = []
afterEach(() => {
  for (const end of ends.splice(0)) end()
})

const listening = async (host: string): Promise<number> => {
  const server = createServer((socket) => socket.on('error', () => undefined).end(host)).listen(0, host)
  await once(server, 'listening')
  ends.push(() => void server.close())
  const address = server.address()
  return typeof address === 'object' && address !== null ? address.port : 0
}

/** Returns a fake DNS lookup that always yields these addresses. */
const named =
  (...addresses: readonly string[]): Lookup =>
  () =>
    Promise.resolve(addresses)

const reached = async (port: number, lookup: Lookup): Promise<string> => {
  const socket = plaintext.dial({ host: 'zoo.example', port }, undefined, lookup)
  ends.push(() => socket.destroy())
  const [bytes]: unknown[] = await once(socket, 'data')
  return String(bytes)
}

const problemWith = (socket: Socket): Promise<string> =>
  new Promise((resolve) => socket.once('error', (error) => resolve(problemOf(error))))

it('tries each address of a host until one connects, even if IPv4 and IPv6 are mixed', async () => {
  const port = await listening('127.0.0.9')
  expect(await reached(port, named('127.0.0.2', '127.0.0.3', '127.0.0.4', '127.0.0.9'))).toBe('127.0.0.9')
  expect(await reached(port, named('::1', '127.0.0.3', '127.0.0.4', '127.0.0.9'))).toBe('127.0.0.9')
  expect(await reached(port, named('127.0.0.3', '::1', '127.0.0.9', '::1'))).toBe('127.0.0.9')
  expect(await reached(port, named('127.0.0.9'))).toBe('127.0.0.9')
})

it('reports the error for each address if all fail', async () => {
  const port = await listening('127.0.0.9')
  const socket = plaintext.dial({ host: 'zoo.example', port }, undefined, named('127.0.0.2', '127.0.0.3'))
  expect(await problemWith(socket)).toMatch(/ECONNREFUSED 127\.0\.0\.2:\d+; .*ECONNREFUSED 127\.0\.0\.3:\d+/)
})

it('emits a socket error if the name does not resolve', async () => {
  const socket = plaintext.dial({ host: 'zoo.example', port: 1 }, undefined, () =>
    Promise.reject(new Error('ENOTFOUND')),
  )
  expect(await problemWith(socket)).toBe('ENOTFOUND')
})

it.each([
  ['a server', nodeNetwork],
  ['a client', clientNetwork()],
])('looks up addresses and resets connections for %s', async (_, { dial, lookup, reset }) => {
  expect(await lookup('127.0.0.1')).toEqual(['127.0.0.1'])
  const accepted = new Mailbox<Socket>()
  const { close, port } = await listenOnLoopback((socket) => accepted.put(socket))
  ends.push(close)
  const socket = await open(port)
  const problem = problemWith((await accepted.next()).resume())
  reset(socket)
  expect(await problem).toContain('ECONNRESET')
  const pending = dial({ host: '127.0.0.1', port })
  reset(pending)
  expect(pending.destroyed).toBe(true)
})
