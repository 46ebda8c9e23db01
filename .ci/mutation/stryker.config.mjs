/** Stryker's configuration for the mutants that main.mjs has selected in one folder. */
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { EXCLUDED_MUTATIONS, keyOf } from './mutants.mjs'

const root = path.join(import.meta.dirname, '../..')
const directory = `dist/mutation/${process.env.ZAB_MUTATED_FOLDER}`
const selection = JSON.parse(readFileSync(path.join(root, directory, 'selection.json'), 'utf8'))
const keys = new Set(selection.keys)

/** Stryker selects by range, and a range can contain other mutants. This checker rejects those before they are tested. */
const selectedOnly = {
  init: async () => undefined,
  check: async (mutants) =>
    Object.fromEntries(
      mutants.map(({ id, fileName, location, replacement }) => [
        id,
        keys.has(keyOf({ file: path.relative(root, fileName), location, becomes: replacement }))
          ? { status: 'passed' }
          : { status: 'compileError', reason: 'not selected' },
      ]),
    ),
}

export const strykerPlugins = [{ kind: 'Checker', name: 'selected-only', factory: () => selectedOnly }]

export default {
  packageManager: 'npm',
  plugins: ['@stryker-mutator/vitest-runner', import.meta.url],
  testRunner: 'vitest',
  vitest: { configFile: '.ci/mutation/vitest.config.ts', related: false },
  mutate: selection.ranges,
  mutator: { excludedMutations: EXCLUDED_MUTATIONS },
  checkers: ['selected-only'],
  coverageAnalysis: 'perTest',
  // Code that runs only while modules load, such as a constant, is not mutated.
  ignoreStatic: true,
  // When the checker has finished, Stryker gives its place to a second test runner.
  concurrency: 1,
  // Each mutant starts with cold code and a new heap. vitest.config.ts at the root explains these options.
  testRunnerNodeArgs: [
    '--no-turbo-inlining',
    '--min-semi-space-size=32',
    '--max-semi-space-size=32',
    '--single-threaded-gc',
  ],
  // A surviving mutant runs every test that covers it. With a short timeout on a busy machine, it would count as killed.
  timeoutMS: 60_000,
  timeoutFactor: 3,
  reporters: ['progress-append-only', 'json'],
  jsonReporter: { fileName: `${directory}/report.json` },
  tempDirName: `${directory}/sandbox`,
  cleanTempDir: 'always',
  ignorePatterns: ['/dist'],
  disableTypeChecks: false,
}
