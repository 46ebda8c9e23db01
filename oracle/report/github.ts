/** Renders verdicts as a job summary for GitHub Actions. */
import { codeBlock } from '../../simulation/reports/github.js'
import { diagramOf, renderDiagram } from './diagram.js'
import type { Finding, CheckResult } from './results.js'
import { findingsOf, headline } from './results.js'
import { sanitizeResult } from './sanitize.js'
import { renderFinding } from './text.js'
import type { ClauseDescriptions } from './descriptions.js'
import { NO_DESCRIPTIONS } from './descriptions.js'

/** The limit in characters. GitHub rejects summaries larger than 1 MiB. */
const MAX_SUMMARY = 300_000

/** Returns Markdown with Mermaid diagrams. Untrusted text is confined to code blocks. */
export const renderStepSummary = (
  results: readonly CheckResult[],
  descriptions: ClauseDescriptions = NO_DESCRIPTIONS,
): string => {
  const findings = findingsOf(results.map(sanitizeResult))
  const shown: string[] = []
  let remaining = MAX_SUMMARY
  for (const finding of findings) {
    const part = markdownOf(finding, descriptions)
    remaining -= part.length
    if (remaining < 0) break
    shown.push(part)
  }
  const omitted = findings.length - shown.length
  return [
    `### zab check: ${headline(results)}\n`,
    ...shown,
    ...(omitted === 0 ? [] : [`See the log of this step for ${omitted} more.\n`]),
  ].join('\n')
}

/** Renders a finding as a code block, followed by its sequence diagram if it has one. */
const markdownOf = (finding: Finding, descriptions: ClauseDescriptions): string => {
  const { verdict } = finding
  const diagram = verdict.kind === 'Violation' ? diagramOf(verdict) : undefined
  return [
    codeBlock(renderFinding(finding, { descriptions, withCoverage: true }).trimEnd()),
    '',
    ...(diagram === undefined ? [] : [codeBlock(renderDiagram(diagram), 'mermaid'), '']),
  ].join('\n')
}
