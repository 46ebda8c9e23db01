/** Reads the JSON report of `zab check` and `zab conform`. */
import type { RunInJson } from '../../oracle/report/json.js'
import type { CheckResult } from '../../oracle/report/results.js'

export const parseReport = (text: string): RunInJson & { readonly results: readonly CheckResult[] } =>
  JSON.parse(text, (key, value: unknown) =>
    key === 'counts' && value instanceof Object ? new Map(Object.entries(value)) : value,
  )
