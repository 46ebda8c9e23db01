/** Draws the parts that the servers play in each round: the victims of damage, and the absent ones. */
import * as fc from 'fast-check'
import type { ServerId } from '../../../src/core/configuration.js'
import { zooCfgOf } from '../../host/ensemble/installation.js'
import { countTo } from '../../world/options.js'
import { objects } from '../combinators.js'
import type { Enabled } from './swarm.js'
import type { Setup } from './setups.js'

/** The choices that several rounds of a schedule share. */
export interface Cast {
  readonly enabled: Enabled
  readonly tickMs: number
  readonly syncLimit: number
  readonly voters: number
  readonly observers: number
  readonly servers: readonly ServerId[]
  /** The servers whose files get damaged. */
  readonly victims: readonly ServerId[]
}

/** Returns the size of the largest minority. */
export const minorityOf = (voters: number): number => (voters - 1) >> 1

/**
 * Generates the cast of each round. Two rounds suffice to lose a write, and short schedules try more settings and limits
 * per minute. A third round has its own victims, because a repaired server counts as intact.
 */
export const casts = (setup: Setup, enabled: Enabled): fc.Arbitrary<readonly Cast[]> => {
  const { voters, observers, joiners = 0 } = setup
  const zooCfg = zooCfgOf(setup)
  const [tickMs, syncLimit] = [Number(zooCfg['tickTime']), Number(zooCfg['syncLimit'])]
  const servers = countTo(voters + observers + joiners)
  const sizes = { minLength: 1, maxLength: Math.max(1, minorityOf(voters)) }
  const cast: fc.Arbitrary<Cast> = objects(
    { enabled, tickMs, syncLimit, voters, observers, servers },
    { victims: fc.shuffledSubarray(servers.slice(0, voters), sizes) },
  )
  return fc
    .tuple(cast, cast, fc.constantFrom(2, 2, 2, 3))
    .map(([first, second, count]) => [first, first, second].slice(0, count))
}

/**
 * Generates the servers that are absent from each round. Usually the absent servers return in the next round and others
 * leave, while the victims stay. Two consecutive majorities then overlap as little as possible.
 */
export const absences = (rounds: readonly Cast[]): fc.Arbitrary<readonly (readonly [Cast, readonly ServerId[]])[]> => {
  const draw = (cast: Cast) =>
    fc.tuple(
      fc.constant(cast),
      fc.shuffledSubarray([...cast.servers], { minLength: cast.servers.length }),
      fc.constantFrom('none', 'any', 'rotate', 'rotate', 'rotate'),
    )
  return fc.tuple(...rounds.map(draw)).map((draws) => {
    let absent: readonly ServerId[] = []
    return draws.map(([cast, shuffled, way]) => {
      const { victims, voters } = cast
      /** Servers with 1 are the last to leave: the absent ones, the victims and the non-voters. */
      const reluctance = (id: ServerId): number => Number(absent.includes(id) || victims.includes(id) || id > voters)
      const sorted =
        way === 'rotate' ? shuffled.toSorted((one, other) => reluctance(one) - reluctance(other)) : shuffled
      absent = way === 'none' ? [] : sorted.slice(0, minorityOf(voters))
      return [cast, absent] as const
    })
  })
}
