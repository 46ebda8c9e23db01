/**
 * kazoo's own tests against our servers: `npx tsx test/interop/kazoo-suite/main.ts [test_client.py …]`. What passes with Apache's servers has to pass
 * with ours. `--record` runs them against Apache's, and writes down what passes (with-apache.txt).
 *
 * Exit codes: 0 all that Apache passes passes here, but for what is known (known-differences.ts); 1 not so, or somebody has mended
 * what is known; 2 wrong usage.
 */
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { EXIT } from '../../../cli/exit-code.js'
import { countDown } from '../../../cli/progress-line.js'
import { build } from '../../support/server-process.js'
import type { Outcome, Outcomes } from './compare.js'
import { compare, linesOf, merge, outcomesOf } from './compare.js'
import { knownDifferences } from './known-differences.js'
import { runPytest } from './pytest.js'

const RECORD = fileURLToPath(new URL('with-apache.txt', import.meta.url))
const LIMIT_MS = 15 * 60_000

const say = (text: string): void => void process.stdout.write(`${text}\n`)

const fileOf = (test: string): string => test.slice(0, test.indexOf('::'))

const readRecord = (): Outcomes => outcomesOf(existsSync(RECORD) ? readFileSync(RECORD, 'utf8').split('\n') : [])

/** Lines of a list: when no server starts, every test is a difference. */
const MOST_SHOWN = 80

const show = (title: string, tests: readonly string[]): void => {
  if (tests.length === 0) return
  say([title, ...tests.slice(0, MOST_SHOWN).map((test) => `  ${test}`)].join('\n'))
  if (tests.length > MOST_SHOWN) say(`  and ${tests.length - MOST_SHOWN} more`)
}

const judge = (expected: Outcomes, ours: Outcomes, isChosen: (test: string) => boolean): boolean => {
  const known = knownDifferences.map(({ why, tests }) => ({ why, tests: tests.filter(isChosen) }))
  const { worse, mended, idle, known: stillKnown, passed } = compare(expected, ours, known)
  show(
    'Pass with Apache ZooKeeper, not here:',
    worse.map((test) => `${test} ${ours.get(test) ?? 'did not run'}`),
  )
  show('Known not to pass, and pass: remove them from known-differences.ts', mended)
  show('Known not to pass, but neither does Apache ZooKeeper: remove them from known-differences.ts', idle)
  say(`${passed} pass, ${stillKnown} are known not to, ${worse.length} are new differences`)
  return worse.length + mended.length + idle.length === 0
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
    process.stderr.write(`error: the record has no tests of ${files.join(', ')}\n`)
    return EXIT.usage
  }
  build()
  const directory = mkdtempSync(join(tmpdir(), 'zab-kazoo-'))
  const progress = countDown(process.stderr, "kazoo's tests", expected.size)
  const ours = new Map<string, Outcome>()
  const onOutcome = (test: string, outcome: Outcome): void => {
    ours.set(test, outcome)
    progress.done()
  }
  const isComplete = await runPytest({ kind, files, directory, limitMs: LIMIT_MS, onOutcome })
  progress.end()
  say(`logs of pytest, kazoo and the servers: ${directory}`)
  if (!isComplete) say(`stopped after ${LIMIT_MS / 60_000} minutes`)
  if (!values.record) return judge(expected, ours, isChosen) && isComplete ? EXIT.held : EXIT.violated
  if (isComplete) writeFileSync(RECORD, `${linesOf(merge(record, ours)).join('\n')}\n`)
  return isComplete ? EXIT.held : EXIT.violated
}

process.exit(await main())
