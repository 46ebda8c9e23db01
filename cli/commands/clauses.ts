/**
 * `zab clauses`: clause → functions → tests → lemmas → premises seen true and false. A tool for a checkout. With an id: that
 * clause, its text and all that belongs to it.
 *
 * Exit codes: 0 every implemented clause that binds has code and a test, 1 one lacks either, 2 no clauses, or not that one.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, map } from 'fp-ts/lib/Either.js'
import type { Coverage, Lemma, Sources } from '../../spec/clauses/citations.js'
import { coverageOf } from '../../spec/clauses/citations.js'
import type { Clause, SourceText } from '../../spec/clauses/parse.js'
import { parseClauses } from '../../spec/clauses/parse.js'
import type { AddCommand } from '../command.js'
import { ZAB, withExample } from '../command.js'
import { EXIT } from '../exit-code.js'
import { readClauseTexts, readInvariants, readSources } from '../clauses/clause-files.js'
import { renderClause, renderInvariant } from '../clauses/clause-page.js'
import type { Evidence } from '../clauses/clause-table.js'
import { gapsIn, renderJson, renderText } from '../clauses/clause-table.js'

/** The table of a checkout, or what is wrong with its clauses. */
export const readCoverage = (root: string, stated: readonly Lemma[]): Either<readonly string[], readonly Coverage[]> =>
  existsSync(join(root, 'spec', 'clauses', 'README.md'))
    ? map((clauses: readonly Clause[]) => coverageOf(clauses, sourcesOf(root, stated)))(
        parseClauses(readClauseTexts(root)),
      )
    : left([`no clauses below ${root}: run in a checkout of the project, or give --root`])

const sourcesOf = (root: string, stated: readonly Lemma[]): Sources => ({
  code: readSources(root, ['src']),
  tests: readSources(root, ['test']).filter(isTest),
  lemmas: stated,
})

/** What tests only use proves nothing by itself, and the tests of the clauses themselves name them as examples. */
const isTest = ({ file }: SourceText): boolean => /\.test\.ts$/.test(file) && !/^test[\\/]spec[\\/]/.test(file)

interface Flags {
  readonly json: boolean
  readonly run: boolean
  readonly root: string
}

export const addClauses: AddCommand = (program, finish) => {
  const command = program
    .command('clauses')
    .argument('[id...]', 'clauses or invariants, such as SYNC-4 or H2, to be shown whole')
    .description('List specification clauses with their code and tests')
    .option('--json', 'print JSON', false)
    .option('--no-run', 'do not run the scenarios and the simulation that show premises true and false')
    .option('--root <directory>', 'a checkout of the project', '.')
    .action(async (ids: readonly string[], flags: Flags) => show(ids, flags, finish))
  withExample(command, 'zab clauses SYNC-4')
}

const show = async (
  ids: readonly string[],
  { json, run, root }: Flags,
  finish: (exitCode: number) => void,
): Promise<void> => {
  const { lemmas } = await import('../clauses/clause-lemmas.js')
  const read = readCoverage(root, lemmas)
  if (isLeft(read)) {
    process.stderr.write(`error: ${read.left.join('\n')}\n`)
    finish(EXIT.usage)
    return
  }
  const wanted = ids.map((id) => id.toUpperCase())
  const table = ids.length === 0 ? read.right : read.right.filter(({ clause }) => wanted.includes(clause.id))
  const invariants = readInvariants(root).filter(({ id }) => wanted.includes(id))
  const unknown = wanted.filter(
    (id) => ![...table.map(({ clause }) => clause), ...invariants].some((it) => it.id === id),
  )
  if (unknown.length > 0) {
    process.stderr.write(
      `error: no clause and no invariant is called ${unknown.join(', ')}; ${ZAB} clauses lists them\n`,
    )
    finish(EXIT.usage)
    return
  }
  const evidence = run && table.length > 0 ? await gather() : undefined
  const text = json
    ? renderJson(table, evidence)
    : ids.length === 0
      ? renderText(table, evidence)
      : [...table.map(renderClause(sourcesOf(root, lemmas), evidence)), ...invariants.map(renderInvariant)].join('\n\n')
  // It is longer than a pipe holds: the process must not end before all of it is written.
  process.stdout.write(`${text}\n`, () => finish(exitCodeOf(table)))
}

/** Does something that binds lack code, or a test? */
export const exitCodeOf = (table: readonly Coverage[]): number => {
  const { withoutCode, withoutTest } = gapsIn(table)
  return withoutCode.length + withoutTest.length > 0 ? EXIT.violated : EXIT.held
}

/** Some two seconds, with a line on a terminal meanwhile. */
const gather = async (): Promise<Evidence> => {
  const { EVIDENCE_STEPS, gatherVerdicts } = await import('../../model/simulator/evidence/evidence.js')
  const { makeProgressLine } = await import('../progress-line.js')
  const line = makeProgressLine(process.stderr)
  const verdicts = gatherVerdicts((steps) => {
    line.tick(() => `watching the premises: ${Math.min(100, Math.floor((100 * steps) / EVIDENCE_STEPS))} %`)
  })
  line.end()
  return verdicts
}
