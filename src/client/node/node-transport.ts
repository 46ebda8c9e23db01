/** Runs the client API on Node's sockets and timers. */
import { randomBytes } from 'node:crypto'
import { inspect } from 'node:util'
import type { Address } from '../../transport/address.js'
import type { ClientTransport } from '../api/transport.js'
import type { ClientNetwork } from '../shell/session.js'
import { transportOver } from '../shell/transport.js'
import { nodeClock } from './node-clock.js'
import type { ConnectOptions } from './options.js'

/** Returns a transport that tries the servers in the given order. */
export const nodeTransport = (
  servers: readonly Address[],
  options: ConnectOptions,
  network: ClientNetwork,
  clock = nodeClock,
): ClientTransport => transportOver({ network, clock, randomBytes, reportError }, servers, options)

const reportError = (error: unknown): void =>
  process.emitWarning('A watcher or listener of zab/client failed. Use the option onError to handle this.', {
    code: 'ZAB_CALLBACK_FAILED',
    detail: inspect(error),
  })
