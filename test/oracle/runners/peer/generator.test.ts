/** Tests how `zab conform` draws, parses and shrinks sequences of recovery steps, without running a server. */
import { isLeft, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { shrink } from '../../../../simulation/schedules/shrink.js'
import { makeRandom } from '../../../../simulation/world/random.js'
import { SequenceGenerator, simplerSequences } from '../../../../oracle/runners/peer/scenarios/generator.js'
import type { Scenario } from '../../../../oracle/runners/peer/scenarios/scenarios.js'
import { SCENARIOS } from '../../../../oracle/runners/peer/scenarios/scenarios.js'
import type { Sequence, RecoveryStep } from '../../../../oracle/runners/peer/scenarios/steps.js'
import { parseSequence, showSequence, STEPS } from '../../../../oracle/runners/peer/scenarios/steps.js'

type Feedback = (generator: SequenceGenerator, sequence: Sequence) => void

const passes: Feedback = (generator, sequence) => generator.record(sequence, false)

const draw = (seed: number, count: number, feedback = passes): readonly Sequence[] => {
  const generator = new SequenceGenerator(makeRandom(seed))
  return Array.from({ length: count }, () => {
    const sequence = generator.next()
    feedback(generator, sequence)
    return sequence
  })
}

const expectPossible = (sequence: Sequence): void =>
  expect(parseSequence(showSequence(sequence))).toEqual(right(sequence))

describe('a sequence', () => {
  it.each([
    ['4:sync', 'has an unsupported number of voters'],
    ['3:', 'is empty'],
    ['3:sync,jump', 'has an unknown step'],
    ['3:tail', 'sends a tail to a disconnected server'],
    ['3:sync,sync', 'synchronizes a connected server'],
    ['3:sync,lag,write,lead', 'elects a server that lacks a committed write'],
    ['3:sync,lag,elect,lead', 'elects a server with an old epoch'],
    ['3:sync,tail,sync-kill,lead', 'elects a server that has not adopted the established epoch'],
    ['3:sync-abort,snap-abort,write,sync-abort', 'makes the server back off'],
    ['3:write,peer-lag', 'leaves the leader without a quorum'],
    ['3:sync,peer-lag,lag,write,sync,lead,peer-return', 'commits with one of three voters'],
  ])('%s is rejected because it %s', (text) => {
    expect(isLeft(parseSequence(text))).toBe(true)
  })

  it('may keep a peer absent while three of five voters commit', () => {
    expect(isLeft(parseSequence('5:sync,peer-lag,lag,write,sync,lead,peer-return'))).toBe(false)
  })

  it('is possible in every fixed scenario', () => {
    const sequences = Object.values<Scenario>(SCENARIOS).filter((scenario) => 'steps' in scenario)
    expect(sequences).not.toEqual([])
    sequences.forEach(expectPossible)
  })
})

describe('the generator', () => {
  it('draws the same sequences from the same seed', () => {
    expect(draw(1, 5)).toEqual(draw(1, 5))
    expect(draw(1, 5)).not.toEqual(draw(2, 5))
  })

  it('draws only possible sequences, and uses every step with both ensemble sizes', () => {
    const sequences = draw(1, 40)
    sequences.forEach(expectPossible)
    const used = new Set(sequences.flatMap(({ voters, steps }) => steps.map((step) => `${voters}:${step}`)))
    expect(used.size).toBe(2 * STEPS.length)
  })

  it.each([1, 2, 3])('covers more triples with feedback than without (seed %i)', (seed) => {
    const coverageOf = (sequences: readonly Sequence[]): number => {
      const counter = new SequenceGenerator(makeRandom(0))
      for (const sequence of sequences) counter.record(sequence, false)
      return counter.coverage
    }
    expect(coverageOf(draw(seed, 40))).toBeGreaterThan(1.15 * coverageOf(draw(seed, 40, () => undefined)))
  })

  it('learns to avoid a step that ends every run with a violation', () => {
    const failsAtLag: Feedback = (generator, { voters, steps }) => {
      const length = steps.indexOf('lag') + 1
      generator.record({ voters, steps: length === 0 ? steps : steps.slice(0, length) }, length > 0)
    }
    const countLags = (feedback: Feedback): number =>
      draw(1, 40, feedback).filter(({ steps }) => steps.includes('lag')).length
    expect(countLags(passes)).toBeGreaterThan(30)
    expect(countLags(failsAtLag)).toBeLessThan(10)
  })
})

describe('shrinking', () => {
  const pattern: readonly RecoveryStep[] = ['tail', 'snap', 'lead']
  const fails = ({ steps }: Sequence): boolean =>
    steps.reduce((matched, step) => matched + (step === pattern[matched] ? 1 : 0), 0) === pattern.length

  it('tries only possible sequences, and ends with a minimal one on three voters', async () => {
    const failures = draw(1, 20).filter(fails)
    expect(failures).not.toEqual([])
    for (const failure of failures) {
      const best = await shrink(failure, simplerSequences, async (trial) => {
        expectPossible(trial)
        return fails(trial) ? trial : undefined
      })
      // One step must connect the server before it can receive a tail.
      expect({ voters: best.voters, steps: best.steps.slice(1) }).toEqual({ voters: 3, steps: pattern })
    }
  })
})
