// Tests the result table of `zab museum` and the two searches that fill it.
import { describe, expect, it } from 'vitest'
import { detect, exploration, fuzzing, isDetectedAsExpected } from '../../../../proofs/museum/detection.js'
import type { BugResult } from '../../../../proofs/museum/detection.js'
import { exitCodeOf } from '../../../../tools/cli/museum/museum.js'
import { renderText, resultsToJson } from '../../../../tools/cli/museum/table.js'
import { catalogue, catalogueIds } from '../../../../proofs/museum/catalogue.js'
import { explorationTargets } from '../../../../proofs/museum/exploration-targets.js'
import { numbersIn, unwrap } from '../../../support/messages.js'

const byFuzzing = { check: 'RECV-3', tried: 3, seconds: 1.26 }
const byExploration = { check: 'adopt', tried: 1234, seconds: 0.5 }
const both: BugResult = { id: 'ZK-4643', fuzzing: byFuzzing, exploration: byExploration, timedOut: [] }
const missed: BugResult = { ...both, exploration: undefined }
const undetected: BugResult = { ...missed, fuzzing: undefined }
const unexplored: BugResult = { ...missed, id: 'ZK-1367' }

const target = explorationTargets[unexplored.id]
const reason = target.kind === 'Undetectable' ? target.reason : expect.fail(target.kind)

/**
 * Parses the summary below the table. Returns the bug ids and the number of bugs caught in total, by exploration, by
 * fuzzing and by both.
 */
const summaryOf = (...results: readonly BugResult[]) => {
  const [, text = ''] = renderText(results).split('\n\n')
  return { counts: numbersIn(text.replace(/ZK-\d+/g, '')), ids: text.match(/ZK-\d+/g) ?? [] }
}

describe('the result table', () => {
  it('shows search statistics and a title for each bug', () => {
    const [, head, line, ...rest] = renderText([both]).split('\n')
    expect(head?.split(/ {2,}/)).toHaveLength(6)
    expect(line).toMatch(/^ZK-4643 +safety +1234 +0\.5 +3 +1\.3$/)
    expect(unwrap(rest.join('\n'))).toContain(catalogue[both.id].title)
    expect(summaryOf(both)).toEqual({ counts: [1, 1, 1, 1], ids: [] })
  })

  it('fits in 80 columns with all bugs and large counts', () => {
    const slow = { check: 'COMMITTED-DURABLE', tried: 12_345_678, seconds: 1234.5 }
    const all = catalogueIds.map((id): BugResult => ({ id, fuzzing: slow, exploration: slow, timedOut: [] }))
    expect(
      renderText(all)
        .split('\n')
        .filter(({ length }) => length > 80),
    ).toEqual([])
  })

  it('counts the bugs that each search detected', () => {
    expect(summaryOf(both, unexplored).counts).toEqual([2, 1, 2, 1])
  })

  it('lists undetected bugs', () => {
    expect(summaryOf(both, { ...unexplored, fuzzing: undefined })).toEqual({ counts: [1, 1, 1, 1], ids: ['ZK-1367'] })
  })

  it('lists bugs that exploration should have detected', () => {
    expect(summaryOf(missed).ids).toEqual(['ZK-4643'])
    expect(summaryOf(both, unexplored).ids).toEqual([])
  })

  it('explains why exploration cannot detect a bug', () => {
    expect(unwrap(renderText([both, unexplored]))).toContain(`ZK-1367: ${reason}`)
  })

  it('can be rendered as one JSON object', () => {
    expect(resultsToJson(7, [both, missed, unexplored])).toMatchObject({
      seed: 7,
      caught: 3,
      byExploration: 1,
      byFuzzing: 3,
      byBoth: 1,
      missed: ['ZK-4643'],
      bugs: [
        { id: 'ZK-4643', breaks: ['SYNC-2', 'RECV-3'], fuzzing: byFuzzing, exploration: byExploration },
        { exploration: null, bounds: { servers: 2, transactions: 1, restarts: 1 } },
        { exploration: null, undetectable: reason },
      ],
    })
  })
})

describe('isDetectedAsExpected', () => {
  it('accepts a bug that every applicable search detected', () => {
    expect([both, unexplored].every(isDetectedAsExpected)).toBe(true)
  })

  it('rejects a bug that no search detected, or that exploration should have detected but missed', () => {
    expect([undetected, missed].map(isDetectedAsExpected)).toEqual([false, false])
  })
})

describe.each([
  ['fuzzing', fuzzing(1), 'ZK-4643'],
  ['exploration', exploration, 'ZK-4643'],
] as const)('%s', (_, search, id) => {
  const budgetOf = (budgetMs: number, ticks: string[] = []): Parameters<typeof search>[1] => {
    let nowMs = 0
    return { budgetMs, clockMs: () => (nowMs += 10), tick: (text) => ticks.push(text) }
  }

  it('detects a bug and reports progress and elapsed time', () => {
    const ticks: string[] = []
    expect(search(id, budgetOf(60_000, ticks))).toMatchObject({
      check: expect.stringMatching(/./),
      tried: expect.any(Number),
      seconds: expect.any(Number),
    })
    expect(ticks.length).toBeGreaterThan(0)
  })

  it('stops when the time limit expires', () => {
    expect(search(id, budgetOf(5))).toBeUndefined()
  })
})

describe('the exit code', () => {
  it('is 1 if a complete exploration misses a bug', () => {
    expect([exitCodeOf([both]), exitCodeOf([both, missed])]).toEqual([0, 1])
  })

  it('is 3 if the time limit ends the searches', () => {
    let nowMs = 0
    const result = detect('ZK-4643', 1, { budgetMs: 5, clockMs: () => (nowMs += 10), tick: () => undefined })
    expect([result.timedOut, exitCodeOf([both, result])]).toEqual([['exploration', 'fuzzing'], 3])
  })
})

describe('exploration', () => {
  it('skips a bug that is outside its scope', () => {
    const budget = { budgetMs: 0, clockMs: () => 0, tick: () => undefined }
    expect(exploration('ZK-1367', budget)).toBeUndefined()
  })
})
