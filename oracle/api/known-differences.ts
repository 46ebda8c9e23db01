/**
 * The file of known differences, which `zab conform` reads with `--expect` and writes with `--write-expect`.
 *
 *     # A comment takes a whole line, or follows an id.
 *     id-of-a-difference
 *       the name of a scenario that shows it [its+circumstances]
 *
 * An id without scenarios covers every scenario.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import { encodingErrorIn } from '../../src/configuration/text-file.js'
import { showError } from '../../src/text/configuration-error.js'
import { plainLine } from '../../src/text/plain-text.js'
import type { Difference } from './result.js'
import { GENERATED } from './result.js'

/** Maps the id of each known difference to its occurrences. */
export type KnownDifferences = ReadonlyMap<string, readonly string[]>

const HEADER = [
  '# Known differences from Apache ZooKeeper, for `zab conform --expect`.',
  '# Each id is followed by the scenarios that may show it. An id alone covers all scenarios.',
]

const MAX_QUOTE = 200

/** Matches the ids of races, such as one between an event and another message. The affected scenarios vary between runs. */
const RACE =
  /^(?:watches\.(?:early|late|order)|write-after-setACL\/pipelined|event\.after-setWatches|\w+\.unattributed)\b/

/** Formats an occurrence: a scenario, and the tags of a finding in it. */
export const showOccurrence = (scenario: string, tags: readonly string[]): string =>
  tags.length === 0 ? scenario : `${scenario} [${[...new Set(tags)].toSorted().join('+')}]`

/** Returns the name of the scenario in an occurrence. */
export const scenarioOf = (occurrence: string): string => occurrence.replace(/ \[\S+\]$/, '')

const traitsIn = (occurrence: string): readonly string[] =>
  occurrence.startsWith(`${GENERATED} [`) ? occurrence.slice(GENERATED.length + 2, -1).split('+') : []

/**
 * True if a listed occurrence accepts the observed one. A generated program may have more traits than are listed, or
 * none if the time for shrinking has ended.
 */
const covers = (listed: string, observed: string): boolean => {
  if (scenarioOf(listed) !== GENERATED || scenarioOf(observed) !== GENERATED) return listed === observed
  return observed === GENERATED || traitsIn(listed).every((trait) => traitsIn(observed).includes(trait))
}

/** Returns the occurrences of a known difference that its entry does not list. */
export const unlistedIn = (
  known: KnownDifferences,
  { id, scenarios, occurrences = scenarios }: Difference,
): readonly string[] => {
  const listed = known.get(id) ?? []
  return listed.length === 0 ? [] : occurrences.filter((each) => !listed.some((line) => covers(line, each)))
}

/** A difference that spreads to another scenario or operation is not known, because it may have a new cause. */
export const isKnown = (known: KnownDifferences, difference: Difference): boolean =>
  known.has(difference.id) && unlistedIn(known, difference).length === 0

/** True if the entry or the observation lacks the circumstances that could tell two causes of one symptom apart. */
export const isKnownOnlyById = (known: KnownDifferences, { id, occurrences = [] }: Difference): boolean => {
  const listed = known.get(id) ?? []
  return listed.length === 0 || [...listed, ...occurrences].includes(GENERATED)
}

/**
 * Returns the observed differences, and the known ones in the scenarios that are not selected. An entry without scenarios
 * is left out, because the run cannot tell whether it has looked for that difference.
 */
export const violationsFor = (
  observed: readonly Difference[],
  known: KnownDifferences,
  selected: readonly string[],
): KnownDifferences => {
  const violations = new Map<string, readonly string[]>()
  for (const [id, occurrences] of known) {
    const unseen = occurrences.filter((occurrence) => ![...selected, GENERATED].includes(scenarioOf(occurrence)))
    if (unseen.length > 0) violations.set(id, unseen)
  }
  for (const { id, kind, scenarios, occurrences = scenarios } of observed) {
    // A violation in a generated program usually needs more than the concurrent clients use.
    const relevant = occurrences.filter((each) => kind === 'Dialect' || scenarioOf(each) !== GENERATED)
    if (relevant.length > 0 || occurrences.length === 0)
      violations.set(id, [...relevant, ...(violations.get(id) ?? [])])
  }
  return violations
}

/** Returns a file that lists the violations. It is sorted, so that the files of two runs can be compared. */
export const renderKnownDifferences = (differences: readonly Difference[]): string => {
  const entries = differences
    .filter(({ kind }) => kind === 'Violation')
    .toSorted((one, other) => (one.id < other.id ? -1 : 1))
    // The comment is the rule, because `what` may quote values that change between runs.
    .flatMap(({ id, rule, scenarios, occurrences = scenarios }) => [
      '',
      `# ${plainLine(rule, MAX_QUOTE)}`,
      id,
      ...(RACE.test(id) ? [] : occurrences).toSorted().map((name) => `  ${name}`),
    ])
  return [...HEADER, ...entries, ''].join('\n')
}

/** Parses a file of known differences. An error starts with `source` and the line number. */
export const parseKnownDifferences = (source: string, text: string): Either<string, KnownDifferences> => {
  const known = new Map<string, readonly string[]>()
  let scenarios: string[] | undefined
  for (const [index, line] of text.split(/\r\n?|\n/).entries()) {
    const content = line.trim()
    if (content === '' || content.startsWith('#')) continue
    const misread = encodingErrorIn(content.replace(/#.*/, ''), { file: source, line: index + 1 })
    if (misread !== undefined) return left(showError(misread))
    const fail = (problem: string) => left(`${source}:${index + 1}: "${plainLine(content, MAX_QUOTE)}" ${problem}`)
    if (/^\s/.test(line)) {
      if (scenarios === undefined) return fail('is indented like a scenario, but follows no id. Remove the indentation')
      scenarios.push(content)
      continue
    }
    const id = /^([^\s#]+)\s*(?:#|$)/.exec(content)?.[1]
    if (id === undefined) return fail('is not an id. Indent the name of a scenario, or start a comment with #')
    if (known.has(id)) return fail('repeats an id. Merge the two entries')
    scenarios = []
    known.set(id, scenarios)
  }
  return right(known)
}
