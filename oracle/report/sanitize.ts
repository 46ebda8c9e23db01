/**
 * Sanitizes verdicts for display.
 * Node names, data and file names are untrusted. Each string becomes one line of visible characters with a bounded
 * length, so it cannot control a terminal or fill a disk.
 */
import { plainLine } from '../../src/text/plain-text.js'
import type { Coverage, Evidence, Verdict, Violation } from '../verdict.js'
import type { CheckResult } from './results.js'

const MAX_NAME = 160
const MAX_EVIDENCE = 300
const MAX_SENTENCE = 1000
const MAX_SENTENCES = 50

const name = (text: string): string => plainLine(text, MAX_NAME)
/** Returns a sanitized sentence. */
export const sentence = (text: string): string => plainLine(text, MAX_SENTENCE)
const sentences = (texts: readonly string[]): readonly string[] => [
  ...texts.slice(0, MAX_SENTENCES).map(sentence),
  ...(texts.length <= MAX_SENTENCES ? [] : [`… and ${texts.length - MAX_SENTENCES} more`]),
]

/** Returns a sanitized result. All report formats use this except JSON, which keeps the original text. */
export const sanitizeResult = ({ subject, verdict }: CheckResult): CheckResult => ({
  subject: name(subject),
  verdict: plainVerdict(verdict),
})

const plainVerdict = (verdict: Verdict): Verdict => {
  switch (verdict.kind) {
    case 'Violation':
      return plainViolation(verdict)
    case 'Consistent':
      return { kind: 'Consistent', coverage: plainCoverage(verdict.coverage) }
    case 'Inconclusive':
      return {
        kind: 'Inconclusive',
        reasons: sentences(verdict.reasons),
        coverage: plainCoverage(verdict.coverage),
      }
  }
}

const plainViolation = ({ property, clauses, what, instead, premise, evidence, ...advice }: Violation): Violation => ({
  kind: 'Violation',
  property: sentence(property),
  clauses: clauses.map(name),
  what: sentence(what),
  instead: sentences(instead),
  ...(premise === undefined ? {} : { premise: name(premise) }),
  evidence: evidence.map(plainEvidence),
  ...(advice.rerun === undefined ? {} : { rerun: sentence(advice.rerun) }),
  ...(advice.apacheBug === undefined ? {} : { apacheBug: sentence(advice.apacheBug) }),
})

const plainEvidence = ({ place, text, ...servers }: Evidence): Evidence => ({
  place: { ...place, source: name(place.source) },
  text: plainLine(text, MAX_EVIDENCE),
  ...servers,
})

const plainCoverage = ({ grain, counts, notChecked }: Coverage): Coverage => ({
  grain: sentences(grain),
  counts: new Map([...counts].map(([what, count]) => [name(what), count])),
  ...(notChecked && { notChecked: sentences(notChecked) }),
})
