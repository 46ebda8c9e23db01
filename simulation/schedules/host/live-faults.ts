/** Draws the faults that strike a running ensemble at a random moment. */
import * as fc from 'fast-check'
import type { ServerId } from '../../../src/core/configuration.js'
import type { HostCommand } from '../../host/schedule/schedule.js'
import { hostCommand } from '../../host/schedule/codec.js'
import type { AnyFault } from '../../world/faults.js'
import { between, objects } from '../combinators.js'
import { targetsOf, faults as worldFaults } from '../faults.js'
import type { Cast } from './cast.js'
import { all, damage, either, type HostSteps, load, roam, sometimes, stop, syncs, wait, write } from './steps.js'

/** The faults of the world that whole servers share, and that take their arguments from the same arbitraries. */
const SHARED = [
  'cut',
  'portCut',
  'isolation',
  'asymmetry',
  'partition',
  'reset',
  'slowLink',
  'ioError',
  'full',
] as const

/** Returns a time that exceeds a failover and a short session. */
export const longMsOf = ({ syncLimit, tickMs }: Cast): number => (4 * syncLimit + 8) * tickMs

/** Returns the enabled faults that can strike a running ensemble. */
export const liveFaults = (cast: Cast): readonly HostSteps[] => {
  const { enabled, servers, tickMs } = cast
  const longMs = longMsOf(cast)
  const targets = targetsOf({ servers: servers.length, clients: 1 })
  const { server } = targets
  const damageSoon: HostSteps = [wait(1, 5, 20, 300), damage(cast, false), { kind: 'start', group: cast.victims }]
  const choices: readonly (readonly [AnyFault, HostSteps])[] = [
    ...SHARED.map(
      (name) =>
        [name, worldFaults[name](targets).map((command) => (hostCommand.is(command) ? [command] : []))] as const,
    ),
    ['pause', objects({ kind: 'pause' }, { server, ms: fc.constantFrom(100, 2 * tickMs, 6 * tickMs, 24 * tickMs) })],
    ['slowDisk', objects({ kind: 'slowDisk' }, { server, factor: fc.constantFrom(10, 300, 5000, 50_000) })],
    ['tornSectors', powerCutUnderLoad(cast)],
    [
      'failingDns',
      [{ kind: 'failDns' }, server.chain((id) => all([stop(cast, [id]), { kind: 'start', group: [id] }]))],
    ],
    // A choice that is listed several times is taken more often.
    ...[1, 2].map(() => ['busyLink', [congestion(server), wait(longMs, 2 * longMs)]] as const),
    ...[1, 2, 3].map(() => ['shortSession', server.chain((id) => all(isolation(cast, id, longMs)))] as const),
    ...[1, 2, 3].map(
      () =>
        ['reconfigure', [sometimes(60, syncs, wait(30)), reconfiguration(cast), sometimes(50, damageSoon)]] as const,
    ),
  ]
  return choices.filter(([name]) => enabled.has(name)).map(([, steps]) => steps)
}

/** Leaves faults behind, so that the final phase must make progress beside them. */
export const lastFaults = (cast: Cast): HostSteps => [
  sometimes(70, either([], ...liveFaults(cast)), load, wait(10, 5 * cast.tickMs)),
  sometimes(25, stop(cast, cast.victims)),
]

/** Injects one fault into the running ensemble, which keeps writing. Most faults end with the round. */
export const disturbance = (cast: Cast): HostSteps => {
  const { enabled, servers, syncLimit, tickMs } = cast
  const faults = liveFaults(cast)
  const longMs = enabled.has('shortSession') ? longMsOf(cast) : (2 * syncLimit + 2) * tickMs
  if (faults.length === 0) return []
  return either(...faults).chain((injected) =>
    all([
      // With all servers, the ensemble can continue without the one that the fault strikes.
      sometimes(65, { kind: 'start', group: servers }, { kind: 'check' }),
      [sometimes(50, load, wait(1, 5)), injected, load, sometimes(50, roam)],
      // The waits are shorter than a failover, longer than one, and longer than any short session.
      [wait(10, tickMs, 5 * tickMs, longMs, longMs), sometimes(30, { kind: 'check' }, write)],
      sometimes(85, { kind: 'heal' }, injected.flatMap(repairs), sometimes(60, { kind: 'check' })),
    ]),
  )
}

const repairs = (command: HostCommand): readonly HostCommand[] =>
  command.kind === 'slowDisk' || command.kind === 'failDisk' ? [{ kind: 'repair', server: command.server }] : []

/** Cuts the power of some servers while they write batches that span several sectors. */
const powerCutUnderLoad = ({ servers }: Cast): HostSteps => [
  { kind: 'write', count: 16, bytes: 600, isBackground: true },
  objects(
    { kind: 'stop', how: 'powerCut' },
    { group: fc.subarray([...servers], { minLength: 1 }), operations: between(1, 30) },
  ),
]

/** Isolates a server, perhaps with a neighbor. It may freeze too, and later read the packets that have waited. */
export const isolation = ({ servers }: Cast, server: ServerId, longMs: number): HostSteps => [
  sometimes(30, { kind: 'pause', server, ms: longMs }, wait(1, 100, 500)),
  either(
    { kind: 'isolate', server },
    objects({ kind: 'isolate', server }, { direction: fc.constantFrom('in', 'out') }),
    { kind: 'partition', group: [server, (server % servers.length) + 1] },
  ),
  wait(longMs + 1000),
]

/** Narrows the links of a server, and sends a burst of writes that needs several times syncLimit to pass them. */
const congestion = (server: fc.Arbitrary<ServerId>): HostSteps => [
  objects({ kind: 'narrowLinks' }, { server }),
  objects({ kind: 'write', bytes: 20_000, isBackground: true }, { count: fc.constantFrom(30, 30, 100) }),
]

/** Gives every server a random role. Most stay voters. */
export const reconfiguration = ({ servers }: Cast): HostSteps =>
  fc
    .tuple(...servers.map(() => fc.constantFrom('voter', 'voter', 'voter', 'voter', 'observer', 'none')))
    .map((roles): HostCommand => {
      const having = (role: string) => servers.filter((_, index) => roles[index] === role)
      return { kind: 'setMembers', voters: having('voter'), observers: having('observer') }
    })
