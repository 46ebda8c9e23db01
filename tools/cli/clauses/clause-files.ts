/**
 * Reads the clauses, and the sources that cite them, from a checkout.
 *
 * A *clause* is a numbered rule of the specification, such as SYNC-4. A source *cites* a clause by naming its id. A
 * *lemma* is an action, axiom or invariant conjunct of the formal model.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, map } from 'fp-ts/lib/Either.js'
import type { Coverage, Lemma, Sources } from '../../../spec/clauses/citations.js'
import { coverageOf } from '../../../spec/clauses/citations.js'
import type { Invariant } from '../../../spec/clauses/invariants.js'
import { parseInvariants } from '../../../spec/clauses/invariants.js'
import type { Clause, SourceText } from '../../../spec/clauses/parse.js'
import { parseClauses, topics } from '../../../spec/clauses/parse.js'
import { checkout } from '../../../src/shell/runtime/project.js'

/** The generated list of clause ids mentions every clause, so these mentions do not count as citations. */
const generated = join('src', 'core', 'clause.ts')

/** Reads the clause files of the checkout at `root`, in reading order. Throws if a file is missing. */
export const readClauseTexts = (root: string): readonly SourceText[] =>
  topics.map((topic) => readText(root, join(root, 'spec', 'clauses', `${topic}.md`)))

/** Reads the invariants from spec/clauses/invariants.md in the checkout at `root`. */
export const readInvariants = (root: string): readonly Invariant[] =>
  parseInvariants(readText(root, join(root, 'spec', 'clauses', 'invariants.md')).text)

/** Reads every TypeScript file under the folders, sorted by path. Skips the generated list of clause ids. */
export const readSources = (root: string, folders: readonly string[]): readonly SourceText[] =>
  folders
    .map((folder) => join(root, folder))
    .filter(existsSync)
    .flatMap((folder) => readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)))
    .filter((path) => path.endsWith('.ts') && relative(root, path) !== generated)
    .sort()
    .map((path) => readText(root, path))

const readText = (root: string, path: string): SourceText => ({
  file: relative(root, path),
  text: readFileSync(path, 'utf8'),
})

/** Returns the coverage of each clause in a checkout, or Left if the clauses are missing or invalid. */
export const readCoverage = (root: string, lemmas: readonly Lemma[]): Either<readonly string[], readonly Coverage[]> =>
  existsSync(join(root, 'spec', 'clauses', 'README.md'))
    ? map((clauses: readonly Clause[]) => coverageOf(clauses, sourcesOf(root, lemmas)))(
        parseClauses(readClauseTexts(root)),
      )
    : left([`no clauses found in ${root}. Run this command in a checkout of the project, or pass --root`])

/** Reads the code and the tests that may cite clauses. */
export const sourcesOf = (root: string, lemmas: readonly Lemma[]): Sources => ({
  code: readSources(root, ['src']),
  tests: readSources(root, ['test']).filter(isTest),
  lemmas,
})

/**
 * Test helpers do not count as tests, because they assert nothing. Files in test/spec do not count either, because they
 * use clause ids only as examples.
 */
const isTest = ({ file }: SourceText): boolean => /\.test\.ts$/.test(file) && !/^test[\\/]spec[\\/]/.test(file)

/** Returns the clause titles by id. Throws if the clause files are missing or malformed. */
export const readClauseTitles = (): ReadonlyMap<string, string> => {
  const clauses = parseClauses(readClauseTexts(checkout()))
  if (isLeft(clauses)) throw new Error(clauses.left.join('; '))
  return new Map(clauses.right.map(({ id, title }) => [id, title]))
}
