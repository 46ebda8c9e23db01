/** Attaches the selected checks to a simulated world. */
import * as server from '../../src/server/server.js'
import { apply } from '../../src/service/apply.js'
import type { Commit, History } from '../../model/consistency/history/history.js'
import { checkFuzzyReplay } from './fuzzy-replay.js'
import type { Checks } from './invariants/checks.js'
import { modelSettingsOf } from './model-settings.js'
import { historyOf } from '../world/clients/client-log.js'
import { commitsOf } from './commits.js'
import type { Program } from '../world/machines/node.js'
import type { WorldOptions } from '../world/options.js'
import { configOf } from '../world/options.js'
import { makeRandom } from '../world/random.js'
import type { World } from '../world/world.js'
import { makeWorld } from '../world/world.js'
import { makeInvariantChecks } from './invariants/hooks.js'
import { selectCheckers } from './named-checks.js'
import { WORLD_CHECKS, type WorldChecker } from './table.js'

type Clients = Parameters<typeof historyOf>[0]

/** A world, and the facts that only its checkers can derive. */
export interface CheckedWorld extends World {
  /** Returns the committed sequence so far. */
  readonly committed: Checks['committed']
  /** Returns the committed transactions in the form that the client history uses. */
  readonly commits: () => readonly Commit[]
  /** Returns what the clients have observed, with the commits and the servers' settings. Defaults to the world's clients. */
  readonly history: (clients?: Clients) => History
  /** Returns whether a fault still has effects or a member has yet to rejoin. Needs the check `budgets`. */
  readonly isRecovering: () => boolean
  /** Describes the collections that would be too large if the servers were idle. Needs the check `budgets`. */
  readonly excesses: () => readonly string[]
  /** Checks log replay over fuzzy snapshots of the committed sequence so far. `replay` defaults to `apply`. */
  readonly checkReplay: (replay?: typeof apply) => void
}

/**
 * Starts a world whose every step is checked. The first violation halts the run. `program` is the server
 * implementation under test. `options.checks` selects the checks from table.ts.
 */
export const makeCheckedWorld = (options: WorldOptions, program: Program = server): CheckedWorld => {
  const { view, start } = makeWorld(options, program)
  const invariants = makeInvariantChecks(options, view)
  const checkers: readonly WorldChecker[] = [
    ...selectCheckers<WorldChecker>(WORLD_CHECKS, options.checks),
    ...(options.monitors ?? []),
  ]
  const hooks = checkers.map((checker) => checker(options, view.report, { view, invariants }))
  const world = start(hooks)
  const commits = (clients: Clients = world.clients): readonly Commit[] => {
    const reconfigurationRequests = clients.flatMap(({ log }) => log.reconfigurations())
    return commitsOf(invariants.committed(), reconfigurationRequests)
  }
  const [first = 1] = world.servers
  const settings = modelSettingsOf(configOf(options, first, 0))
  return {
    ...world,
    committed: invariants.committed,
    commits,
    history: (clients = world.clients) => ({ ...historyOf(clients, commits(clients)), settings }),
    isRecovering: () => hooks.some((each) => each.isRecovering?.() === true),
    excesses: () => hooks.flatMap((each) => each.excesses?.() ?? []),
    checkReplay: (replay = apply) =>
      checkFuzzyReplay({ replay, random: makeRandom(options.seed), report: view.report }, invariants.committed()),
  }
}
