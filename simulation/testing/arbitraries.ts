/** The fast-check arbitraries for faults. They are built with the caller's copy of fast-check. */
import type * as FastCheck from 'fast-check'
import type { Arbitrary } from 'fast-check'
import { checkArguments, flag, optionsOf } from '../../src/client/validation.js'
import type { Fault } from './fault.js'
import { DEFAULT_FAULTS, isMessageFault, isProcessFault, OPERATOR_FAULTS, PROCESS_FAULTS } from './fault.js'

/** The random choices of one run. */
export interface Scenario {
  /** Pass this to `createEnsemble`. */
  readonly seed: number
  /** Pass these to `Ensemble.inject`. A run meets only those that its length and its processes allow. */
  readonly faults: readonly Fault[]
}

/** The options of {@link Arbitraries.scenario}. */
export interface ScenarioOptions {
  /**
   * Adds an operator, who deletes the nodes of locks, and stops all servers for two sessions. A holder learns of a
   * deletion no sooner than its successor, so only a fencing token then keeps them apart. Defaults to false.
   */
  readonly hasOperator?: boolean | undefined
}

const scenarioOptions = optionsOf<ScenarioOptions>({ hasOperator: flag })

/** Generators for `fc.property`. They produce only faults that Apache ZooKeeper can have too. */
export interface Arbitraries {
  /** Generates one fault that follows one of the next 256 responses, and ends by itself. It suits any ensemble. */
  readonly fault: () => Arbitrary<Fault>
  /**
   * Generates a seed, and faults for the start of a run, for its later phases, and for its processes. It shrinks toward
   * fewer and earlier faults.
   *
   * A scenario has about three faults for the start, and more for each change in the program's kind of requests. In a
   * long run, it adds one whenever the length doubles. In half of the scenarios, later faults only lose or delay
   * messages, so that a program which stops at an expiry reaches its end.
   */
  readonly scenario: (options?: ScenarioOptions) => Arbitrary<Scenario>
}

/** Upper bounds of a random number. Each is equally likely, so that faults hit programs of very different sizes. */
type Scales = readonly number[]

const PHASE_SCALES = [1, 2, 4, 8, 32]
const STEP_SCALES = [8, 32, 256]
const DELAY_SCALES_MS = [200, 2000, 20_000]

/** A run that repeats itself has no phases. Its faults fall between two of these powers of two, in responses. */
const LONG_RUN_EXPONENTS = { min: 8, max: 19 }

/** How one family of faults is spread over a run. */
interface Spread {
  /** The responses between the start of a phase and a fault. */
  readonly responses: Scales
  /** The largest numbers of faults for the first phase, for all later ones, and for a long run. Half are typical. */
  readonly atMost: { readonly atStart: number; readonly inPhases: number; readonly inLongRun: number }
}

/** The start gets about three faults, and the next phase four. A long run gets one more whenever its length doubles. */
const ENSEMBLE: Spread = { responses: [2, 8, 32, 256], atMost: { atStart: 6, inPhases: 24, inLongRun: 24 } }
/** A process may get few responses, so its faults mostly wait for time or steps instead. */
const PROCESSES: Spread = { responses: [1, 1, 8, 64], atMost: { atStart: 5, inPhases: 10, inLongRun: 12 } }
/** The operator needs a program that has started up. */
const OPERATOR: Spread = { responses: [8, 32, 64, 256], atMost: { atStart: 4, inPhases: 4, inLongRun: 6 } }

interface Position {
  readonly phase?: number
  readonly after: number
}

/** A fault without `client` needs a response to choose one, unless it waits for a message or hits a process. */
const place = (fault: Fault, { after, ...phase }: Position): Fault => ({
  ...fault,
  ...phase,
  after: isMessageFault(fault) || isProcessFault(fault) ? after : after + 1,
})

/** Returns the arbitraries. `fc` is the module of the fast-check that runs the test. */
export const arbitraries = (fc: typeof FastCheck): Arbitraries => {
  const below = (scales: Scales): Arbitrary<number> =>
    fc.oneof({ withCrossShrink: true }, ...scales.map((scale) => fc.nat(scale - 1)))
  const from1To = (scales: Scales): Arbitrary<number> => below(scales).map((value) => value + 1)
  const atStart = ({ responses }: Spread): Arbitrary<Position> => below(responses).map((after) => ({ after }))
  const inPhases = ({ responses }: Spread): Arbitrary<Position> =>
    fc.tuple(from1To(PHASE_SCALES), below(responses)).map(([phase, after]) => ({ phase, after }))
  const { max } = LONG_RUN_EXPONENTS
  const inLongRun: Arbitrary<Position> = fc
    .tuple(fc.integer(LONG_RUN_EXPONENTS), fc.nat(2 ** max - 1))
    .map(([exponent, offset]) => ({ after: 2 ** exponent + (offset >> (max - exponent)) }))

  const placed = (kind: Arbitrary<Fault>, position: Arbitrary<Position>): Arbitrary<Fault> =>
    fc.noBias(fc.tuple(kind, position)).map(([fault, at]) => place(fault, at))
  const list = (kind: Arbitrary<Fault>, position: Arbitrary<Position>, maxLength: number): Arbitrary<Fault[]> =>
    fc.noBias(fc.array(placed(kind, position), { maxLength, size: 'max' }))
  const early = (kind: Arbitrary<Fault>, spread: Spread): Arbitrary<Fault[]> =>
    list(kind, atStart(spread), spread.atMost.atStart)
  const late = (kind: Arbitrary<Fault>, spread: Spread): Arbitrary<Fault[]> =>
    fc
      .tuple(list(kind, inPhases(spread), spread.atMost.inPhases), list(kind, inLongRun, spread.atMost.inLongRun))
      .map((lists) => lists.flat())

  const ofEnsemble = fc.constantFrom(...DEFAULT_FAULTS)
  // A delay falls into a long wait of a process, and a step between two awaits that take no time.
  const moment = fc.oneof(
    from1To(DELAY_SCALES_MS).map((afterMs) => ({ afterMs })),
    from1To(STEP_SCALES).map((steps) => ({ steps })),
  )
  const ofProcess = fc.tuple(fc.constantFrom(...PROCESS_FAULTS), moment).map(([fault, at]) => ({ ...fault, ...at }))
  // Many programs stop when their session expires. So that they reach their end, half of the scenarios spare it later on.
  const ofMessages = fc.constantFrom(...DEFAULT_FAULTS.filter(isMessageFault))
  const lists = [
    early(ofEnsemble, ENSEMBLE),
    fc.noBias(fc.oneof(late(ofMessages, ENSEMBLE), late(ofEnsemble, ENSEMBLE))),
    early(ofProcess, PROCESSES),
    late(ofProcess, PROCESSES),
  ]
  const ofOperator = fc.constantFrom(...OPERATOR_FAULTS)
  const withOperator = [...lists, early(ofOperator, OPERATOR), late(ofOperator, OPERATOR)]
  // The seed does not shrink, because a different seed gives an unrelated run.
  const seed = fc.noShrink(fc.noBias(fc.nat()))
  return {
    fault: () => placed(ofEnsemble, atStart(ENSEMBLE)),
    scenario: (options = {}) => {
      checkArguments('scenario', { options: scenarioOptions }, [options])
      const chosen = options.hasOperator === true ? withOperator : lists
      return fc.tuple(seed, ...chosen).map(([seed, ...faults]) => ({ seed, faults: faults.flat() }))
    },
  }
}
