/** Violations as the explainer shows them. */
import type { Violation } from '../../../simulation/world/state.js'

/** A violation and the kind of check that found it. */
export interface Finding extends Violation {
  /**
   * - `property`: a check of disks, deliveries or client histories failed.
   * - `step`: the specification does not allow the step.
   */
  readonly kind: 'property' | 'step'
}
