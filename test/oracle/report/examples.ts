/** Sample verdicts for the report tests: one of each kind, plus verdicts with malicious text in every field. */
import type { CheckResult } from '../../../oracle/report/results.js'
import type { ClauseDescriptions } from '../../../oracle/report/descriptions.js'
import type { Evidence } from '../../../oracle/verdict.js'

const line = (position: number, text: string, from?: number, to?: number): Evidence => ({
  place: { source: 'night/trace.ndjson', unit: 'line', position },
  text,
  ...(from === undefined ? {} : { from }),
  ...(to === undefined ? {} : { to }),
})

export const violated: CheckResult = {
  subject: 'night/trace.ndjson',
  verdict: {
    kind: 'Violation',
    property: 'commit',
    clauses: ['BCAST-5', 'SYNC-2.3'],
    what: 'Server 3 commits 1:2, but server 1 has not acknowledged 1:2; server 2 has not acknowledged 1:2.',
    instead: ['the commit requires an acknowledgement of 1:2 from server 1 or server 2'],
    premise: 'BCAST-5.quorum',
    evidence: [
      line(7, 'server 3 sends PROPOSAL 1:2 to server 1', 3, 1),
      line(8, 'server 3 has 1:2 on its disk', 3),
      line(12, 'server 3 sends COMMIT 1:2 to server 1', 3, 1),
    ],
  },
}

export const inconclusive: CheckResult = {
  subject: 'two.ndjson',
  verdict: {
    kind: 'Inconclusive',
    reasons: ['events from server 2 are missing, so later events cannot be checked'],
    coverage: { grain: ['promises'], counts: new Map([['commit', 0]]) },
  },
}

export const GRAIN = 'promises, histories and commits that are visible in messages'

export const held = (subject: string): CheckResult => ({
  subject,
  verdict: {
    kind: 'Consistent',
    coverage: {
      grain: [GRAIN],
      counts: new Map([
        ['Sent PROPOSAL', 120],
        ['commit', 9],
        ['crash', 0],
        ['adopt', 0],
      ]),
    },
  },
})

export const descriptions: ClauseDescriptions = new Map([
  ['BCAST-5', 'Commit after a quorum acknowledges'],
  ['BCAST-5.quorum', 'a quorum has acknowledged the proposal'],
  ['SYNC-2', 'Persist the history, then the epoch, then acknowledge'],
])

/** Injection payloads and malformed text for each report format. */
export const HOSTILE = [
  '<script>alert(1)</script>',
  '"><img src=x onerror=alert(1)>',
  ']]>]]>&amp;<!--',
  '\u001b[2J\u001b]0;title\u0007\u009b31m',
  '\u202eright to left\u2066',
  '\n::error::injected\r\n##[error]injected',
  '%0A::warning::injected',
  '```\n# injected\n~~~',
  "%%{init: {'theme': 'dark'}}%%; S1->>S2: injected",
  '\ud800 half, \u0000 nothing, \u2028 a line',
  '__proto__',
  'long '.repeat(100_000),
] as const

export const hostile: readonly CheckResult[] = HOSTILE.flatMap((text): readonly CheckResult[] => [
  {
    subject: text,
    verdict: {
      kind: 'Violation',
      property: text,
      clauses: [text],
      what: text,
      instead: [text],
      premise: text,
      evidence: [
        { place: { source: text, unit: 'line', position: 1 }, text, from: 1, to: 2 },
        { place: { source: text, unit: 'byte', position: 2 }, text, from: 2 },
        { place: { source: text, unit: 'byte', position: 0 }, text, from: 2, to: 1 },
      ],
    },
  },
  { subject: text, verdict: { kind: 'Inconclusive', reasons: [text], coverage: coverageOf(text) } },
  { subject: text, verdict: { kind: 'Consistent', coverage: coverageOf(text) } },
])

function coverageOf(text: string): { readonly grain: readonly string[]; readonly counts: ReadonlyMap<string, number> } {
  return {
    grain: [text],
    counts: new Map([
      [text, 1],
      [`never ${text}`, 0],
    ]),
  }
}

/** Minimal verdicts with only the required fields. */
export const bare: readonly CheckResult[] = [
  {
    subject: '',
    verdict: { kind: 'Violation', property: 'H2', clauses: [], what: '', instead: [], evidence: [] },
  },
  { subject: '', verdict: { kind: 'Inconclusive', reasons: [], coverage: { grain: [], counts: new Map() } } },
  { subject: '', verdict: { kind: 'Consistent', coverage: { grain: [], counts: new Map() } } },
]
