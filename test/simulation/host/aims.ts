/** Selects the schedules of whole servers that can reach a rare situation. Drawing a schedule costs far less than running it. */
import { firstTimeoutsOf, longestLockTimeoutMsOf } from '../../../simulation/host/ensemble/installation.js'
import type { HostCommand, HostSchedule } from '../../../simulation/host/schedule/schedule.js'
import type { Timeouts } from '../../../simulation/world/timeouts.js'

export type Aim = (schedule: HostSchedule) => boolean

const commandsOf = <Kind extends HostCommand['kind']>({ commands }: HostSchedule, kind: Kind) =>
  commands.filter((each): each is Extract<HostCommand, { readonly kind: Kind }> => each.kind === kind)

const has = (schedule: HostSchedule, kind: HostCommand['kind']): boolean => commandsOf(schedule, kind).length > 0

const limitMsOf = ({ syncLimit, tickTimeMs }: Timeouts): number => syncLimit * tickTimeMs

const hasShortLocks: Aim = (schedule) => longestLockTimeoutMsOf(schedule) < limitMsOf(firstTimeoutsOf(schedule))

export const isolatesShortLock: Aim = (schedule) => hasShortLocks(schedule) && has(schedule, 'isolate')

export const deposesBesideShortLock: Aim = (schedule) => hasShortLocks(schedule) && has(schedule, 'deposeLeader')

/** The first rolling restart gives each of three voters another limit. */
export const mixesLeases: Aim = (schedule) => {
  const limitsMs = commandsOf(schedule, 'setTimeouts').map(({ timeouts }) => limitMsOf(timeouts))
  return new Set(limitsMs.slice(0, 3)).size === 3
}

/** A client's syncs are about 60 ms apart, and a reconfiguration is pending for about one fsync per added voter. */
export const syncsBeforeSlowAdditions: Aim = ({ commands, syncMicros = 0, voters }) =>
  syncMicros >= 10_000 &&
  commands.some(
    (command, index) =>
      command.kind === 'setMembers' && command.voters.length >= voters + 2 && commands[index - 2]?.kind === 'sync',
  )

export const pausesWithinTurn: Aim = (schedule) => has(schedule, 'pauseInTurn')

export const repairsUnderLoad: Aim = ({ commands }) =>
  commands.some(({ kind }, index) => kind === 'replaceData' && commands[index + 2]?.kind === 'slowDisk')

export const revertsBesideLaggingVoter: Aim = ({ commands }) =>
  commands.some(({ kind }, index) => kind === 'revertDisk' && commands[index + 1]?.kind === 'heal')

export const restoresBesideServerWithoutId: Aim = (schedule) =>
  schedule.lacksId === true && commandsOf(schedule, 'operate')[0]?.omits === 'stop'

export const insertsForeignDiskWithoutId: Aim = (schedule) =>
  schedule.lacksId === true && commandsOf(schedule, 'replaceData').some(({ foreignEpoch = 0 }) => foreignEpoch > 2)

/** The command of the first server draws a new id, which the other servers refuse. */
export const repeatsRestoreAfterWipe: Aim = (schedule) =>
  commandsOf(schedule, 'operate').some(
    ({ repetition }) => repetition?.stops === 'all' && repetition.isWiped === true && repetition.server > 1,
  )

export const racesColleague: Aim = (schedule) =>
  commandsOf(schedule, 'member').some(
    ({ action, colleague }) =>
      colleague?.after === undefined && [action, colleague?.task?.action].every((each) => each?.startsWith('add')),
  )

export const addsServer: Aim = (schedule) =>
  commandsOf(schedule, 'member').some(({ action, host }) => action === 'add' && host === undefined)

/** The operator removes the server with the highest id, and then adds another. */
export const cancelsMistypedHost: Aim = (schedule) => commandsOf(schedule, 'member').some(({ slip }) => slip === 'typo')
