/**
 * `zab/client`: a client for Zab and Apache ZooKeeper. Start with {@link connect}. See docs/client.md.
 *
 * {@includeCode ../../../docs/examples/client.ts}
 *
 * @module zab/client
 */
export * from '../api/index.js'
export { connect } from './connect.js'
export type { ClientTls, ConnectOptions } from './options.js'
export type { RegisterOptions, Registration } from './registration.js'
export { register } from './registration.js'
export type { OpenSession, RunInSessionsOptions } from './sessions.js'
export { runInSessions } from './sessions.js'
