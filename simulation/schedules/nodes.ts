/** The schedules for the programs of `zab fuzz --node`. They assume nothing about which server leads. */
import fc from 'fast-check'
import { between, objects } from './combinators.js'
import { fault } from './commands.js'
import type { Episode, Steps } from './episodes.js'
import { crash, either, episodes, heal, isolate, maybe, repeat, request } from './episodes.js'
import { reset, restart, slowDisk, using, wait } from './episodes.js'
import type { Command } from '../world/command.js'
import type { FaultName } from '../world/faults.js'
import { faultOf, isAllowed } from '../world/faults.js'
import type { Schedule } from '../checks/schedule.js'
import type { ServerId } from '../../src/core/configuration.js'

/** The faults that ZAB itself must survive. The others concern ZooKeeper's ports, files, clocks and clients. */
export const nodeFaults: readonly FaultName[] = [
  ...(['cut', 'isolation', 'asymmetry', 'partition', 'reset', 'midFrame', 'halfOpen', 'slowLink'] as const),
  ...(['crash', 'crashAtEffect', 'crashAtSync', 'slowDisk'] as const),
]

/** Returns whether an ensemble of nodes can execute the command. */
export const isNodeCommand = (command: Command): boolean =>
  faultOf(command) === undefined
    ? ['advance', 'next', 'request', 'restart', 'heal'].includes(command.kind)
    : isAllowed(nodeFaults)(command)

/** Progress is checked only at the end of a schedule, so short schedules check it more often. */
const commandCount = fc.constantFrom(1, 40, 200)

/** Nodes ignore the content of a request. This one is the simplest, so shrinking leaves it alone. */
const submit = request(0, { op: 'create', path: '/a', value: 0 })

/**
 * Generates schedules with the enabled faults.
 * @param electionMs the usual time that the nodes need to recover from a fault
 */
export const nodeSchedules = (
  voters: number,
  faults: readonly FaultName[],
  electionMs: number,
): fc.Arbitrary<Schedule> => {
  const options = { seed: 0, voters, observers: 0, clients: 1 }
  // Swarm testing: each schedule uses a random subset of the episodes.
  const commands = fc
    .tuple(fc.subarray([...episodesOf(voters, faults, electionMs)], { minLength: 1 }), commandCount)
    .chain(([chosen, count]) => episodes(...chosen)(options, count))
  return objects(
    {},
    {
      options: objects(options, { seed: fc.nat(0xffff_ffff) }),
      commands: commands.map((all) => all.filter(isAllowed(faults))),
    },
  )
}

const episodesOf = (voters: number, faults: readonly FaultName[], electionMs: number): readonly Episode[] => {
  const servers = Array.from({ length: voters }, (_, index) => index + 1)
  const briefly = wait(1, 15)
  const forElection = wait(electionMs, 3 * electionMs)
  const load = repeat(between(1, 3), submit, maybe(briefly))
  const anyFault =
    faults.length === 0
      ? []
      : fault(
          { servers: voters, clients: 1 },
          faults.map((name) => [name, 1]),
        )
  const repair = [heal, servers.map(restart)]
  const crashAll = using(fc.constantFrom(undefined, 'all', 'none'), (loss) => servers.map((each) => crash(each, loss)))
  /** The largest minority that includes the server. */
  const minorityOf = (server: ServerId): readonly ServerId[] =>
    servers.filter((each) => (each - server + voters) % voters < (voters - 1) >> 1)
  const startWithout = (server: ServerId): Steps => [
    [crashAll, heal],
    servers.filter((each) => !minorityOf(server).includes(each)).map(restart),
  ]
  /** Counting events instead of time stops in each phase of a protocol, however short the phase is. */
  const events = (max: number): Steps => objects({ kind: 'next' }, { count: between(1, max) })
  const partOfRecovery = events(15 * voters)
  const commit = [forElection, load, wait(30)]
  const uncommittedTail = [servers.map(isolate), repeat(between(1, 4), submit), briefly]
  const withSlowDisk = (server: ServerId, ...steps: readonly Steps[]): Steps => [
    either(...[10, 100, 1000].map((factor) => slowDisk(server, factor))),
    steps,
    slowDisk(server, 1),
  ]
  return [
    // Any fault strikes during a broadcast.
    () => [load, anyFault, maybe(load), either(briefly, partOfRecovery, forElection), maybe(repair)],
    // A connection breaks between two broadcasts.
    ({ server, other }) => [load, reset(server, other), briefly, load, wait(1, electionMs)],
    // A different majority takes over. A former primary may keep running.
    ({ server }) => [
      [repair, minorityOf(server).map((each) => either(isolate(each), crash(each))), maybe(load)],
      either(partOfRecovery, commit),
    ],
    // Values arrive throughout a recovery.
    ({ server, anyServer }) => [
      startWithout(server),
      maybe(repair),
      withSlowDisk(anyServer, repeat(10, events(3 * voters), submit)),
    ],
    // A majority recovers, completely or not, and then loses power.
    ({ server }) => [startWithout(server), either(partOfRecovery, commit, [commit, uncommittedTail])],
    // Faults interrupt a recovery that some servers survive.
    ({ server }) => [
      [crashAll, repair, partOfRecovery],
      either(
        repeat(between(1, 3), anyFault, events(3 * voters)),
        servers.map((peer) => reset(server, peer)),
        servers.map((each) => maybe(crash(each), restart(each))),
      ),
    ],
    // Three majorities follow each other. The second stops during recovery, while the writes of one server lag behind.
    ({ server, other, third }) => [
      [startWithout(server), commit, uncommittedTail],
      [startWithout(other), withSlowDisk(server, either(partOfRecovery, forElection), maybe(load, wait(30)))],
      [startWithout(third), commit, maybe(startWithout(other), commit)],
    ],
    // The next majority depends on a server that has lost its unsynced writes.
    ({ server, other, third }) => [
      [startWithout(third), forElection, withSlowDisk(server, load, wait(5, 30))],
      [startWithout(other), commit],
    ],
  ]
}
