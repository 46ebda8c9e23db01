/**
 * Runs kazoo's test suite against zab: `npx tsx test/interop/kazoo-suite/main.ts [test_client.py …]`. Every test that
 * passes with Apache ZooKeeper must pass, unless known-differences.ts lists it. `--record` runs the suite against
 * Apache ZooKeeper 3.9.6 and updates with-apache.txt.
 * A test that fails in any recording stays excluded, so record on an idle machine.
 * Exits with 0 on success, 1 on a new or obsolete difference, and 2 on a usage error.
 */
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { EXIT } from '../../../tools/cli/exit-code.js'
import { makeProgressLine } from '../../../tools/cli/progress-line.js'
import { build } from '../../support/server-process.js'
import type { PytestOutcome, PytestOutcomes } from './compare.js'
import { causeOf, compare, linesOf, merge, outcomesOf } from './compare.js'
import { knownDifferences } from './known-differences.js'
import { runPytest } from './pytest.js'

const RECORD = fileURLToPath(new URL('with-apache.txt', import.meta.url))
const LIMIT_MS = 15 * 60_000

const printLine = (text: string): void => void process.stdout.write(`${text}\n`)

const fileOf = (test: string): string => test.slice(0, test.indexOf('::'))

const readRecord = (): PytestOutcomes => outcomesOf(existsSync(RECORD) ? readFileSync(RECORD, 'utf8').split('\n') : [])

/** Limits the output, because every test fails if the servers do not start. */
const MAX_SHOWN = 80

const show = (title: string, tests: readonly string[]): void => {
  if (tests.length === 0) return
  printLine([title, ...tests.slice(0, MAX_SHOWN).map((test) => `  ${test}`)].join('\n'))
  if (tests.length > MAX_SHOWN) printLine(`  and ${tests.length - MAX_SHOWN} more`)
}

const checkOutcomes = (
  expected: PytestOutcomes,
  ours: PytestOutcomes,
  isChosen: (test: string) => boolean,
  report: string,
): boolean => {
  const known = knownDifferences.map(({ why, tests }) => ({ why, tests: tests.filter(isChosen) }))
  const { regressions, fixed, obsolete, known: stillKnown, passed } = compare(expected, ours, known)
  show(
    'These tests pass with Apache ZooKeeper but not with zab:',
    regressions.map((test) => `${test} ${ours.get(test) ?? 'did not run'} ${causeOf(report, test)}`),
  )
  show('These tests now pass. Remove them from known-differences.ts:', fixed)
  show('These tests do not pass with Apache ZooKeeper either. Remove them from known-differences.ts:', obsolete)
  printLine(`${passed} passed, ${stillKnown} known differences, ${regressions.length} new differences`)
  return regressions.length + fixed.length + obsolete.length === 0
}

const main = async (): Promise<number> => {
  const { values, positionals: files } = parseArgs({
    allowPositionals: true,
    options: { record: { type: 'boolean', default: false } },
  })
  const kind = values.record ? 'apache' : 'zab'
  const record = readRecord()
  const isChosen = (test: string): boolean => files.length === 0 || files.includes(fileOf(test))
  const expected = new Map([...record].filter(([test]) => isChosen(test)))
  if (expected.size === 0 && !values.record) {
    process.stderr.write(`error: with-apache.txt has no results for ${files.join(', ')}\n`)
    return EXIT.usage
  }
  build()
  const directory = mkdtempSync(join(tmpdir(), 'zab-kazoo-'))
  const progress = makeProgressLine(process.stderr)
  const ours = new Map<string, PytestOutcome>()
  const onOutcome = (test: string, outcome: PytestOutcome): void => {
    ours.set(test, outcome)
    progress.tick(() => `kazoo's tests: ${ours.size} of ${expected.size}`)
  }
  const isComplete = await runPytest({ kind, files, directory, limitMs: LIMIT_MS, onOutcome })
  progress.end()
  printLine(`logs of pytest, kazoo and the servers: ${directory}`)
  if (!isComplete) printLine(`timed out after ${LIMIT_MS / 60_000} minutes`)
  const report = readFileSync(join(directory, 'pytest.log'), 'utf8')
  if (!values.record) return checkOutcomes(expected, ours, isChosen, report) && isComplete ? EXIT.held : EXIT.violated
  if (isComplete) writeFileSync(RECORD, `${linesOf(merge(record, ours)).join('\n')}\n`)
  return isComplete ? EXIT.held : EXIT.violated
}

process.exit(await main())
