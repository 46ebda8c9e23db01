/** The trace checker accepts correct traces and detects injected bugs and altered traces. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Verdict } from '../../../oracle/verdict.js'
import type { Variation } from '../../../simulation/museum/bug.js'
import type { CatalogueId } from '../../../simulation/museum/catalogue.js'
import { catalogue } from '../../../simulation/museum/catalogue.js'
import { sized } from '../../support/campaign.js'
import { mentioning } from '../../support/messages.js'
import type { Files } from './files.js'
import { check, filesOf } from './files.js'
import { simulateFiles } from './simulated.js'

describe('traces of simulated ensembles', () => {
  it.each<readonly [string, Variation]>([
    ['three voters', {}],
    ['with an observer', { options: { observers: 1 } }],
    ['crashes during synchronization', { schedule: 'crashesDuringSync' }],
    ['reconfiguration', { options: { joiners: 2, reconfiguration: true } }],
  ])('are consistent: %s', async (_, variation) => {
    for (let seed = 1; seed <= sized(5, 15); seed += 1)
      expect({ seed, verdict: await check(simulateFiles(variation, seed)) }).toMatchObject({
        seed,
        verdict: { kind: 'Consistent' },
      })
  })

  it.each<readonly [CatalogueId, number, string]>([
    ['ZK-1154', 1, 'TOTAL-ORDER'],
    ['ZK-2845', 12, 'TOTAL-ORDER'],
  ])('reveal the injected bug %s with seed %i as %s', async (id, seed, property) => {
    expect(await check(simulateFiles(catalogue[id].variation, seed))).toMatchObject({ kind: 'Violation', property })
  })

  it('are inconclusive if an event is missing or only one server is traced', async () => {
    const files = simulateFiles({}, 3)
    const lines = files.get(2) ?? []
    const at = lines.findIndex((line) => line.includes('"apply"'))
    expect((await check(new Map([...files, [2, lines.toSpliced(at, 1)]]))).kind).toBe('Inconclusive')
    expect((await check(new Map([[2, lines]]))).kind).toBe('Inconclusive')
  })

  it('are inconclusive if the only traced server applies its transactions again after a restart', async () => {
    const lines = simulateFiles({}, 3).get(2) ?? []
    expect((await check(new Map([[2, [...lines, ...lines.slice(1)]]]))).kind).toBe('Inconclusive')
  })

  it('are rejected if a server skips a transaction or applies a different one', async () => {
    const files = simulateFiles({}, 3)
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

  it('is inconclusive if a server has two files', async () => {
    expect(await reasonsOf(new Map([...files, [4, files.get(2) ?? []]]))).toMatch(mentioning('server 2'))
  })

  it('is inconclusive if a file has no header', async () => {
    expect(await reasonsOf(new Map([...files, [2, files.get(2)?.slice(1) ?? []]]))).toMatch(mentioning('server.2'))
  })

  it('is inconclusive without events', async () => {
    expect((await check(new Map())).kind).toBe('Inconclusive')
  })

  it('is inconclusive if the headers list different voters', async () => {
    const changed = (files.get(2) ?? []).map((line) => line.replace('[1,2,3]', '[1,2]'))
    expect(await check(new Map([...files, [2, changed]]))).toMatchObject({
      kind: 'Inconclusive',
      reasons: [expect.any(String)],
    })
  })

  it('is consistent if the headers list the same voters in different orders', async () => {
    const changed = (files.get(2) ?? []).map((line) => line.replace('[1,2,3]', '[3,1,2]'))
    expect(changed).not.toEqual(files.get(2))
    expect(await reasonsOf(new Map([...files, [2, changed]]))).toBe('Consistent')
  })

  it.each<[string, (line: string) => string | readonly string[]]>([
    ['the headers list no voters', (line) => line.replace('[1,2,3]', '[]')],
    ['no file has a header', (line) => (line.includes('"trace"') ? [] : line)],
  ])('is inconclusive without any one server if %s', async (_, change) => {
    for (const server of files.keys()) {
      const others = [...files].filter(([id]) => id !== server)
      const { kind } = await check(new Map(others.map(([id, lines]) => [id, lines.flatMap(change)])))
      expect({ server, kind }).toEqual({ server, kind: 'Inconclusive' })
    }
  })

  it('shows that a transaction was never broadcast only if a header lists the voters', async () => {
    const applied = [
      { event: 'apply', zxid: '1:1' },
      { event: 'apply', zxid: '2:1' },
    ] as const
    const start = { event: 'start', lastZxid: '0:0' } as const
    const both = filesOf([
      [start, { event: 'broadcast', zxid: '1:1' }, ...applied],
      [start, ...applied],
    ])
    expect(await check(both)).toMatchObject({ kind: 'Violation', property: 'INTEGRITY' })
    // A third server may have broadcast 2:1.
    const withoutHeaders = new Map([...both].map(([id, lines]) => [id, lines.slice(1)]))
    expect((await check(withoutHeaders)).kind).toBe('Inconclusive')
  })
})

describe('an altered trace', () => {
  const files = simulateFiles({}, 3)
  const [server = 0, lines = []] = [...files][1] ?? []
  const checkAltered = (changed: readonly string[]): Promise<Verdict> => check(new Map([...files, [server, changed]]))
  const at = fc.integer({ min: 1, max: lines.length - 2 }).filter((index) => !(lines[index] ?? '').includes('"trace"'))

  it('is not accepted if an event is dropped, repeated or reordered', async () => {
    await fc.assert(
      fc.property(at, fc.constantFrom('drop', 'repeat', 'swap'), async (index, how) => {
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

  it('is not accepted if the content or zxid of an applied transaction is changed', async () => {
    await fc.assert(
      fc.property(at, fc.constantFrom('content', 'zxid'), async (index, field) => {
        const text = lines[index] ?? ''
        const changed = text.replace(new RegExp(`"${field}":"([^"]*)"`), (_, old: string) =>
          field === 'content'
            ? '"content":"other"'
            : `"zxid":"${old.replace(/\d+$/, (counter) => String(Number(counter) + 1))}"`,
        )
        fc.pre(text.includes('"apply"'))
        expect({ text, kind: (await checkAltered(lines.with(index, changed))).kind }).not.toEqual({
          text,
          kind: 'Consistent',
        })
      }),
      { seed: 1, numRuns: 150 },
    )
  })
})

describe('the trace checker with partial traces', () => {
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
  const runs = (['random', 'crashesDuringSync', 'uncommittedTails'] as const).flatMap((schedule) =>
    [5, 12].map((seed) => [...simulateFiles({ schedule }, seed).values()]),
  )
  const run = fc.nat(runs.length - 1)

  it('does not find a violation in any part of a correct run', async () => {
    const defect = fc.option(fc.tuple(fc.constantFrom(...Object.keys(defects)), fraction), { freq: 2 })
    await fc.assert(
      fc.property(run, fc.tuple(defect, defect, defect), async (index, chosen) => {
        const files = (runs[index] ?? []).flatMap((lines, server) => {
          const [name, at] = chosen[server] ?? ['', 0]
          return defects[name]?.(lines, Math.floor(at * lines.length)) ?? [lines]
        })
        expect(await check(new Map(files.entries()))).not.toMatchObject({ kind: 'Violation' })
      }),
      { seed: 1, numRuns: 200 },
    )
  })
})
