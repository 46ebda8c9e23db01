/** Tests the order of a search's cases, and the corpus with which it begins. */
import { describe, expect, it } from 'vitest'
import { makeCaseRunner } from '../../../simulation/fuzzing/case-runner.js'
import type { Case } from '../../../simulation/fuzzing/cases.js'
import { casesOf, DEFAULT_DRAW, isDefaultDraw } from '../../../simulation/fuzzing/cases.js'
import { CORPUS, CORPUS_DIGEST } from '../../../simulation/fuzzing/corpus.js'
import { LEVELS } from '../../../simulation/fuzzing/levels.js'
import { subjectOf } from '../../../simulation/fuzzing/subject.js'
import { describeSeed } from '../../../simulation/world/settings.js'
import { faultsOf } from '../../../tools/cli/fuzz/flags.js'
import { digestOf } from '../../../tools/scripts/generate-corpus.js'
import { value } from '../../support/decoded.js'

const runner = makeCaseRunner(value(subjectOf(undefined)), DEFAULT_DRAW)
const corpus = { seed: 2, world: [70, 50, 90], host: [30] }

const first = (count: number, cases: Iterator<Case, never>): readonly Case[] =>
  Array.from({ length: count }, () => cases.next().value)

describe('the cases of a search', () => {
  it('alternate between the corpus and new schedules in every shard, and no two shards share one', () => {
    const numbersOf = (index: number) =>
      first(6, casesOf(7, { index, count: 2 }, ['world'], corpus)).map(({ seed, number }) => `${seed}:${number}`)
    expect([numbersOf(1), numbersOf(2)]).toEqual([
      ['2:70', '7:2', '2:90', '7:6', '7:8', '7:10'],
      ['2:50', '7:3', '7:5', '7:7', '7:9', '7:11'],
    ])
  })

  it.each(LEVELS)('give a saved schedule of the %s level its timing from the seed, and keep the rest', (level) => {
    const [one, other, saved] = [
      ...[7, 8].flatMap((seed) => first(1, casesOf(seed, { index: 1, count: 1 }, [level], corpus))),
      { level, seed: corpus.seed, number: corpus[level][0] ?? 0 },
    ]
      .map(runner.draw)
      .map((schedule) => {
        const { seed, ...rest } = 'level' in schedule ? schedule : { ...schedule.options, commands: schedule.commands }
        return { seed, kept: [rest, level === 'world' && describeSeed({ seed })] }
      })
    expect(new Set([one?.seed, other?.seed, saved?.seed]).size).toBe(3)
    expect([one?.kept, other?.kept]).toEqual([saved?.kept, saved?.kept])
  })
})

describe('the corpus', () => {
  it('is up to date: if the generators have changed, run tools/scripts/generate-corpus.ts', () => {
    expect(LEVELS.filter((level) => CORPUS[level].length === 0)).toEqual([])
    expect(digestOf(runner, CORPUS)).toBe(CORPUS_DIGEST)
  })

  it('applies only to the default schedules', () => {
    const changes = [{ faults: faultsOf('all') }, { faults: faultsOf('-damage') }, { servers: 3 }, { observers: 0 }]
    expect(changes.map((change) => isDefaultDraw({ ...DEFAULT_DRAW, ...change }))).toEqual([true, false, false, false])
  })
})
