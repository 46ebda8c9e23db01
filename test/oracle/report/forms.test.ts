/**
 * Verdicts in every form are told as the files in golden/ have them, and no words of strangers do harm in any.
 * `ZAB_GOLDEN=write` writes the files again, to be reviewed as a change.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { withoutCommands } from '../../../model/reports/github.js'
import { renderAnnotations, renderStepSummary } from '../../../oracle/report/github.js'
import type { Judged } from '../../../oracle/report/judged.js'
import { parseReport, renderJson } from '../../../oracle/report/json.js'
import { renderJunit } from '../../../oracle/report/junit.js'
import { renderPage } from '../../../oracle/report/page.js'
import { renderText } from '../../../oracle/report/text.js'
import { isWellFormedHtml, isWellFormedXml } from '../../support/markup.js'
import { mentioning } from '../../support/messages.js'
import { GRAIN, HOSTILE, bare, doubtful, held, hostile, violated, words } from './examples.js'

const folder = fileURLToPath(new URL('./golden/', import.meta.url))
const several = [held('one.ndjson'), doubtful, violated, held('two.ndjson')]

const annotations = (judged: readonly Judged[]): string => renderAnnotations(judged).join('\n')

describe('a report', () => {
  it.each([
    ['verdicts.txt', renderText(several, { words })],
    ['coverage.txt', renderText([doubtful], { withCoverage: true })],
    ['verdicts.json', `${renderJson(several)}\n`],
    ['verdicts.xml', renderJunit(several, words)],
    ['summary.md', renderStepSummary(several, words)],
    ['annotations.txt', `${annotations(several)}\n`],
    ['page.html', renderPage(several, words).replace(/<style>[^]*<\/style>/, '<style></style>')],
  ])('is told as %s', (file, told) => {
    if (process.env['ZAB_GOLDEN'] === 'write') writeFileSync(folder + file, told)
    else expect(told).toBe(readFileSync(folder + file, 'utf8'))
  })

  it('comes back from its JSON', () => {
    for (const judged of [several, hostile, bare, []]) expect(parseReport(renderJson(judged))).toEqual(right(judged))
  })

  it('says what is wrong with other JSON', () => {
    expect(parseReport('{"format":2,"judged":[]}')).toMatchObject({
      left: expect.stringMatching(mentioning('format', 1, 2)),
    })
    expect(parseReport('{"format":1,"judged":[{"subject":"a","verdict":{"kind":"Correct"}}]}')).toMatchObject({
      left: expect.stringMatching(
        mentioning('judged[0].verdict.kind', 'Violation', 'Consistent', 'Inconclusive', '"Correct"'),
      ),
    })
  })

  it('of nothing says so', () => {
    expect(renderText([])).toMatch(/^.+\n$/)
    const notice = renderText([]).trimEnd()
    expect(renderStepSummary([])).toContain(notice)
    expect(renderPage([])).toContain(`<p>${notice}</p>`)
    expect(renderJunit([])).toContain('tests="0"')
  })

  it('never says that an implementation is correct', () => {
    const all = [renderText(several), renderPage(several), renderJunit(several), renderStepSummary(several)]
    expect(all.filter((text) => /\bcorrect/i.test(text))).toEqual([])
  })
})

/** What a terminal obeys or does not show. */
const UNSEEN = /(?![\n])[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/u

describe('words of strangers', () => {
  const forms = [renderText, renderJson, renderJunit, renderPage, renderStepSummary, annotations]

  it('move no cursor and hide nothing', () => {
    for (const judged of [hostile, several, bare])
      for (const render of forms) expect(UNSEEN.exec(render(judged))).toBeNull()
  })

  it('are no markup', () => {
    for (const judged of [hostile, several, bare]) {
      expect(isWellFormedXml(renderJunit(judged, words))).toBe(true)
      expect(isWellFormedHtml(renderPage(judged, words))).toBe(true)
    }
    expect(renderPage(hostile)).not.toMatch(/<(?:script|img)/)
    expect(renderJunit(hostile)).not.toContain(']]>')
  })

  it('do not fill a disk, but for JSON, which has all of them', () => {
    const long = hostile.filter(({ subject }) => subject.length > 1000)
    expect(long).toHaveLength(3)
    for (const render of forms.filter((form) => form !== renderJson)) expect(render(long).length).toBeLessThan(40_000)
  })

  it('are one line of an annotation each, and command nothing', () => {
    const lines = annotations(hostile).split('\n')
    expect(lines).toHaveLength(2 * HOSTILE.length)
    expect(lines.filter((line) => !/^::(?:error|warning) (?:file=[^:,]*,line=1,)?title=[^:,]*::/.test(line))).toEqual(
      [],
    )
    expect(renderJson(hostile)).not.toContain('##[')
  })

  it('do not end the block of Markdown that they are in', () => {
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

  it('draw nothing in a diagram', () => {
    const diagrams = Array.from(renderText(hostile).matchAll(/^`+mermaid\n([^]*?)\n`+$/gm), ([, text]) => text ?? '')
    expect(diagrams).toHaveLength(HOSTILE.length)
    for (const diagram of diagrams) {
      expect(diagram.split('\n')).toHaveLength(7)
      expect(diagram).not.toMatch(/%%|;(?!.)|<(?!br)/)
    }
  })
})

describe('hundreds of verdicts', () => {
  const many = Array.from({ length: 900 }, (_, index) => [held(`${index}.ndjson`), violated, doubtful]).flat()

  it('have what broke first, and the count last', () => {
    const text = renderText(many)
    const lines = text.trimEnd().split('\n')
    expect(lines[0]).toContain(violated.subject)
    expect(lines.at(-1)?.match(/\d+/g)).toEqual(['2700', '900', '900', '900'])
    // The coverage that the examples share is printed once.
    expect(lines.filter((line) => line.includes(GRAIN.slice(0, 20)))).toHaveLength(1)
  })

  it('stay within what GitHub takes, and within a page that opens', () => {
    const summary = renderStepSummary(many, words)
    expect(Buffer.byteLength(summary)).toBeLessThan(1024 * 1024)
    // The last line counts the omitted verdicts.
    expect(summary).toMatch(/```\n+.*\d.*\n$/)
    expect(renderPage(many, words).length).toBeLessThan(8_000_000)
  })
})

describe('a long slice of evidence', () => {
  const evidence = Array.from({ length: 1000 }, (_, index) => ({
    place: { source: 'a', unit: 'event', position: index + 1 } as const,
    text: `step ${index + 1}`,
    from: 1,
    to: 2,
  }))
  const long: readonly Judged[] = [{ subject: 'a', verdict: { ...violatedOf(violated), evidence } }]

  it('has its beginning and its end', () => {
    const text = renderText(long)
    for (const part of ['event 4 ', 'event 981 ', '> a, event 1000']) expect(text).toContain(part)
    expect(text).toMatch(mentioning(976))
    expect(text).not.toContain('event 5 ')
    expect(renderPage(long).match(/<p>.*?<\/p>/g)).toContainEqual(expect.stringMatching(mentioning(300, 700)))
  })
})

function violatedOf({ verdict }: Judged) {
  if (verdict.kind !== 'Violation') throw new Error('not a violation')
  return verdict
}

it('lines for GitHub are guarded by a word that nobody can guess', () => {
  expect(withoutCommands('::error::planted\n', 'secret')).toBe(
    '::stop-commands::secret\n::error::planted\n::secret::\n',
  )
})
