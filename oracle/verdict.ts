/**
 * The result of checking a recorded run.
 * A *consistent* verdict does not prove that an implementation is correct. It means that no violation was found, and it
 * lists the properties that were checked.
 */
import type { ServerId } from '../src/core/configuration.js'

/** The result of a check. Only `Consistent` is a pass. */
export type Verdict = Violation | Consistent | Inconclusive

/** Behaviour that is impossible in a correct run of ZAB or of the ZooKeeper service. */
export interface Violation {
  readonly kind: 'Violation'
  /** The violated rule, or the name of the violated property, invariant, action or message predicate. */
  readonly property: string
  /** Ids of the violated clauses or steps, such as `SYNC-2.3`. The most specific id comes first. */
  readonly clauses: readonly string[]
  /** A description of the violation. It states only what the evidence shows. */
  readonly what: string
  /** Valid alternatives to the last event in the evidence. May be empty. */
  readonly instead: readonly string[]
  /** The name of the failed guard or premise, from the specification or src/core/rules.ts. */
  readonly premise?: string
  /** The events that explain the violation, in order. The list ends with the invalid event. */
  readonly evidence: readonly Evidence[]
  /** A shell command that repeats the check. */
  readonly rerun?: string
  /** The URL of a documented bug of Apache ZooKeeper that the evidence matches. */
  readonly apacheBug?: string
}

/** No violation was found in this run. That does not prove the implementation correct. */
export interface Consistent {
  readonly kind: 'Consistent'
  /** The extent of the check. */
  readonly coverage: Coverage
}

/** No violation was confirmed, but the evidence is incomplete or the check reached a limit. */
export interface Inconclusive {
  readonly kind: 'Inconclusive'
  /** At least one reason why the check is incomplete. */
  readonly reasons: readonly string[]
  /** The extent of the part of the check that completed. */
  readonly coverage: Coverage
}

/** The properties that a check covers, and how much evidence it had. */
export interface Coverage {
  /** The properties that can be checked with this kind of evidence, one sentence each. */
  readonly grain: readonly string[]
  /** The number of occurrences of each event, action, clause or premise outcome. A count may be 0. */
  readonly counts: ReadonlyMap<string, number>
  /** Parts of the evidence that were accepted without a check, one sentence each. Absent if there are none. */
  readonly notChecked?: readonly string[]
}

/** One observed event or record. */
export interface Evidence {
  /** The location of the event in the input. */
  readonly place: Place
  /** A description, such as `server 2 sends ACK 1:3 to server 3`. */
  readonly text: string
  /** The acting or sending server, for the sequence diagram. */
  readonly from?: ServerId
  /** The receiving server, if the event is a message. */
  readonly to?: ServerId
}

/** A location in the checked input. */
export interface Place {
  /** The name of a file or run. */
  readonly source: string
  /** The unit of `position`. */
  readonly unit: 'line' | 'byte' | 'event'
  /** Byte offsets start at 0, and all other units start at 1. */
  readonly position: number
}

/** Formats a location, such as `trace.ndjson:12` or `log.100000001, byte 16`. */
export const showPlace = ({ source, unit, position }: Place): string =>
  unit === 'line' ? `${source}:${position}` : `${source}, ${unit} ${position}`

export const NO_COVERAGE: Coverage = { grain: [], counts: new Map() }

/** Returns an inconclusive verdict with one reason and no coverage. */
export const inconclusive = (reason: string): Inconclusive => ({
  kind: 'Inconclusive',
  reasons: [reason],
  coverage: NO_COVERAGE,
})

/** Returns a verdict that only lists parts of the evidence as not checked. Combine it with the verdict on the rest. */
export const unchecked = (parts: readonly string[]): Consistent => ({
  kind: 'Consistent',
  coverage: { ...NO_COVERAGE, ...(parts.length > 0 && { notChecked: parts }) },
})

/** Downgrades a violation to an inconclusive verdict. `missing` describes the evidence needed to confirm it. */
export const unconfirmed = ({ what, evidence }: Violation, missing: readonly string[]): Inconclusive => {
  const last = evidence.at(-1)
  const finding = `not confirmed${last === undefined ? '' : ` (${showPlace(last.place)})`}: ${what}`
  return { kind: 'Inconclusive', reasons: [...new Set(missing), finding], coverage: NO_COVERAGE }
}

/** Combines verdicts. Returns the first violation if there is one, and otherwise merges the reasons and coverage. */
export const all = (verdicts: readonly Verdict[]): Verdict => {
  const violation = verdicts.find((verdict) => verdict.kind === 'Violation')
  if (violation !== undefined) return violation
  const coverage = verdicts.reduce(
    (sum, verdict) => (verdict.kind === 'Violation' ? sum : mergeCoverage(sum, verdict.coverage)),
    NO_COVERAGE,
  )
  const reasons = verdicts.flatMap((verdict) => (verdict.kind === 'Inconclusive' ? verdict.reasons : []))
  if (reasons.length > 0) return { kind: 'Inconclusive', reasons: [...new Set(reasons)], coverage }
  if (verdicts.length === 0) return inconclusive('there is nothing to check')
  return { kind: 'Consistent', coverage }
}

/** Adds the counts, and combines the lists of checked properties and unchecked parts. */
const mergeCoverage = (one: Coverage, other: Coverage): Coverage => {
  const counts = new Map(one.counts)
  for (const [name, count] of other.counts) counts.set(name, (counts.get(name) ?? 0) + count)
  const notChecked = [...(one.notChecked ?? []), ...(other.notChecked ?? [])]
  return { grain: [...new Set([...one.grain, ...other.grain])], counts, ...(notChecked.length > 0 && { notChecked }) }
}
