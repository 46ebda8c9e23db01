/**
 * One process of the application, from its start to its crash or exit. A restart creates another.
 *
 * Code belongs to the process in whose asynchronous context it runs. Such code resumes in three ways: by a timer, by
 * input, or after an `await`. Each of them passes through this class, which holds it during a pause and drops it after
 * the end.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { Scheduler } from './scheduler.js'

type Task = () => void

const context = new AsyncLocalStorage<Process | undefined>()

/** Returns the process to which the caller belongs. Code of the test itself belongs to none. */
export const currentProcess = (): Process | undefined => context.getStore()

/** Calls `work`, so that neither it nor anything that it starts belongs to a process. */
export const outsideProcesses = <A>(work: () => A): A => context.run(undefined, work)

/** Returns a task that runs as a step of `owner`. Without an owner, it returns the task itself. */
export const stepOf = (owner: Process | undefined, task: Task): Task =>
  owner === undefined ? task : () => owner.step(task)

/** Fails the run if a process uses a connection that it has not opened, because no fault of that process would stop it. */
export const checkOwner = (owner: Process | undefined, { reportError }: Scheduler): void => {
  const user = currentProcess()
  if (user !== undefined && user !== owner)
    reportError(
      new Error(
        `process ${user.number} uses a client that it has not created since its latest start. Create the client inside the function that you pass to ensemble.process.`,
      ),
    )
}

export class Process {
  state: 'running' | 'paused' | 'ended' = 'running'
  /** These functions release what the operating system would at the end of the process. They run none of its code. */
  readonly cleanups = new Set<Task>()
  /** The promise callbacks that wait for the end of a pause. As in Node, they run before any timer or input. */
  private readonly continuations: Task[] = []
  /** The timers and input that wait for the end of a pause, oldest first. */
  private readonly events: Task[] = []

  /** @param onStep called when a step begins. If it stops the process, that step is the last one to run. */
  constructor(
    readonly number: number,
    private readonly scheduler: Scheduler,
    private readonly onStep: (process: Process) => void,
  ) {}

  /** Calls `work`. It belongs to this process, like everything that it starts. */
  run<A>(work: () => A): A {
    return context.run(this, work)
  }

  /** Handles a timer or input that can run the application's code. */
  step(task: Task): void {
    this.handle(() => {
      this.onStep(this)
      task()
    })
  }

  /** Handles a timer or input: at once, after the pause, or never. */
  handle(task: Task): void {
    if (this.state === 'running' && this.events.length === 0) this.run(task)
    else if (this.state !== 'ended') this.events.push(task)
  }

  /** Calls a promise callback. While the process is stopped, returns a promise that calls it after the pause, or never. */
  continueWith(callback: () => unknown): unknown {
    if (this.state === 'running') {
      this.onStep(this)
      return callback()
    }
    return new Promise<void>((resolve) => {
      if (this.state === 'paused') this.continuations.push(resolve)
    }).then(callback)
  }

  pause(): void {
    if (this.state === 'running') this.state = 'paused'
  }

  resume(): void {
    if (this.state !== 'paused') return
    this.state = 'running'
    for (const resolve of this.continuations.splice(0)) resolve()
    this.catchUp()
  }

  /** Lets no further step begin. Once the current step is over, it runs the cleanups and then `onEnded`. */
  end(onEnded: Task): void {
    this.state = 'ended'
    this.continuations.length = 0
    this.events.length = 0
    this.scheduler.setTimer(0, () => {
      for (const cleanup of this.cleanups) cleanup()
      this.cleanups.clear()
      onEnded()
    })
  }

  /** Handles the events that have waited, each after the promise callbacks of the previous one. */
  private catchUp(): void {
    this.scheduler.setTimer(0, () => {
      const task = this.state === 'running' ? this.events.shift() : undefined
      if (task === undefined) return
      this.catchUp()
      this.run(task)
    })
  }
}
