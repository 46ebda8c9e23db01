/** `zab/testing`: a simulated ensemble for testing code that uses ZooKeeper. See docs/testing.md. */
export type { Client } from '../../src/client/api/client.js'
export { isError } from '../../src/client/error.js'
export type { Arbitraries, Scenario } from './arbitraries.js'
export { arbitraries } from './arbitraries.js'
export type { ClientOptions, Ensemble, EnsembleOptions, Listening } from './ensemble.js'
export { createEnsemble } from './ensemble.js'
export type { ClientFault, EnsembleFault, Fault, MessageFault, ServerFault } from './fault.js'
export type { Tree, TreeNode } from './report.js'
