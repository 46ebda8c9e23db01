/** Property checks with the default number of cases for the core. */
import * as fc from 'fast-check'
import { runDetails } from '../../support/run-details.js'

/** Asserts that the property holds. */
export const holds = <Values>(property: fc.Property<Values>, numRuns = 200): Promise<void> =>
  fc.assert(property, { numRuns })

/** Returns whether the property has a counterexample. The seed is fixed, because another seed may miss it. */
export const fails = async <Values>(property: fc.Property<Values>, numRuns = 200): Promise<boolean> =>
  (await runDetails(property, { seed: 1, numRuns })).failed
