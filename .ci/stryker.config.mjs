// Configuration for `npm run mutation`, which takes about an hour. mutation.mjs compares the surviving mutants
// with equivalent-mutants.ndjson. To mutate selected files:
// `npm run mutation -- --mutate src/core/zxid.ts,src/core/vote.ts`.
export default {
  packageManager: 'npm',
  plugins: ['@stryker-mutator/vitest-runner'],
  testRunner: 'vitest',
  vitest: { configFile: '.ci/stryker.vitest.config.ts', related: false },
  // clause.ts contains no logic to mutate.
  mutate: ['src/core/**/*.ts', '!src/core/clause.ts'],
  coverageAnalysis: 'perTest',
  ignoreStatic: true,
  mutator: {
    // Error texts and clause ids do not affect behaviour. test/spec/citations.test.ts checks the ids.
    excludedMutations: ['StringLiteral'],
  },
  concurrency: 1,
  // A surviving mutant runs every test. With a short timeout on a busy machine, Stryker would count it as killed.
  timeoutMS: 60_000,
  timeoutFactor: 2,
  reporters: ['progress-append-only', 'clear-text', 'json'],
  jsonReporter: { fileName: 'dist/mutation/report.json' },
  clearTextReporter: { logTests: false, allowColor: false, reportTests: false },
  tempDirName: 'dist/mutation/sandbox',
  cleanTempDir: 'always',
  ignorePatterns: ['dist', 'docs', 'deploy'],
  // Equivalent mutants alone can lower the score of a few files. mutation.mjs rejects every other survivor.
  thresholds: { high: 95, low: 90, break: process.argv.includes('--mutate') ? null : 90 },
}
