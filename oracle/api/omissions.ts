/**
 * Decides what the concurrent clients leave out: unsupported features, and whatever the scenarios have shown to differ.
 * A cause then neither appears twice in the report nor hides another.
 *
 * An omission can hide a bug, so it is narrow. A difference affects only the rounds that use everything that its scenario
 * uses. A difference in a scenario with ACLs, for example, affects no round.
 */
import type { Request } from '../../src/service/request.js'
import type { HistoryEvent, HistoryResult, HistoryStat } from '../history/event.js'
import type { Ingredient } from '../history/workload.js'
import { featuresOf, isInvalid } from './features.js'
import type { KnownDifferences } from './known-differences.js'
import { scenarioOf } from './known-differences.js'
import type { Feature } from './result.js'
import type { Scenario } from './scenario.js'
import { hasRestrictedAcl, isTimed, operationsOf } from './scenario.js'

export type StatField = keyof HistoryStat

export const STAT_FIELDS: readonly StatField[] = [
  'version',
  'dataLength',
  'numChildren',
  'ephemeralOwner',
  'cversion',
  'czxid',
  'mzxid',
  'pzxid',
]

/** A stat field, a kind of request, a behaviour of the clients, or a check. */
export type Omission =
  | StatField
  | Ingredient
  | 'pipelining'
  | 'session resumption'
  | 'setWatches'
  | 'the results within a failed multi'
  | 'missing and late watch events'
  | 'surplus watch events'

/** Maps each omission to the reason for it, as a clause that follows "because". */
export type Omissions = ReadonlyMap<Omission, string>

/** What a run knows about the server before the clients start. */
export interface Limitations {
  /** The features that the server lacks, or that the user has skipped. */
  readonly unsupported: readonly Feature[]
  readonly violations: KnownDifferences
  /** The scenarios that the occurrences of the violations name. */
  readonly scenarios: readonly Scenario[]
}

/** Matches the ids that show an operation to be unusable, whatever its arguments are. */
const unusable = (op: string): RegExp => new RegExp(`^(?:(?:crash|hang)\\.${op}|${op}\\.(?:body|no-response))\\b`)

/** For each omission, the violations that require it. A pattern matches `ID [TAGS] with FEATURES`. */
const CAUSES: readonly (readonly [Omission, ...RegExp[]])[] = [
  ...STAT_FIELDS.map((field) => [field, new RegExp(`^stat\\.${field}\\b`)] as const),
  ['setData', unusable('setData')],
  ['create2', unusable('create2'), /^multi\.result-type\S* \[create2\]/],
  ['getChildren2', unusable('getChildren2')],
  // The clients sync only a node that exists.
  ['sync', unusable('sync'), /^sync\.fails\/(?!NONODE)/],
  [
    'multi',
    unusable('multi'),
    /^multi\.(?:fails|results|result-type\S* (?!\[create2\]))/,
    /^(?:\w+\.fails|err\.(?:NONODE|NODEEXISTS))\/(?!RUNTIMEINCONSISTENCY).*\bin-multi\b/,
    // The reads after a multi show that it was not atomic.
    /^(?:err\.NONODE|(?:exists|getData)\.fails|getData\.data|getChildren\.children)\b.* with multi$/,
  ],
  ['the results within a failed multi', /\bRUNTIMEINCONSISTENCY\b/],
  ['sequential', /^create\.path\b/, /^sequence\./],
  [
    'ephemeral',
    /^ephemeral\./,
    /^(?:err\.NONODE|(?:exists|getData)\.fails|getChildren\.children)\b.* with .*ephemeral/,
  ],
  ['nested', /^err\.(?:precedence\/)?NOTEMPTY\b/, /^err\.NONODE\S* \[create\]/],
  ['versions', /^err\.BADVERSION\b/],
  ['null', /^data\.null-or-empty\b/],
  ['pipelining', /^reply\.order\b/],
  ['session resumption', /\b(?:resumption|not-resumed)\b/],
  ['setWatches', /(?<!after-)\bsetWatches\b/],
  ['missing and late watch events', /^watches\./, /^event\.(?!fires-twice).*\bwatches\b/],
  ['surplus watch events', /^event\.(?:fires-twice|extra)\b.*\bwatches\b/, /^event\.deletions-per-watch/],
]

/** Returns the omissions of a round that has these ingredients. */
export const omissionsFor = (
  { unsupported, violations, scenarios }: Limitations,
  ingredients: readonly string[],
): Omissions => {
  const symptoms = [...violations].flatMap(([id, occurrences]) =>
    (occurrences.length === 0 ? [''] : occurrences).flatMap((occurrence) => {
      const name = scenarioOf(occurrence)
      const needs = scenarios.filter((scenario) => scenario.name === name).flatMap(needsOf)
      const text = `${id}${occurrence.slice(name.length)} with ${needs.join(' ')}`
      return needs.every((need) => ingredients.includes(need)) ? [{ id, text }] : []
    }),
  )
  return new Map(
    CAUSES.flatMap(([name, ...patterns]): readonly (readonly [Omission, string])[] => {
      if (unsupported.includes(name)) return [[name, 'it is not supported or was skipped']]
      const cause = symptoms.find(({ text }) => patterns.some((pattern) => pattern.test(text)))
      return cause === undefined ? [] : [[name, `the difference ${cause.id} would fail these rounds`]]
    }),
  )
}

/** The operations that do not tell one kind of round from another. */
const COMMON = /^(?:create|delete|exists|[gs]etData|getChildren|check|ping|closeSession|setWatches)$/

/** The clients write less data than this. */
const MAX_DATA_BYTES = 100

const isExtreme = (request: Request): boolean =>
  operationsOf(request).length === 0 || ('data' in request && (request.data?.length ?? 0) > MAX_DATA_BYTES)

const requestsOf = ({ steps }: Scenario): readonly Request[] =>
  steps.flatMap((step) => (step.kind === 'send' ? [step.request] : []))

/** True if a scenario does something that neither generated programs nor the concurrent clients do. */
export const isUnusual = (scenario: Scenario): boolean =>
  isInvalid(scenario.name) ||
  isTimed(scenario) ||
  scenario.name.startsWith('values: ') ||
  requestsOf(scenario).some(isExtreme)

/** Returns what a scenario uses beyond the common operations. No round has an ingredient for ACLs or odd requests. */
const needsOf = (scenario: Scenario): readonly string[] => {
  const hasAcls = requestsOf(scenario).flatMap(operationsOf).some(hasRestrictedAcl)
  const features = featuresOf(scenario).filter((feature) => !COMMON.test(feature))
  return [...new Set(features), ...(hasAcls ? ['ACLs'] : []), ...(isUnusual(scenario) ? ['odd requests'] : [])]
}

/** The errors that a failed multi reports for the operations that did not fail. */
const ROLLED_BACK: readonly (string | undefined)[] = [undefined, 'OK', 'RUNTIMEINCONSISTENCY']

/** Returns the event without the omitted parts of its result. The checker ignores absent parts. */
export const withoutParts = (omitted: readonly Omission[], event: HistoryEvent): HistoryEvent => {
  if (event.event !== 'return') return event
  const error = event.result.results?.find((result) => !ROLLED_BACK.includes(result.error))?.error
  if (error !== undefined && omitted.includes('the results within a failed multi'))
    return { ...event, result: { error } }
  const fields = STAT_FIELDS.filter((field) => omitted.includes(field))
  const strip = ({ stat, results, ...rest }: HistoryResult): HistoryResult => ({
    ...rest,
    ...(stat && { stat: fields.reduce((kept, field) => ({ ...kept, [field]: undefined }), stat) }),
    ...(results && { results: results.map(strip) }),
  })
  return { ...event, result: strip(event.result) }
}
