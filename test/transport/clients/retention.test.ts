// Tests the charge for the memory that unfinished responses keep alive, and which readers it evicts.
import { expect, it } from 'vitest'
import { MAX_PACKED_BYTES } from '../../../src/service/packed.js'
import type { MultiReadResult, Reply } from '../../../src/service/response.js'
import { makeBudgets } from '../../../src/transport/connection.js'
import { retainedBy, Retention } from '../../../src/transport/clients/retention.js'
import { CountedNames } from '../../support/counted-names.js'
import { replyOf } from '../support.js'

const VALUE_BYTES = 100_000
const LIMIT_BYTES = 10.5 * VALUE_BYTES

const freshValue = (bytes = VALUE_BYTES): Reply => replyOf(new Uint8Array(bytes))

const multiReadOf = (results: readonly MultiReadResult[]): Reply => ({
  ...freshValue(0),
  body: { op: 'multiRead', results },
})

const smallValues = (): Reply =>
  multiReadOf(
    Array.from({ length: 20 }, () => freshValue(VALUE_BYTES / 20).body).flatMap((body) =>
      body?.op === 'getData' ? [body] : [],
    ),
  )

const subtree = (): Reply => {
  const children = Object.assign(CountedNames.of(100, 5), { subtreeBytes: VALUE_BYTES })
  return { ...freshValue(0), body: { op: 'getChildren', children } }
}

const start = () => {
  const { output } = makeBudgets(Infinity, LIMIT_BYTES)
  const retention = new Retention(output)
  const closed: number[] = []
  let releasedBytes = 0
  const replace = (bytes = VALUE_BYTES): void => retention.onReleased((releasedBytes += bytes))
  /** Begins a response, and returns a function that finishes it. */
  const read = (id: number, reply: Reply): (() => void) => {
    const hold = { reader: { close: () => void closed.push(id) }, retained: retainedBy(reply) }
    retention.add(hold)
    return () => retention.delete(hold)
  }
  return { closed, output, read, replace }
}

const READERS = Array.from({ length: 100 }, (_, id) => id)

it.each([
  ['a value', freshValue],
  ['small values', smallValues],
  ['the children of a node', subtree],
])('closes the oldest readers of %s only if writes replace it', (_, makeReply) => {
  const [quiet, busy] = [start(), start()]
  for (const id of READERS) {
    quiet.read(id, makeReply())
    busy.read(id, makeReply())
    busy.replace()
  }
  expect(quiet.closed).toEqual([])
  expect(busy.closed).toEqual(READERS.slice(0, busy.closed.length))
  expect(READERS.length - busy.closed.length).toBeOneOf([8, 9, 10])
})

it.each([freshValue(), subtree()])(
  'charges once for what many readers share, until the last has left (%#)',
  (reply) => {
    const { closed, output, read, replace } = start()
    const [last, ...others] = READERS.map((id) => read(id, reply))
    replace(100 * LIMIT_BYTES)
    expect(output.total()).toBeLessThan(1.5 * VALUE_BYTES)
    for (const finish of [...others, ...others]) finish()
    expect(output.total()).toBeGreaterThan(VALUE_BYTES)
    last?.()
    expect([closed, output.total()]).toEqual([[], 0])
  },
)

it('closes a stalled reader instead of the later readers of current values', () => {
  const { closed, read, replace } = start()
  read(-1, freshValue())
  replace(100 * LIMIT_BYTES)
  for (const id of READERS) read(id, freshValue())
  expect(closed).toEqual([-1])
})

it.each([0, MAX_PACKED_BYTES])('charges for the copies of values of %i bytes even without writes', (bytes) => {
  const chargeFor = (valueBytes: number): number => {
    const { output, read } = start()
    read(1, freshValue(valueBytes))
    return output.total()
  }
  expect(chargeFor(bytes)).toBeGreaterThan(chargeFor(MAX_PACKED_BYTES + 1) + bytes)
})

it('charges for the results of a multiRead even without writes', () => {
  const { closed, read } = start()
  const results = Array.from({ length: 2000 }, () => ({ op: 'error', error: -101 }) as const)
  for (const id of [1, 2, 3]) read(id, multiReadOf(results))
  expect(closed).toEqual([1])
})
