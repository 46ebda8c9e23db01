// The history checker accepts client histories of correct ensembles and rejects buggy or altered ones.
import { describe, expect, it } from 'vitest'
import { catalogue } from '../../../simulation/museum/catalogue.js'
import { sized } from '../../support/campaign.js'
import { mentioning } from '../../support/messages.js'
import { sampleBugs } from '../../support/museum.js'
import { EXACT, invokeLine, get, returnLine, checkLines, kindOf, written } from './lines.js'
import { linesOfRun } from './simulated.js'

describe('the client history of a simulated ensemble', () => {
  it('does not have a violation under random faults', () => {
    const kinds = Array.from({ length: sized(15, 60) }, (_, seed) => kindOf(checkLines(linesOfRun({}, seed))))
    expect(kinds.filter((kind) => kind === 'Violation')).toEqual([])
    // The verdict may be inconclusive if a write with an unknown outcome triggered a watch event.
    expect(kinds.filter((kind) => kind === 'Consistent').length).toBeGreaterThan(sized(13, 55))
  })

  // These bugs lose writes or make servers diverge. The other known bugs are rarely visible to clients.
  it.each(sampleBugs(['ZK-1319', 'ZK-3104', 'follower-ahead-ignored'] as const))(
    'reveals the injected bug %s',
    (id) => {
      const { variation } = catalogue[id]
      const isRefuted = (seed: number): boolean => kindOf(checkLines(linesOfRun(variation, seed))) === 'Violation'
      expect(Array.from({ length: 400 }, (_, seed) => seed).some(isRefuted)).toBe(true)
    },
  )
})

describe('an altered history', () => {
  const lines = linesOfRun({}, 5)
  const sessionOf = (line: string): string | undefined => /"session":"([^"]*)"/.exec(line)?.[1]
  // Skips sync responses, because their arrival time is not recorded.
  const responses = [...lines.entries()].filter(
    ([at, line]) => line.includes('"event":"return"') && !lines[at - 1]?.includes('"op":"sync"'),
  )

  it.each<readonly [string, (line: string) => string]>([
    ['a wrong value', (line) => line.replace(/"data":(?:"[^"]*"|\{[^}]*\})/, '"data":"never written"')],
    // A later mzxid would be possible for the last write, so this one precedes all writes.
    ['a wrong mzxid', (line) => line.replace(/"mzxid":"[^"]*"/, '"mzxid":"0:99"')],
    ['a wrong error code', (line) => line.replace('"error":"NONODE"', '"error":"NODEEXISTS"')],
  ])('is not accepted with %s in a response', (_, change) => {
    const changed = responses.filter(([, line]) => change(line) !== line)
    expect(changed.length).toBeGreaterThan(5)
    expect(changed.filter(([at, line]) => kindOf(checkLines(lines.with(at, change(line)))) === 'Consistent')).toEqual(
      [],
    )
  })

  it('is not accepted with a duplicate response', () => {
    expect(responses.filter(([at, line]) => kindOf(checkLines(lines.toSpliced(at, 0, line))) === 'Consistent')).toEqual(
      [],
    )
  })

  it('is not accepted if a response is removed and a later one arrives on the same connection', () => {
    const unseen = responses.filter(([at]) => kindOf(checkLines(lines.toSpliced(at, 1))) === 'Consistent')
    const next = unseen.map(([at, line]) =>
      lines.slice(at + 1).find((later) => sessionOf(later) === sessionOf(line) && /"(?:return|connected)"/.test(later)),
    )
    expect(next.filter((line) => line?.includes('"return"'))).toEqual([])
  })
})

describe('a violation of the client protocol', () => {
  it.each([
    ['reordered-reply', 'FWD-2'],
    ['unexpected-reply', 'FWD-3'],
    ['replaced-session', 'SESS-1'],
    ['malformed-message', 'WIRE'],
  ])('reaches the verdict if the recorder states the kind %s', (kind, clause) => {
    const stated = JSON.stringify({ event: 'violation', session: 'writer', kind, text: 'observed' })
    expect(checkLines([...written, invokeLine('writer', 3, get), stated])).toMatchObject({
      property: kind,
      clauses: [clause],
      evidence: [5, 6].map((position) => ({ place: { position } })),
    })
  })

  const swapped = (operation: object, zxid: string | undefined, result: object): readonly string[] => [
    ...written,
    invokeLine('writer', 3, get),
    invokeLine('writer', 4, operation),
    returnLine('writer', 4, zxid, result),
    returnLine('writer', 3, '1:2', {}),
  ]

  it.each([
    ['a read', swapped(get, '1:2', {})],
    ['a sync', swapped({ op: 'sync' }, undefined, {})],
    ['a rejected request', swapped(get, '1:2', { error: 'NOAUTH' })],
  ])('is found if the reply to %s overtakes an earlier reply', (_, lines) => {
    expect(checkLines(lines)).toMatchObject({ property: 'reordered-reply', clauses: ['FWD-2'] })
  })

  it('is not found if an error of the client library overtakes a reply', () => {
    expect(kindOf(checkLines(swapped(get, undefined, { error: 'BADARGUMENTS' })))).toBe('Consistent')
  })
})

describe('the history checker', () => {
  it('accepts responses with omitted fields', () => {
    expect(
      kindOf(checkLines([...written, invokeLine('reader', 1, get), returnLine('reader', 1, '1:1', { data: 'old' })])),
    ).toBe('Consistent')
  })

  /** A client reads the new value and then the old one. */
  const back = [
    ...written,
    invokeLine('reader', 1, get),
    returnLine('reader', 1, '1:2', { data: 'new' }),
    invokeLine('reader', 2, get),
    returnLine('reader', 2, '1:1', { data: 'old' }),
  ]

  it('rejects non-monotonic reads and cites the relevant lines', () => {
    const verdict = checkLines(back)
    expect(verdict).toMatchObject({ kind: 'Violation', property: 'missed-write', clauses: ['OSC'] })
    expect(
      typeof verdict === 'object' && 'evidence' in verdict && verdict.evidence.map(({ place }) => place.position),
    ).toEqual([3, 4, 5, 6, 7, 8])
  })

  it('rejects a read that does not match the state at its zxid only if the zxids are declared exact', () => {
    const lines = [...written, invokeLine('reader', 1, get), returnLine('reader', 1, '1:2', { data: 'old' })]
    expect(checkLines([EXACT, ...lines])).toMatchObject({ property: 'wrong-data', clauses: ['READ-1'] })
    expect(checkLines(lines)).toMatchObject({ kind: 'Consistent', coverage: { notChecked: [expect.any(String)] } })
  })

  it('rejects non-monotonic reads even if the history has no zxids', () => {
    const hidden = (lines: readonly string[]): readonly string[] =>
      lines.map((line) => line.replace(/"zxid":"[^"]*",/, ''))
    expect(kindOf(checkLines(hidden(written)))).toBe('Consistent')
    expect(kindOf(checkLines(hidden(back)))).toBe('Violation')
  })

  it('gives an inconclusive verdict for an empty history', () => {
    expect(kindOf(checkLines([]))).toBe('Inconclusive')
  })

  it.each([
    ['a response without a request', [returnLine('s1', 7, '1:1', {})], mentioning(/^1: /, 's1', 7)],
    ['a duplicate xid', [invokeLine('a', 7, get), invokeLine('a', 7, get)], mentioning(/^2: /, 'xid', 7)],
    ['a header after the first line', [invokeLine('a', 1, get), '{"event":"history","version":1}'], /^2: /],
    ['invalid JSON', ['{'], mentioning(/^1: /, 'JSON')],
    ['an unknown operation', [invokeLine('a', 1, { op: 'steal' })], mentioning(/^1: /, 'operation.op', 'create')],
  ])('reports the line number of %s', (_, lines, message) => {
    expect(checkLines(lines)).toMatch(message)
  })
})
