/** Checks that every implemented clause is cited, and that the core cites a clause for every step. */
import { fileURLToPath } from 'node:url'
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { citationsIn, coverageOf, unknownCitationsIn, uncited, untested } from '../../spec/clauses/citations.js'
import type { Clause, SourceText } from '../../spec/clauses/parse.js'
import { familyOf, parseClauses } from '../../spec/clauses/parse.js'
import { readClauseTexts, readSources } from '../../tools/cli/clauses/clause-files.js'

const root = fileURLToPath(new URL('../..', import.meta.url))
const code = readSources(root, ['src'])
const tests = readSources(root, ['test'])
const evidence = tests.filter(({ file }) => file.endsWith('.test.ts') && !file.startsWith('test/spec/'))

const read = (): readonly Clause[] => {
  const parsed = parseClauses(readClauseTexts(root))
  if (isLeft(parsed)) throw new Error(parsed.left.join('\n'))
  return parsed.right
}
const clauses = read()
const families = new Set(clauses.map((clause) => familyOf(clause.id)))

/** Exported core functions that return steps but do not need to cite a clause. */
const exemptions: Readonly<Record<string, string>> = {
  'src/core/step.ts: stay': 'a combinator whose callers cite the clauses',
  'src/core/step.ts: outcome': 'a combinator',
  'src/core/step.ts: become': 'a combinator',
  'src/core/step.ts: andThen': 'a combinator',
  'src/core/step.ts: forEach': 'a combinator',
  'src/core/peer.ts: step': 'only dispatches events to their handlers',
  'src/core/learner/learning.ts: onLearnerEvent': 'only dispatches events to their handlers',
  'src/core/leader/discovery.ts: onConnected': 'accepting a connection involves no protocol decision',
}

/** A function must cite a clause if it returns a step or evaluates a premise. */
const needsCitation = (text: string): boolean => /\b(?:Outcome|Step)<|\bpremises\b/.test(text)

interface Block {
  readonly name: string
  readonly text: string
}

/** Returns the source text of each exported function, including its leading comment. */
const exportedFunctions = (text: string): readonly Block[] =>
  text
    .split(/\n(?=\/\*\*|(?:export )?(?:const|type|interface) )/)
    .reduce<readonly string[]>((blocks, part) => {
      const previous = blocks.at(-1)
      const isCommentOnly = previous !== undefined && /^\/\*\*(?:(?!\*\/)[^])*\*\/\s*$/.test(previous)
      return isCommentOnly ? [...blocks.slice(0, -1), `${previous}\n${part}`] : [...blocks, part]
    }, [])
    .flatMap((block) => {
      const name = /^export const (\w+)[^=]*=\s*(?:<[^=]*>\s*)?\(/m.exec(block)?.[1]
      return name === undefined ? [] : [{ name, text: block }]
    })

/**
 * Returns the exported functions that lack a required citation. A function may also cite a clause through a
 * module-level constant.
 */
const functionsWithoutCitation = (text: string): readonly string[] => {
  const cite = citationsIn(families)
  const constants = Array.from(text.matchAll(/^const ([A-Z][A-Z0-9_]*)\b.*$/gm)).flatMap(([line, name]) =>
    name !== undefined && cite(line).size > 0 ? [name] : [],
  )
  const hasCitation = (block: string): boolean =>
    cite(block).size > 0 || constants.some((name) => new RegExp(`\\b${name}\\b`).test(block))
  return exportedFunctions(text).flatMap((block) =>
    needsCitation(block.text) && !hasCitation(block.text) ? [block.name] : [],
  )
}

describe('citations', () => {
  it('cover every implemented clause', () => {
    const table = coverageOf(clauses, { code, tests: evidence, lemmas: [] })
    expect(uncited(table).map(({ id, title }) => `${id} ${title}`)).toEqual([])
    expect(untested(table).map(({ id, title }) => `${id} ${title}`)).toEqual([])
  })

  it('refer only to existing clauses', () => {
    // The tests in this folder cite nonexistent clauses on purpose.
    const elsewhere = tests.filter(({ file }) => !file.startsWith('test/spec/'))
    expect(unknownCitationsIn(clauses, [...code, ...elsewhere])).toEqual([])
  })

  it('appear in every exported core function that returns a step or evaluates a premise', () => {
    const missing = code.flatMap(({ file, text }) =>
      file.startsWith('src/core/') ? functionsWithoutCitation(text).map((name) => `${file}: ${name}`) : [],
    )
    expect(missing.filter((name) => exemptions[name] === undefined)).toEqual([])
    // The list of exemptions must have no stale entries.
    expect(Object.keys(exemptions).filter((name) => !missing.includes(name))).toEqual([])
  })
})

describe('the scanner', () => {
  const file = (text: string): readonly SourceText[] => [{ file: 'src/x.ts', text }]

  it('reports a clause that no file cites', () => {
    const without = (files: readonly SourceText[]): readonly SourceText[] =>
      files.map(({ file, text }) => ({ file, text: text.replaceAll(/\bDISC-4\b/g, 'DISC-5') }))
    const idsOf = (found: readonly Clause[]): readonly string[] => found.map(({ id }) => id)
    const table = coverageOf(clauses, { code: without(code), tests: without(evidence), lemmas: [] })
    expect(idsOf(uncited(table))).toEqual(['DISC-4'])
    expect(idsOf(untested(table))).toEqual(['DISC-4'])
  })

  it('lists the lemmas that cite each clause', () => {
    const lemmas = [
      { name: 'action promise', clauses: ['DISC-3', 'DISC-4'] },
      { name: 'action adopt', clauses: ['SYNC-2'] },
    ]
    const table = coverageOf(clauses, { code: [], tests: [], lemmas })
    expect(table.flatMap(({ clause, lemmas: own }) => (own.length > 0 ? [`${clause.id}: ${own.join()}`] : []))).toEqual(
      ['DISC-3: action promise', 'DISC-4: action promise', 'SYNC-2: action adopt'],
    )
  })

  it('matches whole ids only and does not expand ranges', () => {
    const cited = citationsIn(families)('DISC-44, RECV-1…6, xSYNC-1, SM-1.outcome')
    expect(Array.from(cited)).toEqual(['DISC-44', 'RECV-1', 'SM-1'])
  })

  it('reports an unknown clause id and ignores ids of other kinds', () => {
    expect(unknownCitationsIn(clauses, file('// DISC-99, ZOOKEEPER-1419, SHA-256'))).toEqual([
      { id: 'DISC-99', file: 'src/x.ts' },
    ])
  })

  it('reports an exported function without a citation', () => {
    const module = [
      "const DISC_4 = ['DISC-4'] as const",
      '/** DISC-4. */',
      'export const said = (x: number): Outcome<number> => stay(x)',
      '/** By a constant. */',
      'export const named = (x: number): Outcome<number> => stay(x, DISC_4)',
      '/** Nothing. */',
      'export const silent =',
      '  <T>(x: T) =>',
      '  (y: T): Outcome<T> => stay(y)',
      '/** Owes nothing. */',
      'export const helper = (x: number): number => x',
      '',
    ].join('\n')
    expect(exportedFunctions(module).map((block) => block.name)).toEqual(['said', 'named', 'silent', 'helper'])
    expect(functionsWithoutCitation(module)).toEqual(['silent'])
  })
})
