/** Tests what the transport for Node makes of the options, with in-memory sockets and a fake clock. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import type { ConnectOptions } from '../../../src/client/node/index.js'
import { nodeTransport } from '../../../src/client/node/node-transport.js'
import { globalClock } from '../../../src/host/runtime/clock.js'
import { secretOf } from '../../../src/service/sasl/digest-md5.js'
import { begin, respond } from '../../../src/service/sasl/server.js'
import { decodeClientRequest } from '../../../src/wire/client.js'
import { messageWith } from '../../support/messages.js'
import { replyTo } from '../driver.js'
import { ScriptedServer } from './scripted-server.js'

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setImmediate', 'performance'] }))
afterEach(() => void vi.useRealTimers())

const transportOf = (options: ConnectOptions = {}, hosts = ['127.0.0.1']) => {
  const server = new ScriptedServer()
  const network = { dial: server.dial, lookup: async () => [], reset: () => undefined }
  const servers = hosts.map((host) => ({ host, port: 1 }))
  return { server, ...nodeTransport(servers, options, network, globalClock) }
}

it.each([
  [['127.0.0.1'], 12_000],
  [['127.0.0.1', '::1'], 6000],
  [['127.0.0.1', 'ensemble.test'], 4000],
  [['a.test', 'b.test', 'c.test', 'd.test'], 3000],
])('gives each attempt of %j %i ms, because a name may stand for three servers', (hosts, ms) => {
  const onNotice = vi.fn()
  transportOf({ connectTimeoutMs: 12_000 }, hosts).open(onNotice)
  vi.advanceTimersByTime(ms - 1)
  expect(onNotice).not.toHaveBeenCalled()
  vi.advanceTimersByTime(1)
  expect(onNotice).toHaveBeenCalledExactlyOnceWith(expect.objectContaining({ kind: 'ConnectionLost' }))
})

it.each([
  ['bob:se:cret', 'se:cret'],
  [new TextEncoder().encode('bob:secret'), 'secret'],
  ['bob', ''],
])('logs in with the sasl credential %j', (auth, password) => {
  const { server, open } = transportOf({
    credentials: [
      { scheme: 'digest', auth: 'eve:other' },
      { scheme: 'sasl', auth },
    ],
  })
  const onNotice = vi.fn()
  open(onNotice)
  const socket = server.sockets[0] ?? expect.unreachable()
  vi.advanceTimersByTime(0)
  server.serve(1)
  server.transmit(Infinity)
  let state = begin('nonce')
  for (let round = 0; round < 2; round += 1) {
    vi.advanceTimersByTime(0)
    const sent = decodeClientRequest(socket.requests.shift() ?? expect.unreachable())
    const token = !isLeft(sent) && sent.right.request.op === 'sasl' ? sent.right.request.token : null
    const response = respond(new Map([['bob', secretOf('bob', password)]]), state, token ?? expect.unreachable())
    if (isLeft(response)) expect.unreachable()
    state = response.right.state
    socket.respond(replyTo(0, { body: { op: 'sasl', token: response.right.token } }))
    server.transmit(Infinity)
  }
  expect(onNotice).toHaveBeenCalledExactlyOnceWith(expect.objectContaining({ kind: 'SessionConnected' }))
})

it("never fires a cancelled timer, nor one beyond Node's longest delay", () => {
  const { setTimer } = transportOf()
  const fired: number[] = []
  for (const ms of [2 ** 31 - 1, 2 ** 31, Infinity]) setTimer(ms, () => fired.push(ms))
  setTimer(1, () => fired.push(1))()
  vi.runAllTimers()
  expect(fired).toEqual([2 ** 31 - 1])
})

it('reports the error of a callback as a warning of the process', () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  onTestFinished(() => warn.mockRestore())
  transportOf().reportError(new Error('injected'))
  expect(warn.mock.calls).toEqual([
    [expect.any(String), { code: 'ZAB_CALLBACK_FAILED', detail: messageWith('injected') }],
  ])
})
