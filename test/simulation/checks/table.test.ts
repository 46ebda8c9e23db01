/** A run has the checks that it selects by name, in the order of the table. */
import { expect, it } from 'vitest'
import { makeCheckedWorld } from '../../../simulation/checks/checked-world.js'
import { byDefault, onRequest, selectCheckers } from '../../../simulation/checks/named-checks.js'
import type { Checker } from '../../../simulation/world/options.js'

const table = { first: byDefault(['first']), second: onRequest(['second']), third: byDefault(['third']) }

it('adds, omits and replaces checks by name', () => {
  const selections = [{}, { second: true }, { first: false, second: false }, { third: ['other'], second: ['own'] }]
  expect(selections.map((selection) => selectCheckers(table, selection).flat())).toEqual([
    ['first', 'third'],
    ['first', 'second', 'third'],
    ['third'],
    ['first', 'own', 'other'],
  ])
})

it('shows a step to the checks in the order of the table, and then to the monitors', () => {
  const calls = new Set<string>()
  const named =
    (name: string): Checker =>
    () => ({ beforeEffects: () => void calls.add(name) })
  const checks = { budgets: named('budgets'), elections: named('elections'), refinement: named('refinement') }
  makeCheckedWorld({ seed: 1, voters: 1, observers: 0, clients: 0, monitors: [named('monitor')], checks })
  expect([...calls]).toEqual(['elections', 'refinement', 'budgets', 'monitor'])
})
