/** Names the faults that a command or a schedule contains. */
import { type AnyFault, faultOf } from '../../world/faults.js'
import { DAMAGE_FAULTS, type HostCommand, type HostSchedule } from './schedule.js'

/** The name under which each fault of a command is enabled. */
export const COMMAND_FAULTS = { kill: 'kill', powerCut: 'crash', fullDisk: 'full' } as const

const when = (condition: unknown, fault: AnyFault): readonly AnyFault[] => (condition ? [fault] : [])

/** Returns the faults that must all be enabled for a command. */
export const faultsOf = (command: HostCommand): readonly AnyFault[] => {
  switch (command.kind) {
    case 'start':
    case 'write':
    case 'check':
    case 'sync':
    case 'readSlowly':
    case 'awaitJoin':
    case 'awaitMoment':
    case 'settle':
      return []
    case 'member':
    case 'installElsewhere':
      return ['memberCommand']
    case 'killLeader':
      return ['kill']
    case 'isolateLeader':
      return ['isolation']
    case 'deposeLeader':
      return ['partition']
    case 'flood':
      return ['flood']
    case 'pauseUntilTimer':
    case 'pauseInTurn':
      return ['pause']
    case 'failFile':
      return ['full']
    case 'setTimeouts':
      return ['otherTimeouts']
    case 'saveImage':
    case 'revertDisk':
      return ['revertedDisk']
    case 'diverge':
      return ['divergence']
    case 'stop':
      return [
        command.how === 'powerCut' ? 'crash' : (command.how ?? 'shutdown'),
        ...when(command.operations, 'crashAtEffect'),
      ]
    case 'operate':
      return [
        command.runbook,
        ...when(command.operations, 'crash'),
        ...(command.commandFaults ?? []).map(({ how }) => COMMAND_FAULTS[how]),
      ]
    case 'roam':
      return ['drop']
    case 'slowDns':
      return ['slowDns']
    case 'failDns':
      return ['failingDns']
    case 'relocate':
      return ['distantServer']
    case 'narrowLinks':
      return ['busyLink']
    case 'firewall':
      return ['firewall']
    case 'setMembers':
      return ['reconfigure']
    case 'replaceData':
      return [(command.foreignEpoch ?? command.peer) === undefined ? 'emptyDisk' : 'foreignDisk']
    case 'damage':
      return [
        ...command.files.flatMap(({ how, age, isConfiguration }) => [
          DAMAGE_FAULTS[how],
          ...when(age, 'oldFileDamage'),
          ...when(isConfiguration, 'configurationDamage'),
        ]),
        ...when(command.isLive, 'liveDamage'),
        ...when(command.files.length > 1, 'multipleDamage'),
      ]
    default:
      return [faultOf(command) ?? []].flat()
  }
}

/** Returns the faults of a schedule, each once. */
export const faultsIn = (schedule: HostSchedule): readonly AnyFault[] => [
  ...new Set([
    ...schedule.commands.flatMap(faultsOf),
    ...when(schedule.hasLocks, 'shortSession'),
    ...when(schedule.losesResponses, 'drop'),
    ...when(schedule.triesPorts, 'flood'),
    ...when(schedule.slowDiskOf, 'steadySlowDisk'),
    ...when(schedule.firstCut, 'crash'),
    ...when(schedule.tearsSectors, 'tornSectors'),
  ]),
]
