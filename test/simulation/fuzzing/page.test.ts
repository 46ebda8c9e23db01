/** The HTML report of a run is self-contained, escaped and bounded in size. */
import { describe, expect, it } from 'vitest'
import { MAX_ROWS, renderPage } from '../../../simulation/fuzzing/page.js'
import type { JournalItem } from '../../../simulation/world/reports/journal.js'
import type { RunReport } from '../../../simulation/checks/report.js'
import { isWellFormedHtml } from '../../support/markup.js'
import { mentioning } from '../../support/messages.js'

const reportWith = (items: readonly JournalItem[], commands: readonly string[] = ['crash server 1']): RunReport => ({
  violation: { clause: 'Q2', what: '1:2 is <lost> & "gone"\nsecond line', atMs: 12 },
  durationMs: 20,
  steps: 5,
  fingerprint: 7,
  servers: [1, 2, 3],
  commands,
  summary: '   1.  12 ms  server 1: crashes',
  diagram: 'sequenceDiagram',
  items,
})

const note = (atMs: number, text: string, server?: number): JournalItem =>
  server === undefined
    ? { kind: 'note', atMs, weight: 'essential', text }
    : { kind: 'note', atMs, weight: 'essential', server, text }
const message = (atMs: number, text: string): JournalItem => ({ kind: 'message', atMs, from: 1, to: 3, text })

const few: readonly JournalItem[] = [
  message(3, 'ACK 1:2 <&>'),
  note(4, 'crash server 1'),
  note(4, 'crashes', 1),
  {
    kind: 'note',
    atMs: 5,
    weight: 'essential',
    isViolation: true,
    text: `VIOLATED Q2: ${'a long sentence '.repeat(40)}`,
  },
  note(6, 'x'.repeat(500), 3),
  message(7, 'y'.repeat(500)),
]
const many: readonly JournalItem[] = Array.from({ length: 4000 }, (_, index) =>
  index % 2 === 0 ? message(index, `PROPOSAL 1:${index}`) : note(index, `step ${index}`, 2),
)

const count = (text: string, part: RegExp): number => text.match(part)?.length ?? 0

describe('renderPage', () => {
  it('does not reference any external resources', () => {
    const page = renderPage(reportWith(few), 'zab fuzz --replay zab1.abc')
    expect(page).not.toMatch(/<script|<link|@import|\burl\(|src=|href="[^#]/)
    expect(page.replaceAll('http://www.w3.org/2000/svg', '')).not.toContain('http:')
    expect(page).not.toContain('https:')
  })

  it('shows the events, notes and replay token with HTML escaping', () => {
    const page = renderPage(reportWith(few), 'zab fuzz --replay zab1.abc', ['code: a.ts:1'])
    expect(page).not.toContain('<lost>')
    for (const part of [
      '1:2 is &lt;lost&gt; &amp; &quot;gone&quot;',
      'ACK 1:2 &lt;&amp;&gt;',
      'zab fuzz --replay zab1.abc',
    ])
      expect(page).toContain(part)
    for (const part of [
      'code: a.ts:1',
      '<li>crash server 1</li>',
      '>server 2</text>',
      '<tr class="wrong">',
      '<td>server 1</td><td>crashes</td>',
    ])
      expect(page).toContain(part)
    expect(renderPage(reportWith(few, []), 'zab fuzz --replay zab1.abc')).not.toContain('<ol>')
  })

  it.each([
    ['six events', few],
    ['thousands of events', many],
    ['no events', []],
  ])('produces well-formed HTML for %s', (_, items) => {
    expect(isWellFormedHtml(renderPage(reportWith(items), 'zab fuzz --replay zab1.abc'))).toBe(true)
  })

  it('keeps boxes with long text inside the diagram', () => {
    const page = renderPage(reportWith(few), 'zab fuzz --replay zab1.abc')
    const width = Number(/viewBox="0 0 ([\d.]+)/.exec(page)?.[1])
    const boxes = Array.from(page.matchAll(/<rect class="\w+" x="([-\d.]+)" y="[-\d.]+" width="([\d.]+)"/g))
    expect(boxes).toHaveLength(6)
    for (const [, x, own] of boxes) {
      expect(Number(x)).toBeGreaterThanOrEqual(0)
      expect(Number(x) + Number(own)).toBeLessThanOrEqual(width)
    }
  })

  it('draws only the end of a long run and collapses long sections', () => {
    const page = renderPage(
      reportWith(
        many,
        Array.from({ length: 200 }, () => 'heal all links'),
      ),
      'zab fuzz --replay zab1.abc',
    )
    expect(count(page, /<g>/g)).toBe(MAX_ROWS)
    expect(page).toContain('3998 ms')
    expect(count(page, /<tr class/g)).toBe(3000)
    expect(page.match(/<summary>.*<\/summary>/g)).toContainEqual(expect.stringMatching(mentioning(3000, 1000)))
    expect(count(page, /<details>/g)).toBe(2)
    expect(page.length).toBeLessThan(500_000)
    expect(count(renderPage(reportWith(few), 'zab fuzz --replay zab1.abc'), /<details open>/g)).toBe(2)
  })
})

describe('isWellFormedHtml', () => {
  it('rejects an unclosed element and an unescaped ampersand', () => {
    expect(isWellFormedHtml('<p><b></p>')).toBe(false)
    expect(isWellFormedHtml('<p>a & b</p>')).toBe(false)
    expect(isWellFormedHtml('<p>a &amp; b</p>')).toBe(true)
  })
})
