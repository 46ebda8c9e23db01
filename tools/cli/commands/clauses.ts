/**
 * `zab clauses` lists the functions, tests, lemmas and premise coverage of each clause. Given an id, it prints that
 * clause in full. It requires a checkout.
 *
 * Exit codes: 0 every implemented normative clause has code and a test, 1 code or a test is missing, 2 clause not
 * found.
 *
 * A *clause* is a numbered rule of the specification. A *premise* is a named condition of a clause.
 */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Coverage } from '../../../spec/clauses/citations.js'
import type { AddCommand } from '../command.js'
import { ZAB, withExample } from '../command.js'
import { EXIT } from '../exit-code.js'
import { reportUsageError } from '../output.js'
import { readCoverage, readInvariants, sourcesOf } from '../clauses/clause-files.js'
import { renderClause, renderInvariant } from '../clauses/clause-page.js'
import type { Evidence } from '../clauses/clause-table.js'
import { gapsIn, renderJson, renderText } from '../clauses/clause-table.js'

interface Flags {
  readonly json: boolean
  readonly run: boolean
  readonly root: string
}

/** Registers `zab clauses`. */
export const addClauses: AddCommand = (program, finish) => {
  const command = program
    .command('clauses')
    .argument('[id...]', 'clauses or invariants to show, such as SYNC-4 or H2')
    .description('List specification clauses with their code and tests')
    .option('--json', 'print JSON', false)
    .option('--no-run', 'skip the simulations that measure coverage of clause conditions')
    .option('--root <directory>', 'path to the project checkout', '.')
    .action(async (ids: readonly string[], flags: Flags) => finish(await printClauses(ids, flags)))
  withExample(command, 'zab clauses SYNC-4')
}

/** Prints the table of all clauses, or the full text of those in `ids`. Resolves to the exit code. */
const printClauses = async (ids: readonly string[], { json, run, root }: Flags): Promise<number> => {
  const { lemmas } = await import('../clauses/clause-lemmas.js')
  const read = readCoverage(root, lemmas)
  if (isLeft(read)) return reportUsageError(read.left.join('\n'))
  const wanted = ids.map((id) => id.toUpperCase())
  const table = ids.length === 0 ? read.right : read.right.filter(({ clause }) => wanted.includes(clause.id))
  const invariants = readInvariants(root).filter(({ id }) => wanted.includes(id))
  const foundIds = new Set<string>([...table.map(({ clause }) => clause.id), ...invariants.map(({ id }) => id)])
  const unknown = wanted.filter((id) => !foundIds.has(id))
  if (unknown.length > 0)
    return reportUsageError(
      `unknown clause or invariant: ${unknown.join(', ')}. To list the clauses, run: ${ZAB} clauses`,
    )
  const evidence = run && table.length > 0 ? await measurePremiseCoverage() : undefined
  /** Renders JSON, the table of all clauses, or the full text of the selected clauses and invariants. */
  const render = (): string => {
    if (json) return renderJson(table, evidence)
    if (ids.length === 0) return renderText(table, evidence)
    const clausePages = table.map(renderClause(sourcesOf(root, lemmas), evidence))
    return [...clausePages, ...invariants.map(renderInvariant)].join('\n\n')
  }
  // The output is larger than a pipe's buffer, so wait until it is flushed before exiting.
  await new Promise((resolve) => process.stdout.write(`${render()}\n`, resolve))
  return exitCodeOf(table)
}

/** Returns 1 if a normative clause lacks code or a test, and 0 otherwise. */
export const exitCodeOf = (table: readonly Coverage[]): number => {
  const { withoutCode, withoutTest } = gapsIn(table)
  return withoutCode.length + withoutTest.length > 0 ? EXIT.violated : EXIT.held
}

/** Measures premise coverage and shows progress. This takes about two seconds. */
const measurePremiseCoverage = async (): Promise<Evidence> => {
  const { EVIDENCE_STEPS, gatherVerdicts } = await import('../../../proofs/premises/coverage.js')
  const { makeProgressLine } = await import('../progress-line.js')
  const line = makeProgressLine(process.stderr)
  const verdicts = gatherVerdicts((steps) => {
    line.tick(() => `measuring premise coverage: ${Math.min(100, Math.floor((100 * steps) / EVIDENCE_STEPS))} %`)
  })
  line.end()
  return verdicts
}
