/** Checks that a report never claims a proof if an obligation is refuted, unknown or missing. */
import { describe, expect, it } from 'vitest'
import type { Obligation } from '../../../proofs/induction/obligations.js'
import type { Report, Verdict } from '../../../proofs/induction/report.js'
import {
  isProved,
  isRefuted,
  renderJson,
  renderGuarantees,
  renderText,
  renderTheorem,
} from '../../../proofs/induction/report.js'
import { truth } from '../../../spec/logic/formula.js'
import { properties } from '../../../spec/properties.js'
import { protocolSubject } from '../../../tools/cli/prove/subject.js'
import { mentioning } from '../../support/messages.js'

const obligation = (name: string): Obligation => ({
  kind: 'consecution',
  name: `act / ${name}`,
  step: 'act',
  goal: { name, why: 'because', formula: truth },
  constants: [],
  context: [],
  premises: [],
})

const report = (asked: number, ...verdicts: readonly Verdict[]): Report => ({
  engine: 'Z3',
  seed: 3,
  seconds: 1,
  asked,
  results: verdicts.map((verdict, index) => ({
    obligation: obligation(`goal ${index}`),
    verdict,
    ms: 10 * index,
    attempts: 1,
    isByRecord: true,
    remark: verdict === 'discharged' ? '' : 'line one\nline two',
    model: '',
    lost: ['deletedGuard'],
  })),
})

/** Returns the last line of the text report with all digits removed. */
const conclusionOf = (given: Report): string | undefined => renderText(given).split('\n').at(-1)?.replace(/\d/g, '')

describe('report', () => {
  it.each([
    ['is proved when all obligations are discharged', report(2, 'discharged', 'discharged'), true, false],
    ['is not proved when an obligation is unknown', report(2, 'discharged', 'unknown'), false, false],
    ['is refuted when an obligation is refuted', report(2, 'refuted', 'discharged'), false, true],
    ['is not proved when an obligation is skipped', report(2, 'discharged', 'skipped'), false, false],
    ['is not proved when a result is missing', report(2, 'discharged'), false, false],
  ])('%s', (_, given, proved, refuted) => {
    expect(isProved(given)).toBe(proved)
    expect(isRefuted(given)).toBe(refuted)
    expect(JSON.parse(renderJson(given))).toMatchObject({ proved, asked: 2, seed: 3 })
    expect(conclusionOf(given) === conclusionOf(report(2, 'discharged', 'discharged'))).toBe(proved)
  })

  it('names the failed obligation, the reason and the lost hypothesis', () => {
    const text = renderText(report(1, 'refuted'))
    expect(text.split('\n')).toContainEqual(expect.stringMatching(mentioning('refuted', 'act / goal 0', 'because')))
    expect(text).toContain('\n  line one\n  line two')
    expect(text).toContain('deletedGuard')
  })

  it('states the theorem with all its axioms', () => {
    const { system, conclusion } = protocolSubject
    const text = renderTheorem(system, conclusion)
    expect(system.axioms.filter((axiom) => text.includes(axiom.name))).toHaveLength(14)
    expect(text.split('\n').filter(({ length }) => length > 80)).toEqual([])
  })

  it('lists the anomaly that each property rules out, within 80 columns', () => {
    const lines = renderGuarantees(properties).split('\n')
    expect(lines).toHaveLength(1 + 6)
    expect(lines.slice(1)).toEqual(
      properties.map(({ name, otherwise }): unknown => expect.stringMatching(mentioning(name, otherwise))),
    )
    expect(lines.filter(({ length }) => length > 80)).toEqual([])
  })
})
