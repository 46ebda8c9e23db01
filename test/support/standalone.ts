/** Starts a standalone server process. This implementation and Apache ZooKeeper get the same configuration. */
import { prepareDirectory } from '../../src/launcher/node/directory.js'
import { planServer } from '../../src/launcher/plan.js'
import { ensembleOf } from '../../src/operator/folders/server-specs.js'
import { freePort } from './ports.js'
import type { Kind } from './server-process.js'
import { ServerProcess } from './server-process.js'

/** The tick is long enough that no session expires during a run, because the tests do not compare expiry times. */
const TICK_TIME_MS = 60_000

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
  return startWithLines(server, [`tickTime=${TICK_TIME_MS}`, 'forceSync=no', ...lines])
}

/** Writes a minimal zoo.cfg that ends with `lines`, starts the server and waits until it serves. */
export const startWithLines = async (server: ServerProcess, lines: readonly string[]): Promise<ServerProcess> => {
  const plan = planServer(server.location, ensembleOf([]), {})
  prepareDirectory({ ...plan, zooCfg: plan.zooCfg + lines.map((line) => `${line}\n`).join('') })
  server.start()
  await server.waitUntilServing()
  return server
}

/** Starts a server whose timers are short enough for the timed scenarios of `zab conform`. */
export const startWithShortTimers = (
  kind: Kind,
  directory: string,
  lines: readonly string[] = [],
): Promise<ServerProcess> => {
  const interval = 'znode.container.checkIntervalMs=500'
  // Apache ZooKeeper reads the interval only from a system property.
  const wrapper = ['env', `JAVA_TOOL_OPTIONS=-D${interval}`]
  return startStandalone(kind, directory, ['extendedTypesEnabled=true', 'tickTime=2000', interval, ...lines], wrapper)
}
