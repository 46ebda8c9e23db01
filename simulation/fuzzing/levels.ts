/** The levels of simulation. The *world* runs the pure server, and the *host* runs whole production servers. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import type { AnyFault } from '../world/faults.js'
import { faultNames, hostFaultModifiers, hostFaultNames } from '../world/faults.js'

export const LEVELS = ['world', 'host'] as const

export type Level = (typeof LEVELS)[number]

/** The faults that each level can inject without another fault. */
const INJECTABLE: Readonly<Record<Level, readonly AnyFault[]>> = {
  world: faultNames,
  host: hostFaultNames.filter((name) => !hostFaultModifiers.includes(name)),
}

/**
 * Returns the chosen level, or by default both, without a level that can inject none of the faults. An empty list of
 * faults suits every level. Returns Left if no level remains, because such a search would not test the faults.
 */
export const levelsOf = (chosen: Level | undefined, faults: readonly AnyFault[]): Either<string, readonly Level[]> => {
  const candidates = chosen === undefined ? LEVELS : [chosen]
  const levels = candidates.filter(
    (level) => faults.length === 0 || faults.some((name) => INJECTABLE[level].includes(name)),
  )
  if (levels.length > 0) return right(levels)
  const choices = new Set(candidates.flatMap((level) => INJECTABLE[level]))
  const where = `the ${candidates.join(' or ')} level`
  return left(`--faults: ${faults.join(',')} injects nothing at ${where}. Add one of ${[...choices].join(', ')}`)
}
