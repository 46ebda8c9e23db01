// Tests batching, ordering, back-pressure and closing of a connection's output, and dialling.
import * as fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { Connection, makeBudgets } from '../../src/transport/connection.js'
import { limits } from '../../src/configuration/limits.js'
import { makeLoopTurn } from '../../src/host/runtime/loop-turn.js'
import { hostLimits } from '../support/limits.js'
import type { Reason } from '../../src/server/reason.js'
import { FakeSocket, fakeTransport, useFakeClock } from './fake-socket.js'
import { recordingLog } from './support.js'

const setup = (budgets = makeBudgets(Infinity, Infinity), transitBytes = limits.transitBytes) => {
  const turns: (() => void)[] = []
  const socket = new FakeSocket()
  // A clock that jumps makes every turn run exactly one slice.
  let nowMs = 0
  const turn = makeLoopTurn(
    hostLimits,
    (run) => turns.push(run),
    () => ({ wallMs: 0, monotonicMs: (nowMs += limits.sliceMs) }),
  )
  const connection = new Connection(socket, {
    limits: { ...hostLimits, transitBytes },
    turn,
    budgets,
    log: { ended: () => undefined },
    subject: 'client',
  })
  const reasons: Reason[] = []
  connection.onClose = (reason) => reasons.push(reason)
  const send = (text: string): void => connection.write((writer) => writer.raw(Buffer.from(text)))
  /** Ends the turn and lets stream callbacks and promises run. */
  const endTurn = async (): Promise<void> => {
    turns.shift()?.()
    await new Promise(setImmediate)
  }
  const settle = async (): Promise<void> => {
    do await endTurn()
    while (turns.length > 0)
  }
  return { budgets, connection, endTurn, reasons, send, settle, socket, turns }
}

describe('messages', () => {
  it('of one event loop turn are sent in a single write', async () => {
    const { socket, send, endTurn, turns } = setup()
    for (let message = 0; message < 1000; message++) send('message ')
    expect(turns).toHaveLength(1)
    await endTurn()
    send('next')
    await endTurn()
    expect(socket.writes.map(({ length }) => length)).toEqual([8000, 4])
  })

  it('do not leave a large buffer behind', async () => {
    const { connection, send, endTurn } = setup()
    send('x'.repeat(limits.transitBytes))
    await endTurn()
    connection.write(({ capacity }) => expect(capacity).toBeLessThanOrEqual(limits.sliceBytes))
    expect.assertions(1)
  })

  it('cause no congestion whose end the socket would not report', async () => {
    const { connection, socket, send, endTurn } = setup(undefined, 10)
    socket.isStuck = true
    send('x'.repeat(10))
    expect(connection.isCongested).toBe(false)
    send('x')
    expect(connection.isCongested).toBe(true)
    await endTurn()
    expect([socket.writableNeedDrain, connection.isCongested]).toEqual([false, false])
  })

  it('cause congestion and are charged to the budget until the socket drains', async () => {
    const { budgets, connection, socket, send, endTurn } = setup()
    socket.isStuck = true
    send('x'.repeat(limits.transitBytes + 1))
    await endTurn()
    expect([connection.isCongested, budgets.output.total()]).toEqual([true, limits.transitBytes + 1])
    connection.onDrain = vi.fn()
    socket.drain()
    await endTurn()
    expect([connection.isCongested, budgets.output.total()]).toEqual([false, 0])
    expect(connection.onDrain).toHaveBeenCalledOnce()
  })

  it('share one buffer while the socket is full, so that their memory stays close to their size', async () => {
    const { budgets, socket, send, endTurn } = setup()
    const write = vi.spyOn(socket, 'write')
    socket.isStuck = true
    const texts = ['x'.repeat(limits.sliceBytes), ...Array.from({ length: 100 }, (_, index) => `ping ${index}`)]
    for (const text of texts) {
      send(text)
      await endTurn()
    }
    expect([write.mock.calls.length, budgets.output.total()]).toEqual([1, texts.join('').length])
    socket.drain()
    await endTurn()
    expect([write.mock.calls.length, socket.text]).toEqual([2, texts.join('')])
  })

  it('close the connection once if they exceed the budget, even behind a stream', () => {
    const { budgets, connection, reasons, send } = setup(makeBudgets(Infinity, 4 * limits.sliceBytes))
    for (let round = 0; round < 10; round++) {
      connection.stream([])
      send('x'.repeat(limits.sliceBytes))
    }
    expect([reasons, budgets.output.total()]).toMatchObject([[{ code: 'output_unread' }], 0])
  })

  it.each([
    ['encoded', 0, 0, false],
    ['encoded', 1, limits.sliceBytes + 1, false],
    ['raw', 0, 0, false],
    ['raw', 1, limits.sliceBytes + 1, true],
  ])('are charged before the turn ends only beyond one slice (%s, %i more)', (form, excess, charged, isPassed) => {
    const { budgets, connection, send, socket } = setup()
    socket.isStuck = true
    if (form === 'raw') connection.writeBytes(new Uint8Array(limits.sliceBytes + excess))
    else send('x'.repeat(limits.sliceBytes + excess))
    expect([budgets.output.total(), socket.writableLength > 0]).toEqual([charged, isPassed])
  })

  it('reach a full socket when the connection ends, and cause no further call of onDrain', async () => {
    const { connection, endTurn, send, socket } = setup()
    socket.isStuck = true
    send('x'.repeat(limits.sliceBytes))
    await endTurn()
    connection.onDrain = vi.fn()
    send('last')
    connection.end({ code: 'completed' })
    expect([socket.writableLength, socket.writableEnded]).toEqual([limits.sliceBytes + 4, true])
    expect(connection.onDrain).not.toHaveBeenCalled()
  })

  it('are not written after the connection has closed', async () => {
    const { connection, socket, send, settle } = setup()
    send('early')
    connection.close({ code: 'completed' })
    send('late')
    await settle()
    expect(socket.writes).toEqual([])
  })

  it('are ignored in every form once the connection is ending', async () => {
    const { connection, reasons, socket, send, settle } = setup()
    connection.stream([Buffer.from('early')])
    connection.end({ code: 'completed' })
    send('late')
    connection.stream([Buffer.from('late')])
    connection.end({ code: 'stopping' })
    await settle()
    connection.writeBytes(new Uint8Array(2 * limits.sliceBytes))
    await socket.disconnect()
    expect([socket.text, reasons]).toEqual(['early', [{ code: 'completed' }]])
  })

  it('count as written, then as backed up, and as sent once the kernel has them', async () => {
    const { budgets, connection, socket, send, settle } = setup()
    const counts = () => [connection.writtenBytes, connection.isBackedUp, connection.sentBytes]
    const large = new Uint8Array(2 * limits.sliceBytes)
    const total = 3 + large.length
    socket.isStuck = true
    send('abc')
    expect(counts()).toEqual([3, false, 0])
    connection.writeBytes(large)
    expect([...counts(), budgets.output.total()]).toEqual([total, true, 0, total])
    socket.drain()
    connection.stream([Buffer.from('de')])
    await settle()
    expect(counts()).toEqual([total + 2, false, total + 2])
  })
})

describe('a stream', () => {
  const chunk = new Uint8Array(2 * limits.sliceBytes)

  it('is generated one chunk per slice, and no faster than the socket drains', async () => {
    const { connection, socket, endTurn, settle } = setup()
    let generated = 0
    const chunks = function* (): Generator<Uint8Array> {
      while (++generated < 5) yield chunk
    }
    connection.stream(chunks())
    await endTurn()
    expect(generated).toBe(1)
    socket.isStuck = true
    await settle()
    expect(generated).toBe(2)
    socket.drain()
    await endTurn()
    await settle()
    expect(socket.writes).toHaveLength(4)
  })

  it('writes a burst at once, and may double its bursts up to a limit while the kernel keeps up', async () => {
    const { connection, settle, socket } = setup(undefined, 50)
    const burstBytesAfter = async (...sizes: readonly number[]): Promise<number> => {
      connection.stream([sizes.map((size) => new Uint8Array(size))])
      await settle()
      return connection.burstBytes
    }
    const afterFastWrites = [await burstBytesAfter(4, 6), await burstBytesAfter(3), await burstBytesAfter(30)]
    await burstBytesAfter(0)
    expect(socket.writes.map(({ length }) => length)).toEqual([10, 3, 30])
    socket.isStuck = true
    expect([...afterFastWrites, await burstBytesAfter(1)]).toEqual([20, 20, 50, 0])
  })

  it('schedules no work while it waits for an asynchronous chunk', async () => {
    const { connection, socket, send, settle, turns } = setup()
    send('before ')
    connection.stream({ [Symbol.asyncIterator]: () => ({ next: () => new Promise<never>(() => undefined) }) })
    send('after')
    await settle()
    expect([socket.text, turns]).toEqual(['before ', []])
  })

  it('charges the memory that it retains while it waits behind another stream', async () => {
    const { budgets, connection, send, settle } = setup()
    connection.stream([chunk], 100)
    send('abc')
    connection.stream([chunk], 20)
    expect([budgets.output.total(), connection.isCongested]).toEqual([23, true])
    await settle()
    expect([budgets.output.total(), connection.isCongested]).toEqual([0, false])
  })

  it('is not read any further after the connection has closed', async () => {
    const { connection, settle } = setup()
    const next = vi.fn(() => {
      connection.close({ code: 'stopping' })
      return { value: chunk }
    })
    connection.stream({ [Symbol.iterator]: () => ({ next }) })
    await settle()
    expect([next.mock.calls.length, connection.writtenBytes]).toEqual([1, 0])
  })

  it.each([
    ['throws', { [Symbol.iterator]: () => ({ next: (): never => expect.fail('gone') }) }],
    ['rejects', { [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(new Error('gone')) }) }],
  ])('closes the connection if it %s', async (_, source) => {
    const { connection, reasons, settle } = setup()
    connection.stream(source)
    await settle()
    expect(reasons).toEqual([{ code: 'output_failed', detail: expect.stringContaining('gone') }])
  })
})

it('writes all output in order before it ends, for any sequence of messages, streams and stalls', {
  tags: 'gate',
}, async () => {
  const text = fc.oneof(fc.stringMatching(/^[a-z]{0,8}$/), fc.constant('L'.repeat(2 * limits.sliceBytes)))
  const action = fc.oneof(
    fc.record({ do: fc.constantFrom('send', 'stream', 'asyncStream'), texts: fc.array(text, { maxLength: 3 }) }),
    fc.record({ do: fc.constantFrom('stick', 'drain', 'turn'), texts: fc.constant([]) }),
  )
  const property = fc.property(fc.array(action, { maxLength: 30, size: 'max' }), async (actions) => {
    const { budgets, connection, socket, send, endTurn, settle } = setup()
    for (const one of actions) {
      const chunks = one.texts.map((each) => Buffer.from(each))
      const later = async function* (): AsyncGenerator<Uint8Array> {
        yield* await Promise.resolve(chunks)
      }
      if (one.do === 'send') one.texts.forEach(send)
      if (one.do === 'stream') connection.stream(chunks, 10)
      if (one.do === 'asyncStream') connection.stream(later())
      if (one.do === 'stick') socket.isStuck = true
      if (one.do === 'drain') socket.drain()
      if (one.do === 'turn') await endTurn()
    }
    connection.end({ code: 'completed' })
    socket.drain()
    await settle()
    expect(socket.text === actions.flatMap(({ texts }) => texts).join('')).toBe(true)
    expect([socket.writableEnded, connection.unsentBytes]).toEqual([true, 0])
    connection.close({ code: 'completed' })
    expect(budgets.output.total()).toBe(0)
  })
  await fc.assert(property, { numRuns: 100 })
})

it('closes during a graceful end if the peer stops reading', () => {
  useFakeClock()
  const { connection, socket, send } = setup()
  socket.isStuck = true
  send('unread')
  connection.end({ code: 'completed' })
  vi.advanceTimersByTime(2 * limits.intervalMs - 1)
  expect(socket.destroyed).toBe(false)
  vi.advanceTimersByTime(1)
  expect(socket.destroyed).toBe(true)
})

it.each(['reads slowly', 'waits for a stream'])('keeps ending gracefully while the peer %s', async (cause) => {
  useFakeClock()
  const { connection, socket, settle } = setup()
  const chunks = Array.from({ length: 9 }, () => new Uint8Array(limits.sliceBytes))
  const pending = { [Symbol.asyncIterator]: () => ({ next: () => new Promise<never>(() => undefined) }) }
  connection.stream(cause === 'reads slowly' ? chunks : pending)
  connection.end({ code: 'completed' })
  socket.isStuck = true
  await settle()
  for (let period = 0; period < 3; period++) {
    socket.drain()
    socket.isStuck = true
    await settle()
    vi.advanceTimersByTime(2 * limits.intervalMs)
  }
  expect(socket.destroyed).toBe(false)
  vi.advanceTimersByTime(2 * limits.intervalMs)
  expect(socket.destroyed).toBe(cause === 'reads slowly')
})

it('closes as soon as the peer has closed its side, even if output waits', async () => {
  const { endTurn, reasons, send, socket } = setup()
  socket.isStuck = true
  send('unread')
  await endTurn()
  await socket.disconnect()
  expect(reasons).toEqual([{ code: 'closed_by_peer' }])
})

it('notices the end of a paused connection, and ignores its remaining input', async () => {
  const { connection, reasons, socket } = setup()
  const handle = vi.fn()
  connection.readPrefix(handle)
  socket.pause()
  await socket.receive('unread')
  connection.end({ code: 'completed' })
  await socket.disconnect()
  expect([handle.mock.calls, reasons]).toEqual([[], [{ code: 'completed' }]])
})

it('closes the connection with the most buffered input at the shared limit', () => {
  const budgets = makeBudgets(10, Infinity)
  const [large, small] = [setup(budgets), setup(budgets)]
  large.connection.setBufferedInput(7)
  small.connection.setBufferedInput(4)
  large.connection.setBufferedInput(5)
  expect(large.reasons).toMatchObject([{ limit: [expect.any(String), 10, 'bytes'] }])
  expect([large.reasons, small.reasons, budgets.input.total()]).toMatchObject([[{ code: 'input_full' }], [], 4])
})

describe('an outgoing connection', () => {
  const LOOKUP_MS = 7000

  const dial = () => {
    useFakeClock()
    const { lastDialled, transport } = fakeTransport()
    const [log, ready] = [recordingLog(), vi.fn()]
    const lookup = () => new Promise<readonly string[]>((resolve) => setTimeout(() => resolve(['::1']), LOOKUP_MS))
    const options = { limits: hostLimits, turn: makeLoopTurn(hostLimits), log, subject: 'quorum_link' } as const
    const connection = Connection.dial({ lookup, transport }, { host: 'two', port: 2888 }, options, ready)
    return { codes: log.codes, connection, ready, socket: lastDialled() }
  }

  it('times out if it is not established, without counting the lookup', async () => {
    const { codes } = dial()
    await vi.advanceTimersByTimeAsync(LOOKUP_MS + hostLimits.timeoutMs - 1)
    expect(codes).toEqual([])
    vi.advanceTimersByTime(1)
    expect(codes).toEqual(['handshake_timeout'])
  })

  it.each([
    ['fails', false, 'ECONNREFUSED', 'unreachable'],
    ['is closed during its handshake', false, undefined, 'closed_by_peer'],
    ['breaks later', true, 'ECONNRESET', 'socket_error'],
  ])('reports why it %s', async (_, isEstablished, error, code) => {
    const { codes, socket } = dial()
    await vi.advanceTimersByTimeAsync(LOOKUP_MS)
    if (isEstablished) await socket.connect().then(() => vi.advanceTimersByTime(hostLimits.timeoutMs))
    await socket.disconnect(error)
    expect(codes).toEqual([code])
  })

  it('neither becomes ready nor leaves a timer after it was cancelled', async () => {
    const { connection, ready, socket } = dial()
    connection.close({ code: 'stopping' })
    await socket.connect()
    await vi.advanceTimersByTimeAsync(LOOKUP_MS)
    expect([ready.mock.calls, vi.getTimerCount()]).toEqual([[], 0])
  })
})
