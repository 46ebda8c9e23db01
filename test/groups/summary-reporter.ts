/** The reporter of `npm test`. It prints progress, failures and totals, but no line per file that passes. */
import type { TestModule, TestSpecification } from 'vitest/node'
import { DefaultReporter } from 'vitest/node'

/** Without a terminal, Vitest shows no progress, so the reporter prints one line per this many files. */
const FILES_PER_LINE = 50

export default class SummaryReporter extends DefaultReporter {
  private total = 0
  private finished = 0

  override onTestRunStart(files: readonly TestSpecification[]): void {
    super.onTestRunStart(files)
    this.total = files.length
  }

  protected override printTestModule(file: TestModule): void {
    if (file.state() === 'failed') super.printTestModule(file)
    this.finished += 1
    if (!this.isTTY && this.finished % FILES_PER_LINE === 0) this.log(` ${this.finished} of ${this.total} files`)
  }

  override onTestRunEnd(...result: Parameters<DefaultReporter['onTestRunEnd']>): void {
    super.onTestRunEnd(...result)
    this.log(' npm test skips its slow tests. To run them: npm run test:all slow\n')
  }
}
