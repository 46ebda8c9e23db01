// Runs requests against the sequential model, which shows how ZooKeeper must respond. It needs no server.
import assert from 'node:assert/strict'
import { operation } from 'zab/client'
import type { Operation, Result, SessionId } from 'zab/model'
import { createService, showResult } from 'zab/model'

const service = createService()
const [alice, bob] = [1n, 2n]

const run = (session: SessionId, request: Operation): Result => {
  const result = service.execute(session, request)
  console.log(`session ${session}, ${request.op}: ${showResult(result)}`)
  return result
}

run(alice, { op: 'createSession', timeoutMs: 4000 })
run(bob, { op: 'createSession', timeoutMs: 4000 })

// Both sessions update version 0 of a node. Only the first update succeeds.
run(alice, operation.create('/config', 'old'))
assert.equal(run(alice, operation.set('/config', 'new', 0)).error, 'OK')
assert.equal(run(bob, operation.set('/config', 'other', 0)).error, 'BADVERSION')

// An ephemeral node exists until its session ends.
run(alice, operation.create('/lock', 'alice', { ephemeral: true }))
assert.equal(run(bob, { op: 'getData', path: '/lock', watch: false }).stat?.ephemeralOwner, alice)
run(alice, { op: 'closeSession' })
assert.equal(run(bob, { op: 'getData', path: '/lock', watch: false }).error, 'NONODE')
