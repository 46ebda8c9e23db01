// READ-2 and SESS-8 beside a deposed leader. Only our own servers promise this, so the checks of others accept the runs.
import { describe, expect, it } from 'vitest'
import { checkWithZxids } from '../../../model/consistency/check.js'
import { checkFreshness } from '../../../model/consistency/checkers/freshness.js'
import type { Call, Commit, History } from '../../../model/consistency/history/history.js'
import type { Zxid } from '../../../src/core/zxid.js'
import { zxid } from '../../../src/core/zxid.js'
import { clauseOrKind, commit, create, createResult, exists, NONODE, ok, pending, stat, statResult } from './calls.js'

const verdictOf = (history: History): string => clauseOrKind(checkFreshness(history))

/** Gives a response another zxid. */
const at = (position: Zxid, call: Call): Call =>
  call.outcome.kind === 'ok' ? { ...call, outcome: { ...call.outcome, zxid: position } } : expect.fail()

describe('a sync at a deposed leader', () => {
  const first = ok(1, 1, create('/b'), [1, 2], 4, createResult('/b'))
  const successors = at(zxid(2, 1), ok(1, 2, create('/a'), [3, 4], 0, createResult('/a')))
  const syncAt = (invoked: number, call = successors): History => ({
    calls: [first, call, ok(2, 2, exists('/a'), [6, 7], 4, NONODE)],
    syncs: [{ session: 2n, xid: 1, invoked, zxid: zxid(1, 4) }],
  })

  it('must cover a write that has returned, but not a concurrent one', () => {
    expect([verdictOf(syncAt(5)), verdictOf(syncAt(3.5))]).toEqual(['READ-2', 'Consistent'])
  })

  it('must cover a write that a read has returned, but not the mere start of an epoch', () => {
    const readAt = (position: Zxid): Call => at(position, ok(3, 1, exists('/c'), [3, 4], 0, NONODE))
    expect(verdictOf(syncAt(5, readAt(zxid(2, 1))))).toBe('READ-2')
    expect(verdictOf(syncAt(5, readAt(zxid(2, 0))))).toBe('Consistent')
  })

  it('may miss that write in the checks of other servers', () => {
    expect(clauseOrKind(checkWithZxids(syncAt(5)))).toBe('Consistent')
  })
})

describe('the next response after an interrupted write', () => {
  const interrupted = pending(1, 1, create('/a'), 1)
  const missing = ok(1, 2, exists('/a'), [2, 3], 4, NONODE)
  const found = ok(2, 1, exists('/a'), [4, 5], 5, statResult(5, 0))
  const withCommits = (...commits: readonly Commit[]): string => verdictOf({ calls: [interrupted, missing], commits })

  it('must reflect that write if the commit log shows that it took effect', () => {
    expect([withCommits(commit(1, 1, 5)), withCommits(commit(1, 1, 4)), withCommits()]).toEqual([
      'SESS-8',
      'Consistent',
      'Consistent',
    ])
  })

  it('may precede the refusal of that write, because its session has moved or ended', () => {
    const expiry: Commit = { ...commit(1, 0, 5), internal: { op: 'closeSession' } }
    expect(withCommits({ ...commit(1, 1, 5), isRefused: true })).toBe('Consistent')
    expect(withCommits(expiry, commit(1, 1, 6))).toBe('Consistent')
  })

  it('may miss that write if it refuses a request before the login, but the following response may not', () => {
    const refused = ok(1, 2, exists('/a'), [2, 3], 0, { error: 'SESSIONCLOSEDREQUIRESASLAUTH' })
    const commits = [commit(1, 1, 5)]
    expect(verdictOf({ calls: [interrupted, refused], commits })).toBe('Consistent')
    expect(verdictOf({ calls: [interrupted, refused, { ...missing, xid: 3 }], commits })).toBe('SESS-8')
  })

  it('must reflect that write if another client finds its node', () => {
    const reflecting = ok(1, 2, exists('/a'), [2, 3], 5, { error: 'OK', stat: stat(5, 0) })
    expect(verdictOf({ calls: [interrupted, missing, found] })).toBe('SESS-8')
    expect(verdictOf({ calls: [interrupted, reflecting, found] })).toBe('Consistent')
  })

  it('may miss a node that another call can have created', () => {
    expect(verdictOf({ calls: [interrupted, missing, pending(3, 1, create('/a'), 1), found] })).toBe('Consistent')
  })

  it('may miss that write in the checks of other servers', () => {
    expect(clauseOrKind(checkWithZxids({ calls: [interrupted, missing, found] }))).toBe('Consistent')
  })
})
