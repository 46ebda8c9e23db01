/** Reads the JSON report of `zab check` and `zab conform`. */
import type { RunInJson } from '../../oracle/report/json.js'
import type { CheckResult } from '../../oracle/report/results.js'

type Report = RunInJson & { readonly results: readonly CheckResult[] }

const withMaps = (key: string, value: unknown): unknown =>
  key === 'counts' && value instanceof Object ? new Map(Object.entries(value)) : value

export const parseReport = (text: string): Report => {
  const report: Report = JSON.parse(text, withMaps)
  return report
}
