/** Generates src/core/clause.ts from the clauses. Usage: `npx tsx tools/scripts/generate-clauses.ts`. */
import { writeFileSync } from 'node:fs'
import { renderModule } from '../../spec/clauses/parse.js'
import { readClauses } from '../cli/clauses/clause-files.js'

const clauses = readClauses()
writeFileSync(new URL('../../src/core/clause.ts', import.meta.url), renderModule(clauses))
console.log(`${clauses.length} clauses → src/core/clause.ts`)
