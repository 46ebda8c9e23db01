/** Shows the checker a valid reason to end a connection, and then removes each of its conditions (LIVE-4). */
import { expect, it } from 'vitest'
import type { ObservedStep } from '../../../../simulation/checks/budgets/activity.js'
import { budgets } from '../../../../simulation/checks/budgets/budgets.js'
import type { Context } from '../../../../simulation/checks/budgets/context.js'
import { checkDepartures } from '../../../../simulation/checks/budgets/departures.js'
import { fromBase } from '../../../../src/core/history.js'
import { configuration } from '../../../core/support/server.js'

/** Returns the violated clauses. The step needs only the fields that the checker reads. */
const violationsOf = (step: object): readonly string[] => {
  const clauses: string[] = []
  const context: object = { budgets, options: {}, report: (clause: string) => clauses.push(clause) }
  checkDepartures(context as Context, step as ObservedStep)
  return clauses
}

const serverWith = (peer: object): object => {
  const committed = configuration([1, 2, 3], '1:0')
  return { peer: { ...peer, configuration: { committed, lastSeen: committed } } }
}

const drop = ({ to = 1, waitedMs = budgets.initMs, counter = 4, followers = [1, 2] }): object => {
  const server = serverWith({ role: { kind: 'Leading' }, history: fromBase({ epoch: 1, counter: 5 }) })
  const learner = { info: { role: 'participant' }, syncedAtMs: 0, lateChecks: 0, acknowledged: { epoch: 1, counter } }
  return {
    own: { id: 3, server, learners: new Map(followers.map((id) => [id, learner])) },
    before: server,
    after: server,
    event: { kind: 'Delayed', to, waitedMs },
    effects: [{ kind: 'Disconnect', from: 1 }],
  }
}

it('lets a leader drop a delayed learner only if it lags for initLimit and is not needed (BCAST-8)', () => {
  expect(violationsOf(drop({}))).toEqual([])
  for (const change of [{ to: 2 }, { waitedMs: budgets.initMs - 1 }, { counter: 5 }, { followers: [1] }])
    expect(violationsOf(drop(change))).toEqual(['LIVE-4'])
})
