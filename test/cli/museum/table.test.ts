// The table of the museum: who is caught, by which search, how soon; who is not caught, or missed by exploration, is named.
import { describe, expect, it } from 'vitest'
import { exploration, fuzzing, isAsItShould } from '../../../cli/museum/detection.js'
import type { Death } from '../../../cli/museum/detection.js'
import { renderJson, renderText } from '../../../cli/museum/table.js'
import { catalogue, catalogueIds } from '../../../proofs/museum/catalogue.js'
import { explored } from '../../../proofs/museum/explored.js'
import { numbersIn, unwrap } from '../../support/messages.js'

const byFuzzing = { check: 'RECV-3', tried: 3, seconds: 1.26 }
const byExploration = { check: 'adopt', tried: 1234, seconds: 0.5 }
const both: Death = { id: 'ZK-4643', fuzzing: byFuzzing, exploration: byExploration }
const missed: Death = { ...both, exploration: undefined }
const alive: Death = { id: 'ZK-4643', fuzzing: undefined, exploration: undefined }
const outOfSight: Death = { id: 'ZK-1367', fuzzing: byFuzzing, exploration: undefined }

const sight = explored[outOfSight.id]
const whyOutOfSight = sight.kind === 'OutOfSight' ? sight.why : expect.fail(sight.kind)

/** The counts (caught, by exploration, by fuzzing, by both) and the bug ids in the paragraph below the table. */
const summaryOf = (...deaths: readonly Death[]) => {
  const [, text = ''] = renderText(deaths).split('\n\n')
  return { counts: numbersIn(text.replace(/ZK-\d+/g, '')), ids: text.match(/ZK-\d+/g) ?? [] }
}

describe('the table', () => {
  it('has figures and a title for each bug', () => {
    const [, head, line, ...rest] = renderText([both]).split('\n')
    expect(head?.split(/ {2,}/)).toHaveLength(6)
    expect(line).toMatch(/^ZK-4643 +safety +1234 +0\.5 +3 +1\.3$/)
    expect(unwrap(rest.join('\n'))).toContain(catalogue[both.id].title)
    expect(summaryOf(both)).toEqual({ counts: [1, 1, 1, 1], ids: [] })
  })

  it('fits a terminal of 80 columns, whoever is caught', () => {
    const slow = { check: 'COMMITTED-DURABLE', tried: 12_345_678, seconds: 1234.5 }
    const all = catalogueIds.map((id): Death => ({ id, fuzzing: slow, exploration: slow }))
    expect(
      renderText(all)
        .split('\n')
        .filter(({ length }) => length > 80),
    ).toEqual([])
  })

  it('counts who is caught by which', () => {
    expect(summaryOf(both, outOfSight).counts).toEqual([2, 1, 2, 1])
  })

  it('names who is not caught', () => {
    expect(summaryOf(both, { ...outOfSight, fuzzing: undefined })).toEqual({ counts: [1, 1, 1, 1], ids: ['ZK-1367'] })
  })

  it('names who should have been seen by exploration', () => {
    expect(summaryOf(missed).ids).toEqual(['ZK-4643'])
    expect(summaryOf(both, outOfSight).ids).toEqual([])
  })

  it('says why exploration is not for some', () => {
    expect(unwrap(renderText([both, outOfSight]))).toContain(`ZK-1367: ${whyOutOfSight}`)
  })

  it('is one JSON object for programs', () => {
    expect(JSON.parse(renderJson(7, [both, missed, outOfSight]))).toMatchObject({
      seed: 7,
      caught: 3,
      byExploration: 1,
      byFuzzing: 3,
      byBoth: 1,
      missed: ['ZK-4643'],
      bugs: [
        { id: 'ZK-4643', breaks: ['SYNC-2', 'RECV-3'], fuzzing: byFuzzing, exploration: byExploration },
        { exploration: null, bounds: { servers: 2, transactions: 1, restarts: 1 } },
        { exploration: null, outOfSight: whyOutOfSight },
      ],
    })
  })
})

describe('the museum is as it should be', () => {
  it('if each is caught, by exploration where it can', () => {
    expect([both, outOfSight].every(isAsItShould)).toBe(true)
  })

  it('but not if nobody catches one, or exploration does not', () => {
    expect([alive, missed].map(isAsItShould)).toEqual([false, false])
  })
})

describe.each([
  ['fuzzing', fuzzing(1), 'ZK-4643'],
  ['exploration', exploration, 'ZK-4643'],
] as const)('%s', (_, search, id) => {
  const watched = (budgetMs: number, ticks: string[] = []): Parameters<typeof search>[1] => {
    let nowMs = 0
    return { budgetMs, clockMs: () => (nowMs += 10), tick: (text) => ticks.push(text) }
  }

  it('finds a bug and says when', () => {
    const ticks: string[] = []
    expect(search(id, watched(60_000, ticks))).toMatchObject({
      check: expect.stringMatching(/./),
      tried: expect.any(Number),
      seconds: expect.any(Number),
    })
    expect(ticks.length).toBeGreaterThan(0)
  })

  it('gives up when its time is over', () => {
    expect(search(id, watched(5))).toBeUndefined()
  })
})

describe('exploration', () => {
  it('does not look for what it cannot see', () => {
    const watch = { budgetMs: 0, clockMs: () => 0, tick: () => undefined }
    expect(exploration('ZK-1367', watch)).toBeUndefined()
  })
})
