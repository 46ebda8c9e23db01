/** Encodes and decodes verdicts as JSON. The format is stable, and any breaking change must increase `format`. */
import type { Either } from 'fp-ts/lib/Either.js'
import { map } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import { oneOf, optional, readJson, record, taggedUnion, wholeNumber } from '../../src/wire/json.js'
import { plainLines } from '../../src/wire/plain-text.js'
import type { Difference, Feature, NotChecked, Outcome, ScenarioResult } from '../api/result.js'
import type { Consistent, Coverage, Evidence, Inconclusive, Place, Verdict, Violation } from '../verdict.js'
import type { CheckResult } from './results.js'

const FORMAT = 2

/** The fields that describe the run as a whole. Only `zab conform` sets them. */
export interface RunInJson {
  /** Present if the time limit ended the run. */
  readonly endedBy?: 'budget'
  readonly scenarios?: readonly ScenarioResult[]
  readonly unsupported?: readonly Feature[]
  readonly notChecked?: readonly NotChecked[]
  /** All differences, the most serious first, including harmless and known ones. `results` has those that fail the run. */
  readonly differences?: readonly Difference[]
  /** The ids of the known differences that the run did not observe. */
  readonly absent?: readonly string[]
}

export interface ReportInJson extends RunInJson {
  readonly format: typeof FORMAT
  readonly results: readonly { readonly subject: string; readonly verdict: VerdictInJson }[]
}

export type VerdictInJson = Violation | WithCounts<Consistent> | WithCounts<Inconclusive>

/** Stores the counts in an object, because JSON has no maps. */
type WithCounts<A extends Consistent | Inconclusive> = Omit<A, 'coverage'> & { readonly coverage: CoverageInJson }

export interface CoverageInJson extends Omit<Coverage, 'counts'> {
  readonly counts: Readonly<Record<string, number>>
}

/** Returns the report as one line of JSON. Escapes control characters, invisible characters and GitHub log commands. */
export const renderJson = (results: readonly CheckResult[], run: RunInJson = {}): string => {
  const report: ReportInJson = {
    format: FORMAT,
    ...run,
    results: results.map(({ subject, verdict }) => ({ subject, verdict: toJson(verdict) })),
  }
  return plainLines(JSON.stringify(report)).replaceAll('##[', '#\\u0023[')
}

/** Parses the output of `renderJson`. Returns a one-line error if the text is invalid. */
export const parseReport = (text: string): Either<string, readonly CheckResult[]> =>
  map(({ results }: ReportInJson) =>
    results.map(({ subject, verdict }): CheckResult => ({ subject, verdict: fromJson(verdict) })),
  )(readJson(reportCodec, text))

const toJson = (verdict: Verdict): VerdictInJson =>
  verdict.kind === 'Violation' ? verdict : { ...verdict, coverage: countsToJson(verdict.coverage) }

const fromJson = (verdict: VerdictInJson): Verdict =>
  verdict.kind === 'Violation' ? verdict : { ...verdict, coverage: countsFromJson(verdict.coverage) }

const countsToJson = ({ counts, ...rest }: Coverage): CoverageInJson => ({
  ...rest,
  counts: Object.fromEntries(counts),
})

const countsFromJson = ({ counts, ...rest }: CoverageInJson): Coverage => ({
  ...rest,
  counts: new Map(Object.entries(counts)),
})

// --- codecs

const texts = t.readonlyArray(t.string, 'a list of strings')
const count = wholeNumber(0, Number.MAX_SAFE_INTEGER)
const server = wholeNumber(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER)

const place = record<Place>('a location', {
  source: t.string,
  unit: oneOf('line', 'byte', 'event'),
  position: count,
})

const event = record<Evidence>('a piece of evidence', {
  place,
  text: t.string,
  from: optional(server),
  to: optional(server),
})

const evidence = t.readonlyArray(event, 'a list of evidence')

const coverage = record<CoverageInJson>('coverage', {
  grain: texts,
  counts: t.record(t.string, count),
  notChecked: optional(texts),
})

const verdict = taggedUnion<VerdictInJson, 'kind'>('a verdict', 'kind', {
  Violation: {
    property: t.string,
    clauses: texts,
    what: t.string,
    instead: texts,
    premise: optional(t.string),
    evidence,
    rerun: optional(t.string),
    apacheBug: optional(t.string),
  },
  Consistent: { coverage },
  Inconclusive: { reasons: texts, coverage },
})

const outcome = taggedUnion<Outcome, 'kind'>('an outcome', 'kind', {
  Passed: {},
  Failed: { differences: texts },
  NotSupported: { features: texts },
  NotChecked: { why: t.string },
  NotRun: { reason: t.string },
})

const difference = record<Difference>('a difference', {
  id: t.string,
  kind: oneOf('Violation', 'Dialect'),
  what: t.string,
  rule: t.string,
  clauses: texts,
  evidence,
  scenarios: texts,
  occurrences: optional(texts),
})

/** The schema of `--json`. */
export const reportCodec: t.Type<ReportInJson> = record<ReportInJson>('a report', {
  format: t.literal(FORMAT),
  endedBy: optional(t.literal('budget')),
  scenarios: optional(t.readonlyArray(record('a scenario', { name: t.string, outcome }), 'a list of scenarios')),
  unsupported: optional(texts),
  notChecked: optional(t.readonlyArray(record('a gap', { what: t.string, why: t.string }), 'a list of gaps')),
  differences: optional(t.readonlyArray(difference, 'a list of differences')),
  absent: optional(texts),
  results: t.readonlyArray(record('a check result', { subject: t.string, verdict }), 'a list of verdicts'),
})
