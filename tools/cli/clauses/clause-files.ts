/** Reads the clauses and invariants of the specification. */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Invariant } from '../../../spec/clauses/invariants.js'
import { parseInvariants } from '../../../spec/clauses/invariants.js'
import type { Clause, SourceText } from '../../../spec/clauses/parse.js'
import { parseClauses, topics } from '../../../spec/clauses/parse.js'
import { checkout, readProjectFile } from '../../../src/host/node/project.js'

/** Reads the clause files of the checkout at `root`, in reading order. Throws if a file is missing. */
export const readClauseTexts = (root: string): readonly SourceText[] =>
  topics.map((topic) => readText(root, `spec/clauses/${topic}.md`))

/** Reads the invariants from spec/clauses/invariants.md in the checkout at `root`. */
export const readInvariants = (root: string): readonly Invariant[] =>
  parseInvariants(readProjectFile('spec/clauses/invariants.md', root))

const readText = (root: string, file: string): SourceText => ({ file, text: readProjectFile(file, root) })

/** Returns the clauses of this installation. Throws if their files are missing or malformed. */
export const readClauses = (): readonly Clause[] => {
  const clauses = parseClauses(readClauseTexts(checkout()))
  if (isLeft(clauses)) throw new Error(clauses.left.join('; '))
  return clauses.right
}

/** Returns the titles of the clauses and invariants by id. */
export const readClauseTitles = (): ReadonlyMap<string, string> => {
  const invariants = readInvariants(checkout()).map(({ id, title }) => ({ id, title: `${title}.` }))
  return new Map([...readClauses(), ...invariants].map(({ id, title }) => [id, title]))
}
