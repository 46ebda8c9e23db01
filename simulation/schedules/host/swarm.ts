/** Selects the faults that one schedule may contain. */
import * as fc from 'fast-check'
import { GENERATED_RUNBOOKS, type HostCommand } from '../../host/schedule/schedule.js'
import { faultsOf } from '../../host/schedule/faults.js'
import { type AnyFault, hostFaultGroups } from '../../world/faults.js'

export type Enabled = ReadonlySet<AnyFault>

export const isEnabled = (command: HostCommand, enabled: Enabled): boolean =>
  faultsOf(command).every((name) => enabled.has(name))

/** Most runs need these faults to stop servers, or to make use of the other faults. */
const COMMON: readonly AnyFault[] = [
  ...(['shutdown', 'kill', 'crash', 'crashAtEffect'] as const),
  ...(['liveDamage', 'multipleDamage', 'oldFileDamage', 'drop'] as const),
  // Drills and troubled joins aim these at paths that random timing rarely reaches.
  ...(['isolation', 'partition', 'pause', 'full', 'slowDisk', 'reset', 'failingDns', 'divergence'] as const),
  ...(['ioError', 'emptyDisk', 'flood'] as const),
]
/**
 * These faults have their chance divided by this number. They last for the rest of a run, need long waits, or erase
 * all traces of other damage.
 */
const RARITY: Partial<Readonly<Record<AnyFault, number>>> = {
  distantServer: 4,
  busyLink: 2,
  shortSession: 2,
  foreignDisk: 4,
  // It replaces the rounds.
  memberCommand: 3,
}
/** Locks are at risk only when these faults strike, and late heartbeats matter only to short sessions. */
const COMPANIONS: Partial<Readonly<Record<AnyFault, readonly AnyFault[]>>> = {
  shortSession: ['isolation', 'asymmetry', 'partition', 'pause'],
  busyLink: ['shortSession', 'isolation', 'asymmetry', 'partition', 'pause'],
}
const DAMAGE: readonly AnyFault[] = [...hostFaultGroups.damage, 'emptyDisk']

/** These operators need a hand-written zoo.cfg. Without any of them, `memberCommand` gets every schedule. */
const EDITORS: readonly AnyFault[] = [
  'reconfigure',
  ...hostFaultGroups.runbooks.filter((name) => !GENERATED_RUNBOOKS.includes(name)),
]

/** The percentage of the schedules that concentrate on damage. */
const DAMAGE_THEME_PERCENT = 50
/** The chance that a schedule has a fault, in percent. */
const PERCENT = { common: 85, favored: 50, besideDamage: 25, otherDamage: 8 }
/** A list of at most this many faults is the user's own selection. */
export const SHORT_LIST = 10
/** On average, a schedule has at least this many faults of a short list. */
const FAULTS_OF_SHORT_LIST = 4

/** Selects the faults of one schedule. Half of the schedules concentrate on damage, and the others on the rest. */
export const swarm = (faults: readonly AnyFault[]): fc.Arbitrary<Enabled> =>
  fc.tuple(fc.nat(99), ...faults.map(() => fc.nat(99))).map(([theme, ...rolls]) => {
    const isAboutDamage = theme < DAMAGE_THEME_PERCENT
    const isFavored = (name: AnyFault): boolean => name === 'reconfigure' || DAMAGE.includes(name) === isAboutDamage
    const unfavored = isAboutDamage ? PERCENT.besideDamage : PERCENT.otherDamage
    const percentOf = (name: AnyFault): number =>
      COMMON.includes(name) ? PERCENT.common : (isFavored(name) ? PERCENT.favored : unfavored) / (RARITY[name] ?? 1)
    const least = faults.length <= SHORT_LIST ? (100 * FAULTS_OF_SHORT_LIST) / faults.length : 0
    const chosen = faults.filter((name, index) => (rolls[index] ?? 0) < Math.max(percentOf(name), least))
    return new Set([
      ...chosen,
      ...faults.filter((name) => name === 'memberCommand' && !EDITORS.some((editor) => faults.includes(editor))),
      ...chosen.flatMap((name) => COMPANIONS[name] ?? []).filter((name) => faults.includes(name)),
    ])
  })
