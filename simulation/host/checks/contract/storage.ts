/** Checks what a process reports about its disk: its start (HOST-1, HOST-8), writes (HOST-3) and searches (HOST-7). */
import { basename } from 'node:path'
import { limits } from '../../../../src/configuration/limits.js'
import type { Token } from '../../../../src/core/effect.js'
import type { Zxid } from '../../../../src/core/zxid.js'
import * as Zxids from '../../../../src/core/zxid.js'
import type { ServerEffect } from '../../../../src/server/effect.js'
import type { ServerEvent } from '../../../../src/server/event.js'
import { filesOf } from '../../../../src/storage/files/names.js'
import type { HostHooks, HostStep } from '../../ensemble/observe.js'
import type { Server } from '../../ensemble/server.js'
import { type Context, harmOf, isTampered } from './context.js'
import type { Copies } from './copies.js'
import { entriesAfter, lastReconfiguration, upTo } from './logs.js'
import type { Recovered } from './promised-disk.js'
import { afterWrite, diskOf, findBrokenPromise, findMisreportedLoss, latest } from './promised-disk.js'

type Search = Extract<ServerEffect, { readonly kind: 'SeekLog' }>

/** Returns whether a log file starts at or before the zxid. A purge deletes the oldest files. */
export const hasLogFrom = ({ machine }: Server, zxid: Zxid): boolean => {
  const names = machine.disk.paths().map((path) => basename(path))
  return filesOf('log', names).some((file) => !Zxids.isAfter(file.zxid, zxid))
}

export class StorageCheck implements HostHooks {
  /** The log on disk has every entry after this zxid, unless a purge has deleted it. */
  private wholeSince = Zxids.ZERO
  private readonly searches: { readonly search: Search; readonly sinceMs: number; readonly durable: Zxid }[] = []

  constructor(
    private readonly context: Context,
    private readonly copies: Copies,
  ) {}

  beforeEffects({ after, event }: HostStep): void {
    if (event.kind === 'Started') {
      this.start(event)
      this.checkConfiguration(after.peer.configuration.lastSeen.version)
    }
    if (event.kind === 'Persisted') this.complete(event.token)
    if (event.kind === 'LogSought') this.checkSearch(event)
  }

  beforeEffect(_: number, effect: ServerEffect): void {
    const { ensemble, logs, promised, report } = this.context
    if (effect.kind === 'SeekLog')
      this.searches.push({ search: effect, sinceMs: ensemble.loop.nowMs, durable: promised.durable.log.zxid })
    if (effect.kind !== 'Persist') return
    const { durable: write, token } = effect
    const disk = afterWrite(logs, latest(promised), write)
    if (disk === undefined) return report('HOST-3', `writes a log that contradicts an earlier one (${write.kind})`)
    this.context.promised = { ...promised, unsynced: [...promised.unsynced, { token, write, disk }] }
    if (write.kind === 'Snapshot') this.wholeSince = write.zxid
  }

  private start(recovered: Recovered): void {
    const { context } = this
    const { logs, promised, server } = context
    const wasTampered = isTampered(context)
    const misreported = findMisreportedLoss(logs, promised, recovered, harmOf(context))
    if (misreported !== undefined) context.report('HOST-8', `starts with ${misreported}`)
    const problem = findBrokenPromise(logs, promised, recovered, harmOf(context))
    if (problem !== undefined) context.report('HOST-1', `starts with ${problem}`)
    context.promised = { durable: diskOf(logs, recovered) ?? promised.durable, unsynced: [] }
    context.knownDamages = server.damages.beforeStart
    this.wholeSince = recovered.durable.base
    this.copies.afterReport(context, `its ${wasTampered ? 'damaged ' : ''}state at the start`)
  }

  /** Checks that the server starts with the last configuration in its history, even from a snapshot (RECFG-3). */
  private checkConfiguration(version: Zxid): void {
    const { ensemble, promised, report } = this.context
    if (ensemble.isStatic) return
    const logged = lastReconfiguration(promised.durable.log)?.zxid ?? Zxids.ZERO
    if (!Zxids.equals(version, logged))
      report('RECFG-3', `starts with the configuration ${Zxids.show(version)} instead of ${Zxids.show(logged)}`)
  }

  private complete(token: Token): void {
    const { unsynced } = this.context.promised
    const index = unsynced.findIndex((each) => each.token === token)
    const last = unsynced[index]
    if (last === undefined) return this.context.report('HOST-3', `reports write ${token}, which is not pending`)
    this.context.promised = { durable: last.disk, unsynced: unsynced.slice(index + 1) }
    this.copies.afterReport(
      this.context,
      `${last.write.kind}${index + 1 < unsynced.length ? ', but not a later write,' : ''}`,
    )
  }

  /** Checks the result of a search of the log. To find a missing range is unsafe, and to miss one costs a snapshot. */
  private checkSearch({ found, learner, range }: Extract<ServerEvent, { readonly kind: 'LogSought' }>): void {
    const { ensemble, promised, report, server } = this.context
    const index = this.searches.findIndex(({ search }) => search.learner === learner && search.range === range)
    const [request] = index < 0 ? [] : this.searches.splice(index, 1)
    if (request === undefined) return report('HOST-7', `answers a search for server ${learner} that is not pending`)
    const log = upTo(latest(promised).log, range.upTo)
    const hasStart = Zxids.equals(upTo(log, range.after).zxid, range.after)
    const count = entriesAfter(log, range.after).length
    const { most } = request.search
    const isCutShort = found.transactions > most.transactions || found.share > most.share
    const what = `its log from ${Zxids.show(range.after)} to ${Zxids.show(range.upTo)}`
    if (found.isWhole && (!hasStart || (found.transactions !== count && !isCutShort)))
      report('HOST-7', `claims ${found.transactions} transactions in ${what}, which is not its history`)
    const hasTimedOut = ensemble.loop.nowMs - request.sinceMs >= limits.timeoutMs
    const isLogged =
      Zxids.isAfter(range.after, this.wholeSince) &&
      !Zxids.isAfter(range.upTo, request.durable) &&
      hasLogFrom(server, range.after)
    if (!found.isWhole && hasStart && !hasTimedOut && !server.isDamaged && isLogged)
      report('SYNC-4', `does not find ${what}, so server ${learner} needlessly gets a snapshot`)
  }
}
