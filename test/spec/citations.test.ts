/** Checks that the code and the tests cite every implemented clause, and nothing that does not exist. */
import { describe, expect, it } from 'vitest'
import type { Clause, SourceText } from '../../spec/clauses/parse.js'
import { familyOf } from '../../spec/clauses/parse.js'
import { readClauses, readSources } from './sources.js'

const clauses = readClauses()
// QUO-3 describes an option of Apache ZooKeeper that we do not support.
const implemented = clauses.filter(({ id }) => id !== 'QUO-3')
const families = new Set(clauses.map(({ id }) => familyOf(id)))

/** Returns the cited clauses, such as `SYNC-2`, and the cited steps, such as `SYNC-2.1`. */
const citationsIn = (sources: readonly SourceText[]): ReadonlySet<string> =>
  new Set(
    sources
      .flatMap(({ text }) => [...text.matchAll(/\b([A-Z]+-\d+)(?:\.\d+)?\b/g)])
      .flatMap(([citation, id = '']) => (families.has(familyOf(id)) ? [id, citation] : [])),
  )

const withSteps = ({ id, steps }: Clause): readonly string[] => [
  id,
  ...Array.from({ length: steps }, (_, index) => `${id}.${index + 1}`),
]

// The generated list of ids mentions every clause, and the tests in this folder use ids only as examples.
const code = readSources('src').filter(({ file }) => file !== 'src/core/clause.ts')
const testFiles = readSources('test').filter(({ file }) => !file.startsWith('test/spec/'))

describe('citations', () => {
  it('in the code cover every implemented clause and each of its steps', () => {
    const cited = citationsIn(code)
    expect(implemented.flatMap(withSteps).filter((id) => !cited.has(id))).toEqual([])
  })

  it('give every implemented clause a link to its code', () => {
    expect(implemented.filter(({ code }) => code.length === 0).map(({ id }) => id)).toEqual([])
  })

  it('in the tests cover every implemented clause', () => {
    const cited = citationsIn(testFiles.filter(({ file }) => file.endsWith('.test.ts')))
    expect(implemented.map(({ id }) => id).filter((id) => !cited.has(id))).toEqual([])
  })

  it('refer only to clauses and steps that exist', () => {
    const known = new Set(clauses.flatMap(withSteps))
    expect([...citationsIn([...code, ...testFiles])].filter((id) => !known.has(id))).toEqual([])
  })
})
