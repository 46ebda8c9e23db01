/** Runs the programs of the build that is being recorded. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { prepareDirectory } from '../../../src/launcher/node/directory.js'
import { loopbackSpecs, planServer, PORTS_PER_SERVER, type ZooCfgValues } from '../../../src/launcher/plan.js'
import { ensembleOf } from '../../../src/operator/folders/server-specs.js'
import { freePorts } from '../../support/ports.js'
import { ServerProcess } from '../../support/server-process.js'
import { SETTINGS } from '../state.js'

export interface Build {
  readonly commit: string
  readonly checkout: string
}

/** `zab init` writes its directory's path into the files, so all recordings are made at one neutral path. */
export const WORK = '/tmp/zab-recording'

/** Runs a command, and returns its standard output. Throws unless it exits with `expected`. */
export const runZab = ({ checkout }: Build, args: readonly string[], expected = 0): string => {
  const { bin } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'))
  const program = join(checkout, String(bin.zab))
  const { status, stdout, stderr } = spawnSync(process.execPath, [program, ...args], { cwd: WORK, encoding: 'utf8' })
  if (status !== expected) throw new Error(`zab ${args.join(' ')}: exit code ${status}\n${stdout}${stderr}`)
  return stdout
}

/** Prepares `count` servers, of which the first three vote. A single one is standalone. */
export const makeServers = async (
  { checkout }: Build,
  name: string,
  count: number,
  settings: ZooCfgValues,
): Promise<readonly ServerProcess[]> => {
  const specs = loopbackSpecs(count, await freePorts(PORTS_PER_SERVER * count), (id) => id <= 3)
  return specs.map(({ client, id }) => {
    const server = new ServerProcess(id, 'zab', join(WORK, name, `server.${id}`), client, [], checkout)
    prepareDirectory(planServer(server.location, ensembleOf(count > 1 ? specs : []), { ...SETTINGS, ...settings }))
    return server
  })
}

/** Starts the servers, and waits until they serve. */
export const startAll = async (servers: readonly ServerProcess[]): Promise<void> => {
  for (const server of servers) server.start()
  await Promise.all(servers.map((server) => server.waitUntilServing()))
}
