/** The trace checker accepts correct traces in any interleaving of their files, and detects altered traces. */
import fc from 'fast-check'
import * as E from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { readLine } from '../../../oracle/trace/codec.js'
import type { Verdict } from '../../../oracle/verdict.js'
import type { Bug, Variation } from '../../../proofs/museum/bug.js'
import type { CatalogueId } from '../../../proofs/museum/catalogue.js'
import { catalogue } from '../../../proofs/museum/catalogue.js'
import { mentioning } from '../../support/messages.js'
import type { Files } from './files.js'
import { check } from './files.js'
import { simulateFiles } from './simulated.js'

describe('traces of simulated ensembles', () => {
  it.each<readonly [string, Variation]>([
    ['three voters', {}],
    ['with an observer', { options: { observers: 1 } }],
    ['crashes during synchronization', { schedule: 'crashesDuringSync' }],
    ['reconfiguration', { options: { joiners: 2, reconfiguration: true } }],
  ])('are consistent: %s', async (_, variation) => {
    for (let seed = 1; seed <= 15; seed += 1)
      expect({ seed, verdict: await check(simulateFiles(variation, seed)) }).toMatchObject({
        seed,
        verdict: { kind: 'Consistent' },
      })
  })

  it.each<CatalogueId>(['ZK-1282', 'ZK-2845', 'commit-without-quorum'])('reveal the injected bug %s', async (id) => {
    const { variation, breaks }: Bug = catalogue[id]
    const verdicts = await Promise.all(Array.from({ length: 20 }, (_, seed) => check(simulateFiles(variation, seed))))
    const clauses = verdicts.flatMap((verdict) => (verdict.kind === 'Violation' ? verdict.clauses : []))
    expect(clauses).toContain(breaks[0])
  })
})

describe('traces of applied transactions only (L1)', () => {
  const applied = (files: Files): Files =>
    new Map(
      [...files].map(([server, lines]) => {
        let seq = 0
        const kept = lines
          .map((line) => JSON.parse(line) as Record<string, unknown>)
          .filter(({ event }) => ['trace', 'start', 'stop', 'apply', 'install'].includes(String(event)))
        return [
          server,
          kept.map((line) => {
            if (line['event'] === 'start') seq = 0
            return JSON.stringify(line['event'] === 'trace' ? { ...line, level: 'L1' } : { ...line, seq: (seq += 1) })
          }),
        ]
      }),
    )

  it('are consistent if all servers apply the same transactions', async () => {
    for (let seed = 1; seed <= 15; seed += 1)
      expect({ seed, kind: (await check(applied(simulateFiles({}, seed)))).kind }).toEqual({ seed, kind: 'Consistent' })
  })

  it('are inconclusive if an event is missing or only one server is traced', async () => {
    const files = applied(simulateFiles({}, 3))
    const lines = files.get(2) ?? []
    const at = lines.findIndex((line) => line.includes('"apply"'))
    expect((await check(new Map([...files, [2, lines.toSpliced(at, 1)]]))).kind).toBe('Inconclusive')
    expect((await check(new Map([[2, lines]]))).kind).toBe('Inconclusive')
  })

  it('are inconclusive if the only traced server applies its transactions again after a restart', async () => {
    const lines = applied(simulateFiles({}, 3)).get(2) ?? []
    expect((await check(new Map([[2, [...lines, ...lines.slice(1)]]]))).kind).toBe('Inconclusive')
  })

  it('are rejected if a server skips a transaction or applies a different one', async () => {
    const files = applied(simulateFiles({}, 3))
    const lines = files.get(2) ?? []
    const at = lines.findIndex(
      (line, index) => line.includes('"apply"') && (lines[index + 1] ?? '').includes('"apply"'),
    )
    const renumbered = (changed: readonly string[]): readonly string[] => {
      let seq = 0
      return changed.map((line) => {
        if (line.includes('"start"')) seq = 0
        return line.includes('"trace"') ? line : line.replace(/"seq":\d+/, () => `"seq":${(seq += 1)}`)
      })
    }
    const left = lines.toSpliced(at, 1)
    const other = lines.with(at, (lines[at] ?? '').replace(/"content":"[^"]*"/, '"content":"other"'))
    const checkChanged = (changed: readonly string[]): Promise<Verdict> =>
      check(new Map([...files, [2, renumbered(changed)]]))
    expect(await checkChanged(left)).toMatchObject({ kind: 'Violation', property: 'LOCAL-PRIMARY-ORDER' })
    expect(await checkChanged(other)).toMatchObject({ kind: 'Violation', property: 'INTEGRITY' })
  })
})

describe('a set of traces', () => {
  const files = simulateFiles({}, 3)
  const reasonsOf = async (some: Files): Promise<string> => {
    const verdict = await check(some)
    return verdict.kind === 'Inconclusive' ? verdict.reasons.join() : verdict.kind
  }

  it("is inconclusive if any server's file is missing", async () => {
    for (const server of files.keys()) {
      const others = new Map([...files].filter(([id]) => id !== server))
      expect(await reasonsOf(others)).toMatch(mentioning(`server ${server}`))
    }
  })

  it.each(['"voters":[1,2,3]', '"level":"L3"'])('is inconclusive if the headers disagree on %s', async (field) => {
    const other = field.replace('[1,2,3]', '[1,2]').replace('L3', 'L2')
    const changed = (files.get(2) ?? []).map((line) => line.replace(field, other))
    expect(await check(new Map([...files, [2, changed]]))).toMatchObject({
      kind: 'Inconclusive',
      reasons: [expect.any(String)],
    })
  })
})

describe('an altered trace', () => {
  const files = simulateFiles({}, 3)
  const [server = 0, lines = []] = [...files][1] ?? []
  const checkAltered = (changed: readonly string[]): Promise<Verdict> => check(new Map([...files, [server, changed]]))
  const at = fc.integer({ min: 1, max: lines.length - 2 }).filter((index) => !(lines[index] ?? '').includes('"trace"'))

  it('is not accepted if an event is dropped, repeated or reordered', async () => {
    await fc.assert(
      fc.asyncProperty(at, fc.constantFrom('drop', 'repeat', 'swap'), async (index, how) => {
        const [one = '', next = ''] = lines.slice(index)
        fc.pre(!next.includes('"trace"'))
        const changed = {
          drop: lines.toSpliced(index, 1),
          repeat: lines.toSpliced(index, 0, one),
          swap: lines.toSpliced(index, 2, next, one),
        }[how]
        expect((await checkAltered(changed)).kind).not.toBe('Consistent')
      }),
      { seed: 1, numRuns: 150 },
    )
  })

  it('is not accepted if a transaction or zxid is changed', async () => {
    await fc.assert(
      fc.asyncProperty(at, fc.constantFrom('content', 'zxid'), async (index, field) => {
        const text = lines[index] ?? ''
        const changed = text.replace(new RegExp(`"${field}":"([^"]*)"`), (_, old: string) =>
          field === 'content'
            ? '"content":"other"'
            : `"zxid":"${old.replace(/\d+$/, (counter) => String(Number(counter) + 1))}"`,
        )
        // Election notifications are only hints, so a changed notification may still be valid.
        fc.pre(changed !== text && !text.includes('"notify"') && E.isRight(readLine(changed)))
        expect({ text, kind: (await checkAltered(lines.with(index, changed))).kind }).not.toEqual({
          text,
          kind: 'Consistent',
        })
      }),
      { seed: 1, numRuns: 150 },
    )
  })
})

describe('the trace checker with partial traces and skewed clocks', () => {
  const fraction = fc.noBias(fc.nat(99)).map((percent) => percent / 100)
  const isHeader = (line: string): boolean => line.includes('"trace"')
  /** Returns the index of the first header at or after `at`. */
  const restartFrom = (lines: readonly string[], at: number): number =>
    [...lines, '"trace"'].findIndex((line, index) => index >= Math.min(at, lines.length) && isHeader(line))
  /** Ways to damage a server's trace. Each one returns the files that remain, possibly none. */
  const defects: Readonly<Record<string, (lines: readonly string[], at: number) => readonly (readonly string[])[]>> = {
    absent: () => [],
    duplicated: (lines) => [lines, lines],
    endsEarly: (lines, at) => [lines.slice(0, at)],
    startsLate: (lines, at) => [lines.toSpliced(1, at)],
    startsAtRestart: (lines, at) => [lines.slice(restartFrom(lines, at))],
    losesLine: (lines, at) => [lines.toSpliced(at, 1)],
    losesLinesBeforeRestart: (lines, at) => [[...lines.slice(0, at), ...lines.slice(restartFrom(lines, at))]],
    rotated: (lines, at) => [lines.slice(restartFrom(lines, at)), lines.slice(0, restartFrom(lines, at))],
  }
  const clock = fc.record({
    offset: fc.constantFrom(0, 5, -5, 3_600_000, -3_600_000),
    rate: fc.integer({ min: -1, max: 3 }),
  })
  const timed = (lines: readonly string[], { offset, rate } = { offset: 0, rate: 1 }): readonly string[] =>
    lines.map((line, index) => (isHeader(line) ? line : line.replace('{', `{"time":${offset + rate * index},`)))
  const clocks = fc.tuple(clock, clock, clock)
  const runs = (['random', 'crashesDuringSync', 'uncommittedTails'] as const).flatMap((schedule) =>
    [5, 12].map((seed) => [...simulateFiles({ schedule }, seed).values()]),
  )
  const run = fc.nat(runs.length - 1)

  it('accepts complete traces of a correct run regardless of clock skew', async () => {
    await fc.assert(
      fc.asyncProperty(run, clocks, async (index, times) => {
        const files = (runs[index] ?? []).map((lines, server) => timed(lines, times[server]))
        expect(await check(new Map(files.entries()))).toMatchObject({ kind: 'Consistent' })
      }),
      { seed: 1, numRuns: 30 },
    )
  })

  it('does not find a violation in any part of a correct run', async () => {
    const defect = fc.option(fc.tuple(fc.constantFrom(...Object.keys(defects)), fraction), { freq: 2 })
    await fc.assert(
      fc.asyncProperty(run, clocks, fc.tuple(defect, defect, defect), async (index, times, chosen) => {
        const files = (runs[index] ?? []).flatMap((untimed, server) => {
          const lines = timed(untimed, times[server])
          const [name, at] = chosen[server] ?? ['', 0]
          return defects[name]?.(lines, Math.floor(at * lines.length)) ?? [lines]
        })
        expect(await check(new Map(files.entries()))).not.toMatchObject({ kind: 'Violation' })
      }),
      { seed: 1, numRuns: 200 },
    )
  })

  it('detects a commit without a quorum regardless of clock skew', async () => {
    const buggy = [...simulateFiles(catalogue['commit-without-quorum'].variation, 1).values()]
    await fc.assert(
      fc.asyncProperty(clocks, async (times) => {
        const files = buggy.map((lines, server) => timed(lines, times[server]))
        expect(await check(new Map(files.entries()))).toMatchObject({ kind: 'Violation', property: 'commit' })
      }),
      { seed: 1, numRuns: 15 },
    )
  })
})
