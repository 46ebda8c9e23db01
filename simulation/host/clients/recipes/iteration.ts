/** A loop over an async generator of the client. It outlasts its round, and must end exactly when it has a reason. */
import { isRight } from 'fp-ts/lib/Either.js'
import type { Application } from './application.js'
import type { Problem } from './exercise.js'

/** Exceeds the time that the loop's body takes. */
const GRACE_MS = 100

export class Iteration<A> {
  private isRunning = true
  private isStopped = false
  private readonly controller: AbortController
  private readonly generator: AsyncGenerator<A, void>

  constructor(
    readonly application: Application,
    readonly name: string,
    start: (signal: AbortSignal) => AsyncGenerator<A, void>,
    private readonly receive: (value: A) => void,
  ) {
    this.controller = application.drawController()
    this.generator = start(this.controller.signal)
    void this.run()
  }

  /** True while the loop must receive every change. */
  get isActive(): boolean {
    return !this.isStopped && !this.controller.signal.aborted && !this.application.hasEnded
  }

  /** Ends the loop with its signal, or from outside while it waits. */
  stop(): void {
    this.isStopped = true
    if (this.application.stage.oneIn(2)) this.controller.abort()
    else void this.generator.return()
  }

  /** Records that the application has closed the source of the values. */
  expectEnd(): void {
    this.isStopped = true
  }

  findProblem(): Problem | undefined {
    const what = `${this.application.name}: ${this.name} ${this.isRunning ? 'does not end' : 'ends without a reason'}`
    return this.isRunning === this.isActive ? undefined : { clause: 'CLIENT-CALL', what }
  }

  private async run(): Promise<void> {
    const { application, controller, name } = this
    const { stage } = application
    const result = await application.call(
      { name, kind: 'recipe', options: { signal: controller.signal }, graceMs: GRACE_MS },
      async () => {
        for await (const value of this.generator) {
          this.receive(value)
          if (stage.oneIn(3)) await stage.pause()
        }
      },
    )
    this.isRunning = false
    if (isRight(result) && !this.isStopped && !application.isClosing)
      application.report('CLIENT-CALL', `${name} ends without an error, although the application has not stopped it`)
  }
}
