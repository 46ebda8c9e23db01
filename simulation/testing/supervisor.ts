/** Starts the application's processes, crashes and pauses them for the injector, and restarts them. */
import { Process } from './process.js'
import type { Scheduler } from './scheduler.js'
import type { Timeline } from './timeline.js'

/** One call of `Ensemble.process`. */
interface Service {
  /** The process of the latest start. */
  process: Process
  readonly restart: () => void
  /** True once the function has settled. No fault hits it from then on. */
  hasFinished: boolean
}

export class Supervisor {
  private readonly services: Service[] = []
  /** The functions that end the current pauses and downtimes. */
  private readonly recoveries = new Set<() => void>()
  private latest: Process | undefined

  constructor(
    private readonly scheduler: Scheduler,
    private readonly timeline: Timeline,
    private readonly onStep: (process: Process) => void,
  ) {}

  /** The number of calls to `start`. */
  get count(): number {
    return this.services.length
  }

  /** Calls `main` in a new process, and again after each crash. Settles like the first call that finishes. */
  start<A>(main: () => Promise<A>): Promise<A> {
    return new Promise((resolve) => {
      const number = this.services.length
      const create = (): Process => new Process(number, this.scheduler, (process) => this.noteStep(process))
      const launch = (process: Process): void => {
        const result = Promise.try(() => process.run(main))
        const exit = (): void => {
          service.hasFinished = true
          // The process may not end in this turn, in which Node has yet to report its unhandled rejections.
          this.scheduler.setTimer(0, () => process.end(() => resolve(result)))
        }
        result.then(exit, exit)
      }
      const restart = (): void => {
        this.timeline.add('event', undefined, `process ${number} restarts`)
        service.process = create()
        launch(service.process)
      }
      const service: Service = { process: create(), restart, hasFinished: false }
      this.services.push(service)
      this.latest = service.process
      launch(service.process)
    })
  }

  /** Returns the process with this number, or by default the one that ran last, or else any, provided that it runs. */
  running(number: number | undefined): Process | undefined {
    const candidates = this.services
      .filter(({ process, hasFinished }) => !hasFinished && process.state === 'running')
      .map(({ process }) => process)
    return number === undefined
      ? (candidates.find((process) => process === this.latest) ?? candidates[0])
      : candidates.find((process) => process.number === number)
  }

  /** Ends the process, and restarts it after `ms`. `onEnded` is called once none of its code can run. */
  crash(process: Process, ms: number, onEnded: () => void): void {
    const service = this.services[process.number]
    process.end(onEnded)
    // The last step may have finished the function.
    this.recoverAfter(ms, () => service?.hasFinished === false && service.restart())
  }

  /** Stops the process for `ms`. `onPaused` is called once its current step is over. */
  pause(process: Process, ms: number, onPaused: () => void): void {
    process.pause()
    this.scheduler.setTimer(0, onPaused)
    this.recoverAfter(ms, () => {
      if (process.state === 'paused') this.timeline.add('event', undefined, `process ${process.number} resumes`)
      process.resume()
    })
  }

  /** Resumes the paused processes, and restarts the crashed ones. */
  heal(): void {
    for (const recover of this.recoveries) this.scheduler.setTimer(0, recover)
  }

  private recoverAfter(ms: number, action: () => unknown): void {
    const recover = (): void => {
      if (this.recoveries.delete(recover)) action()
    }
    this.recoveries.add(recover)
    this.scheduler.setTimer(ms, recover)
  }

  private noteStep(process: Process): void {
    if (this.services[process.number]?.hasFinished !== false) return
    this.latest = process
    this.onStep(process)
  }
}
