// Tests what happens to the connections that arrive while a server loads.
import { expect, it } from 'vitest'
import type { Socket } from '../../src/host/socket.js'
import { EarlyConnections, type Treatment } from '../../src/transport/early-connections.js'
import { hostLimits } from '../support/limits.js'
import { endTurns, FakeSocket } from './fake-socket.js'

/** Returns a port that treats a connection as given if its input starts with `a`, and otherwise closes it. */
const setup = (treatment: Treatment) => {
  const limits = { ...hostLimits, sliceBytes: 4, pendingPerAddress: 2 }
  const early = new EarlyConnections(limits, (firstByte) => (firstByte === 'a'.charCodeAt(0) ? treatment : 'Close'))
  const connect = async (...chunks: readonly string[]): Promise<FakeSocket> => {
    const socket = new FakeSocket()
    early.accept(socket)
    for (const chunk of chunks) await socket.receive(chunk)
    return socket
  }
  /** Returns the input of each connection that the server gets, now or later. */
  const finishLoading = async (): Promise<Map<Socket, string>> => {
    const inputs = new Map<Socket, string>()
    early.passTo((socket) => {
      inputs.set(socket, '')
      socket.on('data', (chunk) => inputs.set(socket, `${inputs.get(socket)}${chunk}`))
    })
    await endTurns()
    return inputs
  }
  return { connect, finishLoading }
}

it.each([
  ['Close', 'stays', { isHeld: false, passed: [] }],
  ['CloseAfterLoading', 'stays', { isHeld: true, passed: [] }],
  ['CloseAfterLoading', 'leaves', { isHeld: false, passed: [] }],
  ['HoldWhileOpen', 'stays', { isHeld: true, passed: ['abcd'] }],
  ['HoldWhileOpen', 'leaves', { isHeld: false, passed: [] }],
  ['Hold', 'stays', { isHeld: true, passed: ['abcd'] }],
  ['Hold', 'leaves', { isHeld: true, passed: ['abcd'] }],
] as const)('applies %s to a sender that %s: %j', async (treatment, sender, expected) => {
  const { connect, finishLoading } = setup(treatment)
  const socket = await connect('ab', 'cd')
  if (sender === 'leaves') await socket.disconnect()
  const isHeld = !socket.destroyed
  expect({ isHeld, passed: [...(await finishLoading()).values()] }).toEqual(expected)
  expect(socket.destroyed).toBe(sender === 'leaves' || expected.passed.length === 0)
})

it('passes on a connection that has sent nothing yet, and every later connection', async () => {
  const { connect, finishLoading } = setup('CloseAfterLoading')
  const silent = await connect()
  const inputs = await finishLoading()
  await silent.receive('first')
  await connect('second')
  expect([...inputs.values()]).toEqual(['first', 'second'])
})

it('lets the server respond to a held sender that closes its half later', async () => {
  const { connect, finishLoading } = setup('Hold')
  const socket = await connect('a')
  await finishLoading()
  socket.allowHalfOpen = true
  await socket.disconnect()
  expect(socket.destroyed).toBe(false)
})

it('bounds the input of a connection, and the number of open connections', async () => {
  const { connect } = setup('HoldWhileOpen')
  const [oldest, flooding, second] = [await connect('a'), await connect('abcd', 'e'), await connect('a')]
  expect([oldest.destroyed, flooding.destroyed]).toEqual([false, true])
  await connect('a')
  expect([oldest.destroyed, second.destroyed]).toEqual([true, false])
})
