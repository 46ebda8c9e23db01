/** Shared tests for expected state counts and counterexamples. */
import { expect, it } from 'vitest'
import type { Exploration } from '../../../simulation/exploration/explore.js'
import type { Reductions } from '../../../simulation/exploration/reductions.js'
import { allReductions, noReductions } from '../../../simulation/exploration/reductions.js'
import type { Fault } from '../../../simulation/bugs/fault.js'
import { isInCore, noFault } from '../../../simulation/bugs/fault.js'
import type { CatalogueId } from '../../../simulation/museum/catalogue.js'
import { catalogue } from '../../../simulation/museum/catalogue.js'

/** Only the full run includes searches with more states. */
const MAX_GATE_STATES = 5000

const optionsFor = (states: number) => ({ tags: states > MAX_GATE_STATES ? ['full'] : [] })

/**
 * Defines a test for each expected state count. A different count means that behaviour changed, so find the cause
 * before updating it.
 *
 * @param large Bounds that are explored only with reductions.
 */
export const itCounts = <Small extends readonly (number | undefined)[]>(
  run: (bounds: Small, reductions: Reductions) => Exploration,
  counts: readonly (readonly [small: Small, unreduced: number, reduced: number])[],
  large: readonly (readonly [small: Small, reduced: number])[],
): void => {
  for (const [bounds, unreduced, reduced] of counts)
    it(
      `with bounds (${bounds.join()}) visits ${unreduced} states, or ${reduced} with reductions`,
      optionsFor(unreduced),
      () => {
        const explorations = [run(bounds, noReductions), run(bounds, allReductions)]
        expect(explorations.map(({ verdict, states }) => [verdict, states])).toEqual([
          ['Held', unreduced],
          ['Held', reduced],
        ])
      },
    )
  for (const [bounds, expected] of large)
    it(`with bounds (${bounds.join()}) visits ${expected} reduced states`, optionsFor(expected), () => {
      const { verdict, states, reductions } = run(bounds, allReductions)
      expect([verdict, states, reductions]).toEqual(['Held', expected, allReductions])
    })
}

/** A bug, bounds that expose it, the expected violation and the length of the counterexample. */
export type BugCase<BoundsTuple> = readonly [id: CatalogueId, small: BoundsTuple, violation: string, length: number]

export const itFinds = <Small extends readonly (number | undefined)[]>(
  run: (bounds: Small, reductions: Reductions, fault: Fault) => Exploration,
  bugs: readonly BugCase<Small>[],
): void => {
  for (const [id, bounds, violation, length] of bugs)
    it(`finds ${id} with bounds (${bounds.join()})`, () => {
      const { verdict, counterexample } = run(bounds, allReductions, faultOf(id))
      expect([verdict, counterexample?.violation.id, counterexample?.path.length]).toEqual([
        'Violated',
        violation,
        length,
      ])
      const unreduced = run(bounds, noReductions, faultOf(id))
      expect(unreduced.counterexample?.violation.id).toBe(violation)
      // Reductions may lengthen the counterexample.
      expect(unreduced.counterexample?.path.length).toBeLessThanOrEqual(length)
    })
}

export const faultOf = (id: CatalogueId): Fault => {
  const fault = { ...noFault, ...catalogue[id].variation }
  if (!isInCore(fault)) throw new Error(`bug ${id} cannot be injected into the core alone`)
  return fault
}
