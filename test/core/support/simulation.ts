/** Random runs for the tests of the core. They use the simulator's world, its checks and the fuzzer's workloads. */
import * as fc from 'fast-check'
import { between, objects, sample } from '../../../simulation/schedules/combinators.js'
import type { Episode, Workload } from '../../../simulation/schedules/episodes.js'
import { crash, episodes, restart, slowDisk, wait } from '../../../simulation/schedules/episodes.js'
import { LONG_SCHEDULE, workloads } from '../../../simulation/schedules/workloads/workloads.js'
import type { Command } from '../../../simulation/world/command.js'
import type { FaultName } from '../../../simulation/world/faults.js'
import { faultNames, isAllowed } from '../../../simulation/world/faults.js'
import type { Checker, WorldOptions } from '../../../simulation/world/options.js'
import { LIVENESS_MS, settle } from '../../../simulation/checks/progress.js'
import type { Schedule } from '../../../simulation/checks/schedule.js'
import type { CheckedWorld } from '../../../simulation/checks/checked-world.js'
import { makeCheckedWorld } from '../../../simulation/checks/checked-world.js'
import type { Fault } from '../../../simulation/bugs/fault.js'
import * as Zxids from '../../../src/core/zxid.js'

/** Returns `count` consecutive seeds. */
export const seedsFrom = (first: number, count: number): readonly number[] =>
  Array.from({ length: count }, (_, index) => first + index)

/** Faults that damage a disk. They are left out, so that no server has a reason to stop itself or to lose data. */
const DAMAGE: readonly FaultName[] = ['flip', 'ioError', 'full', 'olderDisk', 'emptyDisk']
const isHarmless = isAllowed(faultNames.filter((fault) => !DAMAGE.includes(fault)))

/** Draws a small committed window and three consecutive workloads, from the seed in the options. */
const scheduleOf = (options: WorldOptions, mix: readonly Workload[]): Schedule => {
  const workload = fc.constantFrom(...mix).chain((chosen) => chosen(options, LONG_SCHEDULE))
  const schedule = fc.record({
    options: objects(options, { committedWindow: between(1, 6) }),
    commands: fc.tuple(workload, workload, workload).map((parts) => parts.flat().filter(isHarmless)),
  })
  return sample(schedule, options.seed)
}

const STATIC_MIX: readonly Workload[] = [
  workloads.random,
  workloads.bursts,
  workloads.cornerCases,
  workloads.frequentElections,
  workloads.uncommittedTails,
  workloads.returningLeader,
  workloads.quickRestarts,
  workloads.crashesDuringSync,
  workloads.crashesInNewEpoch,
  workloads.crashesInTruncation,
]

/** Returns a schedule without reconfigurations. Every third has an observer, and every fourth has five voters. */
export const staticSchedule = (seed: number, mix = STATIC_MIX): Schedule =>
  scheduleOf({ seed, voters: seed % 4 === 0 ? 5 : 3, observers: seed % 3 === 0 ? 1 : 0, clients: 3 }, mix)

/** A server restarts and synchronizes while slow disks delay the commit of a reconfiguration. */
const syncBeforeCommit: Episode = ({ server, other, third, anyServer, joiner, client }) => [
  [wait(1000), [server, other, third].map((id) => slowDisk(id, 100))],
  { kind: 'reconfigure', client, voters: [anyServer], observers: [], leaving: [] },
  [wait(8, 20), crash(joiner), restart(joiner), wait(1000)],
  [server, other, third].map((id): Command => ({ kind: 'repair', server: id })),
]

/** Returns a schedule that reconfigures six servers, of which one to three are the initial voters. */
export const reconfiguringSchedule = (seed: number): Schedule => {
  const voters = 1 + (seed % 3)
  const faults = ['reconfigure', 'crash', 'reset', 'cut', 'isolation', 'slowLink', 'slowDisk'] as const
  const options = { seed, voters, observers: 0, joiners: 6 - voters, clients: 3, reconfiguration: true, faults }
  // One seed in five uses `syncBeforeCommit`, which is too narrow to be worth a larger share.
  const mix = seed % 5 === 0 ? [episodes(syncBeforeCommit)] : [workloads.random, workloads.reconfigurations]
  return scheduleOf(options, mix)
}

/** Runs the schedule until it ends or violates a safety check. `refinement` joins the default checks. */
export const simulate = (
  { options, commands }: Schedule,
  { rules, program }: Fault,
  refinement: Checker | false = false,
): CheckedWorld => {
  const world = makeCheckedWorld({ ...options, rules, checks: { refinement } }, program)
  for (const command of commands) world.run(command)
  return world
}

/** Returns the violation that ended the run, and the errors with which servers stopped themselves. */
export const violationsOf = (world: CheckedWorld): readonly string[] => {
  const violation = world.violation()
  return [...(violation === undefined ? [] : [`${violation.clause}: ${violation.what}`]), ...world.fatals()]
}

const POLL_MS = 1000

/** Ends all faults. Returns whether every server, voter or not, then serves and applies a new write (LIVE-1). */
export const recovers = (world: CheckedWorld): boolean => {
  world.driver.cancelCrashes()
  settle(world)
  const written = world.commits().at(-1)?.zxid ?? Zxids.ZERO
  const hasRecovered = (id: number): boolean => {
    const server = world.stateOf(id)
    if (server === undefined || server.peer.service.kind === 'NotServing') return false
    return !Zxids.isBefore(server.database.lastProcessed, written)
  }
  for (let waitedMs = 0; waitedMs < LIVENESS_MS && !world.servers.every(hasRecovered); waitedMs += POLL_MS)
    world.run({ kind: 'advance', ms: POLL_MS })
  return violationsOf(world).length === 0 && world.servers.every(hasRecovered)
}
