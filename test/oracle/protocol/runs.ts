/** Runs simulations and checks them from their messages, with or without the state that each restart recovers. */
import { drawCommands } from '../../../simulation/schedules/workloads/workloads.js'
import type { Verdict } from '../../../oracle/verdict.js'
import { checkProtocol } from '../../../oracle/protocol/checker.js'
import type { Variation } from '../../../simulation/museum/bug.js'
import { worldOf } from '../../../simulation/museum/variation-world.js'
import { onCore } from '../../../simulation/refinement/core-hooks.js'
import type { Command } from '../../../simulation/world/command.js'
import { faultOf } from '../../../simulation/world/faults.js'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import type { Recording } from './simulated.js'
import { onTheWire, makeRecorder } from './simulated.js'

/** Returns false for disk damage, which the recorded events cannot represent. */
export const isWithoutDiskDamage = (command: Command): boolean =>
  !['olderDisk', 'emptyDisk', 'flip', 'scatteredWrites'].includes(faultOf(command) ?? '')

/** Records one run. The simulator's checks are disabled, so the run continues after a violation. */
export const run = (variation: Variation, seed: number): Recording => {
  const options = worldOf(variation, seed)
  const { recording, observe, program } = makeRecorder(variation.program)
  const commands = drawCommands(options, variation.schedule)
  runSchedule(
    { ...options, monitors: [onCore(observe)], isUnchecked: true },
    commands.filter(isWithoutDiskDamage),
    program,
  )
  return recording
}

const evidence = { restarts: (recording: Recording): Recording => recording, wire: onTheWire } as const

export type EvidenceKind = keyof typeof evidence

export const checkRecording = (recording: Recording, grain: EvidenceKind): Verdict => {
  const { setting, events } = evidence[grain](recording)
  return checkProtocol(setting, events)
}
