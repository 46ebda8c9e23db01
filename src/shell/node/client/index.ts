/** The public API of `zab/client`. See docs/client.md. */
export * from '../../../client/api/index.js'
export { connect } from './connect.js'
export type { ClientTls, ConnectOptions } from './options.js'
