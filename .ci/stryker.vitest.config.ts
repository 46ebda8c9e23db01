/** Selects the tests that run against each mutant of src/core. Tests of single steps run first. */
import { fileURLToPath } from 'node:url'
import { defineConfig } from 'vitest/config'
import type { TestSpecification } from 'vitest/node'
import { BaseSequencer } from 'vitest/node'

const root = fileURLToPath(new URL('..', import.meta.url))

/** These files take the longest, and most mutants are killed before they start. */
const isLong = ({ moduleId }: TestSpecification): boolean => /\/(peer|reasons)\.test\.ts$/.test(moduleId)

class QuickFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const byName = files.sort((first, second) => (first.moduleId < second.moduleId ? -1 : 1))
    return Promise.resolve([...byName.filter((file) => !isLong(file)), ...byName.filter(isLong)])
  }
}

export default defineConfig({
  root,
  test: {
    root,
    include: ['test/core/**/*.test.ts'],
    exclude: [
      // These tests simulate whole servers, which is too slow to repeat for each mutant.
      'test/core/{premises,reconfiguring,safety}.test.ts',
    ],
    retry: 0,
    // The tags of vitest.config.ts select nothing here.
    strictTags: false,
    // Each mutant gets a new worker. Its test files share that worker, so the sources are loaded only once.
    isolate: false,
    maxWorkers: 1,
    testTimeout: 60_000,
    sequence: { sequencer: QuickFirst },
  },
})
