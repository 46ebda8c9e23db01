/** Tests the file of known differences, and how a run is compared with it. */
import * as fc from 'fast-check'
import { left, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import type { ApiRun } from '../../../oracle/api/assessment.js'
import { assess, withHabitsAsViolations } from '../../../oracle/api/assessment.js'
import { parseKnownDifferences, renderKnownDifferences } from '../../../oracle/api/known-differences.js'
import type { CheckOutcome, Difference } from '../../../oracle/api/result.js'
import { messageWith } from '../../support/messages.js'

const violation = (id: string, scenarios: readonly string[] = [], rule = ''): Difference => ({
  id,
  kind: 'Violation',
  what: '',
  rule,
  clauses: [],
  evidence: [],
  scenarios,
})

describe('a file of known differences', () => {
  it('is read as it was written', async () => {
    const textOf = (characters: string) => fc.string({ unit: fc.constantFrom(...characters), minLength: 1 })
    const names = fc.uniqueArray(textOf('a :#é').map((middle) => `a${middle}z`))
    const entry = fc.tuple(textOf('ab./+-'), names, textOf('a #\n\r\u2028'))
    await fc.assert(
      fc.property(fc.uniqueArray(entry, { selector: ([id]) => id }), (entries) => {
        const text = renderKnownDifferences(entries.map(([id, scenarios, rule]) => violation(id, scenarios, rule)))
        const expected = new Map(entries.map(([id, scenarios]) => [id, scenarios.toSorted()]))
        expect(parseKnownDifferences('known', text)).toEqual(right(expected))
      }),
    )
  })

  it('does not depend on the order of the differences, and omits dialects', () => {
    const dialect: Difference = { ...violation('c'), kind: 'Dialect' }
    expect(renderKnownDifferences([violation('b', ['y', 'x']), dialect, violation('a')])).toBe(
      renderKnownDifferences([violation('a'), violation('b', ['x', 'y'])]),
    )
  })

  it('does not limit a race to the scenarios that showed it in one run', () => {
    const text = renderKnownDifferences([violation('watches.late', ['x']), violation('event.missing', ['x'])])
    expect(parseKnownDifferences('known', text)).toEqual(
      right(new Map(Object.entries({ 'watches.late': [], 'event.missing': ['x'] }))),
    )
  })

  it('may have comments, a byte order mark and Windows line endings', () => {
    expect(parseKnownDifferences('known', 'a # issue 7\r\n  # soon\r\n\tone two\r\n\r\nb\r\n')).toEqual(
      right(new Map(Object.entries({ a: ['one two'], b: [] }))),
    )
  })

  it.each(['# comment\n  scenario', 'a\ntwo words', 'a\na'])('is rejected at its invalid line: %j', (text) => {
    expect(parseKnownDifferences('known', text)).toEqual(left(messageWith('known:2')))
  })
})

describe('the assessment of a run', () => {
  const runOf = (outcomes: Readonly<Record<string, CheckOutcome>>, ...differences: readonly Difference[]): ApiRun => ({
    scenarios: Object.entries(outcomes).map(([name, outcome]) => ({ name, outcome })),
    differences,
    unsupported: [],
    notChecked: [],
    notes: [],
    reasons: [],
  })
  const passed: CheckOutcome = { kind: 'Passed' }
  const known = new Map(Object.entries({ listed: ['x', 'generated [multi+watch]'], anywhere: [] }))

  it.each([
    [violation('listed', ['x']), 0],
    [violation('anywhere', ['x', 'y']), 0],
    [violation('listed', ['x', 'y']), 1],
    [violation('other', ['x']), 1],
    [{ ...violation('listed'), occurrences: ['x [in-multi]'] }, 1],
    [{ ...violation('other'), occurrences: ['generated [multi+watch]'] }, 1],
    [{ ...violation('listed'), occurrences: ['generated [delete+multi+watch]'] }, 0],
    [{ ...violation('listed'), occurrences: ['generated [multi]'] }, 1],
    [{ ...violation('listed'), occurrences: ['generated'] }, 0],
  ])('counts %j as %i new differences', (difference, count) => {
    expect(assess(runOf({ x: passed }, difference), known).unexpected).toHaveLength(count)
  })

  it.each([
    ['clients/results', 1],
    ['clients/watches', 0],
  ])('lists other causes of the known %s as not checked, and is incomplete for %i reasons', (id, count) => {
    const { notChecked, reasons } = assess(runOf({ x: passed }, violation(id)), new Map([[id, []]]))
    expect([notChecked.length, reasons.length]).toEqual([1, count])
  })

  it('fails on a habit only if it is strict', () => {
    const run = runOf({ x: passed }, { ...violation('habit', ['x']), kind: 'Dialect' })
    expect([run, withHabitsAsViolations(run)].map((each) => assess(each, known).unexpected.length)).toEqual([0, 1])
  })

  it('mentions a known difference that was not observed only if the run looked for it', () => {
    expect(assess(runOf({ x: passed }), known)).toMatchObject({ absent: ['listed'], unexpected: [], reasons: [] })
    expect(assess({ ...runOf({ y: passed }), clients: new Map() }, known).absent).toEqual(['anywhere'])
  })

  it.each<Readonly<Record<string, CheckOutcome>>>([
    {},
    { x: { kind: 'NotSupported', features: ['multi'] } },
    { x: passed, y: { kind: 'NotRun', reason: 'interrupted' }, z: { kind: 'NotRun', reason: 'interrupted' } },
  ])('is incomplete for %j', (outcomes) => {
    expect(assess(runOf(outcomes), known).reasons).toHaveLength(1)
  })
})
