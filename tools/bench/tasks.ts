/** Runs the tasks of a benchmark in order, shows the time that remains, and ends early at an interruption. */
import { showDuration } from '../../src/text/quantities.js'
import type { Control, Progress } from './options.js'

export interface Task {
  /** A rough guess. The times of the finished tasks correct it for this machine. */
  readonly expectedSeconds: number
  readonly run: (progress: Progress) => Promise<unknown>
}

export type Ending = 'Finished' | 'Interrupted'

/** Returns the notes that keep a saved table from passing for a complete one. */
export const endingWarnings = (ending: Ending): readonly string[] =>
  ending === 'Finished' ? [] : ['Warning: the run was interrupted, so the table has only the finished measurements.']

/** The guesses weigh as much as this much measured time, so that one short task cannot distort the estimate. */
const TRUSTED_SECONDS = 30

const expectedOf = (tasks: readonly Task[]): number => tasks.reduce((sum, task) => sum + task.expectedSeconds, 0)

/** Runs the tasks, and adds the remaining time to each of their steps. Rejects if a task fails before `stop` fires. */
export const runTasks = async (
  tasks: readonly Task[],
  { progress, stop }: Control,
  nowSeconds = (): number => performance.now() / 1000,
): Promise<Ending> => {
  const start = nowSeconds()
  try {
    for (const [index, { expectedSeconds, run }] of tasks.entries()) {
      stop.throwIfAborted()
      const taskStart = nowSeconds()
      const slowness = (taskStart - start + TRUSTED_SECONDS) / (expectedOf(tasks.slice(0, index)) + TRUSTED_SECONDS)
      const step = (text: string): void => {
        const ofThisTask = Math.max(1, slowness * expectedSeconds - (nowSeconds() - taskStart))
        const seconds = Math.round(ofThisTask + slowness * expectedOf(tasks.slice(index + 1)))
        progress.step(`[${showDuration(1000 * seconds)} left] ${text}`)
      }
      await run({ ...progress, step })
    }
    return 'Finished'
  } catch (error) {
    if (stop.aborted) return 'Interrupted'
    throw error
  } finally {
    progress.end()
  }
}
