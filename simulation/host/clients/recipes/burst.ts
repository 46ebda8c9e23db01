/**
 * A *burst* runs the public `Client` and its recipes against the healthy ensemble. A few applications compete in short
 * rounds, while faults strike their requests. After each round, everything that they see must agree with the tree.
 *
 * A reconnect or a later change would hide a missed event, which is why the rounds are short. The servers stay healthy,
 * because a client sees their faults only as what tap.ts causes more cheaply: delays and lost connections.
 */
import type { Network } from '../../../../src/host/host.js'
import { pick } from '../../../world/random.js'
import type { Ensemble } from '../../ensemble/ensemble.js'
import { recoveryLimitMs } from '../../ensemble/promises.js'
import type { Recipe } from '../../schedule/schedule.js'
import { Application } from './application.js'
import { Caches } from './caches.js'
import type { Exercise, Problem } from './exercise.js'
import { Followers } from './followers.js'
import { Locks } from './locks.js'
import { Services } from './services.js'
import { Stage } from './stage.js'
import { Updates } from './updates.js'
import { Watches } from './watches.js'
import { Writes } from './writes.js'

const APPLICATIONS = 3
const ROUNDS = 3
/** The delay on the links of one learner, so that its clients read an outdated tree. */
const LAG_MS = 20
/** Exceeds the pause before a recipe's retry, so a client that polls is never quiet for this long. */
const QUIET_MS = 250
/** A connected client whose server lags for this long loses its connection, because that server loses its lease. */
const STALE_MS = 20_000

const EXERCISES: Readonly<Record<Recipe, new (stage: Stage) => Exercise>> = {
  lock: Locks,
  update: Updates,
  watch: Watches,
  follow: Followers,
  cache: Caches,
  service: Services,
}
/** These recipes need a tree that changes. */
const READERS: readonly Recipe[] = ['watch', 'follow', 'cache']

/** Runs a burst of these recipes. Call it when all members serve. It leaves one of them with slower links. */
export const runRecipes = (ensemble: Ensemble, network: Network, recipes: readonly Recipe[]): Promise<void> => {
  const stage = new Stage(ensemble, network)
  const writes = recipes.some((each) => READERS.includes(each)) ? [new Writes(stage)] : []
  return new Burst(stage, [...writes, ...recipes.map((each) => new EXERCISES[each](stage))]).run(ROUNDS)
}

export class Burst {
  /** Includes those whose session has ended. */
  private readonly applications: Application[] = []
  private names = 0

  constructor(
    private readonly stage: Stage,
    private readonly exercises: readonly Exercise[],
  ) {}

  async run(rounds: number): Promise<void> {
    const { ensemble, history, random } = this.stage
    ensemble.hooks.push(history)
    const learners = ensemble.members().filter(({ state }) => state?.service.kind !== 'Leader')
    for (const link of ensemble.linksOf(learners[random.below(learners.length)]?.id))
      link.distanceMs = Math.max(link.distanceMs, LAG_MS)
    for (let round = 0; round < rounds; round += 1) await this.inTime(this.play(round))
    await this.inTime(this.finish())
  }

  private live(): readonly Application[] {
    return this.applications.filter(({ hasEnded }) => !hasEnded)
  }

  private async play(round: number): Promise<void> {
    const { stage } = this
    stage.log.note('helpful', `the applications begin round ${round + 1}`)
    // A reconnect can also repair a recipe that has started wrongly.
    stage.aim.isOn = stage.isFaulty && (round > 0 || !stage.oneIn(4))
    const open = () => Application.open(stage, `application ${(this.names += 1)}`)
    this.applications.push(...(await Promise.all(Array.from({ length: APPLICATIONS - this.live().length }, open))))
    const live = this.live()
    const victim = live[stage.random.below(2 * live.length)]
    const endings: Promise<void>[] = []
    victim?.tap.soon(() => endings.push(this.end(victim)), 40)
    await Promise.all(live.flatMap((each) => this.exercises.map((exercise) => exercise.play(each, round))))
    stage.aim.isOn = false
    for (const { tap } of live) tap.triggers.clear()
    await stage.pause()
    await Promise.all(endings)
    await this.settle()
  }

  /** Ends a session, or puts it at risk, in the middle of its calls. */
  private async end(application: Application): Promise<void> {
    const { stage } = this
    if (stage.oneIn(3) && stage.takeOutage())
      await Promise.all([application.isolate(), stage.oneIn(4) && stage.pause().then(() => application.close())])
    else await this.endAtOnce(application)
  }

  private endAtOnce(application: Application): Promise<void> {
    const { stage } = this
    const [text, end] = pick<readonly [string, () => Promise<void>]>(stage.random, [
      ['closes its client', () => application.close()],
      ['closes its client', () => application.close()],
      ['sends a wrong credential', () => application.logInWrongly()],
      ['wakes from a sleep of its machine', () => application.wake()],
    ])
    stage.log.note('helpful', `${application.name} ${text}`)
    return end()
  }

  private async finish(): Promise<void> {
    for (const exercise of this.exercises) await exercise.finish?.({ live: this.live(), settle: () => this.settle() })
    const findLeak = (): Problem | undefined => {
      const what = this.applications.map((each) => each.findLeak()).find((each) => each !== undefined)
      return what === undefined ? undefined : { clause: 'CLIENT-LEAK', what }
    }
    await this.settle(findLeak)
    await Promise.all(this.live().map((each) => each.checkLimits()))
    await Promise.all(this.applications.map((each) => each.close()))
    await this.settle(findLeak)
  }

  /** Waits until the clients are connected and quiet, and have no problem. Reports one that lasts. */
  private async settle(findOther: () => Problem | undefined = () => undefined): Promise<void> {
    const { log, loop } = this.stage
    const countFrames = (): number => this.applications.reduce((sum, { tap }) => sum + tap.frames, 0)
    for (let quietMs = 0; ;) {
      const frames = countFrames()
      await loop.sleep(Math.max(QUIET_MS, quietMs))
      const isQuiet = countFrames() === frames && this.live().every(({ client }) => client.state === 'connected')
      quietMs = isQuiet ? Math.max(QUIET_MS, 2 * quietMs) : 0
      if (!isQuiet) continue
      const problem = this.exercises.map((each) => each.findProblem()).find((each) => each !== undefined) ?? findOther()
      if (problem === undefined) return
      // A report ends the run.
      if (quietMs >= STALE_MS) log.report(problem.clause, problem.what)
    }
  }

  /** Reports work that does not end. The limit is long, because a waiter may have to outlast a holder's session. */
  private inTime(work: Promise<void>): Promise<void> {
    const { ensemble, log, loop } = this.stage
    const report = (): void => {
      const calls = this.applications.flatMap(({ name, pending }) =>
        [...pending].map((call) => `${call.name} of ${name}`),
      )
      const clause = calls.some((each) => each.startsWith('lock')) ? 'STUCK-LOCK' : 'CLIENT-CALL'
      log.report(clause, `the applications do not come to rest. Pending calls: ${calls.join(', ') || 'none'}`)
    }
    return work.finally(loop.schedule(loop.main, 2 * recoveryLimitMs(ensemble), report))
  }
}
