/**
 * Compares the survivors in src/core with equivalent-mutants.ndjson. Each row of that list explains one mutant.
 * For an unlisted survivor, add a test that kills it, or add the printed row to the list and give the reason in `why`.
 */
import { readFileSync } from 'node:fs'

/** Longer code excerpts are truncated, because a prefix is enough to identify them. */
const MAX_EXCERPT_LENGTH = 70

export const shorten = (code) => (code.length > MAX_EXCERPT_LENGTH ? `${code.slice(0, MAX_EXCERPT_LENGTH)}…` : code)

const matchesExcerpt = (written, code) =>
  written.endsWith('…') ? code.startsWith(written.slice(0, -1)) : code === written

const explains = (row, mutant) =>
  Boolean(row.why) &&
  `src/core/${row.file}` === mutant.file &&
  row.definition === mutant.definition &&
  matchesExcerpt(row.code, mutant.code) &&
  matchesExcerpt(row.becomes, mutant.becomes)

const rowOf = ({ file, definition, code, becomes, why = '' }) =>
  JSON.stringify({
    file: file.replace(/^src\/core\//, ''),
    definition,
    code: shorten(code),
    becomes: shorten(becomes),
    why,
  })

/**
 * Prints the unlisted survivors and the rows whose mutant was killed. Returns true if every survivor is listed.
 * A row can match several mutants, so it is not stale if it matches one that was `skipped`, or only timed out.
 */
export const checkEquivalents = ({ killed, doubtful, survivors }, skipped) => {
  const rows = readFileSync(new URL('equivalent-mutants.ndjson', import.meta.url), 'utf8')
    .trimEnd()
    .split('\n')
    .map((row) => JSON.parse(row))
  const unlisted = []
  for (const mutant of survivors) {
    const found = rows.findIndex((row) => explains(row, mutant))
    if (found < 0) unlisted.push(mutant)
    else rows.splice(found, 1)
  }
  for (const mutant of unlisted)
    console.log(
      `a mutant survived but is not listed as equivalent: ${mutant.file}:${mutant.location.start.line + 1}\n  ${rowOf(mutant)}`,
    )
  const matches = (row, mutants) => mutants.some((mutant) => explains(row, mutant))
  for (const row of rows.filter((each) => matches(each, killed) && !matches(each, [...skipped, ...doubtful])))
    console.log(`a mutant listed as equivalent was killed:\n  ${rowOf(row)}`)
  return unlisted.length === 0
}
