/** Records the files that users keep from the tools: replay tokens, known differences, a dump, traces and a history. */
import { copyFileSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import * as fc from 'fast-check'
import type * as Museum from '../../../simulation/museum/catalogue.js'
import type * as HostSchedules from '../../../simulation/schedules/host.js'
import type * as Workloads from '../../../simulation/schedules/workloads/workloads.js'
import type * as Faults from '../../../simulation/world/faults.js'
import type * as Tokens from '../../../tools/cli/fuzz/token.js'
import type * as Presets from '../../../tools/explainer/run/scenarios.js'
import type * as BrowserTokens from '../../../tools/explainer/token.js'
import type * as Traces from '../../oracle/trace/simulated.js'
import { readNodes, SUPERUSER } from '../state.js'
import { type Build, makeServers, runZab, startAll, WORK } from './build.js'
import { populate } from './workload.js'

/** Imports a source file of the recorded build. Its exports must still have the types of today's file. */
const load = async <Module>({ checkout }: Build, file: string): Promise<Module> => {
  const module: Module = await import(pathToFileURL(join(checkout, file)).href)
  return module
}

const recordTokens = async (build: Build, out: string): Promise<void> => {
  const { packToken } = await load<typeof Tokens>(build, 'tools/cli/fuzz/token.ts')
  const { drawCommands } = await load<typeof Workloads>(build, 'simulation/schedules/workloads/workloads.ts')
  const { hostSchedules } = await load<typeof HostSchedules>(build, 'simulation/schedules/host.ts')
  const { hostFaultNames } = await load<typeof Faults>(build, 'simulation/world/faults.ts')
  const { presets } = await load<typeof Presets>(build, 'tools/explainer/run/scenarios.ts')
  const { packInBrowser } = await load<typeof BrowserTokens>(build, 'tools/explainer/token.ts')

  /** A replay prints the token again, with the fingerprint of its run. */
  const saveReplayed = (name: string, schedule: Tokens.Replayable): void => {
    const { token } = JSON.parse(runZab(build, ['fuzz', '--replay', packToken(schedule), '--json']))
    writeFileSync(join(out, name), `${token}\n`)
  }
  const options = { seed: 1, voters: 3, observers: 1, clients: 2 }
  saveReplayed('world.token', { options, commands: drawCommands(options) })
  const schedules = await fc.sample(hostSchedules({ observers: 1, faults: hostFaultNames }), { seed: 1, numRuns: 12 })
  for (const schedule of schedules.slice(0, 1)) saveReplayed('host.token', schedule)
  // One schedule has only some kinds of command and setting.
  writeFileSync(join(out, 'host.tokens'), schedules.map((schedule) => `${packToken(schedule)}\n`).join(''))

  const { failure } = JSON.parse(
    runZab(build, ['fuzz', '--level', 'world', '--bug', 'commit-without-quorum', '--json'], 1),
  )
  writeFileSync(join(out, 'violated.token'), `${failure.token}\n`)
  for (const { scenario } of presets.filter(({ id }) => id === 'trunc'))
    writeFileSync(join(out, 'explainer.token'), `${await packInBrowser(scenario)}\n`)
}

const recordTraces = async (build: Build, out: string): Promise<void> => {
  const { simulateFiles } = await load<typeof Traces>(build, 'test/oracle/trace/simulated.ts')
  const { catalogue } = await load<typeof Museum>(build, 'simulation/museum/catalogue.ts')
  const runs = { held: simulateFiles({}, 3), violated: simulateFiles(catalogue['ZK-1154'].variation, 1) }
  for (const [verdict, files] of Object.entries(runs)) {
    const names = [...files].map(([id, lines]) => {
      const name = join(out, `trace.${verdict}.${id}.ndjson`)
      writeFileSync(name, lines.map((line) => `${line}\n`).join(''))
      return name
    })
    runZab(build, ['check', 'trace', ...names], verdict === 'held' ? 0 : 1)
  }
}

const recordDumpAndHistory = async (build: Build, out: string): Promise<void> => {
  const servers = await makeServers(build, 'plain', 1, {})
  await startAll(servers)
  for (const server of servers) {
    const client = await populate(server, '/app', 60_000)
    writeFileSync(
      join(out, 'dump.ndjson'),
      runZab(build, ['cli', '--auth', `digest:${SUPERUSER.auth}`, server.address, 'dump', '/app']),
    )
    writeFileSync(join(out, 'dump.json'), `${JSON.stringify(await readNodes(client, '/app'), undefined, 1)}\n`)
    await client.close()
    const evidence = join(WORK, 'evidence')
    runZab(build, ['conform', server.address, '--scenario', 'clients', '--cases', '1', '--out-dir', evidence])
    const history = join(out, 'history.ndjson')
    copyFileSync(join(evidence, readdirSync(evidence)[0] ?? ''), history)
    runZab(build, ['check', 'history', history])
    await server.stop()
  }
}

/** A server that checks no ACL differs from Apache ZooKeeper in the same way in every run. */
const recordDifferences = async (build: Build, out: string): Promise<void> => {
  const servers = await makeServers(build, 'permissive', 1, { skipACL: 'yes' })
  await startAll(servers)
  for (const server of servers) {
    const command = ['conform', server.address, '--scenario', 'a write-only ACL']
    const file = join(out, 'known-differences.txt')
    runZab(build, [...command, '--write-expect', file], 1)
    runZab(build, [...command, '--expect', file])
    await server.stop()
  }
}

/** Writes the recordings to `out`. */
export const recordTools = async (build: Build, out: string): Promise<void> => {
  for (const record of [recordDifferences, recordDumpAndHistory, recordTraces, recordTokens]) await record(build, out)
}
