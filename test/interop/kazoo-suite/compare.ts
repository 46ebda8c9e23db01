/** Compares the results of kazoo's test suite on zab and on Apache ZooKeeper. */

/** A test result as printed by pytest. */
export type PytestOutcome = 'PASSED' | 'FAILED' | 'ERROR' | 'SKIPPED' | 'XFAIL' | 'XPASS'

/** Results by test name, such as `test_client.py::TestClient::test_create`. */
export type PytestOutcomes = ReadonlyMap<string, PytestOutcome>

/** Tests that pass with Apache ZooKeeper but are expected to fail with zab. */
export interface KnownDifference {
  readonly why: string
  readonly tests: readonly string[]
}

export interface Comparison {
  /** Tests that pass with Apache ZooKeeper and unexpectedly fail with zab. */
  readonly regressions: readonly string[]
  /** Known differences that now pass and must be removed from the list. */
  readonly fixed: readonly string[]
  /** Entries in the list of known differences whose test does not exist or does not pass with Apache ZooKeeper. */
  readonly obsolete: readonly string[]
  readonly known: number
  readonly passed: number
}

/** Matches a result line of `pytest -v`. */
const LINE = /(?:^|\/)(\w+\.py::\S.*?) (PASSED|FAILED|ERROR|SKIPPED|XFAIL|XPASS)\b/

/** Parses a result line. Returns undefined for any other line. */
export const outcomeOf = (line: string): readonly [test: string, outcome: PytestOutcome] | undefined => {
  const [, test, outcome] = LINE.exec(line) ?? []
  return test === undefined || !isOutcome(outcome) ? undefined : [test, outcome]
}

const OUTCOMES: readonly PytestOutcome[] = ['PASSED', 'FAILED', 'ERROR', 'SKIPPED', 'XFAIL', 'XPASS']

const isOutcome = (text: string | undefined): text is PytestOutcome => OUTCOMES.some((outcome) => outcome === text)

/** Parses all results. A teardown error adds a second line for the test, which overrides the first. */
export const outcomesOf = (lines: readonly string[]): PytestOutcomes =>
  new Map(lines.map(outcomeOf).filter((outcome) => outcome !== undefined))

/** Returns the location in the test and the first error line from the report of `pytest --tb=short`, if it has them. */
export const causeOf = (report: string, test: string): string => {
  const title = `${test.split('::').slice(1).join('.')} _`
  const section = report.split(/^_+ (?:ERROR at \w+ of )?/m).find((text) => text.startsWith(title)) ?? ''
  return [/\w+\.py:\d+:/, /(?<=^E +)\S.*/m].flatMap((pattern) => pattern.exec(section) ?? []).join(' ')
}

/** Formats the results as one line per test, sorted by name. */
export const linesOf = (outcomes: PytestOutcomes): readonly string[] =>
  [...outcomes].map(([test, outcome]) => `${test} ${outcome}`).toSorted()

/** Merges two runs. A test counts as failed if it failed in either run, so zab does not have to pass flaky tests. */
export const merge = (earlier: PytestOutcomes, latest: PytestOutcomes): PytestOutcomes =>
  new Map(
    [...earlier, ...latest].filter(
      ([test, outcome]) => outcome !== 'PASSED' || (earlier.get(test) ?? outcome) === outcome,
    ),
  )

/** Classifies the results. An expected test that did not run counts as failed. */
export const compare = (
  apache: PytestOutcomes,
  ours: PytestOutcomes,
  differences: readonly KnownDifference[],
): Comparison => {
  const expected = [...apache].filter(([, outcome]) => outcome === 'PASSED').map(([test]) => test)
  const known = new Set(differences.flatMap(({ tests }) => tests))
  const passes = (test: string): boolean => ours.get(test) === 'PASSED'
  return {
    regressions: expected.filter((test) => !passes(test) && !known.has(test)),
    fixed: expected.filter((test) => passes(test) && known.has(test)),
    obsolete: [...known].filter((test) => apache.get(test) !== 'PASSED'),
    known: expected.filter((test) => !passes(test) && known.has(test)).length,
    passed: expected.filter(passes).length,
  }
}
