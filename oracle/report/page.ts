/** Renders verdicts as HTML. */
import { diagramRegion, renderHtmlPage, section } from '../../simulation/reports/html-page.js'
import { escapeText } from '../../src/text/markup.js'
import type { SvgItem } from '../../simulation/reports/sequence-svg.js'
import { sequenceSvg } from '../../simulation/reports/sequence-svg.js'
import type { Coverage, Evidence, Verdict, Violation } from '../verdict.js'
import { showPlace } from '../verdict.js'
import type { EvidenceDiagram } from './diagram.js'
import { diagramOf } from './diagram.js'
import type { Finding, CheckResult } from './results.js'
import { findingsOf, headline, outcomeOf } from './results.js'
import { sanitizeResult } from './sanitize.js'
import { APACHE_BUG, remarksOn, splitCounts } from './text.js'
import type { ClauseDescriptions } from './descriptions.js'
import { NO_DESCRIPTIONS } from './descriptions.js'

/** Returns a self-contained HTML page with the verdicts, their evidence and diagrams, and the command that ran. */
export const renderPage = (
  results: readonly CheckResult[],
  descriptions: ClauseDescriptions = NO_DESCRIPTIONS,
  command?: string,
): string => {
  // The descriptions are Markdown, whose only marks are those of code and emphasis.
  const plain = new Map([...descriptions].map(([id, text]) => [id, text.replace(/[`*]/g, '')]))
  return renderHtmlPage({
    title: `zab check: ${headline(results)}`,
    body: [
      ...(results.length === 1 ? [] : [paragraph(headline(results))]),
      ...findingsOf(results.map(sanitizeResult)).map((finding, index) => article(finding, index, plain)),
      ...(command === undefined ? [] : [section('Command', `<pre>${escapeText(command)}</pre>`)]),
    ],
  })
}

const COLOURS = { violation: 'violated', consistent: 'held', inconclusive: 'unknown' } as const

/**
 * Renders one finding. Its heading names the checked input, or the number of inputs. `index` makes diagram ids unique.
 */
const article = ({ subjects, verdict }: Finding, index: number, descriptions: ClauseDescriptions): string => {
  const outcome = outcomeOf(verdict)
  const [only, ...others] = subjects
  return [
    '<article>',
    `<h1 class="${COLOURS[outcome]}">${escapeText(`${others.length === 0 ? only : subjects.length}: ${outcome}`)}</h1>`,
    ...(others.length === 0 ? [] : [list(subjects)]),
    ...partsOf(verdict, index, descriptions),
    '</article>',
  ].join('\n')
}

/** Returns the HTML blocks that explain a verdict. */
const partsOf = (verdict: Verdict, index: number, descriptions: ClauseDescriptions): readonly string[] => {
  switch (verdict.kind) {
    case 'Violation':
      return violationParts(verdict, index, descriptions)
    case 'Consistent':
      return coverageParts(verdict.coverage)
    case 'Inconclusive':
      return [...verdict.reasons.map(paragraph), ...coverageParts(verdict.coverage)]
  }
}

const paragraph = (text: string): string => `<p>${escapeText(text)}</p>`

/** Returns the HTML blocks of a violation: description, evidence, diagram and details. */
const violationParts = (violation: Violation, index: number, descriptions: ClauseDescriptions): readonly string[] => {
  const diagram = diagramOf(violation)
  return [
    paragraph(violation.what),
    ...(violation.evidence.length === 0 ? [] : [section('Evidence', evidenceTable(violation.evidence))]),
    ...(diagram === undefined ? [] : [section('Diagram', diagramSvg(diagram, violation.evidence.length, index))]),
    section(
      'Details',
      table(
        ['', ''],
        remarksOn(violation, descriptions).map((cells) => ({ cells })),
      ),
    ),
    ...(violation.rerun === undefined ? [] : [section('Rerun', paragraph(violation.rerun))]),
    ...(violation.apacheBug === undefined ? [] : [section(APACHE_BUG, paragraph(violation.apacheBug))]),
  ]
}

interface Row {
  readonly cells: readonly string[]
  readonly look?: 'wrong'
}

/** Renders an HTML table. Omits the header if all titles are empty. A row's `look` is its CSS class. */
const table = (head: readonly string[], rows: readonly Row[]): string =>
  [
    '<table>',
    ...(head.some((title) => title !== '')
      ? [`<thead><tr>${head.map((title) => `<th scope="col">${escapeText(title)}</th>`).join('')}</tr></thead>`]
      : []),
    '<tbody>',
    ...rows.map(
      ({ cells, look }) =>
        `<tr${look === undefined ? '' : ` class="${look}"`}>${cells.map((cell) => `<td>${escapeText(cell)}</td>`).join('')}</tr>`,
    ),
    '</tbody>',
    '</table>',
  ].join('\n')

/** Keeps a page with hundreds of violations within a few megabytes. */
const MAX_ROWS = 300

/** Shows the last rows of the evidence. The JSON report contains all of it. */
const evidenceTable = (evidence: readonly Evidence[]): string => {
  const omitted = Math.max(0, evidence.length - MAX_ROWS)
  const rows = evidence.slice(omitted).map(({ place, text }, index): Row => {
    const number = omitted + index + 1
    const cells = [String(number), showPlace(place), text]
    return number === evidence.length ? { cells, look: 'wrong' } : { cells }
  })
  return `${omitted === 0 ? '' : `<p>Showing the last ${MAX_ROWS} events (${omitted} omitted).</p>\n`}${table(['', 'location', 'event'], rows)}`
}

/**
 * Draws the diagram with the same numbering as the evidence table, and highlights the last event. `evidence` is the
 * number of events, and `index` makes the diagram's id unique.
 */
const diagramSvg = ({ servers, items }: EvidenceDiagram, evidence: number, index: number): string => {
  // A note can be highlighted itself. A message gets a highlighted note below it. `when` is the row's label.
  const drawn = items.flatMap(({ number, ...item }): readonly SvgItem[] => {
    const when = String(number)
    const isLast = number === evidence
    if (item.kind === 'note') return [{ ...item, when, style: isLast ? 'wrong' : 'server' }]
    return isLast
      ? [
          { ...item, when },
          { kind: 'note', when: '', style: 'wrong', text: 'violation' },
        ]
      : [{ ...item, when }]
  })
  return diagramRegion(sequenceSvg(servers, drawn, `diagram-${index + 1}`))
}

/** Returns the HTML sections that list what was checked and observed. Empty sections are omitted. */
const coverageParts = ({ grain, counts, notChecked }: Coverage): readonly string[] => {
  const { seen, missing } = splitCounts(counts)
  const counted = seen.map(([what, count]): Row => ({ cells: [String(count), what] }))
  return [
    ...(notChecked === undefined ? [] : [section('Not checked', list(notChecked))]),
    ...(grain.length === 0 ? [] : [section('Properties checked', list(grain))]),
    ...(counted.length === 0 ? [] : [section('Observed', table(['', ''], counted))]),
    ...(missing.length === 0 ? [] : [section('Not observed', list(missing))]),
  ]
}

const list = (texts: readonly string[]): string =>
  `<ul>\n${texts.map((text) => `<li>${escapeText(text)}</li>`).join('\n')}\n</ul>`
