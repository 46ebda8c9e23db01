/** Draws and simplifies sequences of recovery steps. */
import type { Simplification } from '../../../../simulation/schedules/shrink.js'
import { withoutChunks } from '../../../../simulation/schedules/shrink.js'
import type { Random } from '../../../../simulation/world/random.js'
import { pick } from '../../../../simulation/world/random.js'
import type { Sequence, RecoveryStep } from './steps.js'
import { initialSituation, showSequence, situationAfter, STEPS, withoutImpossibleSteps } from './steps.js'

/** Long enough for several recoveries, so that each one starts from the files that earlier ones left. */
const SEQUENCE_LENGTH = 50
/** Recovery has work to do only if histories differ, so small writes are more likely than other steps. */
const WRITE_WEIGHT = 4
/** Determines how strongly earlier uses of a triple, and earlier violations at a step, reduce the step's weight. */
const PENALTY = 4
/** A sequence omits each kind of fault half of the time, because one fault can repair the damage from another. */
const FAULTS: readonly (readonly RecoveryStep[])[] = [
  ['crash', 'sync-kill', 'snap-kill'],
  ['sync-abort', 'snap-abort'],
  ['tail', 'peer-tail'],
]
const RESOLUTION = 2 ** 30

/** Prefers triples of consecutive steps that have not run yet, and avoids steps that have exposed violations. */
export class SequenceGenerator {
  private readonly triples = new Map<string, number>()
  private readonly violations = new Map<RecoveryStep, number>()

  constructor(private readonly random: Random) {}

  /** The number of distinct triples that have run. */
  get coverage(): number {
    return this.triples.size
  }

  /** Draws a sequence in which every step is possible. */
  next(): Sequence {
    const voters = pick<Sequence['voters']>(this.random, [3, 5])
    const omitted = FAULTS.filter(() => this.random.below(2) === 0).flat()
    const allowed = STEPS.filter((step) => !omitted.includes(step))
    const steps: RecoveryStep[] = []
    let situation = initialSituation(voters)
    while (steps.length < SEQUENCE_LENGTH) {
      const possible = allowed.filter((step) => situationAfter(situation, step) !== undefined)
      const step = this.draw(possible, steps)
      steps.push(step)
      situation = situationAfter(situation, step) ?? situation
    }
    return { voters, steps }
  }

  /** Records the steps that ran. A violation ends a run early, so the generator then avoids the last step. */
  record({ steps }: Sequence, isViolated: boolean): void {
    for (const index of steps.keys()) increment(this.triples, lastTriple(steps.slice(0, index + 1)))
    const last = steps.at(-1)
    if (isViolated && last !== undefined) increment(this.violations, last)
  }

  /** Draws a step with a probability that is proportional to its weight. */
  private draw(possible: readonly RecoveryStep[], before: readonly RecoveryStep[]): RecoveryStep {
    // The minimum of independent exponential variables falls on each variable in proportion to its rate.
    const samples = possible.map((step) => ({
      step,
      value: -Math.log(this.random.between(1, RESOLUTION) / RESOLUTION) / this.weightOf(step, before),
    }))
    return samples.reduce((best, other) => (other.value < best.value ? other : best)).step
  }

  // Returns the relative probability of `step`. It falls with each earlier use of the triple, and with each violation.
  private weightOf(step: RecoveryStep, before: readonly RecoveryStep[]): number {
    const uses = this.triples.get(lastTriple([...before, step])) ?? 0
    return (step === 'write' ? WRITE_WEIGHT : 1) / (1 + PENALTY * uses) / PENALTY ** (this.violations.get(step) ?? 0)
  }
}

const lastTriple = (steps: readonly RecoveryStep[]): string => steps.slice(-3).join()

const increment = <Key>(counts: Map<Key, number>, key: Key): void => void counts.set(key, (counts.get(key) ?? 0) + 1)

type Steps = readonly RecoveryStep[]

const withSmallWrites = (steps: Steps): readonly Steps[] => [
  steps.map((step) => (step === 'write-many' ? 'write' : step)),
]
/** Some steps can be removed only together, such as a disconnection and the synchronization after it. */
const withoutPairs = (steps: Steps): readonly Steps[] => steps.map((_, index) => steps.toSpliced(index, 2))

/**
 * Turns a change of steps into a shrinking pass. The pass removes steps that became impossible, and omits empty or
 * unchanged candidates. `voters` overrides the size of the ensemble.
 */
const changing =
  (change: (steps: Steps) => readonly Steps[], voters?: Sequence['voters']) =>
  (best: Sequence): readonly Sequence[] =>
    change(best.steps)
      .map((steps) => withoutImpossibleSteps({ voters: voters ?? best.voters, steps }))
      .filter((trial) => trial.steps.length > 0 && showSequence(trial) !== showSequence(best))

/** Simplifies a sequence by writing less, removing steps and using three voters. Every candidate is possible. */
export const simplerSequences: Simplification<Sequence> = {
  keyOf: showSequence,
  simpler: (best) =>
    [changing(withSmallWrites), changing(withoutChunks), changing((all) => [all], 3)].flatMap((pass) => pass(best)),
  lastResort: changing(withoutPairs),
}
