/**
 * The checks of the world, by name. They see each step in this order, and the first violation ends the run. A caller
 * selects or replaces them with the option `checks`. After the last command, `finish` in schedule.ts checks the whole run.
 */
import type { CheckName } from '../world/options.js'
import { BASIC_CHECKS, type WorldChecker } from './basic-checks.js'
import { makeBudgetMonitor } from './budgets/monitor.js'
import { checkCoreState } from './core-state.js'
import { checkFinalVote } from './hand-over.js'
import { checkKnowledge } from './knowledge/knowledge.js'
import { type NamedCheck, onRequest } from './named-checks.js'
import { checkSenders } from './senders/senders.js'
import { checkTrials } from './trials/trials.js'

export const WORLD_CHECKS: Readonly<Record<CheckName, NamedCheck<WorldChecker>>> = {
  ...BASIC_CHECKS,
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
