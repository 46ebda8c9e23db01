// READ-2: a sync and the reads after it observe all previously acknowledged writes, unless the leader is deposed.
import { describe, expect, it } from 'vitest'
import { checkWithZxids } from '../../../model/consistency/check.js'
import type { Sync } from '../../../model/consistency/history/history.js'
import { zxid } from '../../../src/core/zxid.js'
import { statResult, create, exists, createResult, ok, set, clauseOrKind } from './calls.js'

const write = ok(1, 1, create('/a'), [1, 2], 5, createResult('/a'))
const later = ok(1, 2, set(1), [3, 4], 6, statResult(6, 1))
const sync = (invoked: number, epoch: number, counter: number): Sync => ({
  session: 2n,
  xid: 1,
  invoked,
  zxid: zxid(epoch, counter),
})
const verdict = (...syncs: readonly Sync[]): string => clauseOrKind(checkWithZxids({ calls: [write, later], syncs }))

describe('a sync', () => {
  it('must observe every previously acknowledged write', () => {
    expect(verdict(sync(5, 1, 6))).toBe('Consistent')
    expect(verdict(sync(5, 1, 5))).toBe('READ-2')
  })

  it('may miss a concurrent write', () => {
    expect(verdict(sync(3.5, 1, 5))).toBe('Consistent')
    expect(verdict(sync(2.5, 1, 4))).toBe('READ-2')
  })

  it('may miss writes of later epochs, because a deposed leader can serve it', () => {
    expect(verdict(sync(5, 0, 9))).toBe('Consistent')
  })

  it('prevents later reads from observing an older state', () => {
    const read = (counter: number) => ok(2, 2, exists('/a'), [6, 7], counter, statResult(counter, counter - 5))
    const verdictAfterSync = (counter: number) =>
      clauseOrKind(checkWithZxids({ calls: [write, later, read(counter)], syncs: [sync(2.5, 1, 6)] }))
    expect(verdictAfterSync(6)).toBe('Consistent')
    expect(verdictAfterSync(5)).toBe('READ-2')
  })

  it('gets the verdict Inconclusive if its invocation time is NaN', () => {
    expect(verdict(sync(NaN, 1, 6))).toBe('Inconclusive')
  })
})
