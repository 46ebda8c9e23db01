/**
 * Checks that the shell does not leave work undone. Computation takes no simulated time, so healthy servers that owe
 * something must be using a disk or the network. If they do neither, they have lost a wake-up or a flush.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Ensemble } from '../ensemble.js'
import type { Health } from '../../checks/budgets/health.js'
import type { Excuse } from '../excuses.js'
import { healthOf } from '../health.js'
import { reportUnless } from '../run-log.js'
import type { Server } from '../server.js'

/** A recurring kind of work, such as the messages of one connection. */
export interface Obligation {
  readonly clause: string
  /** The servers that must take part. The obligation ends when one of them stops. */
  readonly servers: readonly Server[]
  /** Describes the work that is outstanding now, if there is any. */
  readonly outstanding: () => string | undefined
  /** Returns a number that changes whenever the work advances. */
  readonly progress: () => number
  /** The most packets that may follow each other without visible progress. By default, that is one round trip. */
  readonly packets?: number
  /** Returns the time since which anything else that the work needs is healthy. */
  readonly healthySinceMs?: () => number
  /** Returns the excuse for overdue work, if it has one. The obligation then ends. */
  readonly excuse?: () => Excuse | undefined
}

/** The progress of outstanding work at the last check, and the time at which it last changed. */
interface Wait {
  progress: number | undefined
  sinceMs: number
}

/** The period of the checks. It is well below the shortest heartbeat, which would hide a lost flush. */
const PERIOD_MS = 40

export class Obligations {
  readonly health: Health
  private readonly all = new Map<Obligation, Wait>()

  constructor(private readonly ensemble: Ensemble) {
    const { loop } = ensemble
    this.health = healthOf(ensemble)
    const checkAll = (): void => {
      for (const [obligation, wait] of this.all) this.check(obligation, wait)
      loop.schedule(loop.main, PERIOD_MS, checkAll)
    }
    checkAll()
  }

  /** Returns a function that ends the obligation. */
  add(obligation: Obligation): () => void {
    this.all.set(obligation, { progress: undefined, sinceMs: 0 })
    return () => void this.all.delete(obligation)
  }

  stopped(id: ServerId): void {
    for (const each of this.all.keys()) if (each.servers.some((server) => server.id === id)) this.all.delete(each)
  }

  private check(obligation: Obligation, wait: Wait): void {
    const { log, loop, packetMs } = this.ensemble
    const { clause, outstanding, packets = 2 } = obligation
    const work = outstanding()
    const progress = work === undefined ? undefined : obligation.progress()
    if (progress === undefined || progress !== wait.progress)
      return void Object.assign(wait, { progress, sinceMs: loop.nowMs })
    const idleMs = Math.round(loop.nowMs - Math.max(wait.sinceMs, this.idleSinceMs(obligation)))
    const limitMs = PERIOD_MS + packets * packetMs
    if (idleMs <= limitMs) return
    reportUnless(log, obligation.excuse?.(), clause, `${work}, although it has been idle for ${idleMs} ms`)
    this.all.delete(obligation)
  }

  /** Returns the time since which the servers and their links have been healthy, and their disks idle. */
  private idleSinceMs({ servers, healthySinceMs }: Obligation): number {
    const { disk, link, process } = this.health
    const timesMs = servers.flatMap(({ id, machine }) => [
      ...[process(id), disk(id), machine.diskBusyUntilMs],
      ...servers.map((other) => link(id, other.id)),
    ])
    return Math.max(...timesMs, healthySinceMs?.() ?? 0)
  }
}
