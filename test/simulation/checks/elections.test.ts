/** Tests the checker of first starts (ELEC-10.3) on one server of five. */
import { expect, it } from 'vitest'
import { withPremises } from '../../../simulation/bugs/fault.js'
import { checkElections } from '../../../simulation/checks/elections.js'
import { configOf } from '../../../simulation/world/options.js'
import type { Loss } from '../../../src/core/effect.js'
import { step } from '../../../src/core/peer.js'
import type { Premises } from '../../../src/core/rules.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { Vote } from '../../../src/core/vote.js'
import { ZERO } from '../../../src/core/zxid.js'
import { initial } from '../../../src/server/server.js'
import type { Transaction } from '../../../src/service/transaction.js'
import { vote } from '../../core/support/server.js'

const NOW = { monotonicMs: 0, wallMs: 0 }
const DECLARED: Loss = { kind: 'Empty', firstStart: 'Quorum' }
const BLANK = [vote(2), vote(3)]
const AFTER_DATA = [vote(4, '1:1', 1), ...BLANK]
const HASTY = { 'ELEC-10.firstStart': () => true, 'ELEC-10.blankQuorum': () => true }

it.each<[string, Loss, readonly Vote[], Partial<Premises>, string | undefined]>([
  ['accepts a declared vote beside a blank quorum', DECLARED, BLANK, {}, undefined],
  ['accepts a withdrawal', DECLARED, AFTER_DATA, {}, undefined],
  ['reports a declared vote without a quorum', DECLARED, [], HASTY, 'ELEC-10'],
  ['reports a missed withdrawal', DECLARED, AFTER_DATA, { 'ELEC-10.notNew': () => false }, 'ELEC-10'],
  ['reports an undeclared vote beside a blank quorum', { kind: 'Empty' }, BLANK, HASTY, 'ELEC-10'],
])('%s', (_, loss, votes, premises, expected) => {
  const options = { seed: 1, voters: 5, observers: 0, clients: 0, rules: withPremises(premises) }
  const config = configOf(options, 1, 0)
  let before = initial(config)
  let reported: string | undefined
  const hooks = checkElections(options, (clause) => void (reported = clause))
  const durable = { acceptedEpoch: 0, currentEpoch: 0, base: ZERO, entries: Sequences.empty<never>(), loss }
  const notified = votes.map((each) => {
    const notification = { state: 'LOOKING', vote: each, round: 1n, configurationVersion: ZERO } as const
    return { kind: 'Notified', from: each.leader, notification } as const
  })
  for (const event of [{ kind: 'Started', durable, database: before.database, applied: 0 } as const, ...notified]) {
    const after = { ...before, peer: step<Transaction>(config.core, before.peer, event).state }
    hooks.beforeEffects?.({ id: 1, config, event, now: NOW, before, after, effects: [], clauses: [] })
    before = after
  }
  expect(reported).toBe(expected)
})
