/** The fast-check arbitraries for faults. They are built with the caller's copy of fast-check. */
import type FastCheck from 'fast-check'
import type { Arbitrary } from 'fast-check'
import type { Fault } from './fault.js'
import { DEFAULT_FAULTS, isMessageFault } from './fault.js'

/** The random choices of one run. */
export interface Scenario {
  /** Pass this to `createEnsemble`. */
  readonly seed: number
  /** Pass these to `Ensemble.inject`. */
  readonly faults: readonly Fault[]
}

/** Generators for `fc.asyncProperty`. They produce only faults that Apache ZooKeeper can have too. */
export interface Arbitraries {
  /** Generates one fault that follows a random response and ends by itself. It suits any ensemble and any clients. */
  readonly fault: () => Arbitrary<Fault>
  /** Generates a seed and up to six faults. It shrinks toward fewer and earlier faults. */
  readonly scenario: () => Arbitrary<Scenario>
}

/** Each scale is equally likely, so that faults hit programs with three requests and with hundreds. */
const SCALES = [2, 8, 32, 256]

const MAX_FAULTS = 6

/** Returns the arbitraries. `fc` is the default export of the fast-check 4 that runs the test. */
export const arbitraries = (fc: typeof FastCheck): Arbitraries => {
  const kind = fc.constantFrom(...DEFAULT_FAULTS)
  const position = fc.oneof({ withCrossShrink: true }, ...SCALES.map((scale) => fc.nat(scale - 1)))
  const fault = (): Arbitrary<Fault> =>
    // A fault without `client` needs a response to choose one, unless it waits for a message.
    fc
      .noBias(fc.tuple(kind, position))
      .map(([each, after]) => ({ ...each, after: isMessageFault(each) ? after : after + 1 }))
  const faults = fc.array(fault(), { maxLength: MAX_FAULTS, size: 'max' })
  // The seed does not shrink, because a different seed gives an unrelated run.
  const seed = fc.noShrink(fc.noBias(fc.nat()))
  return { fault, scenario: () => fc.tuple(seed, fc.noBias(faults)).map(([seed, faults]) => ({ seed, faults })) }
}
