/** Checks that the clauses parse, have unique ids and agree with src/core/clause.ts and rules.ts. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { left } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { familyOf, parseClauses, renderModule, topics } from '../../spec/clauses/parse.js'
import type { ClauseId } from '../../src/core/clause.js'
import { clauseIds } from '../../src/core/clause.js'
import { rules } from '../../src/core/rules.js'
import { readClauseTexts } from '../../tools/cli/clauses/clause-files.js'
import { mentioning } from '../support/messages.js'
import { readClauses } from './sources.js'

const root = fileURLToPath(new URL('../..', import.meta.url))
const texts = readClauseTexts(root)

/** Builds a small clause file for the parser tests. */
const text = (...lines: readonly string[]) => [{ file: 'x.md', text: lines.join('\n') }]
const tags = '`paper` `zab-1.0` · `must`'

describe('clauses', () => {
  it('match src/core/clause.ts (to update, run npx tsx tools/scripts/generate-clauses.ts)', () => {
    expect(readFileSync(join(root, 'src/core/clause.ts'), 'utf8')).toBe(renderModule(readClauses()))
    expect(clauseIds).toEqual(readClauses().map((clause) => clause.id))
  })

  it('have an id type that rejects unknown ids at compile time', () => {
    const known: ClauseId = 'DISC-4'
    // @ts-expect-error the number does not exist
    const unknown: ClauseId = 'DISC-99'
    // @ts-expect-error the family does not exist
    const unknownFamily: ClauseId = 'DISK-4'
    expect([known, unknown, unknownFamily].map((id) => clauseIds.includes(id))).toEqual([true, false, false])
  })

  it('list exactly the premises of the core', () => {
    const written = readClauses().flatMap((clause) => clause.premises.map((premise) => premise.name))
    expect([...written].sort()).toEqual(Object.keys(rules.premises).sort())
  })

  it('contain no guard entry that the parser skips', () => {
    const bullets = texts.flatMap(({ text }) => text.split('\n').filter((line) => /^- `[^`]*` — /.test(line)))
    const guards = readClauses().flatMap(({ premises }) => premises)
    expect(bullets).toHaveLength(guards.length)
  })

  it('are in files that are all linked from spec/clauses/README.md', () => {
    const readme = readFileSync(join(root, 'spec/clauses/README.md'), 'utf8')
    expect(topics.filter((topic) => !readme.includes(`(${topic}.md)`))).toEqual([])
  })

  it('refer only to clauses that exist', () => {
    const ids = new Set(readClauses().map((clause) => clause.id))
    const families = new Set(readClauses().map((clause) => familyOf(clause.id)))
    const named = texts.flatMap(({ text }) => Array.from(text.matchAll(/\b([A-Z]+)-\d+\b/g)))
    expect(named.flatMap(([id, family]) => (families.has(family ?? '') && !ids.has(id) ? [id] : []))).toEqual([])
  })
})

describe('the parser', () => {
  it('parses the heading, tags, premises and code', () => {
    expect(
      parseClauses(
        text(
          '### DISC-1 — A title',
          tags,
          '',
          'Prose.',
          '',
          '1. One,',
          '   in two lines.',
          '2. Two.',
          '',
          '**Premises**',
          '- `DISC-1.newer` — text.',
          '',
          '**Code:**',
          '[core/x.ts](../../src/core/x.ts) ([isOld](../../src/core/x.ts#isOld)),',
          '[server/y.ts](../../src/server/y.ts)',
        ),
      ),
    ).toEqual({
      _tag: 'Right',
      right: [
        {
          id: 'DISC-1',
          title: 'A title',
          prose: 'Prose.\n\n1. One,\n   in two lines.\n2. Two.',
          steps: 2,
          sources: ['paper', 'zab-1.0'],
          force: 'must',
          premises: [{ name: 'DISC-1.newer', text: 'text.' }],
          code: ['src/core/x.ts', 'src/server/y.ts'],
          declarations: ['src/core/x.ts#isOld'],
          file: 'x.md',
          line: 1,
        },
      ],
    })
  })

  it.each([
    ['a gap in the numbering', ['### A-1 — One', tags, '### A-3 — Three', tags], mentioning('x.md:3', 'A-3', 'A-2')],
    ['a duplicate number', ['### A-1 — One', tags, '### A-1 — One', tags], mentioning('x.md:3', 'A-1', 'used')],
    ['the id of a deleted clause', ['### DISC-10 — Ten', tags], mentioning('x.md:1', 'DISC-10', 'used')],
    ['a heading without a title', ['### A-1'], mentioning('x.md:1', '###')],
    ['an unknown tag', ['### A-1 — One', '`paper` · `should`'], mentioning('x.md:1', 'A-1', '`must`')],
    [
      'steps that are not numbered consecutively',
      ['### A-1 — One', tags, '1. First.', '3. Third.'],
      mentioning('x.md:1', 'A-1', '1, 3', 2),
    ],
    ['a premise of another clause', ['### A-1 — One', tags, '- `A-2.x` — text.'], mentioning('x.md:1', 'A-1', 'A-2.x')],
  ])('reports %s', (_, lines, error) => {
    expect(parseClauses(text(...lines))).toEqual(left([expect.stringMatching(error)]))
  })
})
