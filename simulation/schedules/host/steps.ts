/** The small steps from which the episodes of a schedule are built. */
import * as fc from 'fast-check'
import type { ServerId } from '../../../src/core/configuration.js'
import { type Damage, DAMAGE_FAULTS, type HostCommand } from '../../host/schedule/schedule.js'
import type { AnyFault } from '../../world/faults.js'
import { between, merged, objects, weighted } from '../combinators.js'
import { sequence, type Steps } from '../episodes.js'
import { isEnabled } from './swarm.js'
import type { Cast } from './cast.js'

export type HostSteps = Steps<HostCommand>

export const all = sequence<HostCommand>
export const either = (...alternatives: readonly HostSteps[]) => fc.oneof(...alternatives.map(all))
export const sometimes = (percent: number, ...steps: readonly HostSteps[]) =>
  weighted([percent, all(steps)], [100 - percent, all([])])
export const wait = (...choices: readonly number[]) => objects({ kind: 'advance' }, { ms: fc.constantFrom(...choices) })

/** A large first write. Later ones are small beside it, so that a DIFF from disk is smaller than a snapshot. */
export const firstWrite = sometimes(85, { kind: 'write', count: 12, bytes: 2000 })
export const sizes = {
  count: fc.constantFrom(1, 3, 8, 16),
  bytes: weighted([9, fc.constantFrom(1, 100)], [1, fc.constant(3000)]),
}
export const write = objects({ kind: 'write' }, sizes)
export const load = objects({ kind: 'write', isBackground: true }, sizes)
export const slowRead = objects({ kind: 'readSlowly' }, { ms: fc.constantFrom(0, 30, 300) })
export const syncs = objects({ kind: 'sync' }, { count: fc.constantFrom(12, 24) })
export const roam = objects({ kind: 'roam' }, { count: fc.constantFrom(2, 6) })

export const stop = ({ enabled }: Cast, group: readonly ServerId[], isTimed = false): HostSteps => {
  const ways = ([{}, { how: 'kill' }, { how: 'powerCut' }] as const)
    .map((way): HostCommand => ({ kind: 'stop', group, ...way }))
    .filter((command) => isEnabled(command, enabled))
  if (group.length === 0 || ways.length === 0) return []
  const timing = objects({}, { operations: fc.oneof(between(1, 10), between(1, 80 * group.length)) })
  const now = fc.constantFrom(...ways)
  if (!enabled.has('crashAtEffect')) return now
  return isTimed ? merged(now, timing) : either(now, now, [load, merged(now, timing)])
}

/** Damages the files that a victim has written last, or any of its files, or replaces its data. */
export const damage = ({ enabled, servers, victims }: Cast, isLive: boolean): HostSteps => {
  const server = fc.constantFrom(...victims)
  const weightOf = (name: AnyFault, weight: number): number => (enabled.has(name) ? weight : 0)
  const kinds = (['zero', 'shorten', 'empty', 'delete', 'flip', 'spoil'] as const).filter((how) =>
    enabled.has(DAMAGE_FAULTS[how]),
  )
  const permille = fc.oneof(fc.nat(999), between(700, 999), fc.nat(7))
  const file = (target: fc.Arbitrary<Omit<Damage, 'how'>>): fc.Arbitrary<Damage> =>
    merged(
      objects({}, { how: fc.constantFrom(...kinds, ...kinds.filter((how) => how === 'shorten')), permille }),
      target,
    )
  const aged = (age: number) => (age === 0 ? {} : { age })
  const newest = (count: number) => fc.tuple(...Array.from({ length: count }, (_, age) => file(fc.constant(aged(age)))))
  // Logs and snapshots hold almost all bytes. A number selects any family.
  const family = objects(
    {},
    { family: fc.oneof(fc.constantFrom('log', 'log', 'log', 'snapshot'), fc.constant('log'), fc.nat(999)) },
  )
  const any = merged(family, fc.constantFrom(...(enabled.has('oldFileDamage') ? [0, 0, 1, 1, 1, 2, 4] : [0])).map(aged))
  const configuration = fc.constantFrom(0, 1, 1, 2).map((age) => ({ ...aged(age), isConfiguration: true as const }))
  const olderLog = objects({ family: 'log' }, { age: fc.constantFrom(1, 1, 1, 2) })
  const files = () =>
    weighted<readonly Damage[]>(
      [4, fc.tuple(file(any))],
      [weightOf('multipleDamage', 3), between(2, 3).chain(newest)],
      [weightOf('multipleDamage', 2), fc.array(file(any), { minLength: 2, maxLength: 3 })],
      [weightOf('configurationDamage', 8), fc.tuple(file(configuration))],
      // A running server reads few of its files. Other damage has no effect before a restart.
      [weightOf('oldFileDamage', isLive ? 50 : 0), fc.tuple(file(olderLog))],
    )
  const timing = fc.constant(isLive ? { isLive } : {})
  return weighted<readonly HostCommand[]>(
    [kinds.length > 0 ? 1 : 12, all([])],
    [weightOf('emptyDisk', isLive ? 0 : 4), all(objects({ kind: 'replaceData' }, { server }))],
    [
      weightOf('foreignDisk', isLive ? 0 : 30),
      either(
        objects({ kind: 'replaceData' }, { server, foreignEpoch: between(1, 8) }),
        objects({ kind: 'replaceData' }, { server, peer: fc.constantFrom(...servers) }),
      ),
    ],
    kinds.length > 0
      ? [40, all(merged(objects({ kind: 'damage' }, { server, files: files() }), timing))]
      : [0, all([])],
  )
}

export const repairAll = ({ servers }: Cast): HostSteps => servers.map((server) => ({ kind: 'repair', server }))
