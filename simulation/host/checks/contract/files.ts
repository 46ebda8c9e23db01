/**
 * Checks that the files of one server stay within their limits over all its restarts (DISK-USE). A real server exceeds
 * them only after hours, so these checks apply whenever it decides to write a snapshot, to purge or to replace a file.
 */
import { basename } from 'node:path'
import type { Zxid } from '../../../../src/core/zxid.js'
import * as Zxids from '../../../../src/core/zxid.js'
import type { ServerEffect } from '../../../../src/server/effect.js'
import type { LogEvent } from '../../../../src/server/log-event.js'
import { isSameValue } from '../../../world/equality.js'
import { historyFilesOf, zooCfgOf } from '../../ensemble/installation.js'
import type { HostHooks, HostStep } from '../../ensemble/observe.js'
import type { Context } from './context.js'
import { entriesAfter } from './logs.js'
import { hasEffect } from '../../../checks/effects.js'

/** The defaults in docs/configuration.md. */
const DEFAULTS = { snapCount: 100_000, snapSizeLimitInKb: 524_288, 'autopurge.snapRetainCount': 3 }
/** A start, and the request for a snapshot that a start has found, may each repeat the content of a file. */
const MAX_REWRITES = 2
/** Measuring the files after each append would slow the run down. */
const APPENDS_PER_MEASUREMENT = 8

interface ProcessRecord {
  /** The latest snapshot that the process has loaded, installed or requested. After damage, it is unknown. */
  snapshot: Zxid | undefined
  /** The number of damages at the start, while the reported sizes are exact. A truncation or a SNAP outdates them. */
  measuredDamages: number | undefined
  appends: number
  /** The files that the process has replaced since its last write, with their content and its number of repetitions. */
  readonly replaced: Map<string, { readonly content: Uint8Array; readonly repetitions: number }>
}

export class FileCheck implements HostHooks {
  private current: ProcessRecord | undefined
  private readonly zooCfg: Readonly<Record<string, string>>

  constructor(private readonly context: Context) {
    this.zooCfg = zooCfgOf(context.ensemble.schedule)
  }

  beforeEffects(step: HostStep): void {
    const { event } = step
    if (event.kind === 'Started') return this.start(event.durable.loss?.kind === 'Unknown')
    const { current } = this
    if (current === undefined || this.context.server.isStopping) return
    this.checkSnapshot(current, step)
    if (event.kind === 'Persisted' && (current.appends += 1) % APPENDS_PER_MEASUREMENT === 0) this.checkSizes(current)
  }

  beforeEffect(_: number, effect: ServerEffect): void {
    const { current } = this
    if (current === undefined || effect.kind !== 'Persist') return
    current.replaced.clear()
    if (effect.durable.kind === 'Truncate' || effect.durable.kind === 'Snapshot') current.measuredDamages = undefined
  }

  /** Call when the process has ended. */
  stopped(): void {
    this.current = undefined
  }

  /** Call after each line of the server's log. */
  logged(_: number, event: LogEvent): void {
    if (event !== 'history.purged') return
    const { report, server } = this.context
    const { length } = historyFilesOf(server.machine).snapshots
    if (!this.purges) report('DISK-USE', 'purges files, although autopurge.purgeInterval is 0')
    else if (length < this.setting('autopurge.snapRetainCount') && !server.isDamaged)
      report('DISK-USE', `keeps only ${length} snapshots in a purge`)
  }

  /** Call when a file has got its name. A server without faults has no reason to keep writing the same content. */
  renamed(path: string): void {
    const { context, current } = this
    if (current === undefined || this.hasFaults) return
    const [earlier, content] = [current.replaced.get(path), context.server.machine.disk.read(path)]
    const repetitions = earlier !== undefined && isSameValue(earlier.content, content) ? earlier.repetitions + 1 : 0
    current.replaced.set(path, { content, repetitions })
    if (repetitions > MAX_REWRITES) context.report('DISK-USE', `keeps rewriting ${basename(path)} without a change`)
  }

  private get purges(): boolean {
    return this.zooCfg['autopurge.purgeInterval'] !== '0'
  }

  private get hasFaults(): boolean {
    const { isDamaged, isImported, machine } = this.context.server
    return isDamaged || isImported || machine.files?.faults.has('error') === true
  }

  private setting(key: keyof typeof DEFAULTS): number {
    return Number(this.zooCfg[key] ?? DEFAULTS[key])
  }

  /** Begins a record, and checks the purge at the start. A server that restarts often never reaches another one. */
  private start(hasLoss: boolean): void {
    const { report, server } = this.context
    const { snapshots } = historyFilesOf(server.machine)
    const isIntact = !hasLoss && !this.hasFaults
    this.current = {
      snapshot: isIntact ? snapshots.at(-1)?.zxid : undefined,
      measuredDamages: isIntact ? server.damages.total : undefined,
      appends: 0,
      replaced: new Map(),
    }
    if (isIntact && this.purges && snapshots.length > this.setting('autopurge.snapRetainCount'))
      report('DISK-USE', `keeps ${snapshots.length} snapshots after the purge at its start`)
  }

  /** Checks that a snapshot follows half to all of `snapCount` or `snapSizeLimitInKb`, counted across restarts. */
  private checkSnapshot(current: ProcessRecord, { after, before, core, effects }: HostStep): void {
    const { logs, report } = this.context
    const applied = after.database.lastProcessed
    const isSaved = hasEffect(effects, 'SaveSnapshot')
    const installed = core.flatMap((each) => each.effects).findLast((effect) => effect.kind === 'InstallSnapshot')
    const since = installed?.zxid ?? current.snapshot
    current.snapshot = isSaved ? applied : since
    const hasApplied = installed === undefined && !Zxids.equals(applied, before.database.lastProcessed)
    const log = isSaved || hasApplied ? logs.endingAt(applied) : undefined
    if (since === undefined || log === undefined) return
    const entries = entriesAfter(log, since)
    const bytes = entries.reduce((sum, { transaction }) => sum + transaction.bytes.length, 0)
    const [snapCount, limitKiB] = [this.setting('snapCount'), this.setting('snapSizeLimitInKb')]
    const bytesAsCount = limitKiB > 0 ? (snapCount * bytes) / (1024 * limitKiB) : 0
    const what = `${entries.length} transactions of ${bytes} bytes after ${Zxids.show(since)}, with snapCount=${snapCount}`
    if (!isSaved && Math.max(entries.length, bytesAsCount) > snapCount)
      report('DISK-USE', `takes no snapshot of ${what}`)
    if (isSaved && entries.length + bytesAsCount < Math.floor(snapCount / 2))
      report('DISK-USE', `takes a snapshot of only ${what}`)
  }

  /** Checks the reported sizes of the directories. Call it at `Persisted`, when no log or snapshot is changing. */
  private checkSizes({ measuredDamages }: ProcessRecord): void {
    const { report, server } = this.context
    const disk = measuredDamages === server.damages.total && !this.hasFaults ? server.view?.().disk : undefined
    if (disk === undefined || server.isStarting) return
    const { logBytes, snapshotBytes } = historyFilesOf(server.machine)
    const total = logBytes + snapshotBytes
    const actual = this.zooCfg['dataLogDir'] === undefined ? [total, total] : [snapshotBytes, logBytes]
    const reported = [disk.dataDirBytes, disk.dataLogDirBytes]
    if (!isSameValue(reported, actual))
      report(
        'COUNTERS',
        `reports directories of ${reported.join(' and ')} bytes, but they have ${actual.join(' and ')}`,
      )
  }
}
