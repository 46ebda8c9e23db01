/** Tests which old servers a restore looks for, and how long it waits for them, on scripted sockets. */
import { expect, it, vi } from 'vitest'
import { findRunning, isLeftOut } from '../../../src/operator/restore/old-servers.js'
import { type Address, showAddress } from '../../../src/addresses/host-port.js'
import { messageWith } from '../../support/messages.js'
import { FakeSocket, useFakeClock } from '../../transport/fake-socket.js'
import { ensembleOf, oldDataOf } from './support.js'

it.each([
  ['9=h2:1:3888', false],
  ['2=h2:1:3889', true],
  ['2=other:1:3888', true],
  ['2=0.0.0.0:1:2', false],
  ['9=0.0.0.0:1:3888', true],
  ['7=other:1:2', false],
])('decides whether the old voter %s is left out, if the data of server 7 is replaced', (line, expected) => {
  const local = [oldDataOf(), oldDataOf({ identity: { server: 7 } })]
  expect(ensembleOf(line).members.map((old) => isLeftOut(local, old))).toEqual([expected])
})

it.each([
  [2499, Infinity, messageWith(3, 'old:3888')],
  [2501, Infinity, undefined],
  [100, 599, undefined],
  [100, 601, messageWith(3, 'old:3888')],
])('judges a port that connects after %d ms and closes after %d ms', async (connectMs, closeMs, expected) => {
  useFakeClock()
  const sockets: (readonly [string, FakeSocket])[] = []
  const dial = (address: Address): FakeSocket => {
    const socket = new FakeSocket()
    sockets.push([showAddress(address), socket])
    const emit = (event: string, ms: number) => setTimeout(() => socket.destroyed || socket.emit(event), ms)
    if (address.host === 'old') emit('connect', connectMs)
    if (closeMs < Infinity) emit('end', closeMs)
    return socket
  }
  const local = [oldDataOf({}, { clientAddress: { host: 'h1', port: 0 } })]
  const finding = findRunning({ dial }, local, ensembleOf('2=h2:1:3888', '3=old:1:3888').members)
  await vi.advanceTimersByTimeAsync(8000)
  expect([await finding, vi.getTimerCount()]).toEqual([expected, 0])
  expect(sockets.map(([name, { destroyed, text }]) => [name, destroyed, text])).toEqual(
    ['h1:3888', 'h2:3888', 'old:3888'].map((name) => [name, true, '']),
  )
})
