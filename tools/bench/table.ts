/** Formats benchmark results as a text or Markdown table. */
import type { MetricName, Samples } from './metric.js'
import { classifyRatio, METRIC_NAMES, METRICS, summarize } from './metric.js'
import { median, percentile } from './statistics.js'
import { alignColumns, markdownTable } from '../../src/service/format.js'

export interface Comparison {
  readonly ours: Samples
  /** Undefined unless a second implementation was measured. */
  readonly theirs: { readonly name: string; readonly samples: Samples } | undefined
}

type Row = readonly string[]

/** One letter per column: `l` aligns left and `r` aligns right. */
const ALIGNMENT = 'lrrr'

/** Returns a header and one row per measured metric. A missing value is shown as `-`. */
const rowsOf = ({ ours, theirs }: Comparison): readonly Row[] => {
  const [own, other] = [summarize(ours), summarize(theirs?.samples ?? {})]
  return [
    ['', 'zab', ...(theirs ? [theirs.name, `zab / ${theirs.name}`] : [])],
    ...METRIC_NAMES.filter((name) => (own[name] ?? other[name]) !== undefined).map((name) => [
      METRICS[name].title,
      showSamples(name, ours),
      ...(theirs ? [showSamples(name, theirs.samples), showRatio(name, own[name], other[name])] : []),
    ]),
  ]
}

/** Formats the median with its unit, and the range of several samples: `12 ms (11–15)`. Returns `-` without samples. */
const showSamples = (name: MetricName, { [name]: samples = [] }: Samples): string => {
  const { digits, unit } = METRICS[name]
  const middle = median(samples)
  if (middle === undefined) return '-'
  const show = (value: number): string =>
    value.toLocaleString('en-US', { minimumFractionDigits: digits, maximumFractionDigits: digits })
  const extremes = [0, 1].map((fraction) => show(percentile(samples, fraction) ?? middle))
  const range = samples.length > 1 ? ` (${extremes.join('–')})` : ''
  return `${show(middle)}${unit.startsWith('/') ? '' : ' '}${unit}${range}`
}

/** Formats `value / other` with its classification, as in `1.25 better`. Returns `-` if there is no ratio. */
const showRatio = (name: MetricName, value: number | undefined, other: number | undefined): string => {
  if (value === undefined || other === undefined || other === 0) return '-'
  const ratio = value / other
  return `${ratio.toFixed(2)} ${classifyRatio(name, ratio)}`.trimEnd()
}

/** Returns the results as a plain-text table with aligned columns. */
export const renderText = (comparison: Comparison): string =>
  `${alignColumns(ALIGNMENT, rowsOf(comparison)).join('\n')}\n`

/** Returns the results as a Markdown table, preceded by one line per note. */
export const renderMarkdown = (comparison: Comparison, notes: readonly string[]): string => {
  const [head = [], ...rows] = rowsOf(comparison)
  return `${[...notes, '', markdownTable(head, rows, ALIGNMENT)].join('\n')}\n`
}
