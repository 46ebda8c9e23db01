/** Parses the options of `zab fuzz`. */
import { InvalidArgumentError, Option } from 'commander'
import type { Shard } from '../../../simulation/fuzzing/campaign.js'
import type { FuzzOptions } from '../../../simulation/fuzzing/fuzz.js'
import type { Level } from '../../../simulation/fuzzing/levels.js'
import type { Stage } from '../../../simulation/schedules/stages.js'
import { STAGE, stageNames } from '../../../simulation/schedules/stages.js'
import type { AnyFault } from '../../../simulation/world/faults.js'
import { faultGroups, hostFaultGroups } from '../../../simulation/world/faults.js'

export interface FuzzFlags extends FuzzOptions {
  /** By default, both levels get about equal time. */
  readonly level?: Level
  /** The time limit for shrinking, in milliseconds. The default depends on the level. */
  readonly shrink?: number
  /** The number of schedules that run at once. By default, it depends on the cores and the memory. */
  readonly jobs?: number
  readonly junit?: string
  readonly json?: true
  readonly html?: string
  readonly bug?: string
  /** Prints the coverage after the headline. */
  readonly coverage?: true
  /** The shell command that starts an external implementation. */
  readonly node?: string
  /** The stage of the course. By default, a node gets the whole test. */
  readonly stage?: Stage
}

/** Parses a shard such as `2/4`, the second of four. Throws an InvalidArgumentError for other text. */
export const shardOf = (text: string): Shard => {
  const [, first, second] = /^(\d{1,5})\/(\d{1,5})$/.exec(text) ?? []
  const index = Number(first)
  const count = Number(second)
  if (first === undefined || second === undefined || index < 1 || index > count)
    throw new InvalidArgumentError('Expected i/n with 1 ≤ i ≤ n, such as 2/4.')
  return { index, count }
}

/** Parses the name of a stage. `4` means its last part, 4e. Throws an InvalidArgumentError for other text. */
export const stageOf = (text: string): Stage => {
  const stage = text === '4' ? STAGE.isolatedLeader : stageNames.find((name) => name === text)
  if (stage === undefined) throw new InvalidArgumentError(`Choose from ${stageNames.join(', ')}.`)
  return stage
}

const groupsOfBothLevels = [faultGroups, hostFaultGroups].flatMap((each) => Object.entries<readonly AnyFault[]>(each))
const groups = [...new Set(groupsOfBothLevels.map(([group]) => group))]
const allFaults = groupsOfBothLevels.flatMap(([, names]) => names)

/** The faults that each word of `--faults` stands for. Groups of the same name are merged. */
export const faultsByWord = new Map<string, readonly AnyFault[]>([
  ['all', allFaults],
  ...groups.map(
    (group) => [group, groupsOfBothLevels.flatMap(([other, names]) => (other === group ? names : []))] as const,
  ),
  ...allFaults.map((name) => [name, [name]] as const),
])

/**
 * Parses `none` or a comma-separated list of faults, fault groups and `all`. A word after `-` is omitted, and
 * a list that only omits starts from `all`. Throws an InvalidArgumentError for an unknown name.
 */
export const faultsOf = (text: string): readonly AnyFault[] => {
  if (text === 'none') return []
  const words = text.split(',')
  const added = words.filter((word) => !word.startsWith('-')).flatMap(faultsOfWord)
  const omitted = words.filter((word) => word.startsWith('-')).flatMap((word) => faultsOfWord(word.slice(1)))
  return allFaults.filter((name) => (added.length === 0 || added.includes(name)) && !omitted.includes(name))
}

const faultsOfWord = (word: string): readonly AnyFault[] => {
  const faults = faultsByWord.get(word)
  if (faults !== undefined) return faults
  throw new InvalidArgumentError(
    `Unknown fault "${word}". Choose all, none, a group (${groups.join(', ')}) ` +
      `or a single fault (${allFaults.join(', ')}).`,
  )
}

/** Returns the `--faults` option, which defaults to `all`. */
export const faultsOption = (): Option =>
  new Option('--faults <list>', `faults to inject: all, none, names, -names to omit, or groups (${groups.join(',')})`)
    .argParser(faultsOf)
    .default(allFaults, 'all')
