/** Attaches the standard checkers to a simulated world. */
import * as Sequences from '../../src/core/sequence.js'
import * as server from '../../src/server/server.js'
import { apply } from '../../src/service/apply.js'
import * as Databases from '../../src/service/database.js'
import type { Commit, History } from '../../model/consistency/history/history.js'
import { makeBudgetMonitor } from './budgets/monitor.js'
import { checkFuzzyReplay } from './fuzzy-replay.js'
import { checkHolders } from './holders.js'
import type { Checks } from './invariants/checks.js'
import { makeChecks } from './invariants/checks.js'
import { modelSettingsOf } from './model-settings.js'
import { checkRestoration } from './restoration.js'
import { historyOf } from '../world/clients/client-log.js'
import { commitsOf } from './commits.js'
import { makeDisk } from '../world/disks/disk.js'
import { initialWrites } from '../world/ensemble-age.js'
import type { Program } from '../world/machines/node.js'
import type { WorldOptions } from '../world/options.js'
import { configOf, isReconfigurable, votersOf } from '../world/options.js'
import { quorumPredicateOf } from '../world/quorums.js'
import { makeRandom } from '../world/random.js'
import { checkService } from './service/service-checks.js'
import type { WorldHooks } from '../world/world-hooks.js'
import type { World, WorldView } from '../world/world.js'
import { makeWorld } from '../world/world.js'

type Clients = Parameters<typeof historyOf>[0]

/** A world, and the facts that only its checkers can derive. */
export interface CheckedWorld extends World {
  /** Returns the committed sequence so far. */
  readonly committed: Checks['committed']
  /** Returns the committed transactions in the form that the client history uses. */
  readonly commits: () => readonly Commit[]
  /** Returns what the clients have observed, with the commits and the servers' settings. Defaults to the world's clients. */
  readonly history: (clients?: Clients) => History
  /**
   * Returns whether a fault still has effects or a member has yet to rejoin. Always false if progress budgets are
   * disabled.
   */
  readonly isRecovering: () => boolean
  /** Describes the collections that would be too large if the servers were idle. Needs progress budgets. */
  readonly excesses: () => readonly string[]
  /** Checks log replay over fuzzy snapshots of the committed sequence so far. `replay` defaults to `apply`. */
  readonly checkReplay: (replay?: typeof apply) => void
}

/**
 * Starts a world whose every step is checked. The first violation halts the run. `program` is the server
 * implementation under test.
 *
 * The invariants are always checked. `options.checkers` adds the caller's checkers, `options.hasBudgets` the
 * progress budgets, and `options.profile` the service checks. `finish` in schedule.ts checks the complete run.
 */
export const makeCheckedWorld = (options: WorldOptions, program: Program = server): CheckedWorld => {
  const unstarted = makeWorld(options, program)
  const { view } = unstarted
  const checks = makeInvariantChecks(options, view)
  const budgets = options.hasBudgets === true ? makeBudgetMonitor({ ...view, options, checks }) : undefined
  const hooks = [
    options.profile && checkService(view.report),
    invariantHooks(checks),
    checkRestoration(view.report),
    checkHolders(checks.committed, view.report),
    ...(options.checkers ?? []).map((checker) => checker(options, view.report)),
    budgets,
  ]
  const world = unstarted.start(hooks.filter((each) => each !== undefined))
  const commits = (clients: Clients = world.clients): readonly Commit[] => {
    const reconfigurationRequests = clients.flatMap(({ log }) => log.reconfigurations())
    return commitsOf(checks.committed(), reconfigurationRequests)
  }
  const [first = 1] = world.servers
  const settings = modelSettingsOf(configOf(options, first, 0))
  return {
    ...world,
    committed: checks.committed,
    commits,
    history: (clients = world.clients) => ({ ...historyOf(clients, commits(clients)), settings }),
    isRecovering: () => budgets?.isRecovering() === true,
    excesses: () => budgets?.excesses() ?? [],
    checkReplay: (replay = apply) =>
      checkFuzzyReplay({ replay, random: makeRandom(options.seed), report: view.report }, checks.committed()),
  }
}

/** Creates the invariant checkers, and shows them the writes that the disks hold at time 0. */
const makeInvariantChecks = (options: WorldOptions, { servers, nodeOf, report }: WorldView): Checks => {
  const voters = votersOf(options)
  const checks = makeChecks({
    voters,
    disk: (id) => nodeOf(id)?.disk ?? makeDisk(Databases.empty),
    isReconfigurable: isReconfigurable(options),
    decide: options.groups && quorumPredicateOf(voters, options.groups),
    past: options,
    report,
  })
  for (const id of servers) for (const durable of initialWrites(options)) checks.persisting(id, durable)
  return checks
}

/** Connects the invariant checkers to the hooks of a world. */
const invariantHooks = (checks: Checks): WorldHooks => ({
  started: (id, { durable, database }) => {
    const loggedZxids = Sequences.toArray(durable.entries).map(({ zxid }) => zxid)
    checks.started(id, [durable.base, ...loggedZxids], database)
  },
  beforeEffects: ({ id, event, effects }) => {
    if (event.kind === 'Received') checks.received(id, event.packet)
    if (event.kind === 'Started') checks.recovered(id, effects)
  },
  beforeEffect: (id, effect) => {
    if (effect.kind === 'Persist') checks.persisting(id, effect.durable)
    if (effect.kind === 'Send') checks.sending(id, effect.packet)
    if (effect.kind === 'ServiceChanged') checks.serving(id, effect.service)
  },
  stepped: ({ id, after: { database, peer } }) => {
    checks.applied(id, database)
    checks.configured(id, peer.configuration)
  },
  synced: checks.synced,
})
