// Builders for the calls, commits and results of fixed client histories.
import { checkWithZxids } from '../../../model/consistency/check.js'
import type { Call, Commit } from '../../../model/consistency/history/history.js'
import type { Verdict } from '../../../model/consistency/verdict.js'
import type { Result } from '../../../model/sequential/result.js'
import type { Operation } from '../../../model/sequential/service.js'
import { zxid } from '../../../src/core/zxid.js'

export const pending = (session: number, xid: number, operation: Operation, invoked: number): Call => ({
  session: BigInt(session),
  xid,
  operation,
  invoked,
  outcome: { kind: 'unknown' },
})
/** Builds a call that is invoked at `times[0]` and returns at `times[1]` with zxid 1:`counter`. */
export const ok = (
  session: number,
  xid: number,
  operation: Operation,
  times: readonly [number, number],
  counter: number,
  result: Result,
): Call => ({
  ...pending(session, xid, operation, times[0]),
  outcome: { kind: 'ok', returned: times[1], zxid: zxid(1, counter), result },
})
export const commit = (session: number, xid: number, counter: number): Commit => ({
  session: BigInt(session),
  xid,
  zxid: zxid(1, counter),
})
export const sessionCommit = (session: number): Commit => ({
  ...commit(session, 0, session),
  internal: { op: 'createSession', timeoutMs: 1 },
})

export const create = (path: string, flags = 0): Operation => ({ op: 'create', path, data: null, acl: null, flags })
export const set = (value: number): Operation => ({
  op: 'setData',
  path: '/a',
  data: Uint8Array.of(value),
  version: -1,
})
export const get: Operation = { op: 'getData', path: '/a', watch: false }
export const exists = (path: string, watch = false): Operation => ({ op: 'exists', path, watch })
export const createResult = (path: string): Result => ({ error: 'OK', path })
export const NONODE: Result = { error: 'NONODE' }

/** Builds the stat of /a, which was created at zxid 1:5 and last modified at 1:`counter`. */
export const stat = (counter: number, version: number, owner = 0n): NonNullable<Result['stat']> => ({
  version,
  cversion: 0,
  aversion: 0,
  czxid: zxid(1, 5),
  mzxid: zxid(1, counter),
  pzxid: zxid(1, 5),
  ephemeralOwner: owner,
  dataLength: version === 0 ? 0 : 1,
  childCount: 0,
})
export const statResult = (counter: number, version: number): Result => ({ error: 'OK', stat: stat(counter, version) })
export const dataResult = (value: number, counter: number, version: number): Result => ({
  error: 'OK',
  data: Uint8Array.of(value),
  stat: stat(counter, version),
})

/** Returns the violated clause, or the kind of verdict if there is no violation. */
export const clauseOrKind = (verdict: Verdict): string => (verdict.kind === 'Violation' ? verdict.clause : verdict.kind)
export const verdictOf = (...calls: readonly Call[]): string => clauseOrKind(checkWithZxids({ calls }))
