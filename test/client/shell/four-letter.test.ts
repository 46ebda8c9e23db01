/** Tests the client of four-letter commands on an in-memory socket. */
import { Socket } from 'node:net'
import { left, right } from 'fp-ts/lib/Either.js'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { fourLetter, isNotOnWhitelist } from '../../../src/client/shell/four-letter.js'
import { limits } from '../../../src/configuration/limits.js'
import { messageWith } from '../../support/messages.js'

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }))
afterEach(() => void vi.useRealTimers())

const MAX_BYTES = 4 * limits.listingCharacters

const sendParts = (socket: Socket, ...parts: readonly Buffer[]): void => {
  for (const part of parts) socket.emit('data', part)
  if (!socket.destroyed) socket.emit('end')
}

it.each<readonly [string, (socket: Socket) => unknown, unknown]>([
  ['the whole response', (socket) => sendParts(socket, Buffer.of(0xc3), Buffer.of(0xa9)), right('é')],
  ['the error of the socket', (socket) => socket.emit('error', new Error('ECONNRESET')), left('ECONNRESET')],
  ['a timeout', () => vi.advanceTimersByTime(700), left(messageWith(700))],
  [
    'an error for an endless response',
    (socket) => sendParts(socket, ...Array<Buffer>(MAX_BYTES / 2 ** 16 + 1).fill(Buffer.alloc(2 ** 16))),
    left(messageWith(MAX_BYTES)),
  ],
])('sends the command, returns %s, and releases the socket and the timer', async (_, respond, result) => {
  const socket = new Socket()
  const write = vi.spyOn(socket, 'write').mockReturnValue(true)
  const dial = vi.fn(() => socket)
  const call = fourLetter({ host: 'a', port: 1 }, 'ruok', 700, dial)
  socket.emit('connect')
  respond(socket)
  expect(await call).toEqual(result)
  expect([dial.mock.calls, write.mock.calls]).toEqual([[[{ host: 'a', port: 1 }]], [['ruok']]])
  expect([socket.destroyed, vi.getTimerCount()]).toEqual([true, 0])
})

it("recognises ZooKeeper's refusal of a command only at the end of a response", () => {
  const refusal = 'dump is not executed because it is not in the whitelist.'
  expect([refusal, `${refusal}\n`, `/${refusal}\n/b\n`].map(isNotOnWhitelist)).toEqual([true, true, false])
})
