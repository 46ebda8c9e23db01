/** An inductive safety proof, as the input of Z3. */
import type { Statement, System } from '../../spec/logic/system.js'
import { properties } from '../../spec/properties.js'
import type { Cores } from './cores.js'
import type { Obligation } from './obligations.js'
import { obligationsOf } from './obligations.js'

/** The statements to prove about a system, and the information that guides their proofs. */
export interface Proof {
  readonly system: System
  readonly invariant: readonly Statement[]
  /** The lemmas of each action, by its name. */
  readonly cuts: Readonly<Record<string, readonly Statement[]>>
  readonly obligations: readonly Obligation[]
  readonly cores: Cores
}

/** Adds the obligations that show that the invariant is inductive and implies the six properties. */
export const proofOf = (parts: Omit<Proof, 'obligations'>): Proof => ({
  ...parts,
  obligations: obligationsOf(parts.system, parts.invariant, properties, parts.cuts),
})
