/** Records the clients of simulated ensembles as history files. */
import { drawCommands } from '../../../simulation/schedules/workloads/workloads.js'
import type { Command } from '../../../simulation/world/command.js'
import type { Variation } from '../../../simulation/museum/bug.js'
import { worldOf } from '../../../simulation/museum/variation-world.js'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import { showEvent } from '../../../oracle/history/codec.js'
import { eventsOf } from './writer.js'

/** The requests that affect other responses or watch events, but that the history format cannot express. */
const UNRECORDABLE = ['createContainer', 'createMortal', 'setQuota', 'setACL', 'addWatch', 'removeWatch']

const isRecordable = (command: Command): boolean =>
  command.kind !== 'request' || !UNRECORDABLE.includes(command.action.op)

/** Returns the history lines of one run. The run continues after a violation. */
export const linesOfRun = (variation: Variation, seed: number): readonly string[] => {
  const options = worldOf(variation, seed)
  const commands = drawCommands(options, variation.schedule).filter(isRecordable)
  const { world } = runSchedule({ ...options, isUnchecked: true }, commands, variation.program)
  return eventsOf(world.history()).map(showEvent)
}
