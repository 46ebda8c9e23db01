/**
 * Applies the world's checks of progress and elections to whole servers, together with those that only whole servers
 * need. A lost leader, a retry or a slow synchronization is a violation unless a fault explains it.
 *
 * Time counts only while the disks and links involved are healthy and idle, so a deadline can be very short. For
 * example, an ACK that waits for the next heartbeat is a violation. In return, most deadlines that involve a link do
 * not apply during a fault of that link or of DNS. The deadline for a server's responses pauses while one of its
 * clients reads slowly. In a run with a distant server, all deadlines allow for the delay of its links.
 */
import { defaultTiming } from '../../../src/core/config.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { ServerConfig } from '../../../src/server/config.js'
import type { Budgets } from '../../checks/budgets/budgets.js'
import { budgetsOf } from '../../checks/budgets/budgets.js'
import type { Level } from '../../checks/budgets/context.js'
import { makeMonitor } from '../../checks/budgets/monitor.js'
import { checkElections, checkVotes } from '../../checks/elections.js'
import type { Ensemble } from '../ensemble.js'
import { USUAL_FACTOR } from '../event-loop.js'
import { membersOf, zooCfgOf } from '../installation.js'
import type { HostHooks } from '../observe.js'
import type { HostSchedule } from '../schedule.js'
import { checkAttempts } from './attempts.js'
import { checkHandOver } from './hand-over.js'
import { makeIdleness } from './idleness.js'
import { checkJoining } from './joining.js'
import { checkLeases } from './leases.js'

/** Each step checks the deadlines of its server. At this interval, it also checks those of the others. */
const CHECK_INTERVAL_MS = 1000

/** Returns the checker for one run. */
export const checkProgress = (ensemble: Ensemble): HostHooks => {
  const { log } = ensemble
  const committed: { readonly zxid: Zxids.Zxid }[] = []
  const idleness = makeIdleness(ensemble)
  const level = levelOf(ensemble, { committed: () => committed, health: idleness.health })
  const monitor = makeMonitor(level)
  const { context } = monitor
  const expected = expectedConfigOf(ensemble.schedule)
  const checkers: readonly HostHooks[] = [
    checkElections(level.options, level.report),
    checkVotes(level.options, level.report),
    checkJoining(ensemble, log, context),
    checkAttempts(ensemble, log, context),
    checkHandOver(ensemble, context),
    checkLeases(ensemble, context),
  ]
  let checkedAtMs = 0
  return {
    stopped: monitor.stopped,
    stepped: (step) => {
      // A server with foreign data or a damaged zoo.cfg has another history or other limits, so it counts as down.
      if (ensemble.servers[step.id - 1]?.needsOperator === true) return monitor.stopped(step.id)
      for (const { effects } of step.core)
        for (const effect of effects)
          if (effect.kind === 'Deliver' && Zxids.isAfter(effect.entry.zxid, committed.at(-1)?.zxid ?? Zxids.ZERO))
            committed.push(effect.entry)
      idleness.record(step)
      if (level.nowMs() > checkedAtMs + CHECK_INTERVAL_MS) {
        checkedAtMs = level.nowMs()
        monitor.check()
      }
      // These checkers see the monitor's records from before the step.
      for (const each of checkers) each.beforeEffects?.(step)
      monitor.stepped({ ...step, config: expected(step.config) })
    },
  }
}

const levelOf = (ensemble: Ensemble, parts: Pick<Level, 'committed' | 'health'>): Level => {
  const { links, log, loop, schedule, servers } = ensemble
  const memberships = [ensemble.membership, ...schedule.commands.filter((command) => command.kind === 'setMembers')]
  return {
    ...parts,
    links,
    servers: servers.map(({ id }) => id),
    options: { voters: schedule.voters, reconfiguration: !ensemble.isStatic },
    budgets: hostBudgetsOf(ensemble),
    nowMs: () => loop.nowMs,
    seekLog: () => undefined,
    mayBeIgnored: (id) => memberships.some((each) => !membersOf(each).includes(id)),
    report: (clause, what) => log.report(clause, what),
  }
}

/** Node rounds a timer to milliseconds, and the shell reads its sockets before it fires some timers. */
const TIMER_MS = 2
/**
 * A message waits for the transmission in progress, and one transmission in ten carries only a part of it. The delays
 * are mostly far below their limit, so a round trip exceeds this allowance less than once in a billion times.
 */
const TRANSMISSIONS = 4
/** The time for the lookups of both servers, which take 1 ms each. */
const LOOKUPS_MS = 5

/** Derives the budgets from zoo.cfg, and not from a server's translation of it. */
const hostBudgetsOf = ({ packetMs, schedule }: Ensemble): Budgets => {
  const zooCfg = zooCfgOf(schedule)
  const timing = {
    ...defaultTiming,
    tickTimeMs: Number(zooCfg['tickTime']),
    initLimit: Number(zooCfg['initLimit']),
    syncLimit: Number(zooCfg['syncLimit']),
    leaderSyncLimit: Number(zooCfg['leaderSyncLimit']),
  }
  const syncMs = (USUAL_FACTOR * (schedule.syncMicros ?? 1000)) / 1000
  const budgets = budgetsOf(timing, { packetMs: TRANSMISSIONS * packetMs, syncMs, timerMs: TIMER_MS })
  // Only the idle time of a join counts, and attempts.ts checks when a server may abandon one before initLimit.
  return { ...budgets, joinMs: 3 * budgets.roundTripMs + LOOKUPS_MS, attemptMs: 0 }
}

/** Returns a function that replaces a server's settings for transfers and snapshots with those in zoo.cfg. */
const expectedConfigOf = (schedule: HostSchedule): ((config: ServerConfig) => ServerConfig) => {
  const zooCfg = zooCfgOf(schedule)
  const snapCount = Number(zooCfg['snapCount'] ?? 100_000)
  const committedWindow = Number(zooCfg['commitLogCount'] ?? 500)
  const snapshotSizeFactor = Number(zooCfg['snapshotSizeFactor'] ?? 0.33)
  const size = 'snapSizeLimitInKb' in zooCfg ? { snapSizeBytes: 1024 * Number(zooCfg['snapSizeLimitInKb']) } : {}
  const known = new WeakMap<ServerConfig, ServerConfig>()
  return (config) => {
    const cached = known.get(config)
    if (cached !== undefined) return cached
    const { core, snapSizeBytes: _, ...rest } = config
    const limits = { ...core.limits, committedWindow, snapshotSizeFactor }
    const expected = { ...rest, ...size, snapCount, core: { ...core, limits } }
    known.set(config, expected)
    return expected
  }
}
