// The meaning of the zxid in a response, as history.ts defines it.
import { describe, expect, it } from 'vitest'
import { checkWithZxids, checkWithSomeZxids } from '../../../model/consistency/check.js'
import type { Call } from '../../../model/consistency/history/history.js'
import type { Result } from '../../../model/sequential/result.js'
import { ZERO } from '../../../src/core/zxid.js'
import { NONODE, clauseOrKind, create, createResult, exists, ok, pending, set, statResult, verdictOf } from './calls.js'

const created = ok(1, 2, create('/a'), [3, 4], 5, createResult('/a'))

describe('zxid 0', () => {
  const read = (result: Result): Call => ({
    ...pending(2, 1, exists('/a'), 5),
    outcome: { kind: 'ok', returned: 6, zxid: ZERO, result },
  })

  it('is the initial tree if every response has a zxid', () => {
    expect(verdictOf(created, read(NONODE))).toBe('Consistent')
    expect(verdictOf(created, read(statResult(5, 0)))).toBe('READ-1')
  })

  it('is any position if zxids may be missing', () => {
    expect(checkWithSomeZxids({ calls: [created, read(NONODE)] }).kind).toBe('Consistent')
    expect(checkWithSomeZxids({ calls: [created, read(statResult(5, 0))] }).kind).toBe('Consistent')
  })
})

describe.each(Object.entries({ checkWithZxids, checkWithSomeZxids }))(
  'a read with the zxid of a write (%s)',
  (_, check) => {
    const verdict = (...calls: readonly Call[]): string => clauseOrKind(check({ calls }))
    const read = ok(1, 1, exists('/a'), [1, 2], 5, NONODE)
    const rejected = ok(1, 2, set(1), [3, 4], 5, NONODE)

    it('may lie on either side of a rejected write', () => {
      expect(verdict(read, rejected, ok(1, 3, exists('/a'), [5, 6], 5, NONODE))).toBe('Consistent')
      expect(verdict(read, { ...rejected, session: 2n })).toBe('Consistent')
    })

    it('cannot precede a successful write, or a rejected write with a lower zxid', () => {
      expect(verdict(read, { ...created, session: 2n })).toBe('OSC')
      expect(verdict(read, ok(2, 1, set(1), [3, 4], 4, NONODE))).toBe('OSC')
    })

    it('does not free that zxid for a write of unknown outcome', () => {
      const calls = [
        pending(2, 1, create('/b'), 0),
        ok(3, 1, exists('/b'), [0, 1], 4, NONODE),
        ok(3, 2, exists('/b'), [1, 2], 5, { error: 'OK' }),
      ]
      expect(check({ calls }).kind).toBe('Consistent')
      expect(check({ calls: [...calls, rejected] }).kind).toBe('Violation')
    })
  },
)
