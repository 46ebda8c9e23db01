/** Records the files of one commit: `npx tsx test/formats/record/main.ts COMMIT PART...`. See ../README.md. */
import { cpSync, existsSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import { zooCfgFile } from '../../../src/launcher/node/directory.js'
import { VERSION_DIRECTORY } from '../../../src/storage/files/names.js'
import { buildOlder } from '../../support/older-builds.js'
import { type Build, makeServers, runZab, WORK } from './build.js'
import { recordServers } from './servers.js'
import { recordTools } from './tools.js'

const recordInit = (build: Build, out: string): void => {
  const hosts = [1, 2, 3].map((id) => `127.0.0.1:2281${id}:2888${id}:2388${id}`).join(',')
  const ensemble = join(WORK, 'ensemble')
  runZab(build, ['init', '--hosts', hosts, '--out-dir', ensemble])
  cpSync(ensemble, out, { recursive: true })
}

/** Restores the commit's recorded backup into a voter, which never starts. */
const recordRestored = async (build: Build, out: string): Promise<void> => {
  const servers = await makeServers(build, 'restored', 3, {})
  const backup = join(import.meta.dirname, '../recorded', build.commit, 'servers/backup.snapshot')
  runZab(build, ['restore', backup, '--config', ...servers.map(({ location }) => zooCfgFile(location))])
  for (const { dataDirectory } of servers.slice(1, 2))
    cpSync(join(dataDirectory, VERSION_DIRECTORY), join(out, VERSION_DIRECTORY), { recursive: true })
}

const PARTS = new Map<string, (build: Build, out: string) => void | Promise<void>>([
  ['servers', recordServers],
  ['restored', recordRestored],
  ['init', recordInit],
  ['tools', recordTools],
])

const [commit = '', ...parts] = process.argv.slice(2)
if (parts.length === 0) throw new Error(`name a commit, and any of: ${[...PARTS.keys()].join(', ')}`)
const checkout = buildOlder(commit)
if (isLeft(checkout)) throw new Error(checkout.left)

for (const part of parts) {
  const [record, target] = [PARTS.get(part), join(import.meta.dirname, '../recorded', commit, part)]
  if (record === undefined) throw new Error(`${part} is not one of: ${[...PARTS.keys()].join(', ')}`)
  if (existsSync(target)) throw new Error(`${target} exists, and a recording is never replaced`)
  // This fails if an earlier run has left its files for inspection.
  mkdirSync(WORK)
  const out = join(WORK, 'out')
  mkdirSync(out)
  await record({ commit, checkout: checkout.right }, out)
  cpSync(out, target, { recursive: true })
  rmSync(WORK, { recursive: true })
}
