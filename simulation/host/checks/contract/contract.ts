/**
 * Checks the eight rules that the safety proof assumes of the code around the core
 * (proofs/source/Ensemble/Statement.lean). HOST-1 to HOST-8 check each of them at the moment when a server could break
 * it. Further checks cover leases, the fence, old disks, files, timers, clients and the ids in messages.
 * spec/clauses/invariants.md describes all checks of this folder.
 */
import type { ServerId } from '../../../../src/core/configuration.js'
import type { Ensemble } from '../../ensemble/ensemble.js'
import type { HostHooks } from '../../ensemble/observe.js'
import type { Server } from '../../ensemble/server.js'
import { ClientCheck } from './clients.js'
import type { InFlight } from './connections.js'
import { ConnectionCheck } from './connections.js'
import type { Context } from './context.js'
import { Copies } from './copies.js'
import { FenceCheck } from './fence.js'
import { FileCheck } from './files.js'
import { FloorRecord } from './floors.js'
import { IntroductionCheck } from './introductions.js'
import { type Grants, LeaseCheck } from './leases.js'
import { Logs } from './logs.js'
import { NotificationCheck } from './notifications.js'
import { OldDiskCheck } from './old-disks.js'
import { newDisk, type PromisedDisk } from './promised-disk.js'
import { StepCheck } from './steps.js'
import { StorageCheck } from './storage.js'
import { SurvivorCheck } from './survivors.js'
import { TimerCheck } from './timers.js'

export const checkContract = (ensemble: Ensemble): HostHooks => {
  const logs = new Logs()
  const copies = new Copies(ensemble.schedule.seed)
  const inFlight: InFlight = new WeakMap()
  const grants: Grants = new Map()
  const oldDisks = new OldDiskCheck(ensemble)
  const notifications = new NotificationCheck(ensemble, (id) => of(id).find((each) => each instanceof FloorRecord))
  /** What storage had promised when each image of a disk was saved. */
  const images = new Map<ServerId, PromisedDisk | undefined>()
  const files = new Map<ServerId, FileCheck>()
  const contextOf = (server: Server): Context => {
    const report = (clause: string, what: string): void => ensemble.log.report(clause, `server ${server.id} ${what}`)
    const context = { ensemble, logs, server, report, promised: newDisk(logs), knownDamages: 0 }
    files.set(server.id, new FileCheck(context))
    server.machine.onChange = (operation, path) => {
      copies.afterChange(context, operation, path)
      if (operation.startsWith('renames')) files.get(server.id)?.renamed(path)
    }
    return context
  }
  const contexts = new Map(ensemble.servers.map((server) => [server.id, contextOf(server)]))
  const survivors = new SurvivorCheck(ensemble, contexts)
  const checkersOf = (context: Context): readonly HostHooks[] => [
    new TimerCheck(context),
    new ClientCheck(context),
    new LeaseCheck(context, grants),
    new FenceCheck(context),
    new IntroductionCheck(context),
    // The history of another ensemble is not among the logs of this run.
    ...(context.server.hasForeignData
      ? []
      : [new StorageCheck(context, copies), new StepCheck(context), new ConnectionCheck(context, inFlight)]),
    files.get(context.server.id) ?? {},
    // It reads the disk that `StorageCheck` has recorded at a start.
    survivors,
    oldDisks,
    new FloorRecord(context, oldDisks),
    notifications,
  ]
  /** The checkers of each running process. */
  const processes = new Map<ServerId, readonly HostHooks[]>()
  const of = (id: ServerId): readonly HostHooks[] => {
    const context = contexts.get(id)
    if (!processes.has(id) && context !== undefined) processes.set(id, checkersOf(context))
    return processes.get(id) ?? []
  }
  return {
    opened: (id, socket) => of(id).forEach((each) => each.opened?.(id, socket)),
    beforeEffects: (step) => of(step.id).forEach((each) => each.beforeEffects?.(step)),
    beforeEffect: (id, effect) => of(id).forEach((each) => each.beforeEffect?.(id, effect)),
    logged: (id, event) => files.get(id)?.logged(id, event),
    afterEffect: (id, effect) => of(id).forEach((each) => each.afterEffect?.(id, effect)),
    stopped: (id) => {
      processes.delete(id)
      files.get(id)?.stopped()
      notifications.stopped(id)
      oldDisks.stopped(id)
    },
    imageSaved: (id) => images.set(id, contexts.get(id)?.promised),
    reverted: (id) => {
      const context = contexts.get(id)
      if (context !== undefined) context.promised = images.get(id) ?? context.promised
    },
  }
}
