// The consistency checkers accept valid client histories and report the clause that each invalid history violates.
import { describe, expect, it } from 'vitest'
import * as fc from 'fast-check'
import { checkWithZxids } from '../../../model/consistency/check.js'
import { checkCommits } from '../../../model/consistency/checkers/commits.js'
import type { Call, Commit, History } from '../../../model/consistency/history/history.js'
import { checkPositions } from '../../../model/consistency/checkers/reads.js'
import { checkReplay } from '../../../model/consistency/checkers/replay.js'
import { checkEphemerals } from '../../../model/consistency/checkers/sessions.js'
import { checkWriteOrder } from '../../../model/consistency/checkers/writes.js'
import type { Result } from '../../../model/sequential/result.js'
import type { Operation } from '../../../model/sequential/service.js'
import { createService } from '../../../model/sequential/service.js'
import { zxid } from '../../../src/core/zxid.js'
import { clauseOrKind, commit, create, createResult, exists, ok, pending, sessionCommit, stat } from './calls.js'
import { cover } from '../../support/cover.js'

const session = (id: bigint, counter: number): Call =>
  ok(Number(id), 0, { op: 'createSession', timeoutMs: 1 }, [0, 0.5], counter, { error: 'OK' })

/** Builds the result for a node that has not changed since its creation at 1:`counter`. */
const unchanged = (counter: number, owner = 0n): Result => ({
  error: 'OK',
  stat: { ...stat(counter, 0, owner), czxid: zxid(1, counter), pzxid: zxid(1, counter) },
})

describe('write checkers', () => {
  const a = ok(1, 1, create('/a'), [1, 2], 3, createResult('/a'))

  it('accept sequential writes', () => {
    const b = ok(2, 1, create('/b'), [3, 4], 4, createResult('/b'))
    expect(checkWithZxids({ calls: [session(1n, 1), session(2n, 2), a, b] })).toEqual({ kind: 'Consistent' })
  })

  it('reject two writes with the same zxid', () => {
    expect(clauseOrKind(checkWriteOrder({ calls: [a, ok(2, 1, create('/b'), [1, 2], 3, createResult('/b'))] }))).toBe(
      'H2',
    )
  })

  it('reject a zxid order that contradicts real time', () => {
    const late = ok(2, 1, create('/b'), [3, 4], 2, createResult('/b'))
    expect(clauseOrKind(checkWriteOrder({ calls: [a, late] }))).toBe('WRITE-LINEARIZABLE')
  })

  it('reject reordered writes within a session', () => {
    const first = ok(1, 1, create('/a'), [1, 9], 4, createResult('/a'))
    const second = ok(1, 2, create('/b'), [2, 9], 3, createResult('/b'))
    expect(clauseOrKind(checkWriteOrder({ calls: [first, second] }))).toBe('SESS-5')
  })

  it('reject a result that contradicts the write order', () => {
    const again = ok(2, 1, create('/a'), [3, 4], 4, createResult('/a'))
    const calls = [session(1n, 1), session(2n, 2), a, again]
    expect(clauseOrKind(checkWithZxids({ calls }))).toBe('WRITE-LINEARIZABLE')
  })

  it('reject a commit log with a duplicate, unrequested, failed or missing write', () => {
    const open = pending(1, 1, create('/a'), 1)
    const failed: Call = { ...open, outcome: { kind: 'fail', returned: 2 } }
    const verdict = (history: History): string => clauseOrKind(checkCommits(history))
    expect(verdict({ calls: [open], commits: [sessionCommit(1), commit(1, 1, 2), commit(1, 1, 3)] })).toBe('FWD-4')
    expect(verdict({ calls: [open], commits: [sessionCommit(1), commit(1, 5, 2)] })).toBe('INTEGRITY')
    expect(verdict({ calls: [failed], commits: [sessionCommit(1), commit(1, 1, 2)] })).toBe('FWD-4')
    expect(verdict({ calls: [a], commits: [sessionCommit(1)] })).toBe('COMMITTED-DURABLE')
    expect(verdict({ calls: [a], commits: [sessionCommit(1), commit(1, 1, 4)] })).toBe('FWD-3')
    expect(verdict({ calls: [open], commits: [sessionCommit(1), commit(1, 1, 2)] })).toBe('Consistent')
    expect(verdict({ calls: [open], commits: [sessionCommit(1)] })).toBe('Consistent')
  })
})

describe('read checkers', () => {
  it('reject decreasing zxids within a session', () => {
    const first = ok(1, 1, exists('/a'), [1, 2], 5, { error: 'NONODE' })
    const second = ok(1, 2, exists('/a'), [3, 4], 4, { error: 'NONODE' })
    expect(clauseOrKind(checkPositions({ calls: [first, second] }))).toBe('SESS-3')
  })

  it('reject a read that observes a future write', () => {
    const read = ok(1, 1, exists('/a'), [1, 2], 5, { error: 'NONODE' })
    const write = ok(2, 1, create('/a'), [3, 4], 5, createResult('/a'))
    expect(clauseOrKind(checkPositions({ calls: [read, write] }))).toBe('OSC')
  })

  it('accept a stale read but reject a read that does not match the state at its zxid', () => {
    const write = ok(1, 1, create('/a'), [1, 2], 3, createResult('/a'))
    const calls = [session(1n, 1), session(2n, 2), write]
    const stale = ok(2, 1, exists('/a'), [3, 4], 2, { error: 'NONODE' })
    const wrong = ok(2, 1, exists('/a'), [3, 4], 3, { error: 'NONODE' })
    const right = ok(2, 2, exists('/a'), [5, 6], 3, unchanged(3))
    expect(checkWithZxids({ calls: [...calls, stale, right] })).toEqual({ kind: 'Consistent' })
    expect(clauseOrKind(checkWithZxids({ calls: [...calls, wrong] }))).toBe('READ-1')
  })

  it('let a read observe a write of unknown outcome, but not one that is missing from the commit log', () => {
    const open = pending(1, 1, create('/a'), 1)
    const read = ok(1, 2, exists('/a'), [3, 4], 2, unchanged(2))
    const calls = [open, read]
    expect(checkWithZxids({ calls: [session(1n, 1), ...calls] }).kind).toBe('Consistent')
    expect(checkReplay({ calls, commits: [sessionCommit(1), commit(1, 1, 2)] }).kind).toBe('Consistent')
    expect(clauseOrKind(checkReplay({ calls, commits: [sessionCommit(1)] }))).toBe('READ-1')
  })
})

describe('session checkers', () => {
  it('reject an ephemeral node that outlives its session', () => {
    const close = ok(1, 2, { op: 'closeSession' }, [1, 2], 4, { error: 'OK' })
    const before = ok(2, 1, exists('/e'), [1, 2], 3, unchanged(3, 1n))
    const after = ok(2, 2, exists('/e'), [3, 4], 4, unchanged(3, 1n))
    expect(checkEphemerals({ calls: [close, before] }).kind).toBe('Consistent')
    expect(clauseOrKind(checkEphemerals({ calls: [close, after] }))).toBe('SESS-1')
    const expiry: Commit = { ...commit(1, 0, 4), internal: { op: 'closeSession' } }
    expect(clauseOrKind(checkEphemerals({ calls: [after], commits: [expiry] }))).toBe('SESS-1')
  })
})

describe('all checkers', () => {
  /** Generates a sequential run of the service model with three sessions. */
  const arbitraryHistory = fc
    .array(
      fc.record({
        session: fc.integer({ min: 1, max: 3 }),
        kind: fc.integer({ min: 0, max: 5 }),
        path: fc.constantFrom('/a', '/b', '/a/x'),
      }),
      { minLength: 1, maxLength: 40 },
    )
    .map((steps): History => {
      const service = createService()
      const calls: Call[] = [1n, 2n, 3n].map((id, index) => {
        service.execute(id, { op: 'createSession', timeoutMs: 1 }, zxid(1, index + 1))
        return session(id, index + 1)
      })
      let counter = 3
      for (const [index, step] of steps.entries()) {
        const operation: Operation =
          step.kind < 2
            ? create(step.path, step.kind)
            : step.kind === 2
              ? { op: 'delete', path: step.path, version: -1 }
              : step.kind === 3
                ? { op: 'setData', path: step.path, data: Uint8Array.of(index), version: -1 }
                : exists(step.path)
        const isRead = operation.op === 'exists'
        if (!isRead) counter += 1
        const result = service.execute(BigInt(step.session), operation, zxid(1, counter))
        calls.push(ok(step.session, index + 1, operation, [2 * index + 1, 2 * index + 2], counter, result))
      }
      return { calls }
    })

  it('accept every sequential run of the service model', async () => {
    const classify = cover({ hasReadOfWrittenNode: 25 })
    await fc.assert(
      fc.property(arbitraryHistory, (history) => {
        classify({
          hasReadOfWrittenNode: history.calls.some(
            ({ operation, outcome }) =>
              operation.op === 'exists' && outcome.kind === 'ok' && outcome.result.error === 'OK',
          ),
        })
        expect(checkWithZxids(history)).toEqual({ kind: 'Consistent' })
      }),
      { numRuns: 60 },
    )
  })

  it('detect any single corrupted response', async () => {
    await fc.assert(
      fc.property(arbitraryHistory, fc.nat(), (history, choice) => {
        const index = 3 + (choice % Math.max(1, history.calls.length - 3))
        const calls = history.calls.map(
          (call, at): Call =>
            at === index && call.outcome.kind === 'ok'
              ? { ...call, outcome: { ...call.outcome, result: { error: 'NOAUTH' } } }
              : call,
        )
        fc.pre(index < history.calls.length)
        expect(checkWithZxids({ calls }).kind).toBe('Violation')
      }),
      { numRuns: 50 },
    )
  })
})
