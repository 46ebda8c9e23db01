// A malformed history gets the verdict Inconclusive and never crashes a checker.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { checkWithSomeZxids, checkWithZxids } from '../../../model/consistency/check.js'
import type { Call, History } from '../../../model/consistency/history/history.js'
import { validateHistory } from '../../../model/consistency/history/malformed.js'
import { zxid } from '../../../src/core/zxid.js'
import { NONODE, sessionCommit, create, exists, createResult, ok, pending } from './calls.js'
import { cover } from '../../support/cover.js'

const a = ok(1, 1, create('/a'), [1, 2], 5, createResult('/a'))
const read = ok(1, 2, exists('/b'), [3, 4], 5, NONODE)
const createSession = (xid: number): Call =>
  ok(1, xid, { op: 'createSession', timeoutMs: 1 }, [0, 0.5], 1, { error: 'OK' })
const at = (epoch: number, counter: number): Call => ({
  ...a,
  outcome: { kind: 'ok', returned: 2, zxid: zxid(epoch, counter), result: createResult('/a') },
})
const calls = (...all: readonly Call[]): History => ({ calls: all })

const malformed: Readonly<Record<string, History>> = {
  'a response before its request': calls({ ...a, invoked: 3 }),
  'a failure before its request': calls({ ...a, invoked: 3, outcome: { kind: 'fail', returned: 2 } }),
  'an invocation time of NaN': calls({ ...a, invoked: NaN }),
  'an infinite invocation time': calls(pending(1, 1, create('/a'), Infinity)),
  'a return time of NaN': calls(ok(1, 1, create('/a'), [1, NaN], 5, createResult('/a'))),
  'an xid of NaN': calls({ ...a, xid: NaN }),
  'a fractional xid': calls({ ...a, xid: 1.5 }),
  'a duplicate xid': calls(a, { ...read, xid: 1 }),
  'a session that is created twice': calls(createSession(0), createSession(3)),
  'a negative zxid': calls(at(-1, 5)),
  'a zxid counter of NaN': calls(at(1, NaN)),
  'a zxid counter that exceeds 32 bits': calls(at(1, 2 ** 32)),
  'a commit with an invalid zxid': { calls: [a], commits: [{ ...sessionCommit(1), zxid: zxid(1, NaN) }] },
  'an event time of NaN': { calls: [a], events: [{ session: 1n, type: 'NodeCreated', path: '/a', receivedAt: NaN }] },
  'a session end time of NaN': { calls: [a], ends: [{ session: 1n, receivedAt: NaN }] },
  'a reconnection time of NaN': { calls: [a], reconnections: [{ session: 1n, at: NaN }] },
  'watches restored before the reconnection': {
    calls: [a],
    reconnections: [{ session: 1n, at: 3, restored: { at: 2, zxid: zxid(1, 5) } }],
  },
  'watches restored at an invalid zxid': {
    calls: [a],
    reconnections: [{ session: 1n, at: 3, restored: { at: 4, zxid: zxid(1, -1) } }],
  },
}

describe('a malformed history', () => {
  it.each(Object.entries(malformed))('gets the verdict Inconclusive: %s', (_, history) => {
    const why: unknown = expect.stringContaining(
      validateHistory(history) ?? expect.fail('validation accepted the malformed history'),
    )
    expect(checkWithZxids(history)).toEqual({ kind: 'Inconclusive', why })
    expect(checkWithSomeZxids(history)).toEqual({ kind: 'Inconclusive', why })
  })
})

describe('an unusual history', () => {
  it.each([
    ['negative invocation time', calls({ ...a, invoked: -5 })],
    ['equal timestamps', calls(a, ok(1, 2, exists('/a'), [2, 2], 5, { error: 'NOAUTH' }))],
    ['end of a session without calls', { calls: [a], ends: [{ session: 9n, receivedAt: 1 }] }],
    ['reconnection of an unknown session', { calls: [a], reconnections: [{ session: 9n, at: 1 }] }],
  ] satisfies readonly (readonly [string, History])[])('gets a definite verdict: %s', (_, history) => {
    expect(checkWithZxids(history).kind).not.toBe('Inconclusive')
    expect(checkWithSomeZxids(history).kind).not.toBe('Inconclusive')
  })
})

describe('an arbitrary history', () => {
  // A single invalid time makes the history malformed, and then no checker runs. Such times must therefore be rare.
  const timeIn = (min: number, max: number) =>
    fc.oneof({ weight: 50, arbitrary: fc.integer({ min, max }) }, fc.constantFrom(NaN, Infinity, -Infinity, 0.5))
  const [start, end, number] = [timeIn(-1, 3), timeIn(3, 6), timeIn(-1, 6)]
  const someZxid = fc.record({ epoch: fc.integer({ min: 0, max: 2 }), counter: fc.integer({ min: 0, max: 6 }) })
  const session = fc.bigInt({ min: 0n, max: 2n })
  const path = fc.constantFrom('/', '/a', '/a/x', '', 'a', '/a/', '/a/s-')
  const operation = fc.oneof(
    fc.record({ path, flags: fc.integer({ min: 0, max: 4 }) }).map(({ path: where, flags }) => create(where, flags)),
    path.map((where) => exists(where, true)),
    fc.constant({ op: 'closeSession' } as const),
    fc.constant({ op: 'multi', operations: [] } as const),
  )
  const result = fc.oneof(path.map(createResult), fc.constant(NONODE))
  const outcome = fc.oneof(
    fc.constant({ kind: 'unknown' } as const),
    fc.record({ kind: fc.constant('fail' as const), returned: end }),
    fc.record({ kind: fc.constant('ok' as const), returned: end, zxid: someZxid, result }),
  )
  const call = fc.record({ session, xid: fc.nat(6), operation, invoked: start, outcome })
  const history: fc.Arbitrary<History> = fc.record(
    {
      calls: fc.array(call, { maxLength: 6 }),
      commits: fc.array(fc.record({ zxid: someZxid, session, xid: fc.nat(6) }), { maxLength: 6 }),
      ends: fc.array(fc.record({ session, receivedAt: number }), { maxLength: 2 }),
      events: fc.array(fc.record({ session, type: fc.constant('NodeCreated' as const), path, receivedAt: number })),
      reconnections: fc.array(fc.record({ session, at: start, restored: fc.record({ at: end, zxid: someZxid }) })),
    },
    { requiredKeys: ['calls'] },
  )

  it('never makes a checker throw', { tags: 'gate' }, async () => {
    const classify = cover({ isMalformed: 20, hasResponseToCheck: 20 })
    await fc.assert(
      fc.property(history, (any) => {
        const isMalformed = validateHistory(any) !== undefined
        classify({
          isMalformed,
          hasResponseToCheck: !isMalformed && any.calls.some(({ outcome }) => outcome.kind === 'ok'),
        })
        expect(['Consistent', 'Violation', 'Inconclusive']).toContain(checkWithZxids(any, 1000).kind)
        expect(['Consistent', 'Violation', 'Inconclusive']).toContain(checkWithSomeZxids(any, 1000).kind)
      }),
      { numRuns: 2000 },
    )
  })
})
