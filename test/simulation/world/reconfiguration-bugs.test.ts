// The simulator detects injected reconfiguration bugs within a few schedules, and accepts mutants that are safe.
import { describe, expect, it } from 'vitest'
import { drawCommands } from '../../../simulation/schedules/workloads/workloads.js'
import type { Command } from '../../../simulation/world/command.js'
import type { Program } from '../../../simulation/world/machines/node.js'
import type { WorldOptions } from '../../../simulation/world/options.js'
import { makeRandom } from '../../../simulation/world/random.js'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import { makeCheckedWorld } from '../../../simulation/checks/checked-world.js'
import { rewriteEvents, withPremises } from '../../../simulation/bugs/fault.js'
import type { QuorumSystem } from '../../../src/core/quorum.js'
import { isQuorum } from '../../../src/core/quorum.js'
import type { Premises, Rules } from '../../../src/core/rules.js'
import { rules } from '../../../src/core/rules.js'
import { refinement } from '../../../simulation/refinement/refinement.js'
import { sized } from '../../support/campaign.js'

type QuorumCheck = Premises['BCAST-5.quorum']

/** Builds a faulty quorum check that uses only some of the quorum systems. */
const quorumCheckOver =
  (some: (systems: readonly QuorumSystem[]) => readonly QuorumSystem[]): QuorumCheck =>
  (systems, isIn) =>
    some(systems).every((system) => isQuorum(system, isIn))

const committedOnly = quorumCheckOver((systems) => systems.slice(0, 1))
const lastSeenOnly = quorumCheckOver((systems) => systems.slice(-1))

/** Runs at most `schedules` schedules and returns the first violated clause. */
const find = (
  mutant: { readonly rules?: Rules; readonly program?: Program },
  schedules: number,
  checksRefinement = false,
): string | undefined => {
  const random = makeRandom(1)
  for (let count = 0; count < schedules; count += 1) {
    const options: WorldOptions = {
      seed: random.below(0x7fffffff),
      ...{ voters: 3, observers: 0, joiners: 1 + (count % 2), clients: 3, reconfiguration: true },
      ...(mutant.rules === undefined ? {} : { rules: mutant.rules }),
      ...(checksRefinement ? { checkers: [refinement()] } : {}),
    }
    const commands = drawCommands(options, count % 3 === 0 ? 'random' : 'reconfigurations')
    const { violation } = runSchedule(options, commands, mutant.program)
    if (violation !== undefined) return violation.clause
  }
  return undefined
}

describe('the simulator with an injected reconfiguration bug', () => {
  it.each<readonly [clause: string, what: string, change: Partial<Premises>]>([
    ['RECFG-5', 'two concurrent reconfigurations', { 'RECFG-1.single': () => true }],
    ['LIVENESS', 'a proposal without a quorum of the new voters', { 'RECFG-2.quorum': () => true }],
    ['Q2', 'a commit with a quorum of the old voters only', { 'BCAST-5.quorum': committedOnly }],
    ['Q2', 'a commit with a quorum of the new voters only', { 'BCAST-5.quorum': lastSeenOnly }],
  ])('reports %s for %s', (clause, _, change) => {
    expect(find({ rules: withPremises(change) }, 60)).toBe(clause)
  })

  it('reports RECFG-4 for a server that ignores its stored configuration', () => {
    const forgetful = rewriteEvents((event) => {
      if (event.kind !== 'Started') return event
      const { configuration: _configuration, ...durable } = event.durable
      return { ...event, durable }
    })
    expect(find({ program: forgetful }, 10)).toBe('RECFG-4')
  })
})

/**
 * Server 3 proposes changing the voters from {1, 2, 3} to {1, 4}, and servers 1, 2 and 4 log the proposal. Then server
 * 3 and one other server crash. Returns the violated clause, if any.
 */
const interrupted = (mutant: Rules, crashed: number, checksRefinement: boolean): string | undefined => {
  const options: WorldOptions = {
    ...{ seed: 1, voters: 3, observers: 0, joiners: 1, clients: 1, reconfiguration: true, rules: mutant },
    ...(checksRefinement ? { checkers: [refinement()] } : {}),
  }
  const world = makeCheckedWorld(options)
  const commands: readonly Command[] = [
    { kind: 'advance', ms: 1000 },
    { kind: 'move', client: 0, server: 3 },
    { kind: 'advance', ms: 300 },
    ...[1, 2, 4].map((from): Command => ({ kind: 'slowLink', from, to: 3, factor: 20 })),
    { kind: 'reconfigure', client: 0, voters: [1, 4], observers: [] },
    { kind: 'advance', ms: 15 },
    { kind: 'crash', server: 3, loss: 'none' },
    { kind: 'crash', server: crashed, loss: 'none' },
    { kind: 'heal' },
    { kind: 'advance', ms: 10_000 },
  ]
  for (const command of commands) world.run(command)
  return world.violation()?.clause
}

const QUORUM_PREMISES = ['ELEC-5.quorum', 'DISC-2.quorum', 'DISC-5.quorum', 'SYNC-3.quorum'] as const
const withQuorumCheck = (check: QuorumCheck, names: readonly (typeof QUORUM_PREMISES)[number][]): Rules =>
  withPremises(Object.fromEntries(names.map((name) => [name, check])))

describe('an interrupted reconfiguration', () => {
  it.each([
    ['former', 4, committedOnly],
    ['new', 2, lastSeenOnly],
  ] as const)('violates refinement and Q1 if the %s voters start an epoch alone', (_, crashed, check) => {
    expect(interrupted(rules, crashed, true)).toBeUndefined()
    expect(interrupted(withQuorumCheck(check, QUORUM_PREMISES.slice(0, 3)), crashed, true)).toBe('startEpoch')
    expect(interrupted(withQuorumCheck(check, QUORUM_PREMISES), crashed, false)).toBe('Q1')
  })

  it('stays safe if one quorum check ignores the new voters and the other checks are intact', () => {
    for (const name of QUORUM_PREMISES)
      expect(interrupted(withQuorumCheck(committedOnly, [name]), 4, true)).toBeUndefined()
  })
})

describe('safety is preserved', () => {
  it('if a LOOKING server ignores configurations in election messages', () => {
    expect(find({ rules: withPremises({ 'RECFG-7.newer': () => false }) }, sized(4, 20), true)).toBeUndefined()
  })

  it('if discovery starts with only the old voters, because DISC-5 still requires both quorums', () => {
    expect(find({ rules: withPremises({ 'DISC-2.quorum': committedOnly }) }, sized(4, 20), true)).toBeUndefined()
  })
})
