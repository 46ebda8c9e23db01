/** Tests the transports of a server without TLS. */
import { expect, it, vi } from 'vitest'
import { plaintextTransports } from '../../src/host/transport.js'
import { FakeSocket } from '../transport/fake-socket.js'

it('passes each socket on at once, and has no certificate', () => {
  const [socket, ready] = [new FakeSocket(), vi.fn()]
  const dial = () => socket
  const { admin, clients, expiries, secureClients, servers } = plaintextTransports(dial)
  for (const { accept } of [admin, clients, secureClients, servers]) accept(socket, ready)
  expect([ready.mock.calls.flat(), servers.dial, expiries()]).toEqual([[socket, socket, socket, socket], dial, []])
})
