/** Encodes verdicts as JSON. The format is stable, and any breaking change must increase `format`. */
import type { Difference, Feature, NotChecked, ScenarioResult } from '../api/result.js'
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

/** Returns the report as one line of JSON. Escapes the commands of a GitHub log. */
export const renderJson = (results: readonly CheckResult[], run: RunInJson = {}): string => {
  const report = { format: FORMAT, ...run, results: results.map(({ subject, verdict }) => ({ subject, verdict })) }
  return JSON.stringify(report, withoutMaps).replaceAll('##[', '#\\u0023[')
}

/** Stores the counts in an object, because JSON has no maps. */
const withoutMaps = (_key: string, value: unknown): unknown =>
  value instanceof Map ? Object.fromEntries(value) : value
