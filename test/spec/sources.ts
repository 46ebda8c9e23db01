/** Reads the project's own sources, for the tests that compare them with the clauses. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { SourceText } from '../../spec/clauses/parse.js'
import { ROOT } from '../support/server-process.js'

export { readClauses } from '../../tools/cli/clauses/clause-files.js'

/** Reads every TypeScript file under the folders. */
export const readSources = (...folders: readonly string[]): readonly SourceText[] =>
  folders
    .flatMap((folder) =>
      readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)),
    )
    .filter((file) => file.endsWith('.ts'))
    .map((file) => ({ file, text: readFileSync(join(ROOT, file), 'utf8') }))
