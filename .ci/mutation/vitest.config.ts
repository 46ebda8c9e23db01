/** Selects the tests that run against each mutant: mainly those in the folder of `test` that mirrors the mutated one. */
import { fileURLToPath } from 'node:url'
import { defineConfig } from 'vitest/config'
import type { Reporter, TestSpecification } from 'vitest/node'
import { BaseSequencer } from 'vitest/node'

const root = fileURLToPath(new URL('../..', import.meta.url))

/**
 * The first failure ends a mutant's run. Neighbouring mutants usually fail in the same file, so the file that failed
 * last starts first. The files that never failed follow, quickest first. A lower rank means an earlier start.
 */
const ranks = new Map<string, number>()
let failures = 0

const rankFiles: Reporter = {
  onTestCaseResult: (test) => {
    if (test.result().state === 'failed') ranks.set(test.module.moduleId, -++failures)
  },
  onTestModuleEnd: (file) => {
    if (!ranks.has(file.moduleId)) ranks.set(file.moduleId, file.diagnostic().duration)
  },
}

class ByRank extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rankOf = ({ moduleId }: TestSpecification): number => ranks.get(moduleId) ?? 0
    return Promise.resolve(files.toSorted((first, second) => rankOf(first) - rankOf(second)))
  }
}

const folder = process.env['ZAB_MUTATED_FOLDER'] ?? 'core'

/** The tests in other folders that are the only quick ones for a part of a folder, such as a restore through its command. */
const ELSEWHERE: Readonly<Record<string, readonly string[]>> = {
  configuration: [
    'test/shell/{listen-addresses,open-peer-ports}.test.ts',
    'test/storage/settings/server-lines-writer.test.ts',
  ],
  host: ['test/shell/host.test.ts'],
  operator: ['test/tools/cli/backup/{incomplete,restore}.test.ts', 'test/tools/cli/init/init.test.ts'],
  shell: ['test/simulation/host/{lifecycle,server-lines}.test.ts'],
  transport: ['test/shell/{certificate-expiry,own-certificate}.test.ts'],
}

export default defineConfig({
  root,
  test: {
    root,
    include: [`test/${folder}/**/*.test.ts`, ...(ELSEWHERE[folder] ?? [])],
    exclude: [
      // These files are too slow to repeat for each mutant.
      'test/{core/{premises,reconfiguring,safety},storage/crash,server/extremes}.test.ts',
      // These files start processes, which load no mutant.
      'test/{client/node/fake-timers,host/runtime/assert-process,service/memory,shell/without-proc,storage/node/durable-write}.test.ts',
      // This file reads the text of the sources, which Stryker has rewritten.
      'test/shell/error-listeners.test.ts',
    ],
    tags: [{ name: 'gate' }, { name: 'full' }],
    tagsFilter: ['!full'],
    setupFiles: 'test/support/seed.ts',
    // Each mutant gets a new worker. Its test files share that worker, so the sources are loaded only once.
    isolate: false,
    maxWorkers: 1,
    testTimeout: 60_000,
    sequence: { sequencer: ByRank },
    reporters: [rankFiles],
  },
})
