/** Checks that `zab clauses` prints the coverage table and fails if a required clause lacks code or a test. */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { isLeft, isRight } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import type { Coverage } from '../../spec/clauses/citations.js'
import { lemmas, lemmasOf } from '../../tools/cli/clauses/clause-lemmas.js'
import { gapsIn, renderJson, renderText } from '../../tools/cli/clauses/clause-table.js'
import { readCoverage } from '../../tools/cli/clauses/clause-files.js'
import { exitCodeOf } from '../../tools/cli/commands/clauses.js'
import { EXIT } from '../../tools/cli/exit-code.js'
import { sharedDirectory } from '../support/ensemble.js'
import { mentioning } from '../support/messages.js'

const root = fileURLToPath(new URL('../..', import.meta.url))

const read = (from: string): readonly Coverage[] => {
  const table = readCoverage(from, lemmas)
  if (isLeft(table)) throw new Error(table.left.join('\n'))
  return table.right
}

const makeCoverage = (
  force: 'must' | 'may',
  status: 'implemented' | 'later',
  found: Partial<Coverage> = {},
): Coverage => ({
  clause: {
    id: 'DISC-1',
    title: 'Example',
    prose: 'One sentence.',
    steps: 0,
    sources: ['paper'],
    force,
    status,
    premises: [{ name: 'DISC-1.newer', text: 'text.' }],
    decisions: [{ name: 'h', file: 'src/y.ts', text: 'text.' }],
    file: 'x.md',
    line: 1,
  },
  code: [],
  tests: [],
  lemmas: [],
  ...found,
})
const code = [{ file: 'src/x.ts', names: ['f', 'g'] }]
const tests = [{ file: 'test/x.test.ts', names: ['does it (DISC-1)'] }]

describe('zab clauses', () => {
  it('finds code and a test for every required clause', () => {
    const table = read(root)
    expect(gapsIn(table)).toEqual({ withoutCode: [], withoutTest: [] })
    expect(exitCodeOf(table)).toBe(EXIT.held)
  })

  it('lists the functions, tests and lemmas of a clause', () => {
    const row = read(root).find(({ clause }) => clause.id === 'DISC-4')
    expect(row?.code).toContainEqual({
      file: 'src/core/learner/discovery.ts',
      names: expect.arrayContaining(['onLeaderInfo', 'promiseEpoch']) as unknown,
    })
    expect(row?.tests).toContainEqual({
      file: 'test/core/learner/discovery.test.ts',
      names: expect.arrayContaining(['DISC-4: LEADERINFO']) as unknown,
    })
    expect(row?.lemmas).not.toEqual([])
  })

  it('returns an error if the clause files are missing', () => {
    expect(isRight(readCoverage(`${root}/no/such/place`, []))).toBe(false)
  })

  it('lists every clause that the abstract system cites', () => {
    const ids = read(root).map(({ clause }) => clause.id)
    expect(lemmas.flatMap(({ clauses }) => clauses.filter((id) => !ids.includes(id)))).toEqual([])
  })

  it('collects citations from actions, axioms and invariant conjuncts', () => {
    const actions = [{ name: 'a', clauses: ['DISC-4'] }]
    const axioms = [{ name: 'b', why: 'QUO-1: all that is needed' }]
    const invariant = [{ name: 'c', why: 'kept durable (RECV-4, RECV-6)' }]
    expect(lemmasOf({ actions, axioms, invariant })).toEqual([
      { name: 'action a', clauses: ['DISC-4'] },
      { name: 'axiom b', clauses: ['QUO-1'] },
      { name: 'invariant c', clauses: ['RECV-4', 'RECV-6'] },
    ])
  })
})

describe('the coverage check', () => {
  it.each([
    [
      'fails for a required clause without code',
      makeCoverage('must', 'implemented', { tests }),
      ['DISC-1'],
      [],
      EXIT.violated,
    ],
    [
      'fails for a required clause without a test',
      makeCoverage('must', 'implemented', { code }),
      [],
      ['DISC-1'],
      EXIT.violated,
    ],
    [
      'passes for a required clause with code and a test',
      makeCoverage('must', 'implemented', { code, tests }),
      [],
      [],
      EXIT.held,
    ],
    ['passes for an optional clause without code or tests', makeCoverage('may', 'implemented'), [], [], EXIT.held],
    ['passes for a clause that is not implemented yet', makeCoverage('must', 'later'), [], [], EXIT.held],
  ])('%s', (_, row, withoutCode, withoutTest, exitCode) => {
    expect(gapsIn([row])).toEqual({ withoutCode, withoutTest })
    expect(exitCodeOf([row])).toBe(exitCode)
    const summary = renderText([row], undefined).split('\n\n').at(-1)
    expect(summary?.match(/DISC-1/g) ?? []).toEqual([...withoutCode, ...withoutTest])
  })
})

describe('the coverage check on a temporary checkout', () => {
  const copy = sharedDirectory()
  cpSync(join(root, 'spec', 'clauses'), join(copy, 'spec', 'clauses'), { recursive: true })
  const ids = read(root).map(({ clause }) => clause.id)
  const write = (file: string, without: string | undefined): void => {
    mkdirSync(join(copy, file, '..'), { recursive: true })
    writeFileSync(join(copy, file), `// ${ids.filter((id) => id !== without).join(' ')}\n`)
  }

  it.each([
    ['passes when every clause is cited', undefined, undefined, EXIT.held],
    ['fails when no code cites SYNC-2', 'SYNC-2', undefined, EXIT.violated],
    ['fails when no test cites SYNC-2', undefined, 'SYNC-2', EXIT.violated],
  ])('%s', (_, notInCode, notInTest, exitCode) => {
    write('src/x.ts', notInCode)
    write('test/x.test.ts', notInTest)
    // Citations in test helpers and in test/spec do not count.
    write('test/helper.ts', undefined)
    write('test/spec/x.test.ts', undefined)
    expect(exitCodeOf(read(copy))).toBe(exitCode)
  })
})

describe('the coverage table', () => {
  const table = [makeCoverage('must', 'implemented', { code, tests, lemmas: ['action a'] })]

  it('prints one line of text per citation', () => {
    const seen = new Map([['DISC-1.newer', { true: 3, false: 0 }]])
    expect(renderText(table, seen).split('\n')).toEqual([
      expect.stringMatching(mentioning('DISC-1', 'must', 'implemented', 'Example')),
      expect.stringMatching(mentioning('src/x.ts', 'f, g')),
      expect.stringMatching(mentioning('test/x.test.ts', 'does it (DISC-1)')),
      expect.stringMatching(mentioning('action a')),
      expect.stringMatching(/DISC-1\.newer +true ✓ 3 +false[^✓]*$/),
      expect.stringMatching(mentioning('src/y.ts', 'h')),
      '',
      expect.stringMatching(/^\D*(?:1\D*){5}$/),
      expect.stringMatching(mentioning(1, 0)),
    ])
    expect(renderText(table, undefined)).toContain('DISC-1.newer\n')
  })

  it('includes all fields in JSON, with premise counts only after a simulation', () => {
    const seen = new Map([['DISC-1.newer', { true: 3, false: 0 }]])
    expect(JSON.parse(renderJson(table, seen))).toEqual([
      {
        ...makeCoverage('must', 'implemented').clause,
        code,
        tests,
        lemmas: ['action a'],
        premises: [{ name: 'DISC-1.newer', text: 'text.', seen: { true: 3, false: 0 } }],
      },
    ])
    expect(renderJson(table, undefined)).not.toContain('seen')
  })
})
