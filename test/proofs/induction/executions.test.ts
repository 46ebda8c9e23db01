/**
 * Shows that the proof of the abstract system is not vacuous: the axioms have models, and executions take every action
 * and change the membership in every way. The invariant and the properties hold after each of their steps.
 */
import { describe, expect, it } from 'vitest'
import { invariant } from '../../../proofs/induction/configurations.js'
import { EMPTY, holdsFor, structureOf } from '../../../proofs/induction/finite-instances.js'
import type { ExecutedStep, Script } from '../../../proofs/induction/script.js'
import { play } from '../../../proofs/induction/script.js'
import { propose } from '../../../proofs/induction/violations.js'
import { makeMonitor } from '../../../spec/logic/monitor.js'
import { compileSystem } from '../../../spec/logic/perform.js'
import { properties } from '../../../spec/properties.js'
import { delivered } from '../../../spec/symbols.js'
import { zab } from '../../../spec/zab.js'
import { reconfigurationFaults } from './reconfiguration-faults.js'
import { acknowledge, commit, delivers, establish, instanceWith, join, lead, replicate } from './scripts.js'
import { start, store } from './scripts.js'

const compiled = compileSystem(zab)
const statements = [...zab.axioms, ...invariant, ...properties]
const monitor = makeMonitor(zab, statements)

interface Execution {
  readonly name: string
  /** The voters of each configuration, by version. */
  readonly configurations: Readonly<Record<string, string>>
  readonly script: Script
  /** A server, and all that it has delivered in the end. */
  readonly outcome: readonly [string, readonly string[]]
  /** A continuation whose last step must be refused. */
  readonly forbidden: Script
}

const executions: readonly Execution[] = [
  {
    name: 'fixed voters, a crash and a truncation',
    configurations: { [EMPTY]: '123' },
    script: [
      ...[...lead('1', '12', EMPTY), ...replicate('1:1', '12'), ...delivers('12', '1:1')],
      // 1:2 is durable at server 1, but only in memory at server 2, which crashes and delivers 1:1 again.
      ...[propose('1:2'), ...store('1', '1', '1:2')],
      { action: 'synchronize', of: { server: '2', epoch: '1', point: '1:2' } },
      { action: 'crash', of: { server: '2', point: '1:1', snapshot: EMPTY } },
      ...delivers('2', '1:1'),
      // Server 1 joins epoch 2 late and truncates 1:2.
      ...[...lead('2', '23', '1:1'), ...join('1', '2', '2', '1:1'), ...replicate('2:1', '12'), ...delivers('1', '2:1')],
    ],
    outcome: ['1', ['1:1', '2:1']],
    forbidden: [{ action: 'synchronize', of: { server: '1', epoch: '2', point: '1:1' } }],
  },
  {
    name: 'a growing ensemble',
    configurations: { [EMPTY]: '123', '1:1': '12345' },
    script: [
      ...[...lead('1', '12', EMPTY), ...join('45', '1', '1', EMPTY), ...replicate('1:1', '124')],
      ...[...replicate('1:2', '145'), ...delivers('5', '1:1', '1:2')],
    ],
    outcome: ['5', ['1:1', '1:2']],
    forbidden: replicate('1:3', '12'),
  },
  {
    name: 'a shrinking ensemble',
    configurations: { [EMPTY]: '12345', '1:1': '123', '1:2': '1' },
    script: [
      ...[...lead('1', '124', EMPTY), ...replicate('1:1', '124'), ...replicate('1:2', '12')],
      ...[...replicate('1:3', '1'), ...delivers('1', '1:1', '1:2', '1:3')],
    ],
    outcome: ['1', ['1:1', '1:2', '1:3']],
    forbidden: start('2', '2345'),
  },
  {
    name: 'disjoint old and new voters',
    configurations: { [EMPTY]: '123', '1:1': '456' },
    script: [
      ...[...lead('1', '12', EMPTY), ...join('45', '1', '1', EMPTY), ...replicate('1:1', '1245')],
      ...[...lead('2', '56', '1:1'), ...delivers('56', '1:1'), ...replicate('2:1', '56'), ...delivers('6', '2:1')],
    ],
    outcome: ['6', ['1:1', '2:1']],
    // The old voters have not left epoch 1, but one of any two has the reconfiguration.
    forbidden: start('3', '32'),
  },
  {
    name: 'a leader that removes itself',
    configurations: { [EMPTY]: '123', '1:1': '23' },
    script: [
      // The new voters commit both transactions in one step.
      ...[...lead('1', '123', EMPTY), propose('1:1'), ...replicate('1:2', '23'), ...lead('2', '23', '1:2')],
      ...[...delivers('2', '1:1', '1:2'), ...replicate('2:1', '23'), ...delivers('2', '2:1')],
    ],
    outcome: ['2', ['1:1', '1:2', '2:1']],
    forbidden: start('3', '21'),
  },
  {
    name: 'a crash with a pending change that the next leader completes',
    configurations: { [EMPTY]: '123', '1:1': '345' },
    script: [
      ...[...lead('1', '12', EMPTY), propose('1:1'), ...store('2', '1', '1:1')],
      { action: 'crash', of: { server: '1', point: EMPTY, snapshot: EMPTY } },
      ...[...lead('2', '234', '1:1'), ...delivers('23', '1:1'), ...replicate('2:1', '34'), ...delivers('3', '2:1')],
    ],
    outcome: ['3', ['1:1', '2:1']],
    forbidden: start('3', '21'),
  },
  {
    name: 'a pending change that the next leader discards',
    configurations: { [EMPTY]: '123', '1:1': '4' },
    script: [
      ...[...lead('1', '12', EMPTY), ...join('4', '1', '1', EMPTY), propose('1:1'), ...acknowledge('14', '1:1')],
      ...[...lead('2', '23', EMPTY), ...replicate('2:1', '23'), ...delivers('2', '2:1')],
    ],
    outcome: ['2', ['2:1']],
    forbidden: start('3', '41'),
  },
  {
    name: 'an old leader that wakes up',
    configurations: { [EMPTY]: '123', '1:1': '456' },
    script: [
      ...[...lead('1', '12', EMPTY), ...join('45', '1', '1', EMPTY), propose('1:1'), propose('1:2')],
      // Epoch 3 starts from the acknowledged proposals, and skips epoch 2.
      ...[...acknowledge('12', '1:1'), ...acknowledge('45', '1:2'), ...start('3', '5236')],
      // The leader of epoch 1 now counts its ACKs. It hands over, and then commits with the new voters alone.
      ...[...commit('1:1', '1245'), ...commit('1:2', '45'), ...delivers('1', '1:1', '1:2'), propose('1:3')],
      ...[...acknowledge('14', '1:3'), ...establish('3', '56', '1:2')],
    ],
    outcome: ['1', ['1:1', '1:2']],
    forbidden: commit('1:3', '14'),
  },
]

describe.each(executions)('an execution with $name', ({ configurations, script, outcome, forbidden }) => {
  const instance = instanceWith(configurations)

  it('satisfies the axioms, the invariant and the properties in every state', () => {
    const state = structureOf(compiled, instance)
    const { refused } = play(compiled, state, script, {
      observe: ({ step }) => expect(monitor.checkAll(state), step.action).toBeUndefined(),
    })
    expect(refused).toBeUndefined()
    const [server, zxids] = outcome
    expect(instance.transactions.filter((zxid) => holdsFor(state, delivered, server, zxid))).toEqual([EMPTY, ...zxids])
  })

  it('cannot continue with an unsafe step', () => {
    const whole = [...script, ...forbidden]
    expect(play(compiled, structureOf(compiled, instance), whole).refused?.at).toBe(whole.length - 1)
  })
})

it('the executions change the state with every action, and change every symbol of the state', () => {
  const taken: ExecutedStep[] = []
  for (const { configurations, script } of executions)
    play(compiled, structureOf(compiled, instanceWith(configurations)), script, { observe: (each) => taken.push(each) })
  const actions = taken.filter(({ changes }) => changes.length > 0).map(({ step }) => step.action)
  expect(new Set(actions)).toEqual(new Set(zab.actions.map(({ name }) => name)))
  const symbols = taken.flatMap(({ changes }) => changes.flatMap((each) => ('symbol' in each ? [each.symbol] : [])))
  expect(new Set(symbols)).toEqual(new Set(zab.state))
})

describe.each(reconfigurationFaults)('the fault "$name"', ({ system, action, configurations, script, violates }) => {
  const instance = instanceWith(configurations)

  it(`violates "${violates}"`, () => {
    const mutant = compileSystem(system)
    const state = structureOf(mutant, instance)
    expect(play(mutant, state, script, { reference: compiled }).refused).toBeUndefined()
    const violated = statements.filter(({ name }) => name === violates)
    expect(makeMonitor(zab, violated).checkAll(state)?.statement.name).toBe(violates)
  })

  it(`needs a step of ${action} that the intact system refuses with any configurations`, () => {
    expect(play(compiled, structureOf(compiled, instance), script).refused?.step.action).toBe(action)
  })
})
