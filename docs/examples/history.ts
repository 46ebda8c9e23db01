// Checks two client histories. ZooKeeper's writes are linearizable, but its reads are not:
// a session may miss another session's completed write, but never its own.
import assert from 'node:assert/strict'
import type { Call, Operation, PartialResult, SessionId, Verdict, Zxid } from 'zab/model'
import { checkHistory, OPEN, showCall, zxid } from 'zab/model'

/** A completed call. `at` is the zxid in the reply header: a write's own zxid, or the last one applied before a read. */
const call = (time: number, session: SessionId, operation: Operation, result: PartialResult, at: Zxid): Call => ({
  session,
  xid: time, // Request numbers only need to increase within a session.
  operation,
  invoked: time,
  outcome: { kind: 'ok', returned: time + 1, zxid: at, result },
})

const [writer, reader] = [1n, 2n]
const writes = [
  call(10, writer, { op: 'createSession', timeoutMs: 4000 }, { error: 'OK' }, zxid(1, 1)),
  call(20, reader, { op: 'createSession', timeoutMs: 4000 }, { error: 'OK' }, zxid(1, 2)),
  call(30, writer, { op: 'create', path: '/a', data: null, acl: OPEN, flags: 0 }, { error: 'OK' }, zxid(1, 3)),
]

/** After the create has returned, the session reads from a server that has not applied it yet. */
const checkStaleRead = (session: SessionId): Verdict => {
  const read = call(40, session, { op: 'exists', path: '/a', watch: false }, { error: 'NONODE' }, zxid(1, 2))
  return checkHistory({ calls: [...writes, read] })
}

const allowed = checkStaleRead(reader)
console.log(`stale read by another session: ${allowed.kind}`)
assert.equal(allowed.kind, 'Consistent')

const forbidden = checkStaleRead(writer)
console.log(`stale read by the writer: ${forbidden.kind}`)
assert.equal(forbidden.kind, 'Violation')

// A violation names the clause (spec/clauses) and the calls that break it.
console.log(`  ${forbidden.clause}: ${forbidden.what}`)
for (const witness of forbidden.calls) console.log(`  ${showCall(witness)}`)
assert.equal(forbidden.clause, 'SESS-3')
