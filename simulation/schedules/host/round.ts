/** Draws the rounds, and the conditions that outlast all rounds. */
import * as fc from 'fast-check'
import type { ServerId } from '../../../src/core/configuration.js'
import { FIREWALL_IDLE_MS } from '../../host/checks/final-phase.js'
import type { HostCommand } from '../../host/schedule/schedule.js'
import { between, merged, objects, weighted } from '../combinators.js'
import type { Setup } from './setups.js'
import type { Cast } from './cast.js'
import { all, damage, either, type HostSteps, load, roam, slowRead, sometimes, stop, wait, write } from './steps.js'
import { EARLY_RUNBOOKS, runbook } from './runbook.js'
import { disturbance } from './live-faults.js'
import { drill, troubledJoin } from './drills.js'

/** The conditions that last for the whole run. Every promise still applies. */
export const lasting = ({ voters, observers }: Setup): HostSteps => [
  merged(
    objects({ kind: 'relocate' }, { server: between(1, voters + observers), ms: fc.constantFrom(0, 5, 20) }),
    fc.constantFrom({}, { bytesPerSecond: 1_000_000 }),
  ),
  { kind: 'firewall', idleMs: FIREWALL_IDLE_MS },
]

/** Generates all rounds from their casts and absent servers. One of them has trouble. */
export const rounds = (plans: readonly (readonly [Cast, readonly ServerId[]])[]): HostSteps =>
  fc
    .nat(plans.length - 1)
    .chain((troubled) =>
      all(plans.map(([cast, absent], index) => round(cast, absent, index === troubled ? trouble(cast) : []))),
    )

const trouble = (cast: Cast): HostSteps => [
  [sometimes(50, roam, wait(100)), sometimes(50, slowRead)],
  [sometimes(50, disturbance(cast)), sometimes(50, troubledJoin(cast)), drill(cast)],
]

/** Stops the absent servers and perhaps more, starts the others, checks them and writes. The episodes follow. */
const round = (cast: Cast, absent: readonly ServerId[], episodes: HostSteps): HostSteps => {
  const { enabled, servers, victims } = cast
  const present = servers.filter((id) => !absent.includes(id))
  const start: HostCommand = { kind: 'start', group: present }
  const someOf = (group: readonly ServerId[]) => fc.oneof(fc.subarray([...group]), fc.constant(group))
  const stopSome = (isTimed: boolean) => someOf(present).chain((group) => all(stop(cast, group, isTimed)))
  /** Stops the absent servers, and perhaps some of the `others`. */
  const leave = (others: readonly ServerId[]) =>
    weighted<readonly ServerId[]>([1, fc.constant([])], [2, someOf(others)])
      .map((also) => servers.filter((id) => absent.includes(id) || also.includes(id)))
      .chain((group) => all(stop(cast, group)))
  const damageStopped = [leave(present), sometimes(90, damage(cast, false))]
  const damageRunning = [leave(present.filter((id) => !victims.includes(id))), damage(cast, true)]
  return [
    sometimes(20, load, wait(1, 5, 20)),
    either(damageStopped, enabled.has('liveDamage') ? damageRunning : damageStopped),
    // Recovery, the election or synchronization is interrupted.
    sometimes(15, start, sometimes(50, wait(200, 220, 250)), stopSome(true)),
    [start, { kind: 'check', orStartAll: true }, write],
    // The absent servers miss more than one epoch.
    sometimes(35, stopSome(false), start, write),
    episodes,
    victims.map((server) => sometimes(80, { kind: 'repair', server })),
    sometimes(10, runbook(cast, EARLY_RUNBOOKS)),
    // A server records its progress every second.
    sometimes(60, wait(1200)),
  ]
}
