/** A trace omits repetitions, whatever the messages are called, and keeps every other step. */
import { expect, it } from 'vitest'
import type { Entry } from '../../../oracle/node/ensemble.js'
import type { NodeAction } from '../../../oracle/node/protocol.js'
import { makeResponseReader } from '../../../oracle/node/protocol.js'
import { nodeReportOf, numberItems } from '../../../oracle/node/report.js'

const gets = (message: unknown, ...actions: readonly NodeAction[]): Entry => {
  return { kind: 'step', atMs: 0, server: 1, event: { type: 'receive', from: 2, message }, actions }
}
const writes = (record: unknown): Entry => gets(record, { type: 'write', record })
const fault: Entry = { kind: 'note', atMs: 0, text: 'heal' }
const options = { seed: 1, voters: 3, observers: 0, clients: 1 }

const traceText = (what: string, entries: readonly Entry[]): string => {
  const violation = { clause: 'X', atMs: 0, what }
  const run = {
    options,
    commands: [],
    durationMs: 0,
    notChecked: [],
    checkedClaims: [],
    messageFaults: [],
    commandStarts: [0],
    entries,
    violation,
  }
  const { items, trace } = nodeReportOf(run)
  return numberItems(items, new Set(trace?.items))
}

it.each<readonly [string, string, readonly Entry[], readonly number[]]>([
  ['a heartbeat once per fault', 'v1', [gets('a'), gets('a'), fault, gets('a')], [1, 3, 4]],
  ['the first and last numbered heartbeat', 'v1', [1, 2, 3, 4].map((nth) => gets(['a', nth])), [1, 4]],
  ['every promise', 'v1', [1, 2, 2, 3].map(writes), [1, 2, 3, 4]],
  ['both named values among others', 'v4 v5', ['v1', 'v2', 'v3', 'v4', 'v5', 'v6'].map(writes), [1, 3, 4, 5, 6]],
  ['the first and last election of a stalled run', 'stalled', [1, 2, 3, 4].map(writes), [1, 4]],
])('shows %s', (_, what, entries, shown) => {
  const lines = traceText(what, [...entries, fault]).split('\n')
  expect(lines.slice(0, -2).map((line) => parseInt(line, 10))).toEqual(shown)
})

it('shows the end of a huge record, without control characters', () => {
  const summary = traceText('v1', [writes(['x'.repeat(100_000), '\u009b v2'])])
  expect(summary).toContain(String.raw`\u009b v2`)
  expect(summary.length).toBeLessThan(10_000)
})

it('accepts only the nesting that a report can show', () => {
  const nested = (levels: number): string => '['.repeat(levels) + ']'.repeat(levels)
  const read = (levels: number) => makeResponseReader(3)(`[{"type":"write","record":${nested(levels)}}]`)
  expect([998, 999, 50_000].map((levels) => read(levels)._tag)).toEqual(['Right', 'Left', 'Left'])
  expect(traceText('v1', [writes(JSON.parse(nested(998)))])).toContain(nested(998))
})
