/** Tests the comparison and the grouping by cause, with the transcripts of a correct server that are then altered. */
import { describe, expect, it } from 'vitest'
import { cutShortIn, differencesIn } from '../../../oracle/api/causes.js'
import { interpretProbes, missingFor, PROBE_SCENARIOS } from '../../../oracle/api/features.js'
import type { KnownDifferences } from '../../../oracle/api/known-differences.js'
import { isKnown, parseKnownDifferences, renderKnownDifferences } from '../../../oracle/api/known-differences.js'
import { predict } from '../../../oracle/api/prediction.js'
import type { Fields, Scenario, ScenarioStep, Value } from '../../../oracle/api/scenario.js'
import { decodeScenarios, mapStats, pairsOf, ROOT } from '../../../oracle/api/scenario.js'
import type { Entry, Transcript } from '../../../oracle/api/transcript.js'
import { decodeFrame } from '../../../oracle/api/transcript.js'
import recording from '../../../spec/vectors/api/api.json' with { type: 'json' }
import { OPEN } from '../../../src/service/acl.js'
import type { Request } from '../../../src/service/request.js'
import { Writer } from '../../../src/wire/jute.js'
import { value } from '../../support/decoded.js'

const scenarios = decodeScenarios(recording)

/** Gives zxids gaps and lets the clock go back, as on a busy server with an unreliable clock. */
const valueOf = (symbol: Value): Value => {
  if (typeof symbol !== 'string' || !/^[tz]\d+$/.test(symbol)) return symbol
  const number = Number(symbol.slice(1))
  return symbol.startsWith('z') ? String(100 * number) : 2e12 - number
}

const LATEST_ZXID = 2n ** 32n

const correctTranscript = (scenario: Scenario): Transcript => {
  const pairs = pairsOf(scenario.steps)
  const withValues = (stat: Fields): Fields =>
    Object.fromEntries(Object.entries(stat).map(([name, symbol]) => [name, valueOf(symbol)]))
  const entries = scenario.steps.flatMap((each, index): readonly Entry[] => {
    const [{ on }, step] = [each, pairs.get(index) ?? index]
    if (each.kind === 'connect' || each.kind === 'send') return [{ on, kind: 'Sent', step }]
    if (each.kind === 'session') return [{ on, kind: 'Session', step, session: each.session, isShort: false }]
    if (each.kind === 'reply')
      return [{ on, kind: 'Reply', step, zxid: LATEST_ZXID, fields: mapStats(each.reply, withValues) }]
    return each.kind === 'event' ? [{ on, kind: 'Event', type: each.type, path: each.path }] : []
  })
  return { scenario, entries }
}

const correct = scenarios.map(correctTranscript)

type Fault = (entries: readonly Entry[], steps: readonly ScenarioStep[]) => readonly Entry[]

const altered =
  (fault: Fault) =>
  ({ scenario, entries }: Transcript): Transcript => ({ scenario, entries: fault(entries, scenario.steps) })

const differencesWith = (fault: Fault, transcripts = correct) => differencesIn(transcripts.map(altered(fault)))

const idsWith = (fault: Fault): readonly string[] => differencesWith(fault).map(({ id }) => id)

/** Returns what `--expect` reads after `--write-expect` has run against a server with this fault. */
const knownAfter = (fault: Fault): KnownDifferences =>
  value(parseKnownDifferences('known', renderKnownDifferences(differencesWith(fault))))

const inReplies =
  (change: (fields: Fields, op: string) => Fields): Fault =>
  (entries, steps) =>
    entries.map((entry) => {
      const sent = entry.kind === 'Reply' ? steps[entry.step] : undefined
      if (entry.kind !== 'Reply' || sent?.kind !== 'send') return entry
      return { ...entry, fields: change(entry.fields, sent.request.op) }
    })

const inStats = (change: (stat: Fields) => Fields): Fault =>
  inReplies((fields) => mapStats(fields, (stat) => ({ ...stat, ...change(stat) })))

const inEvents =
  (change: (event: Extract<Entry, { readonly kind: 'Event' }>) => readonly Entry[]): Fault =>
  (entries) =>
    entries.flatMap((entry) => (entry.kind === 'Event' ? change(entry) : [entry]))

const ignoring =
  (op: string, reason: 'closed' | 'timeout'): Fault =>
  (entries, steps) =>
    entries.map((entry) => {
      const sent = entry.kind === 'Reply' ? steps[entry.step] : undefined
      if (entry.kind !== 'Reply' || sent?.kind !== 'send' || sent.request.op !== op) return entry
      return { on: entry.on, kind: 'NoResponse', step: entry.step, reason }
    })

/** Swaps the first two adjacent entries that have these kinds. */
const swap =
  (first: Entry['kind'], second: Entry['kind']): Fault =>
  (entries) => {
    const at = entries.findIndex(({ kind }, index) => kind === first && entries[index + 1]?.kind === second)
    return at < 0 ? entries : entries.toSpliced(at, 2, ...entries.slice(at, at + 2).toReversed())
  }

describe('the comparison of scenarios', () => {
  it('accepts a correct server', () => {
    expect(idsWith((entries) => entries)).toEqual([])
  })

  it('accepts another order of the events of one change, but not of two', () => {
    expect(differencesWith(swap('Event', 'Event'))).toMatchObject([
      { id: 'watches.order', scenarios: ['watch: writes at another server trigger the watches in order'] },
    ])
  })

  it.each<[string, Fault]>([
    ['stat.version/high', inStats(({ version }) => ({ version: Number(version) + 1 }))],
    ['stat.mzxid/low', inStats(({ czxid = null }) => ({ mzxid: czxid }))],
    ['stat.pzxid/low', inStats(({ czxid = null }) => ({ pzxid: czxid }))],
    ['stat.mtime/low', inStats(() => ({ mtime: 0 }))],
    ['stat.ephemeralOwner', inStats(() => ({ ephemeralOwner: 0 }))],
    ['data.null-or-empty/empty', inReplies((fields) => (fields['data'] === null ? { ...fields, data: '' } : fields))],
    ['err.NOTEMPTY/OK', inReplies((fields) => (fields['err'] === 'NOTEMPTY' ? { err: 'OK' } : fields))],
    ['sync.fails/NONODE', inReplies((fields, op) => (op === 'sync' ? { err: 'NONODE' } : fields))],
    ['reply.order', swap('Reply', 'Reply')],
    ['event.wrong-type', inEvents((event) => [{ ...event, type: event.type.replace('Created', 'Deleted') }])],
  ])('reports only %s for one fault', (id, fault) => {
    expect(idsWith(fault)).toEqual([id])
  })

  it.each<[readonly string[], Fault]>([
    [['event.missing'], inEvents(() => [])],
    [['event.fires-twice'], inEvents((event) => [event, event])],
    [['watches.late', 'event.after-setWatches'], swap('Event', 'Reply')],
  ])('reports only %j for all kinds of watches', (topics, fault) => {
    const violations = differencesWith(fault).filter(({ kind }) => kind === 'Violation')
    expect([...new Set(violations.map(({ id }) => id.split('/')[0]))]).toEqual(topics)
  })

  it('reports two faults separately, and continues after a field difference', () => {
    const fault = inStats(({ aversion, numChildren }) => ({
      aversion: Number(aversion) + 1,
      numChildren: Math.min(0, Number(numChildren)),
    }))
    expect(idsWith(fault)).toEqual(['stat.aversion/high', 'stat.numChildren/low'])
  })

  it('reports an ephemeral node that outlives its session, and the missing events of its deletion', () => {
    const keepsEphemerals: Fault = (entries, steps) => {
      const close = steps.findIndex((step) => step.kind === 'send' && step.request.op === 'closeSession')
      const at = entries.findIndex((entry) => entry.kind === 'Sent' && entry.step === close)
      if (at < 0) return entries
      const stillExists = inReplies((fields) => (fields['err'] === 'NONODE' ? { err: 'OK' } : fields))
      const isDeletion = (entry: Entry): boolean => entry.kind === 'Event' && /Deleted|Children/.test(entry.type)
      return [...entries.slice(0, at), ...stillExists(entries.slice(at), steps).filter((entry) => !isDeletion(entry))]
    }
    const others = differencesWith(keepsEphemerals).filter(({ id }) => id !== 'ephemeral.not-deleted')
    expect(idsWith(keepsEphemerals)).toContain('ephemeral.not-deleted')
    for (const occurrence of others.flatMap(({ occurrences = [] }) => occurrences))
      expect(occurrence).toMatch(/\[.*closeSession/)
  })

  it('does not take a field that differs in new circumstances for a known difference', () => {
    const afterWrite = inStats(({ version, cversion }) => ({ cversion: Number(cversion) + Number(version) }))
    const always = inStats(({ cversion }) => ({ cversion: Number(cversion) + 1 }))
    const known = knownAfter(afterWrite)
    expect(differencesWith(always).map((difference) => isKnown(known, difference))).toEqual([false])
  })

  it('does not take the same wrong error of another operation in the same scenario for a known difference', () => {
    const ignoringAcls = (...ops: readonly string[]): Fault =>
      inReplies((fields, op) => (fields['err'] === 'NOAUTH' && ops.includes(op) ? { err: 'NONODE' } : fields))
    const known = knownAfter(ignoringAcls('getData'))
    const writeOnly = correct.filter(({ scenario }) => scenario.name.includes('write-only'))
    const [difference] = differencesWith(ignoringAcls('getData', 'getChildren'), writeOnly)
    expect(difference && [known.has(difference.id), isKnown(known, difference)]).toEqual([true, false])
  })

  it.each<[string, Fault]>([
    ['wrong stats', inStats(() => ({ version: 1, cversion: 1, ctime: 0, mtime: 0 }))],
    ['no errors', inReplies((fields) => ({ ...fields, err: 'OK' }))],
    ['no events', inEvents(() => [])],
  ])('knows the differences of each scenario alone from a full run against a server with %s', (_, fault) => {
    const known = knownAfter(fault)
    const alone = correct.flatMap((transcript) => differencesWith(fault, [transcript]))
    expect(new Set(alone.map(({ id }) => id))).toEqual(new Set(known.keys()))
    expect(alone.filter((difference) => !isKnown(known, difference))).toEqual([])
  })

  it.each([
    ['unimplemented', 'closed', 'Dialect'],
    ['closeSession', 'closed', 'Dialect'],
    ['sync', 'closed', 'Violation'],
    ['unimplemented', 'timeout', 'Violation'],
    ['closeSession', 'timeout', 'Violation'],
    ['sync', 'timeout', 'Violation'],
  ] as const)('takes no response to %s (%s) for a %s', (op, reason, kind) => {
    expect(differencesWith(ignoring(op, reason))).toMatchObject([{ kind }])
  })

  it.each([
    ['closed', []],
    ['timeout', ['create2.no-response/timeout']],
  ] as const)('takes a probe without a response (%s) for an unsupported operation, with %j', (reason, ids) => {
    const probes = PROBE_SCENARIOS.map(correctTranscript).map(altered(ignoring('create2', reason)))
    expect(interpretProbes(probes)).toMatchObject({ unsupported: ['create2'], differences: ids.map((id) => ({ id })) })
  })

  it.each([
    [1n, 'Violation'],
    [0n, 'Dialect'],
  ])('takes a missed event after a reply to setWatches with zxid %s for a %s', (zxid, kind) => {
    const late: Fault = (entries, steps) =>
      swap('Event', 'Reply')(entries, steps).map((entry) => (entry.kind === 'Reply' ? { ...entry, zxid } : entry))
    expect(differencesWith(late).filter(({ id }) => id.startsWith('event.after-setWatches'))).toMatchObject([{ kind }])
  })

  it('lists the steps after a difference as not checked only if the difference changes the state', () => {
    const deletesParents = inReplies((fields) => (fields['err'] === 'NOTEMPTY' ? { err: 'OK' } : fields))
    expect(cutShortIn(correct.map(altered(deletesParents)))).toHaveLength(1)
    expect(cutShortIn(correct.map(altered(inStats(() => ({ cversion: 9 })))))).toEqual([])
  })

  it('reports a short handshake and missing zxids as one dialect each', () => {
    const dialects: Fault = (entries) =>
      entries.map((entry) => {
        if (entry.kind === 'Session') return { ...entry, isShort: true }
        return entry.kind === 'Reply' && entry.fields['err'] !== 'OK' ? { ...entry, zxid: 0n } : entry
      })
    expect(differencesWith(dialects).map(({ id, kind }) => [id, kind])).toEqual([
      ['reply.no-zxid', 'Dialect'],
      ['handshake.short', 'Dialect'],
    ])
  })
})

describe('the comparison of a pipeline', () => {
  const path = `${ROOT}/a`
  const create = { op: 'create', path, data: null, acl: OPEN, flags: 0 } as const
  const remove = { op: 'delete', path, version: -1 } as const
  const watch: Request = { op: 'addWatch', path, mode: 0 }
  const lock: Request = { op: 'setACL', path, acl: OPEN.map((each) => ({ ...each, permissions: 1 })), version: -1 }
  const write = (version: number): Request => ({ op: 'setData', path, data: null, version })
  const failing = (err: string): Fault => inReplies((fields) => (fields['err'] === 'OK' ? fields : { err }))
  const moveEvent: Fault = (entries) => entries.toSpliced(-3, 2, ...entries.slice(-3, -1).toReversed())
  const ephemeral = { ...create, flags: 1 }
  const close: Request = { op: 'closeSession' }
  const addDeletion: Fault = (entries) => entries.toSpliced(-1, 0, { on: 1, kind: 'Event', type: 'NodeDeleted', path })

  // biome-ignore format: one row per line
  it.each<[string, readonly Request[], Fault, readonly string[]]>([
    ['an event before an unrelated reply', [watch, write(7), create], moveEvent, []],
    ['an event before the reply that sets its watch', [watch, create], moveEvent, ['watches.early Violation']],
    ['swapped events of one path in a multi', [watch, { op: 'multi', operations: [create, remove] }], moveEvent, ['watches.order Violation']],
    ['the event of a closing session for its ephemeral node', [ephemeral, watch, close], inEvents((event) => [event]), []],
    ['the absence of that event', [ephemeral, watch, close], inEvents(() => []), []],
    ['a duplicate of that event', [ephemeral, watch, close], addDeletion, ['event.fires-twice/addWatch Violation']],
    ['that event without a watch', [ephemeral, close], addDeletion, ['event.extra/watches Violation']],
    ['that event for a persistent node', [create, watch, close], addDeletion, ['event.extra/addWatch Violation']],
    ['another error that applies', [create, lock, write(7)], failing('BADVERSION'), ['err.precedence/BADVERSION Dialect']],
    ['an error that does not apply', [create, write(7)], failing('NONODE'), ['err.BADVERSION/NONODE Violation']],
    ['a write that the old ACL allows', [create, lock, write(-1)], failing('OK'), ['write-after-setACL/pipelined Violation']],
    ['a write that neither ACL allows', [{ ...create, acl: lock.acl }, lock, write(-1)], inReplies((fields, op) => (op === 'setData' ? { err: 'OK' } : fields)), ['err.NOAUTH/OK Violation']],
    ['an error that neither ACL explains', [create, lock, write(-1)], failing('NONODE'), ['err.NOAUTH/NONODE Violation']],
  ])('classifies %s', (_, requests, fault, ids) => {
    const transcript = correctTranscript(predict(requests.map((request) => ({ client: 1, request, isPipelined: true }))))
    expect(differencesWith(fault, [transcript]).map(({ id, kind }) => `${id} ${kind}`)).toEqual(ids)
  })
})

describe('the decoding of replies', () => {
  const decode = (
    op: 'getChildren' | 'addWatch',
    err: number,
    writeBody: (writer: Writer) => void = () => undefined,
  ) => {
    const writer = new Writer()
    writer.int(1)
    writer.long(7n)
    writer.int(err)
    writeBody(writer)
    const frame = decodeFrame(writer.written())
    return frame.kind === 'Reply' ? frame.decode(op) : undefined
  }

  it('sorts children, tells a null list from an empty one, and accepts trailing bytes', () => {
    expect(decode('getChildren', 0, (writer) => writer.strings(['b', 'a']))?.fields['children']).toEqual(['a', 'b'])
    expect(decode('getChildren', 0, (writer) => writer.long(-1n))).toMatchObject({
      fields: { children: null },
      hasTrailingBytes: true,
    })
  })

  it('keeps an unknown error code, and detects a missing body', () => {
    expect(decode('getChildren', -999)?.fields).toEqual({ err: '-999' })
    expect(decode('addWatch', 0)?.flaw?.kind).toBe('Truncated')
  })
})

describe('a missing operation', () => {
  it.each(['create2', 'getChildren2'])('costs only the scenarios about %s', (op) => {
    const lost = scenarios.filter((scenario) => missingFor(scenario, [op]).length > 0)
    expect(lost.length).toBeGreaterThan(0)
    expect(lost.filter(({ name }) => !name.includes(op))).toEqual([])
  })
})
