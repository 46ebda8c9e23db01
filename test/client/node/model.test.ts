/**
 * A model-based test of the real client. Only its sockets and its clock are replaced.
 * A schedule can cut the connection at any byte, stall it, or cancel any call, from the first handshake to the close.
 */
import { getEventListeners } from 'node:events'
import { setImmediate as nextTask } from 'node:timers/promises'
import * as fc from 'fast-check'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { ApplicationSession } from '../../../src/client/api/application-session.js'
import { SessionClient } from '../../../src/client/api/session-client.js'
import type { ClientTransport } from '../../../src/client/api/transport.js'
import type { Client } from '../../../src/client/node/index.js'
import { isError } from '../../../src/client/node/index.js'
import { nodeTransport } from '../../../src/client/node/node-transport.js'
import { globalClock } from '../../../src/host/runtime/clock.js'
import { clientNetwork } from '../../../src/transport/node/network.js'
import { PATH, ScriptedServer } from './scripted-server.js'
import { runDetails } from '../../support/run-details.js'

const SESSION_MS = 3000
const OPTIONS = {
  sessionTimeoutMs: SESSION_MS,
  requestTimeoutMs: 1500,
  maxPending: 4,
  credentials: [{ scheme: 'digest', auth: 'bob:secret' }],
}

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }))
afterEach(() => void vi.useRealTimers())

/** The application's view of the node, and the violations that it has observed. */
class Model {
  readonly violations: string[] = []
  /** One controller per call. */
  readonly controllers: AbortController[] = []
  readonly pending = new Set<AbortController>()
  /** The node versions that the client has read with a watch. An entry ends with its watcher. */
  readonly cache = new Map<AbortSignal, number>()
  /** The latest node version that each active `follow()` call has reported. */
  readonly followed = new Map<AbortSignal, number>()
  /** For each write, how many times the server may have executed it. */
  readonly executions = new Map<string, readonly number[]>()
  lastReturned = -1

  require(property: string, holds: boolean): void {
    if (!holds) this.violations.push(property)
  }

  start(call: (signal: AbortSignal, id: number) => Promise<unknown>): void {
    const controller = new AbortController()
    this.pending.add(controller)
    void call(controller.signal, this.controllers.push(controller))
      .catch((error: unknown) => this.require('TYPED-ERROR', isError(error)))
      .finally(() => this.pending.delete(controller))
  }

  /** Results arrive in call order. A result that reflects a change arrives after the watch event for that change. */
  observe(id: number, version: number): void {
    this.require('ORDER', id > this.lastReturned && [...this.cache.values()].every((cached) => cached === version))
    this.lastReturned = id
  }
}

interface Real {
  readonly client: Client
  readonly server: ScriptedServer
}

type Action = (model: Model, real: Real) => unknown

const isLive = ({ state }: Client): boolean => state === 'connected' || state === 'connecting'

const yieldTimes = async (count: number): Promise<void> => {
  for (let turn = 0; turn < count; turn += 1) await Promise.resolve()
}

/** Waits long enough for a socket event, its delivery, and the resulting write or shutdown. */
const settle = async (): Promise<void> => {
  for (let turn = 0; turn < 3; turn += 1) await nextTask()
}

const read =
  (depth: number): Action =>
  (model, { client }) =>
    model.start(async (signal, id) => {
      const watch = (): void =>
        void yieldTimes(50 - depth).then(() => model.require('ORDER', model.cache.delete(signal)))
      const { stat } = await client.get(PATH, { signal, watch })
      await yieldTimes(depth)
      model.observe(id, stat.version)
      if (!signal.aborted) model.cache.set(signal, stat.version)
    })

const write: Action = (model, { client }) =>
  model.start(async (signal, id) => {
    try {
      model.observe(id, (await client.set(PATH, `${id}`, { signal })).version)
      model.executions.set(`${id}`, [1])
    } catch (error) {
      model.executions.set(`${id}`, isError(error) && error.outcome === 'unknown' ? [0, 1] : [0])
      throw error
    }
  })

const follow: Action = (model, { client }) =>
  model.start(async (signal) => {
    model.followed.set(signal, -1)
    try {
      for await (const node of client.follow(PATH, { signal })) model.followed.set(signal, node?.stat.version ?? -1)
    } catch (error) {
      model.require('FOLLOW', signal.aborted || client.state === 'expired')
      throw error
    } finally {
      model.followed.delete(signal)
    }
  })

/** Aborts the signal of a read that has returned. Its watcher would violate ORDER if it still fired. */
const unwatch: Action = ({ controllers, cache }) => controllers.find(({ signal }) => cache.delete(signal))?.abort()

const exchange = async ({ server }: Real): Promise<void> => {
  server.serve(Infinity)
  server.transmit(Infinity)
  await settle()
}

const close: Action = (model, { client }) => model.start(() => client.close())

const command = (name: string, act: Action): fc.AsyncCommand<Model, Real> => ({
  toString: () => name,
  check: () => true,
  run: async (model, real) => {
    await act(model, real)
    await settle()
    const { client, server } = real
    const isOverdue = performance.now() - (server.lastContactMs ?? Infinity) >= (4 / 3) * SESSION_MS
    model.require('EXPIRY', isOverdue ? !isLive(client) : client.state !== 'expired')
    model.require('SOCKETS', server.open.length <= (isLive(client) ? 1 : 0))
    model.require(
      'CANCEL',
      [...model.pending].every(({ signal }) => !signal.aborted || getEventListeners(signal, 'abort').length === 0),
    )
    if (model.violations.length > 0) throw new Error(model.violations[0])
  },
})

const variants = (name: string, values: readonly number[], act: (value: number) => Action) =>
  fc.constantFrom(...values.map((value) => command(`${name}(${value})`, act(value))))

const step = fc.oneof(
  { weight: 4, arbitrary: variants('read', [0, 50], read) },
  { weight: 6, arbitrary: fc.constantFrom(command('write', write), command('follow', follow)) },
  { weight: 3, arbitrary: fc.constant(command('change', (_, { server }) => server.change())) },
  { weight: 9, arbitrary: fc.constant(command('exchange', (_, real) => exchange(real))) },
  {
    weight: 3,
    arbitrary: variants(
      'serve',
      [1, 3],
      (count) =>
        (_, { server }) =>
          server.serve(count),
    ),
  },
  {
    weight: 3,
    arbitrary: fc.nat(150).map((bytes) => command(`transmit(${bytes})`, (_, { server }) => server.transmit(bytes))),
  },
  { weight: 2, arbitrary: fc.constant(command('cut', (_, { server }) => server.open[0]?.destroy())) },
  { weight: 5, arbitrary: variants('stall', [100, 200, 300, 1500, 2500], (ms) => () => vi.advanceTimersByTime(ms)) },
  {
    weight: 3,
    arbitrary: variants(
      'cancel',
      [1, 2, 3],
      (age) =>
        ({ pending }) =>
          [...pending].at(-age)?.abort(),
    ),
  },
  { weight: 2, arbitrary: fc.constant(command('unwatch', unwatch)) },
  { weight: 1, arbitrary: fc.constant(command('close', close)) },
)

/** Once faults stop, every watcher must catch up, and the server must keep no unused watch. */
const heal = command('heal', async (model, real) => {
  for (let round = 0; round < 10 && isLive(real.client); round += 1) {
    await exchange(real)
    vi.advanceTimersByTime(100)
    await settle()
  }
  const { client, server } = real
  if (!isLive(client)) return
  const versions = [...model.cache.values(), ...model.followed.values()]
  model.require(
    'CURRENT',
    versions.every((version) => version === server.version),
  )
  model.require('WATCHES', server.open[0]?.hasWatch === versions.length > 0)
  model.require('SETTLED', model.pending.size === model.followed.size)
})

const cancelAll = command('cancelAll', ({ pending }) => pending.forEach((controller) => controller.abort()))

const audit = command('audit', async (model, real) => {
  await exchange(real)
  model.require('SETTLED', model.pending.size === 0 && model.cache.size === 0)
  model.require('TIMERS', vi.getTimerCount() === 0)
  model.require(
    'LISTENERS',
    model.controllers.every(({ signal }) => getEventListeners(signal, 'abort').length === 0),
  )
  for (const [data, permitted] of model.executions)
    model.require('OUTCOME', permitted.includes(real.server.writes.filter((each) => each === data).length))
})

type Fault = (transport: ClientTransport) => Partial<ClientTransport>

const property = (fault: Fault = () => ({})) =>
  fc.property(fc.commands([step], { maxCommands: 40, size: 'max' }), async (commands) => {
    vi.clearAllTimers()
    const [model, server] = [new Model(), new ScriptedServer()]
    const transport = nodeTransport([{ host: '127.0.0.1', port: 1 }], OPTIONS, clientNetwork(server.dial), globalClock)
    const session = new ApplicationSession({ ...transport, ...fault(transport) }, '', OPTIONS)
    const client = new SessionClient(session)
    model.start((signal) => session.establish(5000, signal).catch(() => model.require('CONNECT', !isLive(client))))
    try {
      await fc.asyncModelRun(
        () => ({ model, real: { client, server } }),
        [...commands, heal, cancelAll, heal, command('close', close), audit],
      )
    } finally {
      session.channel.abandon()
      await settle()
    }
  })

it(
  'preserves ordering, expires sessions on time and leaks nothing despite disconnects, stalls and cancellations',
  { tags: 'gate' },
  () => fc.assert(property(), { numRuns: 200 }),
)

const keepsWatches: Fault = ({ open }) => ({
  open: (notify) => {
    const channel = open(notify)
    const submit = channel.submit.bind(channel)
    const faulty: typeof submit = (operation, request) => {
      if (operation.op !== 'removeWatches') submit(operation, request)
    }
    return Object.assign(channel, { submit: faulty })
  },
})

const keepsTimers: Fault = ({ setTimer }) => ({
  setTimer: (afterMs, run) => {
    setTimer(afterMs, () => undefined)
    return setTimer(afterMs, run)
  },
})

const hidesExpiry: Fault = ({ open }) => ({
  open: (notify) =>
    open((notice) => {
      if (notice.kind !== 'SessionEnded' || notice.reason !== 'Expired') notify(notice)
    }),
})

it.each<readonly [string, Fault]>([
  ['ORDER', () => ({ defer: queueMicrotask })],
  ['WATCHES', keepsWatches],
  ['TIMERS', keepsTimers],
  ['EXPIRY', hidesExpiry],
])('detects an injected fault that violates %s', async (message, fault) => {
  const { errorInstance } = await runDetails(property(fault), { seed: 2, numRuns: 300, endOnFailure: true })
  expect(errorInstance).toMatchObject({ message })
})
