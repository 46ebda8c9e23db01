/** Checks that the code cites all clause steps in order, and that missing, unknown or misplaced steps are reported. */
import { fileURLToPath } from 'node:url'
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { readClauseTexts, readSources } from '../../tools/cli/clauses/clause-files.js'
import type { Clause } from '../../spec/clauses/parse.js'
import { parseClauses } from '../../spec/clauses/parse.js'
import { stepErrors } from '../../spec/clauses/steps.js'
import { mentioning } from '../support/messages.js'

const root = fileURLToPath(new URL('../..', import.meta.url))

const clausesIn = (texts: Parameters<typeof parseClauses>[0]): readonly Clause[] => {
  const parsed = parseClauses(texts)
  if (isLeft(parsed)) throw new Error(parsed.left.join('\n'))
  return parsed.right
}

describe('clause steps', () => {
  it('are all cited by the code, in order', () => {
    const clauses = clausesIn(readClauseTexts(root))
    expect(clauses.filter(({ steps }) => steps > 0).length).toBeGreaterThanOrEqual(25)
    expect(stepErrors(clauses, readSources(root, ['src']))).toEqual([])
  })
})

describe('the step checker', () => {
  const text = ['### A-1 — One', '`paper` · `must` · `implemented`', '', '1. First.', '2. Second.'].join('\n')
  const clauses = clausesIn([{ file: 'x.md', text }])
  const faultsOf = (...lines: readonly string[]): readonly string[] =>
    stepErrors(clauses, [{ file: 'src/x.ts', text: ['const f = () => {', ...lines, '}'].join('\n') }])

  it.each([
    ['accepts code that cites every step', ['// A-1.1', '// A-1.2: because'], []],
    ['accepts a step that is cited twice', ['// A-1.1', '// A-1.1', '// A-1.2'], []],
    ['reports an unimplemented step', ['// A-1.2'], [expect.stringMatching(mentioning('A-1.1'))]],
    [
      'reports a step that does not exist',
      ['// A-1.1, A-1.2', '// A-1.3'],
      [expect.stringMatching(mentioning('src/x.ts:3', 'A-1.3'))],
    ],
    [
      'reports a step of an unknown clause',
      ['// A-1.1, A-1.2, B-1.1'],
      [expect.stringMatching(mentioning('src/x.ts:2', 'B-1.1'))],
    ],
    [
      'reports steps in the wrong order',
      ['// A-1.2', '// A-1.1'],
      [expect.stringMatching(mentioning('src/x.ts:3', 'A-1.1', 'A-1.2'))],
    ],
  ])('%s', (_, lines, faults) => {
    expect(faultsOf(...lines)).toEqual(faults)
  })

  it('checks the order separately for each function', () => {
    const module = ['const f = () => {', '// A-1.2', '}', 'const g = () => {', '// A-1.1', '}'].join('\n')
    expect(stepErrors(clauses, [{ file: 'src/x.ts', text: module }])).toEqual([])
  })
})
