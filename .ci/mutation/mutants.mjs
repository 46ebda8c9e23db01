/**
 * Lists the mutants of source files, and reads them from Stryker's reports.
 *
 * A mutant is `{ file, location, definition, code, becomes }`. `file` is relative to the root, and the lines and columns
 * of `location` start at 0. The last three fields still identify the mutant after an edit has moved it.
 */
import { readFileSync } from 'node:fs'
import { Instrumenter } from '@stryker-mutator/instrumenter'

/** Messages do not affect behaviour, the compiler checks tags, and test/spec/citations.test.ts checks clause ids. */
export const EXCLUDED_MUTATIONS = ['StringLiteral']

const DEFINITION = /^(?:export )?const (\w+)|^ {2}'([A-Z]+-\d+[\w.]*)':/

/** Returns the name of the top-level constant or rule that contains the line. */
const definitionAt = (source, line) => {
  const above = source.split('\n').slice(0, line + 1)
  const found = DEFINITION.exec(above.findLast((text) => DEFINITION.test(text)) ?? '')
  return found?.[1] ?? found?.[2] ?? ''
}

const textAt = (source, { start, end }) => {
  const lines = source.split('\n').slice(start.line, end.line + 1)
  const last = lines.length - 1
  return lines
    .map((line, index) => line.slice(index === 0 ? start.column : 0, index === last ? end.column : undefined))
    .join('\n')
}

const onOneLine = (code) => code.replace(/\s+/g, ' ').trim()

const mutantOf = (file, source, { location, replacement }) => ({
  file,
  location,
  definition: definitionAt(source, location.start.line),
  code: onOneLine(textAt(source, location)),
  becomes: onOneLine(replacement),
})

const silent = { debug: () => undefined, info: () => undefined, warn: console.warn, isDebugEnabled: () => false }

/** Returns the code with the mutants in these ranges, or with all, and the mutants with the `id` that switches each on. */
export const instrument = async (file, content, ranges = true) => {
  const options = { plugins: null, ignorers: [], excludedMutations: EXCLUDED_MUTATIONS }
  const { files, mutants } = await new Instrumenter(silent).instrument(
    [{ name: file, content, mutate: ranges }],
    options,
  )
  return {
    code: files[0].content,
    mutants: mutants
      .filter(({ status }) => status !== 'Ignored')
      .map((mutant) => ({ ...mutantOf(file, content, mutant), id: mutant.id })),
  }
}

/** Returns all mutants of a source file. */
export const mutantsOfFile = async (file) => (await instrument(file, readFileSync(file, 'utf8'))).mutants

/** A mutant that hangs or crashes the tests counts as killed. */
const isKilled = ({ status }) => ['Killed', 'Timeout', 'RuntimeError'].includes(status)
const isSurvivor = ({ status }) => ['Survived', 'NoCoverage'].includes(status)

/**
 * True if the run crashed or timed out, which the machine can cause too. Stryker has a timeout per mutant, and Vitest
 * one per test. Stryker also reports an endless loop as a timeout, but gives a reason.
 */
const isDoubtful = ({ status, statusReason = '' }) =>
  status === 'RuntimeError' ||
  (status === 'Timeout' ? statusReason === '' : /^(?:Test|Hook) timed out/.test(statusReason))

const fromZero = ({ line, column }) => ({ line: line - 1, column: column - 1 })

/** Returns the mutants of a report as `{ killed, doubtful, survivors, ignored }`. `killed` includes `doubtful`. */
export const readReport = (reportFile) => {
  const files = Object.entries(JSON.parse(readFileSync(reportFile, 'utf8')).files)
  const mutantsThat = (matches) =>
    files.flatMap(([file, { source, mutants }]) =>
      mutants
        .filter(matches)
        .map(({ location: { start, end }, replacement }) =>
          mutantOf(file, source, { location: { start: fromZero(start), end: fromZero(end) }, replacement }),
        ),
    )
  return {
    killed: mutantsThat(isKilled),
    doubtful: mutantsThat(isDoubtful),
    survivors: mutantsThat(isSurvivor),
    ignored: mutantsThat(({ status }) => status === 'Ignored'),
  }
}

/** Returns the mutant's place in the syntax of Stryker's option `mutate`. */
export const rangeOf = ({ file, location: { start, end } }) =>
  `${file}:${start.line + 1}:${start.column}-${end.line + 1}:${end.column}`

/** Returns a text that identifies one mutant of the current sources. */
export const keyOf = (mutant) => `${rangeOf(mutant)} ${onOneLine(mutant.becomes)}`
