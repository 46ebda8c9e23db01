/** Reads the project's own sources, for the tests that compare them with the clauses. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Clause, SourceText } from '../../spec/clauses/parse.js'
import { parseClauses } from '../../spec/clauses/parse.js'
import { readClauseTexts } from '../../tools/cli/clauses/clause-files.js'
import { ROOT } from '../support/server-process.js'

/** Reads all clauses. Throws if a clause is malformed. */
export const readClauses = (): readonly Clause[] => {
  const parsed = parseClauses(readClauseTexts(ROOT))
  if (isLeft(parsed)) throw new Error(parsed.left.join('\n'))
  return parsed.right
}

/** Reads every TypeScript file under the folders. */
export const readSources = (...folders: readonly string[]): readonly SourceText[] =>
  folders
    .flatMap((folder) =>
      readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)),
    )
    .filter((file) => file.endsWith('.ts'))
    .map((file) => ({ file, text: readFileSync(join(ROOT, file), 'utf8') }))
