/**
 * Runs mutation tests on src/core and compares the survivors with the list in equivalent-mutants.ndjson.
 * Arguments such as `--mutate src/core/zxid.ts` are passed to Stryker. `--check` only evaluates the last report.
 * Exits with 1 if an unlisted mutant survives or the score is below `thresholds.break`. Each row of the list explains
 * one mutant. A row whose mutant was killed is reported as out of date but does not fail the run.
 *
 * For an unlisted survivor, add a test that kills it, or add the printed row to the list and give the reason in `why`.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync, rmSync } from 'node:fs'
import path from 'node:path'

const root = path.join(import.meta.dirname, '..')

/** Longer code excerpts are truncated, because a prefix is enough to identify them. */
const MAX_EXCERPT_LENGTH = 70

const onOneLine = (code) => code.replace(/\s+/g, ' ').trim()

/** Returns the source text at a Stryker location. Lines and columns start at 1. */
const textAt = (source, { start, end }) => {
  const lines = source.split('\n').slice(start.line - 1, end.line)
  const last = lines.length - 1
  return lines
    .map((line, index) => line.slice(index === 0 ? start.column - 1 : 0, index === last ? end.column - 1 : undefined))
    .join('\n')
}

const DEFINITION = /^(?:export )?const (\w+)|^ {2}'([A-Z]+-\d+[\w.]*)':/

/** Returns the name of the top-level constant or rule that contains the line. */
const definitionAt = (source, line) => {
  for (const text of source.split('\n').slice(0, line).reverse()) {
    const found = DEFINITION.exec(text)
    if (found !== null) return found[1] ?? found[2]
  }
  return ''
}

/** Returns the mutants that have one of the given states, in the format of the survivor list. */
const mutantsOf = ({ files }, ...states) =>
  Object.entries(files).flatMap(([file, { source, mutants }]) =>
    mutants
      .filter(({ status }) => states.includes(status))
      .map(({ location, replacement }) => ({
        file: file.replace(/^src\/core\//, ''),
        definition: definitionAt(source, location.start.line),
        code: onOneLine(textAt(source, location)),
        becomes: onOneLine(replacement),
        line: location.start.line,
      })),
  )

/** Parses the survivor list, which has one JSON object per line. */
const parseList = (text) =>
  text
    .trimEnd()
    .split('\n')
    .map((row) => JSON.parse(row))

const matchesExcerpt = (written, code) =>
  written.endsWith('…') ? code.startsWith(written.slice(0, -1)) : code === written

const explains = (row, mutant) =>
  Boolean(row.why) &&
  row.file === mutant.file &&
  row.definition === mutant.definition &&
  matchesExcerpt(row.code, mutant.code) &&
  matchesExcerpt(row.becomes, mutant.becomes)

const shorten = (code) => (code.length > MAX_EXCERPT_LENGTH ? `${code.slice(0, MAX_EXCERPT_LENGTH)}…` : code)
const rowOf = ({ file, definition, code, becomes, why = '' }) =>
  JSON.stringify({ file, definition, code: shorten(code), becomes: shorten(becomes), why })

/** Returns the unlisted survivors and the rows whose mutant was killed. */
const compareWithList = (report, list) => {
  const rows = parseList(list)
  const unexplained = []
  for (const mutant of mutantsOf(report, 'Survived', 'NoCoverage')) {
    const found = rows.findIndex((row) => explains(row, mutant))
    if (found < 0) unexplained.push(mutant)
    else rows.splice(found, 1)
  }
  const killed = mutantsOf(report, 'Killed', 'Timeout')
  return { unexplained, outdated: rows.filter((row) => killed.some((mutant) => explains(row, mutant))) }
}

const checkSurvivors = (reportFile, listFile) => {
  const report = JSON.parse(readFileSync(reportFile, 'utf8'))
  const { unexplained, outdated } = compareWithList(report, readFileSync(listFile, 'utf8'))
  for (const mutant of unexplained)
    console.log(
      `a mutant survived but is not listed as equivalent: src/core/${mutant.file}:${mutant.line}\n  ${rowOf(mutant)}`,
    )
  for (const row of outdated) console.log(`a mutant listed as equivalent was killed:\n  ${rowOf(row)}`)
  console.log(`${unexplained.length} unexplained survivors, ${outdated.length} rows out of date`)
  const isEmpty = mutantsOf(report, 'Killed').length === 0
  if (isEmpty) console.log('error: no mutant was killed, so the run has checked nothing')
  return unexplained.length === 0 && !isEmpty
}

const reportFile = path.join(root, 'dist/mutation/report.json')
const listFile = path.join(root, '.ci/equivalent-mutants.ndjson')
if (process.argv[2] === '--check') process.exitCode = checkSurvivors(reportFile, listFile) ? 0 : 1
else {
  rmSync(reportFile, { force: true })
  const stryker = path.join(root, 'node_modules/.bin/stryker')
  const { status } = spawnSync(stryker, ['run', '.ci/stryker.config.mjs', ...process.argv.slice(2)], {
    cwd: root,
    stdio: 'inherit',
  })
  // Stryker writes a report even if the score is too low, so a missing report is an error.
  process.exitCode = checkSurvivors(reportFile, listFile) && status === 0 ? 0 : 1
}
