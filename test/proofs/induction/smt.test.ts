/** Checks that exported SMT-LIB files are self-contained and have portable names. */
import { describe, expect, it } from 'vitest'
import { hypothesesOf } from '../../../proofs/induction/obligations.js'
import { labelledQueryOf, smtFile, smtFileName } from '../../../proofs/induction/smt.js'
import { protocolSubject } from '../../../tools/cli/prove/subject.js'

const { system, obligations } = protocolSubject

describe('SMT-LIB files', () => {
  it('have unique and portable names', () => {
    const names = obligations.map(smtFileName)
    expect(new Set(names.map((name) => name.toLowerCase())).size).toBe(obligations.length)
    for (const name of names) expect(name).toMatch(/^[A-Za-z0-9-]{1,120}\.smt2$/)
  })

  it('name their obligation and have balanced parentheses', () => {
    for (const obligation of obligations) {
      const text = smtFile(system, obligation, hypothesesOf(obligation))
      expect(text).toContain(`"${obligation.name}"`)
      expect(text).toMatch(/\(check-sat\)\n$/)
      const code = text.replace(/^;.*$/gm, '')
      expect(code.split('(').length, obligation.name).toBe(code.split(')').length)
    }
  })

  it('assert each hypothesis and the negated goal exactly once', () => {
    for (const obligation of obligations) {
      const hypotheses = hypothesesOf(obligation)
      expect(smtFile(system, obligation, hypotheses).split('\n(assert ').length - 1).toBe(hypotheses.length + 1)
      expect(labelledQueryOf(system, obligation, hypotheses).labels.size).toBe(hypotheses.length)
    }
  })
})
