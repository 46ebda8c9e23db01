/** Tests the order and the pace of TLS handshakes on a simulated clock. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { limits } from '../../src/configuration/limits.js'
import { HandshakeQueue } from '../../src/transport/handshake-queue.js'

const TURN_MS = 1

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  vi.stubGlobal('setImmediate', (run: () => void) => setTimeout(run, TURN_MS))
})
afterEach(() => void vi.useRealTimers().unstubAllGlobals())

const setup = (queueItems: number = limits.queueItems) => {
  const queue = new HandshakeQueue({ ...limits, handshakesPerAddress: 2, queueItems })
  const started: string[] = []
  /** The first letter of a name is its address. */
  const add = (name: string, isUseful = () => true) => {
    const handshake = { address: name.charAt(0), isUseful, start: () => void started.push(name) }
    queue.add(handshake)
    return handshake
  }
  const startedIn = (ms: number): string[] => (vi.advanceTimersByTime(ms), started.splice(0))
  return { add, queue, startedIn }
}

it('starts one handshake per turn, newest first, and skips a client that has left', () => {
  const { add, queue, startedIn } = setup()
  const [, , gone] = [add('a'), add('b'), add('c')]
  expect(startedIn(TURN_MS)).toEqual([])
  queue.remove(gone, 'failed')
  expect([startedIn(TURN_MS), startedIn(TURN_MS), vi.getTimerCount()]).toEqual([['b'], ['a'], 0])
})

it('lets stalled handshakes slow down only their own address, and only until a later one succeeds', () => {
  const { add, queue, startedIn } = setup()
  const [, , , honest] = [add('b'), add('a1'), add('a2'), add('a3'), add('a4'), add('a5')]
  expect(startedIn(limits.sliceMs)).toEqual(['a5', 'b', 'a4'])
  expect(startedIn(2 * limits.longTurnMs + limits.sliceMs)).toEqual(['a3'])
  queue.remove(honest, 'succeeded')
  expect(startedIn(2 * TURN_MS)).toEqual(['a2', 'a1'])
})

it('holds all but a few handshakes until the server grants sessions', () => {
  const { add, startedIn } = setup()
  let isServing = false
  for (const name of 'abc') add(name, () => isServing)
  expect(startedIn(limits.sliceMs)).toEqual(['c'])
  isServing = true
  expect(startedIn(limits.sliceMs)).toEqual(['b', 'a'])
})

it('ends that wait during a long outage, so that clients can try another server', () => {
  const { add, queue, startedIn } = setup()
  for (let code = 0; code < 50; code++) add(String.fromCodePoint(code), () => false)
  startedIn(limits.intervalMs + 2 * limits.longTurnMs)
  expect(queue.length).toBe(0)
})

it.each([
  [2, ['a2', 'd']],
  [10, ['d', 'a2']],
])('remembers at most %d addresses of a round', (queueItems, order) => {
  const { add, startedIn } = setup(queueItems)
  for (const name of 'cba') add(name)
  expect(startedIn(limits.sliceMs)).toEqual(['a', 'b', 'c'])
  for (const name of ['d', 'a2']) add(name)
  expect(startedIn(limits.sliceMs)).toEqual(order)
})

it('serves other addresses while one keeps replacing its connections', () => {
  const { add, queue, startedIn } = setup()
  for (const name of 'bc') add(name)
  const started = [1, 2, 3].flatMap(() => {
    const newest = add('a')
    const names = startedIn(2 * TURN_MS)
    queue.remove(newest, 'failed')
    return names
  })
  expect(started).toEqual(['a', 'c', 'b'])
})

it.each([
  ['first', 'failed', ['a3']],
  ['second', 'failed', ['a3']],
  ['first', 'succeeded', ['a3']],
  ['second', 'succeeded', ['a3', 'a2']],
] as const)('after the %s handshake of a full address has %s, starts %j', (which, outcome, expected) => {
  const { add, queue, startedIn } = setup()
  const [, , , second, first] = [add('a1'), add('a2'), add('a3'), add('a4'), add('a5')]
  expect(startedIn(limits.sliceMs)).toEqual(['a5', 'a4'])
  queue.remove({ first, second }[which], outcome)
  expect(startedIn(limits.sliceMs)).toEqual(expected)
})

it('starts a handshake only after two idle slices while new connections keep arriving', () => {
  const { add, startedIn } = setup()
  const turns = Array.from({ length: 50 }, (_, turn) => turn + 1).filter((turn) => {
    add(String.fromCodePoint(turn))
    return startedIn(TURN_MS).length > 0
  })
  expect(turns).toEqual([0, 1, 2].map((round) => 2 + round * (2 * limits.sliceMs + TURN_MS)))
})

it('forgets a client that leaves in the turn of its arrival, and keeps the others', () => {
  const { add, queue, startedIn } = setup()
  const [gone] = [add('a'), add('b')]
  queue.remove(gone, 'failed')
  expect([queue.length, vi.getTimerCount(), startedIn(limits.sliceMs)]).toEqual([1, 1, ['b']])
})
