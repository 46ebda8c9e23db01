/**
 * The reporter of `npm test`. It prints progress, failures and totals, but no line per file that passes. Vitest counts
 * the tests of the longer runs as skipped, so this reporter removes them from the totals and says where they run.
 */
import type { RunnerTask, RunnerTestFile } from 'vitest'
import type { TestModule, TestSpecification } from 'vitest/node'
import { DefaultReporter } from 'vitest/node'

/** Without a terminal, Vitest shows no progress, so the reporter prints one line per this many files. */
const FILES_PER_LINE = 50

/** The runs that include more tests than `npm test`, by their tag. A test with both tags belongs to the first. */
const LONGER_RUNS = [
  { tag: 'full', where: 'only in the full run: npm run test:all -- --full slow' },
  { tag: 'gate', where: 'in the gate: npm run test:all slow' },
] as const

export default class SummaryReporter extends DefaultReporter {
  private total = 0
  private finished = 0

  override onTestRunStart(files: readonly TestSpecification[]): void {
    super.onTestRunStart(files)
    this.total = files.length
    if (this.isTTY) this.log(' Slow tests run in the gate or the full run. The progress below counts them as skipped.')
  }

  protected override printTestModule(file: TestModule): void {
    if (file.state() === 'failed') super.printTestModule(file)
    this.finished += 1
    if (!this.isTTY && this.finished % FILES_PER_LINE === 0) this.log(` ${this.finished} of ${this.total} files`)
  }

  override reportTestSummary(files: RunnerTestFile[], errors: unknown[], leakCount: number): void {
    const runs = files.flatMap(testsOf).map(longerRunOf)
    this.log()
    for (const run of LONGER_RUNS.toReversed()) {
      const count = runs.filter((each) => each === run).length
      if (count > 0) this.log(` ${count} slower ${count === 1 ? 'test runs' : 'tests run'} ${run.where}`)
    }
    const quickFiles = files
      .map((file) => ({ ...file, tasks: testsOf(file).filter((test) => longerRunOf(test) === undefined) }))
      .filter(({ tasks, result }) => tasks.length > 0 || result?.state === 'fail')
    super.reportTestSummary(quickFiles, errors, leakCount)
  }
}

const testsOf = (task: RunnerTask): readonly RunnerTask[] =>
  task.type === 'test' ? [task] : task.tasks.flatMap(testsOf)

/** Returns the run to which `npm test` leaves a test, or undefined for a test of `npm test` itself. */
const longerRunOf = ({ mode, tags = [] }: RunnerTask) =>
  mode === 'skip' ? LONGER_RUNS.find(({ tag }) => tags.includes(tag)) : undefined
