/** Reads the clauses and invariants of the specification. A *clause* is a numbered rule, such as SYNC-4. */
import { readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Invariant } from '../../../spec/clauses/invariants.js'
import { parseInvariants } from '../../../spec/clauses/invariants.js'
import type { SourceText } from '../../../spec/clauses/parse.js'
import { parseClauses, topics } from '../../../spec/clauses/parse.js'
import { checkout } from '../../../src/shell/node/project.js'

/** Reads the clause files of the checkout at `root`, in reading order. Throws if a file is missing. */
export const readClauseTexts = (root: string): readonly SourceText[] =>
  topics.map((topic) => readText(root, join(root, 'spec', 'clauses', `${topic}.md`)))

/** Reads the invariants from spec/clauses/invariants.md in the checkout at `root`. */
export const readInvariants = (root: string): readonly Invariant[] =>
  parseInvariants(readText(root, join(root, 'spec', 'clauses', 'invariants.md')).text)

const readText = (root: string, path: string): SourceText => ({
  file: relative(root, path),
  text: readFileSync(path, 'utf8'),
})

/** Returns the clause titles by id. Throws if the clause files are missing or malformed. */
export const readClauseTitles = (): ReadonlyMap<string, string> => {
  const clauses = parseClauses(readClauseTexts(checkout()))
  if (isLeft(clauses)) throw new Error(clauses.left.join('; '))
  return new Map(clauses.right.map(({ id, title }) => [id, title]))
}
