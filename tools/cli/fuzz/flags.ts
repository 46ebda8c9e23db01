/** Parses the options of `zab fuzz`. */
import { InvalidArgumentError, Option } from 'commander'
import type { Shard } from '../../../model/fuzzing/campaign.js'
import type { FuzzOptions } from '../../../oracle/fuzzing/fuzz.js'
import type { FaultName } from '../../../model/simulator/faults.js'
import { faultGroups, faultNames } from '../../../model/simulator/faults.js'

export interface FuzzFlags extends FuzzOptions {
  readonly junit?: string
  readonly json?: true
  readonly html?: string
  readonly bug?: string
  /** Prints the coverage after the headline. */
  readonly coverage?: true
  /** The shell command that starts an external implementation. */
  readonly node?: string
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

const groups = Object.keys(faultGroups)

/** The faults that each word of `--faults` stands for. */
const faultsByWord = new Map<string, readonly FaultName[]>([
  ['all', faultNames],
  ...Object.entries(faultGroups),
  ...faultNames.map((name) => [name, [name]] as const),
])

/**
 * Parses `none` or a comma-separated list of faults, fault groups and `all`. Throws an InvalidArgumentError for an
 * unknown name.
 */
export const faultsOf = (text: string): readonly FaultName[] => {
  if (text === 'none') return []
  const words = text.split(',')
  const unknown = words.find((word) => !faultsByWord.has(word))
  const selected = words.flatMap((word) => faultsByWord.get(word) ?? [])
  if (unknown === undefined) return faultNames.filter((name) => selected.includes(name))
  throw new InvalidArgumentError(
    `Unknown fault "${unknown}". Choose all, none, a group (${groups.join(', ')}) or a single fault (${faultNames.join(', ')}).`,
  )
}

/** Returns the `--faults` option, which defaults to `all`. */
export const faultsOption = (): Option =>
  new Option('--faults <list>', `faults to inject: all, none, fault names or groups (${groups.join(',')})`)
    .argParser(faultsOf)
    .default(faultNames, 'all')
