/** Checks with Z3 that the locality obligations reject what an actor cannot know, and accept what it can. */
import { afterAll, beforeAll, expect, it } from 'vitest'
import { localityOf, stabilityOf } from '../../../proofs/protocol/locality.js'
import { dischargeAll } from '../../../proofs/solvers/discharge.js'
import type { Engine } from '../../../proofs/solvers/engine.js'
import { startZ3Pool } from '../../../proofs/solvers/z3-pool.js'
import type { Term } from '../../../spec/logic/formula.js'
import { all, equal, not, when } from '../../../spec/logic/formula.js'
import { substitute, substituteIn } from '../../../spec/logic/substitute.js'
import { add, guard, remove } from '../../../spec/logic/system.js'
import type { ProtocolAction } from '../../../spec/protocol/action.js'
import { batchHasStarted, connection, here, learner, ownEpoch, zxid } from '../../../spec/protocol/action.js'
import { acknowledge, receiveAck } from '../../../spec/protocol/broadcast.js'
import { epoch, startEpoch } from '../../../spec/protocol/discovery.js'
import {
  c,
  committed,
  everDelivered,
  inBatch,
  leaderOf,
  learnerOf,
  log,
  n,
  sentAck,
  sentCommit,
  sentProposal,
  started,
  t,
  wasOpened,
} from '../../../spec/protocol/symbols.js'
import { protocol } from '../../../spec/protocol/system.js'
import { zab } from '../../../spec/zab.js'

let engine: Engine
beforeAll(async () => {
  engine = await startZ3Pool(1)
})
afterAll(() => engine.close())

/** Returns the verdict and the goal of each obligation that is not proved. By default, the actor is a learner. */
const failuresOf = async (parts: Partial<ProtocolAction>): Promise<readonly string[]> => {
  const action = { ...acknowledge, guards: [], updates: [], ...parts }
  const obligations = [...localityOf(action), ...stabilityOf(action)]
  expect(obligations).not.toEqual([])
  const results = await dischargeAll(engine, protocol, obligations, {}, { seed: 0, timeoutMs: 300_000, seeds: 1 })
  return results.flatMap(({ verdict, obligation }) =>
    verdict === 'discharged' ? [] : `${verdict}: ${obligation.goal.name}`,
  )
}

it("accepts guards that read the actor's own log or a message to it", async () => {
  const guards = [guard('own log', log(learner, zxid)), guard('message', sentCommit(connection, zxid))]
  expect(await failuresOf({ guards })).toEqual([])
})

it.each([
  ['the log of another server', log(leaderOf(ownEpoch), zxid)],
  ['ghost state', committed(zxid)],
  // The last three would let a server remember its past after the loss of its disk.
  ['its other connections', all(c)(when(equal(learnerOf(c), learner), wasOpened(c)).then(here))],
  ['its past deliveries', everDelivered(learner, zxid)],
  ['a message that it has sent', sentAck(connection, zxid)],
])('rejects a guard that reads %s', async (name, formula) => {
  expect(await failuresOf({ guards: [guard(name, formula)] })).toEqual([`refuted: "${name}" is local`])
})

it.each([
  ['a COMMIT', not(sentCommit(connection, zxid))],
  ['a proposal', not(sentProposal(connection, zxid))],
  ['an entry of a sync batch that may not be sent yet', not(inBatch(connection, zxid))],
])('rejects a guard that needs the absence of %s', async (name, formula) => {
  expect(await failuresOf({ guards: [guard(name, formula)] })).toEqual([`refuted: "${name}" is stable`])
})

it('accepts a guard that needs the absence of an entry from a sync batch that has arrived', async () => {
  expect(await failuresOf({ guards: [batchHasStarted, guard('absent', not(inBatch(connection, zxid)))] })).toEqual([])
})

it("rejects a learner that also claims the leader's state", async () => {
  expect(await failuresOf({ actor: { server: learner, leaderOf: ownEpoch } })).toEqual(['refuted: the actor is local'])
})

it('rejects a candidate that knows whether a rival has started its epoch', async () => {
  const guards = [guard('no rival', not(started(epoch)))]
  expect(await failuresOf({ ...startEpoch, guards })).toContain('refuted: "no rival" is local')
})

it.each([
  ['writes the log of every server', add(log, n, t)(equal(t, zxid))],
  ['withdraws a message', remove(sentAck, c, t)(here)],
])('rejects an update that %s', async (_, update) => {
  expect(await failuresOf({ updates: [update] })).toEqual([`refuted: the update of ${update.symbol.name} is local`])
})

it('rejects a leader that extends a sync batch after sending it', async () => {
  const updates = [add(inBatch, c, t)(here, equal(t, zxid))]
  expect(await failuresOf({ actor: receiveAck.actor, updates })).toEqual(['refuted: the update of inBatch is stable'])
})

it.each([
  ['deliver', ['"the transaction is committed"', '"in order"']],
  [
    'synchronize',
    [
      '"the previous lineage"',
      '"the epoch is promised"',
      '"no later promise"',
      '"the point is in the epoch history"',
      '"truncation is safe"',
      'the update of log',
      'the update of durable',
    ],
  ],
])('rejects %s of spec/zab.ts, which reads the global state', async (name, expected) => {
  const { parameters, guards, updates } = zab.actions.find((each) => each.name === name) ?? expect.fail(name)
  const ends = new Map<string, Term>([
    ['server', learner],
    ['epoch', ownEpoch],
  ])
  const failures = await failuresOf({
    parameters: [...parameters, connection],
    guards: guards.map((each) => guard(each.name, substitute(ends)(each.formula))),
    updates: updates.map(substituteIn(ends)),
  })
  expect(failures).toEqual(expected.map((what) => `refuted: ${what} is local`))
})
