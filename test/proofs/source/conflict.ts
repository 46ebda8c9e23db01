/** Checks one of the fuzzer's runs for what the theorems about the core exclude. Tests bundle this with a bug. */
import type { Variation } from '../../../simulation/museum/bug.js'
import { worldOf } from '../../../simulation/museum/variation-world.js'
import { refinement } from '../../../simulation/refinement/refinement.js'
import { drawCommands } from '../../../simulation/schedules/workloads/workloads.js'
import type { Command } from '../../../simulation/world/command.js'
import type { Checker } from '../../../simulation/world/options.js'
import type { Report, WorldHooks } from '../../../simulation/world/world-hooks.js'
import { makeWorld } from '../../../simulation/world/world.js'
import * as Sequences from '../../../src/core/sequence.js'
import * as Zxids from '../../../src/core/zxid.js'
import * as server from '../../../src/server/server.js'

const CONFLICT = 'CONFLICT'

/** Fixed voters, and disks that keep what they have synced and write in order, are within the theorem. */
const isAssumed = (command: Command): boolean =>
  !['reconfigure', 'replaceDisk', 'flip', 'failDisk'].includes(command.kind) &&
  !(command.kind === 'crash' && command.loss === 'scattered')

/** Reports two different entries that servers deliver at the same position. Neither history then extends the other. */
const watchForConflict = (report: Report): WorldHooks => {
  const successors = new Map<string, string>()
  return {
    stepped: ({ id, before, after }) => {
      const { base, entries, delivered } = after.peer.history
      if (after.peer.history === before.peer.history) return
      let previous = Zxids.show(base)
      for (const next of Sequences.slice(entries, 0, delivered).map(({ zxid }) => Zxids.show(zxid))) {
        const other = successors.get(previous) ?? next
        if (other !== next) report(CONFLICT, `server ${id} delivers ${next} after ${previous}, instead of ${other}`)
        successors.set(previous, next)
        previous = next
      }
    },
  }
}

/** Returns what the checker finds in the schedule with this seed. No other checker can stop the run earlier. */
const findingOf = (checker: Checker, variation: Variation, seed: number): string | undefined => {
  const options = worldOf(variation, seed)
  const { view, start } = makeWorld(options, server)
  const world = start([checker(options, view.report)])
  for (const command of drawCommands(options, variation.schedule).filter(isAssumed)) world.run(command)
  return world.violation()?.clause
}

/** Returns whether the schedule with this seed ends in a conflict. */
export const hasConflict = (variation: Variation, seed: number): boolean =>
  findingOf((_, report) => watchForConflict(report), variation, seed) === CONFLICT

/** Returns the first action whose guards are false in the schedule with this seed, if there is one. */
export const forbiddenActionOf = (seed: number): string | undefined => findingOf(refinement(), {}, seed)
