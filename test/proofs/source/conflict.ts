/** Checks whether servers deliver conflicting histories in one of the fuzzer's runs. Tests bundle it with a bug. */
import type { Variation } from '../../../simulation/museum/bug.js'
import { worldOf } from '../../../simulation/museum/variation-world.js'
import { drawCommands } from '../../../simulation/schedules/workloads/workloads.js'
import type { Command } from '../../../simulation/world/command.js'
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

/** Returns whether the schedule with this seed ends in a conflict. No other checker can stop the run earlier. */
export const hasConflict = (variation: Variation, seed: number): boolean => {
  const options = worldOf(variation, seed)
  const { view, start } = makeWorld(options, server)
  const world = start([watchForConflict(view.report)])
  for (const command of drawCommands(options, variation.schedule).filter(isAssumed)) world.run(command)
  return world.violation()?.clause === CONFLICT
}
