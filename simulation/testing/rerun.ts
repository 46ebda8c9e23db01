/** Checks that failures repeat. `Ensemble.run` cannot do that, because its program is bound to a used ensemble. */
import { editMessage } from './report.js'

/**
 * Wraps a test that creates its own ensemble, such as the predicate of `fc.property`. If the test throws or returns
 * false, it runs a second time with the same arguments. The wrapper then always rejects with the first error. If the rerun
 * passes or has another message, this error and all later ones start with `NOT REPEATABLE`.
 */
export const withRerun = <Args extends readonly unknown[]>(
  test: (...args: Args) => Promise<unknown>,
): ((...args: Args) => Promise<void>) => {
  const attempt = async (args: Args): Promise<void> => {
    if ((await test(...args)) === false) throw new Error('the test returned false')
  }
  // The warning stays, because fast-check shows only the last failure, which may be an effect of an earlier one.
  let warning: string | undefined
  return (...args) =>
    attempt(args).catch(async (error: unknown) => {
      warning ??= warningFor(String(error), await attempt(args).then(() => 'passed', String))
      throw warning === undefined ? error : editMessage(error, (text) => [warning, text].join('\n\n'))
    })
}

/** Returns a warning with the first line in which two outcomes differ, or undefined if they are equal. */
const warningFor = (first: string, second: string): string | undefined => {
  if (first === second) return undefined
  const [before, after] = [first.split('\n'), second.split('\n')]
  const index = [...before, undefined].findIndex((line, at) => line !== after[at])
  return [
    'NOT REPEATABLE: a failure of this test did not repeat exactly, so its seed may not replay it.',
    `  first run: ${before[index]?.trim() ?? ''}`,
    `  rerun:     ${after[index]?.trim() ?? ''}`,
    'Look for state that outlives a run, or for randomness that is not seeded. See docs/testing.md#replay-a-failure.',
  ].join('\n')
}
