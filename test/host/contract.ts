/** Runs the same tests on Node's host and on the fuzzer's, so that the simulation cannot drift from the real system. */
import { EventEmitter, once } from 'node:events'
import { describe, expect, it, onTestFinished } from 'vitest'
import { EventLoop } from '../../simulation/host/system/event-loop.js'
import { Machine } from '../../simulation/host/system/machine.js'
import { SimulatedNetwork } from '../../simulation/host/system/network.js'
import type { Host } from '../../src/host/host.js'
import { codeOf } from '../../src/host/runtime/problem.js'
import type { Socket } from '../../src/host/socket.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { temporaryDirectory } from '../support/ensemble.js'

/** A host with an empty directory, and an address at which the host reaches itself. */
type Fixture = Host & { readonly root: string; readonly ip: string }
type Test = (fixture: Fixture) => Promise<void>

const onNode = (test: Test): Promise<void> => test({ ...nodeHost, root: temporaryDirectory(), ip: '127.0.0.1' })

const onSimulation = (test: Test): Promise<void> => {
  const loop = new EventLoop(1)
  const machine = new Machine(new SimulatedNetwork(loop, 1), 'machine', { syncMs: 1, memoryBytes: 2 ** 30 })
  return loop.run(async () => {
    await machine.disk.makeDirectory('/root')
    await test({ ...machine.hostOf(loop.main), root: '/root', ip: machine.node.ip })
  })
}

/** Registers each test, by its title, for both hosts. */
export const describeContract = (tests: Readonly<Record<string, Test>>): void =>
  describe.each([
    ["Node's host", onNode],
    ['the simulated host', onSimulation],
  ])('%s', (_, run) => {
    it.each(Object.entries(tests))('%s', (_title, test) => run(test))
  })

/** More than the kernels buffer for one connection. */
export const UNBUFFERED_BYTES = 32 * 2 ** 20

export const unexpected = (value: unknown): never => expect.fail(`unexpected ${String(value)}`)

/** Opens a connection. `early` is written before the connection is established. */
export const connect = async (host: Fixture, { early = '', isWildcard = false } = {}) => {
  const listener = new EventEmitter()
  const accepted = new Promise<Socket>((resolve) => listener.once('socket', resolve))
  const address = { ip: isWildcard ? undefined : host.ip, port: 0 }
  const bound = await host.listen(address, (socket) => listener.emit('socket', socket), unexpected)
  const near = host.dial({ host: host.ip, port: bound.port }, () => listener.emit('ready'))
  expect(near.remoteAddress).toBeUndefined()
  if (early !== '') near.write(early)
  const [far] = await Promise.all([accepted, once(near, 'connect'), once(listener, 'ready')])
  onTestFinished(bound.close)
  for (const socket of [near, far]) onTestFinished(() => void socket.destroy())
  return { bound, near, far }
}

/** Waits until the packets in flight have arrived. */
export const settle = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 50))

/** Resolves to the error code with which a write completes. */
export const outcomeOf = (socket: Socket, bytes: string | Uint8Array): Promise<string | undefined> =>
  new Promise((resolve) => socket.write(bytes, (error) => resolve(error ? codeOf(error) : 'written')))
