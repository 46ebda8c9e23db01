/**
 * `zab/testing`: a simulated ensemble for testing code that uses ZooKeeper. See docs/testing.md.
 *
 * Its clients take the values of `zab/client`, and its histories contain the operations and results of `zab/model`.
 * Only {@link arbitraries} needs fast-check.
 *
 * {@includeCode ../../docs/examples/testing.ts}
 *
 * @module zab/testing
 */
export type { Client } from '../../src/client/api/client.js'
export { isError } from '../../src/client/error.js'
export type { ServerFault } from '../world/command.js'
export type { Arbitraries, Scenario } from './arbitraries.js'
export { arbitraries } from './arbitraries.js'
export type { ClientOptions, Ensemble, EnsembleOptions, Listening } from './ensemble.js'
export { createEnsemble } from './ensemble.js'
export type { ClientFault, EnsembleFault, Fault, ImmediateFault, MessageFault } from './fault.js'
export type { Tree, TreeNode } from './report.js'
export { withRerun } from './rerun.js'

// --- histories and verdicts. `zab/core` has another History, and `zab/oracle` has another Verdict and Violation.

export type {
  Call,
  CallOutcome,
  Commit,
  History as ClientHistory,
  PersistentWatch,
  Reconnection,
  SessionEnd,
  Sync,
  WatchEvent,
} from '../../model/consistency/history/history.js'
export type { Verdict as RunVerdict, Violation as RunViolation } from '../../model/consistency/verdict.js'
