/**
 * Decides what the concurrent clients leave out: unsupported features, and whatever the scenarios have shown to differ.
 * A known cause then neither appears twice in the report nor hides another.
 */
import type { HistoryEvent, HistoryResult, HistoryStat } from '../history/event.js'
import type { Ingredient } from '../history/workload.js'
import type { Difference, Feature } from './result.js'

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
  | 'the order of watch events'
  | 'surplus watch events'

export type Omissions = ReadonlySet<Omission>

/** Matches the ids that show an operation to be unusable, whatever its arguments are. */
const unusable = (op: string): RegExp => new RegExp(`^(?:(?:crash|hang)\\.${op}|${op}\\.(?:body|no-response))\\b`)

/**
 * For each omission, the ids of the differences that require it. Differences that need invalid requests, ACLs or
 * persistent watches require none, because the clients use none of these.
 */
const CAUSES: readonly (readonly [Omission, ...RegExp[]])[] = [
  ...STAT_FIELDS.map((field) => [field, new RegExp(`^stat\\.(?:\\w+\\+)*${field}\\b`)] as const),
  ['setData', unusable('setData')],
  ['create2', unusable('create2')],
  ['getChildren2', unusable('getChildren2')],
  ['sync', unusable('sync'), /^sync\.fails/],
  [
    'multi',
    unusable('multi'),
    /^multi\./,
    /^(?:\w+\.fails|err\.(?:NONODE|NODEEXISTS|BADVERSION|NOTEMPTY|RUNTIMEINCONSISTENCY))\b.*\bin-multi\b/,
  ],
  ['sequential', /^create\.path\b/],
  ['nested', /^err\.NOTEMPTY\b(?!.*in-multi)/, /^err\.NONODE\b(?!.*in-multi).*\bcreate\b/],
  ['versions', /^err\.BADVERSION\b(?!.*(?:in-multi|setACL))/],
  ['null', /^data\.null-or-empty\b/],
  ['pipelining', /^reply\.order\b/],
  ['session resumption', /\b(?:resumption|not-resumed)\b/],
  ['setWatches', /(?<!after-)\bsetWatches\b/],
  ['the order of watch events', /^watches\./, /^event\.(?!fires-twice).*\bwatches\b/],
  ['surplus watch events', /^event\.(?:fires-twice|extra)\b.*\bwatches\b/],
]

/** Matches the ids of wrong results about the existence of a node. Only their scenarios tell what caused them. */
const EXISTENCE = /^(?:err\.NONODE|(?:exists|getData)\.fails|getChildren\.children)\b/

/** Returns the omissions for a server that lacks these features and has these differences. */
export const omissionsFor = (unsupported: readonly Feature[], differences: readonly Difference[]): Omissions => {
  const violations = differences.filter(({ kind }) => kind === 'Violation')
  const isOmitted = (name: Omission, ...patterns: readonly RegExp[]): boolean =>
    unsupported.includes(name) || violations.some(({ id }) => patterns.some((pattern) => pattern.test(id)))
  const hasWrongEphemerals = violations.some(
    ({ id, scenarios }) => EXISTENCE.test(id) && scenarios.some((name) => name.includes('ephemeral')),
  )
  return new Set([
    ...CAUSES.filter((row) => isOmitted(...row)).map(([name]) => name),
    ...(hasWrongEphemerals || isOmitted('ephemeral', /^ephemeral\./) ? (['ephemeral'] as const) : []),
  ])
}

/** Returns the event without these stat fields. The checker ignores absent fields. */
export const withoutFields = (fields: readonly StatField[], event: HistoryEvent): HistoryEvent => {
  const strip = ({ stat, results, ...rest }: HistoryResult): HistoryResult => ({
    ...rest,
    ...(stat && { stat: fields.reduce((kept, field) => ({ ...kept, [field]: undefined }), stat) }),
    ...(results && { results: results.map(strip) }),
  })
  return event.event === 'return' ? { ...event, result: strip(event.result) } : event
}
