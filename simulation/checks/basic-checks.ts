/** The first rows of table.ts. They are in a file of their own, so that the explainer's page bundles only these. */
import { refinement } from '../refinement/refinement.js'
import type { BasicCheckName, WorldOptions } from '../world/options.js'
import type { Report, WorldHooks } from '../world/world-hooks.js'
import type { WorldView } from '../world/world.js'
import type { BudgetMonitor } from './budgets/monitor.js'
import { checkElections, checkVotes } from './elections.js'
import { checkHolders } from './holders.js'
import type { Checks } from './invariants/checks.js'
import { invariantHooks } from './invariants/hooks.js'
import { byDefault, type NamedCheck, onRequest } from './named-checks.js'
import { checkRestoration } from './restoration.js'
import { checkService } from './service/service-checks.js'

/** A `Checker` that may also read the machines and the record of the invariants, and may answer the final checks. */
export type WorldChecker = (
  options: WorldOptions,
  report: Report,
  run: { readonly view: WorldView; readonly invariants: Checks },
) => WorldHooks & Partial<BudgetMonitor>

export const BASIC_CHECKS: Readonly<Record<BasicCheckName, NamedCheck<WorldChecker>>> = {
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
}
