/**
 * The concurrent form of classic.test.ts.
 *
 * 1. fast-check generates commands: requests of concurrent clients, crashes, restarts and partitions.
 * 2. The real servers execute them in a simulated world, whose network, disks and clocks depend only on a seed.
 * 3. The sequential model must give the same responses in some legal order (model/definition.ts). As in ZooKeeper, a
 *    read may miss recent writes of other clients, unless it follows a `sync`. Unlike in ZooKeeper, that holds even
 *    beside a deposed leader.
 *
 * After a failure, fast-check removes commands while the test still fails, and prints the rest with its seed. To replay
 * seed 7, run `ZAB_SEED=7 npx vitest run model-based.test`. `zab fuzz` is the long-running form of these commands.
 */
import * as fc from 'fast-check'
import { it } from 'vitest'
import { checkWithZxids } from '../../model/consistency/check.js'
import { checkFreshness } from '../../model/consistency/checkers/freshness.js'
import { type History, isCompleted, showCall } from '../../model/consistency/history/history.js'
import { all } from '../../model/consistency/verdict.js'
import { command, PATHS } from '../../simulation/schedules/commands.js'
import { heal, request, restart, sequence } from '../../simulation/schedules/episodes.js'
import { Shrinkable, withoutChunks } from '../../simulation/schedules/shrink.js'
import { workloads } from '../../simulation/schedules/workloads/workloads.js'
import { type CheckedWorld, makeCheckedWorld } from '../../simulation/checks/checked-world.js'
import { type Command, showCommand } from '../../simulation/world/command.js'
import type { WorldOptions } from '../../simulation/world/options.js'
import { LIVENESS_MS, settle } from '../../simulation/checks/progress.js'
import { cover } from '../support/cover.js'

/** Three voters and one non-voting server, with one client each. The small limits make the servers use snapshots. */
const ENSEMBLE: WorldOptions = { seed: 0, voters: 3, observers: 1, clients: 4, committedWindow: 5, snapCount: 15 }

// --- 1. Generate commands

const faults = (['crash', 'crashAtSync', 'partition', 'reset'] as const).map((name) => [name, 1] as const)

/** One request, wait, restart, repair or fault. A request does not wait for its response, so requests overlap. */
const single = command({ servers: 4, clients: 4 }, { faults, faultPercent: 25, pace: 1 }).map((one) => [one])

/** Short sequences that chance rarely produces, such as "isolate a server, send writes, crash it, restart it". */
const episodes = (
  ['bursts', 'uncommittedTails', 'frequentElections', 'crashesDuringSync', 'crashesInNewEpoch', 'cornerCases'] as const
).map((name) => new Shrinkable(workloads[name](ENSEMBLE, 1), { simpler: withoutChunks, keyOf: JSON.stringify }))

/** A deposed leader keeps its clients only if the earlier faults have ended. */
const besideDeposedLeader = new Shrinkable(sequence([heal, restart(4), workloads.deposedLeader(ENSEMBLE, 1)]), {
  simpler: withoutChunks,
  keyOf: JSON.stringify,
})

/** Concurrent requests have no known order yet, so `run` needs no model. The world records them for step 3. */
const toStep = (commands: readonly Command[]): fc.Command<object, CheckedWorld> => ({
  check: () => true,
  run: (_model, world) => commands.forEach(world.run),
  toString: () => `\n  ${commands.map(showCommand).join('; ') || 'nothing'}`,
})

const steps = fc.commands(
  [single, single, single, ...episodes, besideDeposedLeader].map((arbitrary) => arbitrary.map(toStep)),
  { maxCommands: 24, size: 'max' },
)

// --- 2. Run the real servers

/** Connects one client to each server and reads every path there, so that a diverged replica gives a wrong response. */
const readEveryReplica = (world: CheckedWorld): void => {
  const unreached = () => world.servers.filter((server, client) => world.clients[client]?.server() !== server)
  for (let waitedMs = 0; waitedMs < LIVENESS_MS && unreached().length > 0; waitedMs += 500) {
    for (const server of unreached()) world.run({ kind: 'move', client: server - 1, server })
    world.run({ kind: 'advance', ms: 500 })
  }
  for (const server of unreached()) world.report('LIVENESS', `server ${server} accepts no client`)
  for (const client of world.clients.keys()) {
    world.run(request(client, { op: 'sync' }))
    for (const path of ['/', ...PATHS]) world.run(request(client, { op: 'getChildren2', path }))
  }
  world.run({ kind: 'advance', ms: 500 })
}

// --- 3. Compare with the sequential model

/** Throws unless the responses are proven linearizable. An empty history or an undecided search also fails. */
const assertLinearizable = (world: CheckedWorld): void => {
  const history = world.history()
  if (!history.calls.some(isCompleted)) throw new Error('LIVENESS: no request has completed')
  const verdict = all([checkWithZxids(history), checkFreshness(history)])
  if (verdict.kind === 'Inconclusive') throw new Error(`UNKNOWN: ${verdict.why}`)
  if (verdict.kind === 'Violation')
    throw new Error([`${verdict.clause}: ${verdict.what}`, ...verdict.calls.map(showCall)].join('\n  '))
}

/**
 * Many bugs reach a client only after a second, rare fault. Checkers therefore also verify the protocol's invariants at
 * every step of every server, such as "a transaction is durable on a quorum when it commits".
 */
const assertInvariants = (world: CheckedWorld): void => {
  const violation = world.violation()
  if (violation !== undefined) throw new Error(`${violation.clause}: ${violation.what}`)
}

/** The property. model-based-bugs.test.ts passes worlds with known bugs, to show that the property can fail. */
export const behavesLikeTheModel = (
  makeWorld: (options: WorldOptions) => CheckedWorld,
  inspect?: (history: History) => void,
) =>
  fc.property(fc.noShrink(fc.nat().map((worldSeed) => ({ worldSeed }))), steps, ({ worldSeed }, drawn) => {
    const world = makeWorld({ ...ENSEMBLE, seed: worldSeed })
    fc.modelRun(() => ({ model: {}, real: world }), drawn)
    inspect?.(world.history())
    // End all faults, restart the crashed servers, and wait until a write commits.
    world.driver.cancelCrashes()
    settle(world)
    readEveryReplica(world)
    assertInvariants(world)
    assertLinearizable(world)
  })

/** `unbiased` stops fast-check from preferring the shortest lists of commands. */
export const BUDGET = { numRuns: 50, plugins: [fc.unbiased()] }

it('responds like the sequential model under concurrency, crashes, restarts and partitions', async () => {
  const classify = cover({ hasConcurrentClients: 50, hasUnknownOutcome: 50, hasLeaderChange: 40 })
  const inspect = ({ calls, commits = [] }: History): void => {
    const requests = calls.filter(({ operation }) => operation.op !== 'createSession')
    classify({
      hasConcurrentClients: requests
        .filter(isCompleted)
        .some(({ session, invoked, outcome }) =>
          requests.some(
            (other) => other.session !== session && invoked <= other.invoked && other.invoked < outcome.returned,
          ),
        ),
      hasUnknownOutcome: requests.some(({ outcome }) => outcome.kind === 'unknown'),
      hasLeaderChange: new Set(commits.map(({ zxid }) => zxid.epoch)).size > 1,
    })
  }
  await fc.assert(behavesLikeTheModel(makeCheckedWorld, inspect), BUDGET)
})
