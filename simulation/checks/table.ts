/**
 * The checks of the world, by name. They see each step in this order, and the first violation ends the run. A caller
 * selects or replaces them with the option `checks`. After the last command, `finish` in schedule.ts checks the whole run.
 */
import { refinement } from '../refinement/refinement.js'
import type { CheckName, WorldOptions } from '../world/options.js'
import type { Report, WorldHooks } from '../world/world-hooks.js'
import type { WorldView } from '../world/world.js'
import { type BudgetMonitor, makeBudgetMonitor } from './budgets/monitor.js'
import { checkCoreState } from './core-state.js'
import { checkElections, checkVotes } from './elections.js'
import { checkFinalVote } from './hand-over.js'
import { checkHolders } from './holders.js'
import type { Checks } from './invariants/checks.js'
import { invariantHooks } from './invariants/hooks.js'
import { checkKnowledge } from './knowledge/knowledge.js'
import { byDefault, type NamedCheck, onRequest } from './named-checks.js'
import { checkRestoration } from './restoration.js'
import { checkSenders } from './senders/senders.js'
import { checkService } from './service/service-checks.js'
import { checkTrials } from './trials/trials.js'

/** A `Checker` that may also read the machines and the record of the invariants, and may answer the final checks. */
export type WorldChecker = (
  options: WorldOptions,
  report: Report,
  run: { readonly view: WorldView; readonly invariants: Checks },
) => WorldHooks & Partial<BudgetMonitor>

export const WORLD_CHECKS: Readonly<Record<CheckName, NamedCheck<WorldChecker>>> = {
  /** In a run with a service profile, each server responds as the sequential model does. */
  service: byDefault(({ profile }, report) => (profile === undefined ? {} : checkService(report))),
  /** ZAB's invariants hold. This check also derives the committed sequence, which later checks read. */
  invariants: byDefault((_options, _report, { invariants }) => invariantHooks(invariants)),
  /** A client restores its credentials and watches on every new connection. */
  restoration: byDefault((_options, report) => checkRestoration(report)),
  /** No session expires while its client counts as connected, so no lock has two holders. */
  holders: byDefault((_options, report, { invariants }) => checkHolders(invariants.committed, report)),
  /** A server counts only current votes of known voters, and an incomplete one supports only a first start. */
  elections: onRequest(checkElections),
  /** Within a round, a server's vote only improves. */
  votes: onRequest(checkVotes),
  /** Each step of the core is a step of the specification. */
  refinement: onRequest(refinement()),
  /** Each field of each message to a peer has the value that its clause demands. */
  senders: onRequest(checkSenders),
  /** A server's leases, syncs and sessions follow from the packets that it has sent and received. */
  knowledge: onRequest(checkKnowledge),
  /** The core's state satisfies its own invariants. */
  coreState: onRequest(checkCoreState),
  /** A leader that shuts down only repeats the vote of all other voters. */
  finalVote: onRequest(checkFinalVote),
  /** Copies of a server handle the settings and peers that the world lacks. */
  trials: onRequest(checkTrials()),
  /** Healthy servers make progress within their deadlines, and their traffic and memory stay bounded. */
  budgets: onRequest((options, _report, { view, invariants }) =>
    makeBudgetMonitor({ ...view, options, checks: invariants }),
  ),
}
