/** Starts a standalone server process. This implementation and Apache ZooKeeper get the same configuration. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from './ports.js'
import type { Kind } from './server-process.js'
import { ServerProcess } from './server-process.js'

/** The tick is long enough that no session expires during a run, because the tests do not compare expiry times. */
const TICK_TIME_MS = 60_000

const LINES = [`tickTime=${TICK_TIME_MS}`, 'maxClientCnxns=0', 'forceSync=no', '4lw.commands.whitelist=*']

/** The admin server is disabled to avoid port conflicts. `lines` can enable it. */
const WITHOUT_ADMIN = 'admin.enableServer=false'

/**
 * Starts a standalone server and waits until it serves. `lines` is appended to zoo.cfg. See {@link ServerProcess} for
 * `wrapper` and `checkout`.
 */
export const startStandalone = async (
  kind: Kind,
  directory: string,
  lines: readonly string[] = [],
  wrapper: readonly string[] = [],
  checkout?: string,
): Promise<ServerProcess> => {
  const clientPort = await freePort()
  const server = new ServerProcess(1, kind, directory, clientPort, wrapper, checkout)
  mkdirSync(server.dataDirectory, { recursive: true })
  const locations = [`dataDir=${server.dataDirectory}`, `clientPort=${clientPort}`, 'clientPortAddress=127.0.0.1']
  // The server reads myid only if `lines` configures an ensemble.
  writeFileSync(join(server.dataDirectory, 'myid'), `${server.id}\n`)
  writeFileSync(join(directory, 'zoo.cfg'), [...locations, WITHOUT_ADMIN, ...LINES, ...lines, ''].join('\n'))
  server.start()
  await server.waitUntilServing()
  return server
}
