/**
 * Compares each report format with the files in golden/ and checks that untrusted text is escaped.
 * Set `ZAB_GOLDEN=write` to regenerate the files, then review the diff.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { withoutCommands } from '../../../simulation/reports/github.js'
import { renderStepSummary } from '../../../oracle/report/github.js'
import type { CheckResult } from '../../../oracle/report/results.js'
import { renderJson } from '../../../oracle/report/json.js'
import { renderJunit } from '../../../oracle/report/junit.js'
import { renderPage } from '../../../oracle/report/page.js'
import { renderText } from '../../../oracle/report/text.js'
import { isWellFormedHtml, isWellFormedXml } from '../../support/markup.js'
import { mentioning } from '../../support/messages.js'
import { parseReport } from '../../support/json-report.js'
import { GRAIN, HOSTILE, bare, inconclusive, held, hostile, violated, descriptions } from './examples.js'

const folder = fileURLToPath(new URL('./golden/', import.meta.url))
const several = [held('one.ndjson'), inconclusive, violated, held('two.ndjson')]

describe('a report', () => {
  it.each([
    ['verdicts.txt', renderText(several, { descriptions })],
    ['coverage.txt', renderText([inconclusive], { withCoverage: true })],
    ['verdicts.json', `${renderJson(several)}\n`],
    ['verdicts.xml', renderJunit(several, descriptions)],
    ['summary.md', renderStepSummary(several, descriptions)],
    ['page.html', renderPage(several, descriptions).replace(/<style>[^]*<\/style>/, '<style></style>')],
  ])('matches %s', (file, rendered) => {
    if (process.env['ZAB_GOLDEN'] === 'write') writeFileSync(folder + file, rendered)
    else expect(rendered).toBe(readFileSync(folder + file, 'utf8'))
  })

  it('shows its command as text in HTML, and the descriptions of clauses without their Markdown', () => {
    const marked = new Map([['BCAST-5', '*quorum*, `lastZxid`']])
    const page = renderPage([violated], marked, 'zab <img>`a`')
    expect(page).toContain('BCAST-5 (quorum, lastZxid)')
    expect(page).toContain('zab &lt;img&gt;`a`')
  })

  it('round-trips through JSON', () => {
    for (const results of [several, hostile, bare, []])
      expect(parseReport(renderJson(results)).results).toEqual(results)
  })

  it('shows a notice if there are no verdicts', () => {
    expect(renderText([])).toMatch(/^.+\n$/)
    const notice = renderText([]).trimEnd()
    expect(renderStepSummary([])).toContain(notice)
    expect(renderPage([])).toContain(`<p>${notice}</p>`)
    expect(renderJunit([])).toContain('tests="0"')
  })

  it('never claims that an implementation is correct', () => {
    const all = [renderText(several), renderPage(several), renderJunit(several), renderStepSummary(several)]
    expect(all.filter((text) => /\bcorrect/i.test(text))).toEqual([])
  })
})

/** Matches control characters and invisible characters, except newline. */
const INVISIBLE = /(?![\n])[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/u

describe('untrusted text in a report', () => {
  // JSON keeps the text, and standard output escapes it.
  const forms = [renderText, renderJunit, renderPage, renderStepSummary]

  it('is printed without control characters or invisible characters', () => {
    for (const results of [hostile, several, bare])
      for (const render of forms) expect(INVISIBLE.exec(render(results))).toBeNull()
  })

  it('cannot inject HTML or XML', () => {
    for (const results of [hostile, several, bare]) {
      expect(isWellFormedXml(renderJunit(results, descriptions))).toBe(true)
      expect(isWellFormedHtml(renderPage(results, descriptions))).toBe(true)
    }
    expect(renderPage(hostile)).not.toMatch(/<(?:script|img)/)
    expect(renderJunit(hostile)).not.toContain(']]>')
  })

  it('is truncated in every format except JSON', () => {
    const long = hostile.filter(({ subject }) => subject.length > 1000)
    expect(long).toHaveLength(3)
    for (const render of forms) expect(render(long).length).toBeLessThan(40_000)
  })

  it('cannot inject GitHub workflow commands', () => {
    expect(renderJson(hostile)).not.toContain('##[')
  })

  it('cannot escape its Markdown code block', () => {
    const outside: string[] = []
    let fence = ''
    for (const line of renderStepSummary(hostile).split('\n')) {
      const found = /^`{3,}/.exec(line)?.[0] ?? ''
      if (fence === '' && found === '') outside.push(line)
      else if (fence === '') fence = found
      else if (line === fence) fence = ''
    }
    expect(outside.filter((line) => line !== '')).toEqual([
      expect.stringMatching(mentioning(/^### /, 3 * HOSTILE.length, HOSTILE.length)),
    ])
  })

  it('cannot inject Mermaid statements', () => {
    const diagrams = Array.from(
      renderStepSummary(hostile).matchAll(/^`+mermaid\n([^]*?)\n`+$/gm),
      ([, text]) => text ?? '',
    )
    expect(diagrams).toHaveLength(HOSTILE.length)
    for (const diagram of diagrams) {
      expect(diagram.split('\n')).toHaveLength(7)
      expect(diagram).not.toMatch(/%%|;(?!.)|<(?!br)/)
    }
  })
})

describe('a report with thousands of verdicts', () => {
  const many = Array.from({ length: 900 }, (_, index) => [held(`${index}.ndjson`), violated, inconclusive]).flat()

  it('starts with the violations and ends with the totals', () => {
    const text = renderText(many)
    const lines = text.trimEnd().split('\n')
    expect(lines[0]).toContain(violated.subject)
    expect(lines.at(-1)?.match(/\d+/g)).toEqual(['2700', '900', '900', '900'])
    // The examples have the same coverage, so the report prints it only once.
    expect(lines.filter((line) => line.includes(GRAIN.slice(0, 20)))).toHaveLength(1)
  })

  it('respects the size limits for GitHub summaries and HTML pages', () => {
    const summary = renderStepSummary(many, descriptions)
    expect(Buffer.byteLength(summary)).toBeLessThan(1024 * 1024)
    // The last line counts the omitted verdicts.
    expect(summary).toMatch(/```\n+.*\d.*\n$/)
    expect(renderPage(many, descriptions).length).toBeLessThan(8_000_000)
  })
})

describe('a long list of evidence', () => {
  const evidence = Array.from({ length: 1000 }, (_, index) => ({
    place: { source: 'a', unit: 'event', position: index + 1 } as const,
    text: `step ${index + 1}`,
    from: 1,
    to: 2,
  }))
  const long: readonly CheckResult[] = [{ subject: 'a', verdict: { ...violatedOf(violated), evidence } }]

  it('is shortened to its first and last events', () => {
    const text = renderText(long)
    for (const part of ['event 4 ', 'event 981 ', '> a, event 1000']) expect(text).toContain(part)
    expect(text).toMatch(mentioning(976))
    expect(text).not.toContain('event 5 ')
    expect(renderPage(long).match(/<p>.*?<\/p>/g)).toContainEqual(expect.stringMatching(mentioning(300, 700)))
  })
})

function violatedOf({ verdict }: CheckResult) {
  if (verdict.kind !== 'Violation') throw new Error('not a violation')
  return verdict
}

it('disables GitHub workflow commands with a secret token', () => {
  expect(withoutCommands('::error::injected\n', 'secret')).toBe(
    '::stop-commands::secret\n::error::injected\n::secret::\n',
  )
})
