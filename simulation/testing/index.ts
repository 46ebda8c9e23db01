/**
 * `zab/testing`: a simulated ensemble for testing code that uses ZooKeeper. See docs/testing.md.
 *
 * Its clients take and return the values of `zab/client`. Only {@link arbitraries} needs fast-check.
 *
 * {@includeCode ../../docs/examples/testing.ts}
 *
 * @module zab/testing
 */
export type { Client } from '../../src/client/api/client.js'
export { isError } from '../../src/client/error.js'
export type { ServerFault } from '../world/command.js'
export type { Arbitraries, Scenario, ScenarioOptions } from './arbitraries.js'
export { arbitraries } from './arbitraries.js'
export type { ClientOptions, Ensemble, EnsembleOptions, Listening } from './ensemble.js'
export { createEnsemble } from './ensemble.js'
export type {
  ClientFault,
  EnsembleFault,
  Fault,
  FaultEffect,
  ImmediateFault,
  LockFault,
  MessageFault,
  ProcessFault,
} from './fault.js'
export type { MessageName } from './messages.js'
export type { Tree, TreeNode } from './report.js'
export { withRerun } from './rerun.js'
export type { RunVerdict, RunViolation } from './verdict.js'
