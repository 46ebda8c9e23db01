// Missing zxids, and values in which correct servers may differ, must not cause a false violation. The checker must
// still detect every anomaly that the remaining evidence shows, and cite the lines that matter.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Random } from '../../../simulation/world/random.js'
import { makeRandom } from '../../../simulation/world/random.js'
import { showEvent } from '../../../oracle/history/codec.js'
import type { Verdict } from '../../../oracle/verdict.js'
import { large, SHAPE } from '../../model/consistency/large.js'
import { simulate } from '../../model/consistency/simulation.js'
import { mentioning } from '../../support/messages.js'
import { call, create, get, HEADER, checkLines, invokeLine, kindOf, outcomeOf, set } from './lines.js'
import { linesOfRun } from './simulated.js'
import { eventsOf } from './writer.js'

const isResponse = (line: string): boolean => line.includes('"event":"return"')
const stripZxid = (line: string): string => (isResponse(line) ? line.replace(/"zxid":"[^"]*",/, '') : line)

const ZXID = /(?<=zxid":")(\d+):(\d+)/g
const withHeader = (line: string, zxid: string): string => line.replace(/"zxid":"[^"]*"/, `"zxid":"${zxid}"`)

/** Each dialect rewrites one line of a history, as another correct server might have produced it. */
const DIALECTS: Readonly<Record<string, (line: string, random: Random) => string>> = {
  'arbitrary header zxids': (line, random) => withHeader(line, `${random.below(3)}:${random.below(50)}`),
  'a few late header zxids': (line, random) => (random.below(20) === 0 ? withHeader(line, '99:1') : line),
  'no zxid on errors': (line) => (line.includes('"error"') ? withHeader(line, '0xffffffffffffffff') : line),
  'a counter with gaps and no epochs': (line) =>
    line.replace(ZXID, (_, epoch: string, counter: string) => `0:${Number(epoch) * 100_000 + Number(counter) * 3}`),
  'reversed children': (line) =>
    line.replace(/(?<="children":)\[[^\]]*\]/, (list) => `[${list.slice(1, -1).split(',').reverse().join()}]`),
}

const sizes = { sessions: 3, replicas: 3, steps: 100, paths: ['/a', '/a/x'], losses: 2, expiries: 1, pipeline: 3 }
const abstractRun = (seed: number): readonly string[] =>
  eventsOf(simulate(makeRandom(seed), { ...sizes, closes: true, watches: 60 })).map(showEvent)

describe.each([
  ['an abstract ensemble', abstractRun, 20],
  ['simulated servers', (seed: number) => linesOfRun({}, seed), 3],
])('in any dialect, a history of %s', (_, linesOf, numRuns) => {
  const inDialects = (lines: readonly string[], seed: number): readonly (readonly string[])[] => {
    const random = makeRandom(seed)
    return Object.values(DIALECTS).map((rewrite) => lines.map((line) => rewrite(line, random)))
  }

  it('is consistent, and a value that was never written is found and cited', { tags: 'gate' }, async () => {
    let injected = 0
    await fc.assert(
      fc.property(fc.nat(), (seed) => {
        const lines = linesOf(seed)
        for (const variant of inDialects(lines, seed)) expect(checkLines(variant)).toMatchObject({ kind: 'Consistent' })
        const at = lines.findLastIndex((line) => line.includes('"result":{"data":"'))
        if (at < 0) return
        injected += 1
        const wrong = lines.map((line, index) => (index === at ? line.replace('"data":"', '"data":"never ') : line))
        for (const variant of inDialects(wrong, seed))
          expect(citedBy(checkLines(variant))).toEqual(['wrong-data', expect.arrayContaining([at + 1])])
      }),
      { seed: 1, numRuns },
    )
    expect(injected).toBeGreaterThan(0)
  })
})

/** Returns the property of a violation and the lines of its evidence. */
const citedBy = (verdict: Verdict | string): readonly unknown[] =>
  typeof verdict === 'object' && verdict.kind === 'Violation'
    ? [verdict.property, verdict.evidence.map(({ place }) => place.position)]
    : [verdict]

describe('a correct history', () => {
  const percent = fc.constantFrom(0, 50, 100)
  const degradation = fc.record({
    seed: fc.nat(),
    headers: percent,
    stats: percent,
    errors: fc.constantFrom(0, 10),
    error: fc.constantFrom('CONNECTIONLOSS', 'OPERATIONTIMEOUT', 'SESSIONEXPIRED', 'SYSTEMERROR'),
  })

  it.each([
    ['an abstract ensemble', abstractRun, 150],
    ['simulated servers', (seed: number) => linesOfRun({}, seed), 12],
  ])('of %s yields no violation when zxids or responses are missing', { tags: 'gate' }, async (_, linesOf, numRuns) => {
    const kinds: string[] = []
    await fc.assert(
      fc.property(degradation, ({ seed, headers, stats, errors, error }) => {
        const random = makeRandom(seed)
        const degrade = (line: string): string => {
          if (random.below(100) < errors)
            return stripZxid(line).replace(/"result":.*/, `"result":{"error":"${error}"}}`)
          const rest = line.replace(/"[cmp]zxid":"[^"]*",/g, (field) => (random.below(100) < stats ? '' : field))
          return random.below(100) < headers ? stripZxid(rest) : rest
        }
        kinds.push(kindOf(checkLines(linesOf(seed).map(degrade), 2000)))
        expect(['Consistent', 'Inconclusive']).toContain(kinds.at(-1))
      }),
      { seed: 1, numRuns },
    )
    expect(kinds.filter((kind) => kind === 'Consistent').length).toBeGreaterThan(numRuns / 4)
  })
})

const created = call('w', 1, create, { path: '/a' }, '1:1')
const updated = call('w', 3, set, {}, '1:3')
const synced = call('r', 1, { op: 'sync' }, {}, '1:3')
const watching = call('r', 1, { ...get, watch: true }, { data: 'old' }, '1:1')
const stale = (session: string, xid: number) => call(session, xid, get, { data: 'old' }, '1:1')
const fresh = (session: string, xid: number, stat?: object) => call(session, xid, get, { data: 'new', stat }, '1:3')
const event = (type: string, path = '/a'): string => JSON.stringify({ event: 'watch', session: 'r', type, path })
const changed = event('NodeDataChanged')
const reconnected = '{"event":"connected","session":"r"}'
const restored = '{"event":"restored","session":"r","zxid":"1:3"}'

type Lines = readonly (string | readonly string[])[]

/** Returns the verdicts obtained by removing each possible subset of the response zxids. */
const outcomesOf = (lines: Lines): ReadonlySet<string> => {
  const variants = lines
    .flat()
    .reduce<readonly (readonly string[])[]>(
      (heads, line) => heads.flatMap((head) => [...new Set([line, stripZxid(line)])].map((each) => [...head, each])),
      [[HEADER]],
    )
  return new Set(variants.map((variant) => kindOf(checkLines(variant))))
}

describe('the history checker, given any subset of the zxids', () => {
  const both = [created, updated]
  const watched = [created, watching, updated]
  const twoWatches = [
    created,
    watching,
    call('r', 2, { op: 'exists', path: '/b', watch: true }, { error: 'NONODE' }, '1:1'),
    call('w', 2, { op: 'create', path: '/b' }, {}, '1:2'),
    updated,
  ]
  const lock = [call('w', 1, { ...create, mode: 'EPHEMERAL' }, {}, '1:1'), watching]
  const released = call('r', 2, get, { error: 'NONODE' }, '1:2')
  const deleted = call('w', 2, { op: 'delete', path: '/a' }, {}, '1:2')
  const gone = event('NodeDeleted')
  const numbered = [
    created,
    call('r', 1, { op: 'exists', path: '/a/0000000000', watch: true }, { error: 'NONODE' }, '1:1'),
    call('w', 2, { op: 'create', path: '/a/', mode: 'PERSISTENT_SEQUENTIAL' }, {}, '1:2'),
  ]

  it.each<readonly [name: string, start: Lines, wrong: Lines, right: Lines]>([
    ['a stale read after a sync', [...both, synced], [stale('r', 2)], [fresh('r', 2)]],
    ["a read that misses its session's write", both, [stale('w', 4)], [stale('r', 1)]],
    ['a non-monotonic read', both, [fresh('r', 1), stale('r', 2)], [stale('r', 1), fresh('r', 2)]],
    ['a wrong version', both, [fresh('r', 1, { version: 2 })], [fresh('r', 1, { version: 1 })]],
    [
      'an mzxid before the czxid',
      both,
      [fresh('r', 1, { czxid: '1:3', mzxid: '1:1' })],
      [fresh('r', 1, { czxid: '1:1', mzxid: '1:3' })],
    ],
    [
      'two zxids for one write',
      [...both, fresh('r', 1, { mzxid: '1:3' })],
      [fresh('s', 1, { mzxid: '1:2' })],
      [fresh('s', 1, { mzxid: '1:3' })],
    ],
    ['a late event', watched, [fresh('r', 2), changed], [changed, fresh('r', 2)]],
    ['a missing event', watched, [fresh('r', 2)], [stale('r', 2)]],
    ['a duplicate event', watched, [changed, changed], [changed]],
    ['an event of the wrong type', watched, [event('NodeDeleted')], [changed]],
    ['an event without a change', [created, watching], [changed], []],
    ['an event before its change', [created, watching], [changed, updated], [updated, changed]],
    ['a stale read after an event', watched, [changed, stale('r', 2)], [stale('r', 2), changed]],
    ['reordered events', twoWatches, [changed, event('NodeCreated', '/b')], [event('NodeCreated', '/b'), changed]],
    [
      'an event lost in a reconnect',
      [...watched, reconnected],
      [restored, fresh('r', 2)],
      [changed, restored, fresh('r', 2)],
    ],
    [
      'a lost watch on a missing node',
      [call('r', 1, { op: 'exists', path: '/a', watch: true }, { error: 'NONODE' }), ...both, reconnected],
      [restored, fresh('r', 2, { version: 1 })],
      [event('NodeCreated'), restored, fresh('r', 2, { version: 1 })],
    ],
    [
      'a third NodeDeleted for two watches',
      [created, watching, call('r', 2, { op: 'getChildren', path: '/a', watch: true }, {}), deleted, gone, gone],
      [gone],
      [],
    ],
    ['a missing event for an expired lock', lock, [released], [event('NodeDeleted'), released]],
    [
      'a wrong event for a sequential node',
      numbered,
      [event('NodeDeleted', '/a/0000000000')],
      [event('NodeCreated', '/a/0000000000')],
    ],
  ])('rejects %s and accepts the correct variant', { tags: 'gate' }, (_, start, wrong, right) => {
    expect(outcomesOf([...start, ...wrong])).toEqual(new Set(['Violation']))
    expect(outcomesOf([...start, ...right])).toEqual(new Set(['Consistent']))
  })
})

describe('a counterexample', () => {
  const noise = (xid: number) => call('n', xid, { op: 'create', path: `/n${xid}` }, {}, `1:${xid}`)
  const lost = call('w', 4, set, { stat: { version: 1 } }, '1:5')
  const vanished = call('w', 4, get, { error: 'NONODE' }, '1:4')
  const rejected = call('x', 1, { ...set, version: 7 }, { error: 'BADVERSION' }, '1:4')

  it.each<readonly [property: string, all: Lines, cited: Lines]>([
    ['wrong-version', [updated, noise(4), lost], [created, updated, lost]],
    ['missed-write', [updated, stale('w', 4), noise(4)], [updated, stale('w', 4)]],
    ['wrong-data', [rejected, noise(5), fresh('w', 4)], [created, rejected, fresh('w', 4)]],
    ['unexpected-NONODE', [noise(4), vanished], [created, vanished]],
    ['stale-read-after-sync', [updated, synced, stale('r', 2)], [updated, synced.slice(0, 1), stale('r', 2)]],
    ['repeated-watch-event', [watching, updated, changed, noise(4), changed], [watching, updated, changed, changed]],
    ['missed-watch-event', [watching, updated, fresh('r', 2), noise(4)], [watching, updated, fresh('r', 2)]],
  ])('of %s cites only the operations that matter', (property, rest, cited) => {
    const lines = [HEADER, created, noise(2), ...rest].flat()
    const positions = lines.flatMap((line, index) => (cited.flat().includes(line) ? [index + 1] : []))
    expect(citedBy(checkLines(lines))).toEqual([property, positions])
  })

  it('names the field that differs, with both values', () => {
    expect(checkLines([...created, ...fresh('w', 2, { cversion: 7 })])).toMatchObject({
      what: expect.stringMatching(mentioning('"old"', '"new"', 'cversion', 0, 7)),
    })
  })
})

it('decides a history with many closes that get no reply', () => {
  const closes = Array.from({ length: 30 }, (_, index) => [invokeLine(`c${index}`, 1, { op: 'closeSession' })])
  const start = [call('w', 1, create, {}), ...closes]
  expect(outcomeOf(...start, call('w', 2, get, { data: 'old' }))).toBe('Consistent')
  expect(outcomeOf(...start, call('w', 2, create, {}))).toBe('WRITE-LINEARIZABLE')
})

it('accepts a close that consumes no zxid', () => {
  const close = call('c', 1, { op: 'closeSession' }, {}, '0:1')
  const before = call('w', 1, create, { stat: { czxid: '0:1' } }, '0:1')
  expect(outcomeOf(before, close, call('w', 2, set, { stat: { mzxid: '0:2' } }, '0:2'))).toBe('Consistent')
})

it.each([
  ['a read', get, { czxid: '7:1', mzxid: '7:1' }],
  ['a write', set, { czxid: '7:1', mzxid: '8:1', version: 1 }],
])('the stats show a lost write in %s even if the search is undecided', (_, operation, stat) => {
  const path = '/p0/c0'
  const lines = [
    ...eventsOf(large({ ...SHAPE, operations: 400, parents: 1, children: 1, losses: 100 })).map(showEvent),
    ...call('w', 1, { ...set, path }, { stat: { czxid: '7:1', mzxid: '7:2', version: 1 } }),
    ...call('w', 2, { ...operation, path }, { stat }),
  ]
  expect(checkLines(lines, 1)).toMatchObject({ clauses: ['COMMITTED-DURABLE'] })
})

describe('if the search is undecided, a history without stats', () => {
  const long = eventsOf(large({ ...SHAPE, operations: 400, parents: 1, children: 1, losses: 100 })).map(showEvent)
  const start = [...long, ...call('w', 1, create, {}), ...call('w', 2, set, {})]
  const deleted = call('w', 3, { op: 'delete', path: '/a' }, {})
  // Under /p0, the search cannot check the node apart from the long history.
  const linesOf = (end: Lines): readonly string[] =>
    [...start, ...end.flat()].map((line) => stripZxid(line).replace('"/a"', '"/p0/a"'))

  it.each<readonly [name: string, wrong: Lines, right: Lines]>([
    ['a lost setData', [stale('w', 3)], [stale('r', 1)]],
    ['a non-monotonic read', [fresh('r', 1), stale('r', 2)], [stale('r', 1), fresh('r', 2)]],
    ['a lost create', [call('r', 1, set, { error: 'NONODE' })], [call('r', 1, get, { error: 'NONODE' })]],
    ['a lost delete', [deleted, call('r', 1, set, {})], [deleted, fresh('r', 1)]],
  ])('still shows %s', (_, wrong, right) => {
    const lines = linesOf(wrong)
    expect(citedBy(checkLines(lines, 1))).toEqual(['missed-write', expect.arrayContaining([lines.length])])
    expect(kindOf(checkLines(linesOf(right), 1))).toBe('Inconclusive')
  })
})

describe('in a history without zxids, a stale read after a sync', () => {
  const outcomeAfter = (...lines: Lines): string => outcomeOf([...lines, synced, stale('r', 2)].flat().map(stripZxid))
  const withStats = (mzxid: string): Lines => [
    call('w', 1, create, { stat: { czxid: '1:1' } }),
    call('w', 2, set, { stat: { mzxid } }),
  ]

  it('violates READ-2 if the recorded connections or znode stats rule out a leader change', () => {
    expect(outcomeAfter(HEADER, created, updated)).toBe('READ-2')
    expect(outcomeAfter(...withStats('1:2'))).toBe('READ-2')
  })

  it('is inconclusive if a deposed leader may have served it', () => {
    expect(outcomeAfter(created, updated)).toBe('Inconclusive')
    expect(outcomeAfter(HEADER, created, '{"event":"connected","session":"w"}', updated)).toBe('Inconclusive')
    expect(outcomeAfter(...withStats('2:1'))).toBe('Inconclusive')
    // A counter without epochs does not reveal a leader change.
    expect(
      outcomeAfter(
        withStats('1:2')
          .flat()
          .map((line) => line.replace('"1:', '"0:')),
      ),
    ).toBe('Inconclusive')
  })
})

it.each<readonly [string, Lines]>([
  ['undeclared watch events', [created, changed]],
  ['a field that the model does not return', [created, call('w', 2, set, { children: [] })]],
  ['data with an error', [call('r', 1, get, { error: 'NONODE', data: 'old' })]],
  ['only errors', [call('w', 1, create, { error: 'CONNECTIONLOSS' })]],
  [
    'unsorted lines',
    [fresh('r', 1), created, updated].map((lines, index) =>
      lines.map((line) => line.replace('{', `{"at":${(index + 2) % 3},`)),
    ),
  ],
  [
    'an event for a watch whose restoration is not recorded',
    [HEADER, created, watching, reconnected, stale('r', 2), updated, changed],
  ],
])('the verdict is inconclusive for %s', (_, lines) => {
  expect(outcomeOf(...lines)).toBe('Inconclusive')
})

it.each([
  ['with', (line: string) => line],
  ['without', stripZxid],
])('reports where the search stopped and what to do about it, for a history %s zxids', (_, alter) => {
  const history = large({ ...SHAPE, operations: 400, parents: 1, children: 1, losses: 100 })
  const lines = eventsOf(history).map(showEvent).map(alter)
  const responses = lines.filter(isResponse).length
  const verdict = checkLines(lines, 1)
  if (typeof verdict === 'string' || verdict.kind !== 'Inconclusive') return expect.unreachable(kindOf(verdict))
  const undecided = verdict.coverage.counts.get('undecided responses') ?? 0
  expect(undecided).toBeGreaterThan(0)
  expect(undecided).toBeLessThan(responses)
  expect(verdict.reasons.join(' ')).toMatch(
    mentioning(responses - undecided, responses, /run\.ndjson:\d+/, '--max-moves'),
  )
})

it.each([
  { listed: ['y', 'z'], lost: 'x' },
  { listed: ['z'], lost: 'x, y' },
])('names $lost as lost if a read lists only the later children', ({ listed, lost }) => {
  const creates = ['x', 'y', 'z'].map((name, index) => call('b', index + 1, { ...create, path: `/a/${name}` }, {}))
  const read = call('a', 2, { op: 'getChildren', path: '/a' }, { children: listed })
  const verdict = checkLines([...call('a', 1, create, {}), ...creates.flat(), ...read])
  expect(verdict).toMatchObject({ what: expect.stringContaining(`lacks ${lost};`) })
  expect(JSON.stringify(verdict)).toContain('create /a/x')
})
