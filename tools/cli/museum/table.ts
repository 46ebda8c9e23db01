/**
 * Formats the results of `zab museum` as text or JSON.
 *
 * With `--search`, the command injects known bugs and searches for each one by exhaustive exploration and by fuzzing.
 */
import { wrapIndented, wrap } from '../../../model/reports/columns.js'
import type { CatalogueId } from '../../../proofs/museum/catalogue.js'
import { catalogue } from '../../../proofs/museum/catalogue.js'
import { explorationTargets } from '../../../proofs/museum/exploration-targets.js'
import { ZAB } from '../command.js'
import type { BugResult, Detection } from '../../../proofs/museum/detection.js'
import { isCaught, isMissed } from '../../../proofs/museum/detection.js'

/** Returns the id, kind and title of each bug. */
export const renderList = (ids: readonly CatalogueId[]): string =>
  [
    ...ids.flatMap((id) => [`${id} (${catalogue[id].kind})`, ...wrapIndented(catalogue[id].title, '  ')]),
    '',
    DETAILS_HINT,
    `To let the checkers find every bug, run: ${ZAB} museum --search`,
  ].join('\n')

const DETAILS_HINT = `For details of one bug, run: ${ZAB} museum ZK-4643`

/** Returns the results as a text table. Each title has its own line, to leave room for long ids. */
export const renderText = (results: readonly BugResult[]): string =>
  [
    rowOf('', '', ['exploration', ''], ['fuzzing', '']),
    rowOf('id', 'kind', ['states', 's'], ['schedules', 's']),
    ...results.flatMap(linesOf),
    '',
    ...wrap(summary(results)),
    ...results.filter(isMissed).map(({ id }) => `exploration should have found ${id}`),
    ...results.flatMap(({ id, timedOut }) => timedOut.map((method) => `the time limit ended the ${method} of ${id}`)),
    ...reasons(results),
    '',
    DETAILS_HINT,
  ].join('\n')

type Figures = readonly [tried: string, seconds: string]

/**
 * Formats one row in fixed-width columns. Each search has two: the states or schedules tried, and the seconds taken.
 */
const rowOf = (id: string, kind: string, exploration: Figures, fuzzing: Figures): string =>
  [
    id.padEnd(26),
    kind.padEnd(8),
    ...[exploration, fuzzing].flatMap(([tried, s]) => [tried.padStart(11), s.padStart(6)]),
  ]
    .join('  ')
    .trimEnd()

const linesOf = ({ id, fuzzing, exploration }: BugResult): readonly string[] => {
  const { kind, title } = catalogue[id]
  return [rowOf(id, kind, figuresOf(exploration), figuresOf(fuzzing)), ...wrapIndented(title, '  ')]
}

const figuresOf = (detection: Detection | undefined): Figures =>
  detection === undefined ? ['-', '-'] : [String(detection.tried), detection.seconds.toFixed(1)]

/** Returns a line that counts the detected bugs per search method, and names the undetected ones. */
const summary = (results: readonly BugResult[]): string => {
  const undetected = results.filter((result) => !isCaught(result)).map(({ id }) => id)
  const { caught, byExploration, byFuzzing, byBoth } = countsOf(results)
  return (
    (undetected.length === 0 ? `caught: all ${caught}` : `NOT caught: ${undetected.join(', ')}; caught: ${caught}`) +
    `; ${byExploration} by exploration, ${byFuzzing} by fuzzing, ${byBoth} by both`
  )
}

/** Counts the bugs that each search detected. A search's result is undefined if it missed the bug. */
const countsOf = (results: readonly BugResult[]) => ({
  caught: results.filter(isCaught).length,
  byExploration: results.filter(({ exploration }) => exploration !== undefined).length,
  byFuzzing: results.filter(({ fuzzing }) => fuzzing !== undefined).length,
  byBoth: results.filter(({ exploration, fuzzing }) => exploration !== undefined && fuzzing !== undefined).length,
})

/** Lists the bugs that exploration cannot detect, with the reasons. */
const reasons = (results: readonly BugResult[]): readonly string[] => {
  const lines = results.flatMap(({ id }) => {
    const target = explorationTargets[id]
    return target.kind === 'Undetectable' ? wrapIndented(`${id}: ${target.reason}`, '  ') : []
  })
  return lines.length === 0 ? [] : ['', 'Not detectable by exploration:', ...lines]
}

/** Returns the description of a bug for `--json`. */
export const bugToJson = (id: CatalogueId): object => {
  const { title, kind, breaks } = catalogue[id]
  const target = explorationTargets[id]
  return {
    id,
    title,
    kind,
    breaks,
    ...(target.kind === 'Detectable' ? { bounds: target.bounds } : { undetectable: target.reason }),
  }
}

/** Returns the results of a search for `--json`. */
export const resultsToJson = (seed: number, results: readonly BugResult[]): object => ({
  seed,
  ...countsOf(results),
  missed: results.filter(isMissed).map(({ id }) => id),
  bugs: results.map(({ id, fuzzing, exploration, timedOut }) => ({
    ...bugToJson(id),
    fuzzing: orNull(fuzzing),
    exploration: orNull(exploration),
    timedOut,
  })),
})

/** Replaces undefined with null, so that JSON keeps the key. */
const orNull = (detection: Detection | undefined): Detection | null => detection ?? null
