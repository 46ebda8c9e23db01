/** The code walks the steps of each clause that has some, in their order; a step that is missing, unknown or misplaced is told. */
import { fileURLToPath } from 'node:url'
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { readClauseTexts, readSources } from '../../cli/clauses/clause-files.js'
import type { Clause } from '../../spec/clauses/parse.js'
import { parseClauses } from '../../spec/clauses/parse.js'
import { stepFaults } from '../../spec/clauses/steps.js'
import { mentioning } from '../support/messages.js'

const root = fileURLToPath(new URL('../..', import.meta.url))

const clausesIn = (texts: Parameters<typeof parseClauses>[0]): readonly Clause[] => {
  const parsed = parseClauses(texts)
  if (isLeft(parsed)) throw new Error(parsed.left.join('\n'))
  return parsed.right
}

describe('the steps of the clauses', () => {
  it('are all walked by the code, in their order', () => {
    const clauses = clausesIn(readClauseTexts(root))
    expect(clauses.filter(({ steps }) => steps > 0).length).toBeGreaterThanOrEqual(25)
    expect(stepFaults(clauses, readSources(root, ['src']))).toEqual([])
  })
})

describe('a planted fault', () => {
  const text = ['### A-1 — One', '`paper` · `must` · `implemented`', '', '1. First.', '2. Second.'].join('\n')
  const clauses = clausesIn([{ file: 'x.md', text }])
  const faultsOf = (...lines: readonly string[]): readonly string[] =>
    stepFaults(clauses, [{ file: 'src/x.ts', text: ['const f = () => {', ...lines, '}'].join('\n') }])

  it.each([
    ['nothing missing', ['// A-1.1', '// A-1.2: because'], []],
    ['two ways to one step', ['// A-1.1', '// A-1.1', '// A-1.2'], []],
    ['an unimplemented step', ['// A-1.2'], [expect.stringMatching(mentioning('A-1.1'))]],
    [
      'a step that does not exist',
      ['// A-1.1, A-1.2', '// A-1.3'],
      [expect.stringMatching(mentioning('src/x.ts:3', 'A-1.3'))],
    ],
    ['a step of no clause', ['// A-1.1, A-1.2, B-1.1'], [expect.stringMatching(mentioning('src/x.ts:2', 'B-1.1'))]],
    ['the wrong order', ['// A-1.2', '// A-1.1'], [expect.stringMatching(mentioning('src/x.ts:3', 'A-1.1', 'A-1.2'))]],
  ])('%s', (_, lines, faults) => {
    expect(faultsOf(...lines)).toEqual(faults)
  })

  it('is not seen between two functions: each walks for itself', () => {
    const module = ['const f = () => {', '// A-1.2', '}', 'const g = () => {', '// A-1.1', '}'].join('\n')
    expect(stepFaults(clauses, [{ file: 'src/x.ts', text: module }])).toEqual([])
  })
})
