/** Tests the client's use of sockets, timers and DNS, all of which are in memory. */
import { once } from 'node:events'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { ClientOperation, Notice } from '../../../src/client/protocol.js'
import { type ClientNetwork, ClientSession, CONNECTION_CLOSED } from '../../../src/client/shell/session.js'
import { type Clock, globalClock } from '../../../src/host/runtime/clock.js'
import { config, SESSION } from '../driver.js'
import { ScriptedServer } from '../node/scripted-server.js'

const SYNC: ClientOperation = { op: 'sync', path: '/' }

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setImmediate', 'performance'] }))
afterEach(() => void vi.useRealTimers())

/** Starts a session. Every name has the addresses `a`, `b` and `c`. */
const start = (hosts = ['127.0.0.1'], clock: Clock = globalClock) => {
  const server = new ScriptedServer()
  const network = {
    dial: vi.fn<ClientNetwork['dial']>(server.dial),
    lookup: vi.fn<ClientNetwork['lookup']>(async () => ['a', 'b', 'c']),
    reset: vi.fn<ClientNetwork['reset']>((socket) => socket.destroy()),
  }
  const notices: Notice<string>[] = []
  const onSend = vi.fn()
  const servers = hosts.map((host) => ({ host, port: 1 }))
  const session = new ClientSession<string>({
    servers,
    network,
    clock,
    config,
    onSend,
    onNotice: (each) => notices.push(each),
  })
  const latest = () => server.sockets.at(-1) ?? expect.unreachable()
  /** Lets the client write, and the server respond. */
  const exchange = (): void => {
    vi.advanceTimersByTime(0)
    server.serve(Infinity)
    server.transmit(Infinity)
  }
  return { session, network, notices, onSend, latest, exchange }
}

it('writes the requests of one turn together, and announces only operations to onSend', () => {
  const { session, onSend, latest, exchange } = start()
  exchange()
  const write = vi.spyOn(latest(), 'write')
  for (const operation of [SYNC, { op: 'auth', scheme: 'digest', auth: null } as const]) session.submit(operation, '')
  vi.advanceTimersByTime(0)
  session.abandon()
  expect([write.mock.calls.length, latest().requests.length]).toEqual([1, 2])
  expect(onSend).toHaveBeenCalledExactlyOnceWith(1, SYNC)
})

it('counts a sleep of the machine as silence, and stops watching for one at its end', () => {
  const stop = vi.fn()
  const watchSleep = vi.fn<NonNullable<Clock['watchSleep']>>(() => stop)
  const { session, notices, exchange } = start(undefined, { ...globalClock, watchSleep })
  exchange()
  const kinds = [2000, 4000].map((missedMs) => {
    watchSleep.mock.lastCall?.[0](missedMs)
    return notices.at(-1)?.kind
  })
  session.abandon()
  expect([kinds, stop.mock.calls.length]).toEqual([['SessionConnected', 'ConnectionLost'], 1])
})

it('withdraws an operation that waits for the session', () => {
  const { session, notices } = start()
  session.submit(SYNC, 'a')
  session.withdraw('a')
  expect(notices).toEqual([{ kind: 'Completed', token: 'a', outcome: { kind: 'Unsent', reason: 'Withdrawn' } }])
})

it('writes its last request before it closes the socket, and leaves no timer', () => {
  const { session, network, notices, latest, exchange } = start()
  exchange()
  vi.spyOn(latest(), 'bytesRead', 'get').mockReturnValue(1)
  session.submit({ op: 'closeSession' }, '')
  session.abandon()
  vi.advanceTimersByTime(0)
  expect([latest().requests.length, latest().destroyed, vi.getTimerCount()]).toEqual([1, true, 0])
  expect([notices.at(-1)?.kind, network.reset.mock.calls]).toEqual(['SessionEnded', []])
})

it('resets an unanswered connection, so that its ConnectRequest cannot arrive late', () => {
  const { network, latest } = start()
  vi.advanceTimersByTime(1000)
  expect(network.reset).toHaveBeenCalledExactlyOnceWith(latest())
})

it.each([undefined, 'ECONNRESET'])('resumes the session after a close with the error %s', async (problem) => {
  const { session, notices, latest, exchange } = start()
  exchange()
  if (problem === undefined) session.dropConnection()
  else latest().destroy(new Error(problem))
  await once(latest(), 'close').catch(() => undefined)
  vi.advanceTimersByTime(config.reconnectDelayMs + 1)
  exchange()
  expect(notices.slice(1)).toMatchObject([
    { kind: 'ConnectionLost', reason: problem ?? CONNECTION_CLOSED },
    { kind: 'SessionConnected', sessionId: SESSION },
  ])
})

it.each([
  ['refuses', 0x7f, ['malformed-message']],
  ['awaits', 0x01, []],
])('%s a response of %i × 16 MiB', (_, size, violations) => {
  const { notices, latest } = start()
  latest().emit('data', Uint8Array.of(size, 0, 0, 0))
  expect(notices.flatMap((notice) => (notice.kind === 'ProtocolViolated' ? notice.violation : []))).toEqual(violations)
})

it('resolves the other names only once the session has lasted a while', async () => {
  const { network, exchange } = start(['one.test', 'two.test'])
  exchange()
  expect(network.lookup.mock.calls).toEqual([])
  await vi.advanceTimersByTimeAsync(1000)
  expect(network.lookup.mock.calls).toEqual([['one.test'], ['two.test']])
})

it('tries the address of the last connection last, and remembers addresses while DNS fails', async () => {
  const { network, latest } = start(['one.test'])
  const lookup = network.dial.mock.calls[0]?.[2] ?? expect.unreachable()
  expect(await lookup('one.test')).toEqual(['a', 'b', 'c'])
  vi.spyOn(latest(), 'remoteAddress', 'get').mockReturnValue('b')
  latest().emit('connect')
  network.lookup.mockRejectedValue(new Error('injected'))
  expect(await lookup('one.test')).toEqual(['c', 'a', 'b'])
})
