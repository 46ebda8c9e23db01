/** Starts Apache ZooKeeper servers on loopback for recording. */
import { fileURLToPath } from 'node:url'
import { RELEASE } from '../../support/apache.js'
import { ServerProcess } from '../../support/server-process.js'
import { startWithLines } from '../../support/standalone.js'

/** The directory for the recordings of the selected release. */
export const TARGET = fileURLToPath(new URL(`../apache-${RELEASE === '3.9' ? '3.9.6' : '3.8.0'}/`, import.meta.url))

/** ZooKeeper 3.9.6 runs in FIPS mode by default, which disables DIGEST-MD5. */
export const ALLOW_DIGEST_MD5 = '-Dzookeeper.fips-mode=false'

/**
 * Starts a server in `directory` and waits until it serves clients.
 *
 * @param lines zoo.cfg lines other than the data directory and client port
 * @param properties additional JVM options
 */
export const startJava = async (
  directory: string,
  clientPort: number,
  lines: readonly string[],
  id = 1,
  properties: readonly string[] = [],
): Promise<ServerProcess> => {
  const options = ['-Dznode.container.checkIntervalMs=400', ...properties].join(' ')
  const server = new ServerProcess(id, 'apache', directory, clientPort, ['env', `JAVA_TOOL_OPTIONS=${options}`])
  return startWithLines(server, lines)
}
