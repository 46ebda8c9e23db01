/** Formats benchmark results as a text or Markdown table. */
import type { MetricName, Samples } from './metric.js'
import { classifyRatio, METRIC_NAMES, METRICS } from './metric.js'
import { median, pairedRatios, percentile } from './statistics.js'
import { alignColumns, markdownTable } from '../../src/text/tables.js'

export interface Comparison {
  readonly ours: Samples
  /** Undefined unless a second implementation was measured. */
  readonly theirs: { readonly name: string; readonly samples: Samples } | undefined
  /** Empty unless single writes were measured. */
  readonly floor: Samples
}

type Row = readonly string[]

/** One letter per column: `l` aligns left and `r` aligns right. */
const ALIGNMENT = 'lrrrr'

/** Returns a header and one row per measured metric. A missing value is shown as `-`. */
const rowsOf = ({ floor, ours, theirs }: Comparison): readonly Row[] => {
  const hasFloor = Object.keys(floor).length > 0
  return [
    ['', 'zab', ...(theirs ? [theirs.name, `zab / ${theirs.name}`] : []), ...(hasFloor ? ['floor'] : [])],
    ...METRIC_NAMES.filter((name) => (ours[name] ?? theirs?.samples[name]) !== undefined).map((name) => [
      METRICS[name].title,
      showSamples(name, ours),
      ...(theirs ? [showSamples(name, theirs.samples), showRatio(name, ours, theirs.samples)] : []),
      ...(hasFloor ? [showSamples(name, floor)] : []),
    ]),
  ]
}

/** Formats the median with its unit, and the range of several values: `12 ms (11–15)`. Returns `-` without values. */
const showValues = (values: readonly number[], digits: number, unit = ''): string => {
  const middle = median(values)
  if (middle === undefined) return '-'
  const show = (value: number): string =>
    value.toLocaleString('en-US', { minimumFractionDigits: digits, maximumFractionDigits: digits })
  const extremes = [0, 1].map((fraction) => show(percentile(values, fraction) ?? middle))
  return `${show(middle)}${unit}${values.length > 1 ? ` (${extremes.join('–')})` : ''}`
}

const showSamples = (name: MetricName, { [name]: samples = [] }: Samples): string => {
  const { digits, unit } = METRICS[name]
  return showValues(samples, digits, unit.startsWith('/') ? unit : ` ${unit}`)
}

/** Formats the ratios with their classification, as in `1.25 (1.21–1.30) better`. */
const showRatio = (name: MetricName, ours: Samples, theirs: Samples): string => {
  const ratios = pairedRatios(ours[name] ?? [], theirs[name] ?? [])
  const middle = median(ratios)
  return middle === undefined ? '-' : `${showValues(ratios, 2)} ${classifyRatio(name, middle)}`.trimEnd()
}

/** Returns the results as a plain-text table with aligned columns. */
export const renderText = (comparison: Comparison): string =>
  `${alignColumns(ALIGNMENT, rowsOf(comparison)).join('\n')}\n`

/** Returns the results as a Markdown table, preceded by one line per note. */
export const renderMarkdown = (comparison: Comparison, notes: readonly string[]): string => {
  const [head = [], ...rows] = rowsOf(comparison)
  return `${[...notes, '', markdownTable(head, rows, ALIGNMENT)].join('\n')}\n`
}
