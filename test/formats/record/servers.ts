/** Records data directories and a backup, with the state that a client has read from the servers that wrote them. */
import { appendFileSync, cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { zooCfgFile } from '../../../src/launcher/node/directory.js'
import { type Client, operation } from '../../../src/client/node/index.js'
import { filesOf, SUPERBLOCK, VERSION_DIRECTORY } from '../../../src/storage/files/names.js'
import { LOG_HEADER_SIZE, LOG_RECORD_OVERHEAD } from '../../../src/wire/log.js'
import type { ServerProcess } from '../../support/server-process.js'
import { untilTrue } from '../../support/wait.js'
import { readNodes, type State } from '../state.js'
import { type Build, makeServers, runZab, startAll, WORK } from './build.js'
import { openSession, populate } from './workload.js'

/** These builds have no key `ensembleId`. The first one has no superblock either, and so records no suspicion. */
const WITHOUT_ID = ['efb28a50', '15b19f4a']

/** A server logs this when it first dials a stopped peer, which it does after recovery. */
const HAS_RECOVERED = 'election-link.unreachable'

const filesIn = (server: ServerProcess): string => join(server.dataDirectory, VERSION_DIRECTORY)

const save = (server: ServerProcess, to: string): void =>
  cpSync(filesIn(server), join(to, VERSION_DIRECTORY), { recursive: true })

const load = (server: ServerProcess, from: string): void => {
  rmSync(filesIn(server), { recursive: true })
  cpSync(join(from, VERSION_DIRECTORY), filesIn(server), { recursive: true })
}

const superblockOf = (server: ServerProcess): string => {
  const file = join(filesIn(server), SUPERBLOCK)
  return existsSync(file) ? readFileSync(file, 'utf8') : ''
}

/** A build that stores the terms of the leases also stores floors, but only after some seconds of service. */
const lacksFloors = (server: ServerProcess): boolean =>
  superblockOf(server).includes('#lease=') && !superblockOf(server).includes('#floor.')

const killAll = (servers: readonly ServerProcess[]) => Promise.all(servers.map((server) => server.kill()))

/** Reads the sessions from the `cons` command of each server. Every session is connected. */
const readSessions = async (servers: readonly ServerProcess[]): Promise<State['sessions']> => {
  const text = (await Promise.all(servers.map((server) => server.fourLetter('cons')))).join('\n')
  const found = [...text.matchAll(/sid=(0x[\da-f]+),.*?\bto=(\d+)/g)]
  return Object.fromEntries(found.map(([, id = '', timeoutMs]) => [String(BigInt(id)), Number(timeoutMs)]))
}

/**
 * Writes one subtree into a snapshot, and after a restart another into the log. Saves the state in `file`, and kills the
 * servers while two sessions are open.
 */
const run = async (
  servers: readonly ServerProcess[],
  file: string,
  lastly: (client: Client) => Promise<unknown> = () => Promise.resolve(),
): Promise<void> => {
  const [first] = servers
  if (first === undefined) throw new Error('a run needs a server')
  for (const server of servers) appendFileSync(zooCfgFile(server.location), 'snapCount=44\n')
  await startAll(servers)
  const early = await populate(first, '/snapshot', 600_000)
  const hasSnapshot = (server: ServerProcess): boolean => filesOf('snapshot', readdirSync(filesIn(server))).length > 1
  await untilTrue('every server has a snapshot', () =>
    early.set('/snapshot', 'third').then(() => servers.every(hasSnapshot)),
  )
  await Promise.all(servers.map((server) => server.stop()))
  for (const server of servers) appendFileSync(zooCfgFile(server.location), 'snapCount=1000\n')
  await startAll(servers)
  const late = await populate(first, '/log', 900_000)
  await lastly(late)
  await untilTrue('every server has floors', () => !servers.some(lacksFloors))
  await early.sync()
  const state: State = { nodes: await readNodes(early), sessions: await readSessions(servers) }
  writeFileSync(file, `${JSON.stringify(state, undefined, 1)}\n`)
  await killAll(servers)
  await Promise.all([early.close(), late.close()])
}

/** Lets a server find damage, and then undoes the damage. Only its record shows the loss afterwards. */
const recordLoss = async (server: ServerProcess): Promise<void> => {
  const log = join(filesIn(server), filesOf('log', readdirSync(filesIn(server))).at(-1)?.name ?? '')
  const intact = readFileSync(log)
  writeFileSync(
    log,
    intact.map((byte, index) => byte ^ Number(index === LOG_HEADER_SIZE + LOG_RECORD_OVERHEAD)),
  )
  server.start()
  await server.waitForLog('storage.damaged')
  await server.waitForLog(HAS_RECOVERED)
  await server.stop()
  writeFileSync(log, intact)
}

/**
 * Continues the saved history twice, with the same zxids and other data. The follower of the first run then meets the
 * leader of the second, and finds that their digests differ. Its own files still verify.
 */
const recordSuspicion = async (follower: ServerProcess, leader: ServerProcess): Promise<void> => {
  const pair = [follower, leader]
  for (const server of pair) save(server, join(WORK, `base.${server.id}`))
  for (const value of ['one', 'two']) {
    for (const server of pair) load(server, join(WORK, `base.${server.id}`))
    await startAll(pair)
    const client = await openSession(follower)
    await client.set('/log', value)
    await client.close()
    await Promise.all(pair.map((server) => server.stop()))
    save(follower, join(WORK, value))
  }
  load(follower, join(WORK, 'one'))
  await startAll(pair)
  const client = await openSession(leader)
  // Non-ASCII names make a mismatch inconclusive. The write may succeed or fail, because the quorum ends with it.
  const write = client
    .multi(['/log/Zürich', '/snapshot/Zürich'].map((path) => operation.delete(path)))
    .catch(() => undefined)
  await untilTrue('the follower is suspect', () => /"isSuspect": true|"Suspect"/.test(superblockOf(follower)))
  await killAll(pair)
  await Promise.all([write, client.close()])
}

const recordEnsemble = async (build: Build, out: string): Promise<void> => {
  const ensembleId = WITHOUT_ID.includes(build.commit) ? undefined : 'recorded'
  const servers = await makeServers(build, 'ensemble', 3, { ensembleId })
  const [one, two, three] = servers
  if (one === undefined || two === undefined || three === undefined) throw new Error('a server is missing')
  one.start()
  await one.waitForLog(HAS_RECOVERED)
  await one.stop()
  save(one, join(out, 'empty'))
  await run(servers, join(out, 'ensemble.json'))
  for (const server of [two, three]) save(server, join(out, `server.${server.id}`))
  runZab(build, ['backup', zooCfgFile(three.location), '--out', join(out, 'backup.snapshot')])
  save(one, join(WORK, 'intact'))
  await recordLoss(one)
  save(one, join(out, 'lost'))
  if (!existsSync(join(filesIn(one), SUPERBLOCK))) return
  load(one, join(WORK, 'intact'))
  await recordSuspicion(one, three)
  save(one, join(out, 'suspect'))
}

/** Writes the recordings to `out`. */
export const recordServers = async (build: Build, out: string): Promise<void> => {
  await recordEnsemble(build, out)

  const standalone = await makeServers(build, 'standalone', 1, {})
  await run(standalone, join(out, 'standalone.json'))
  for (const server of standalone) save(server, join(out, 'standalone'))

  // The fourth server is an observer, which never starts.
  const voters = (await makeServers(build, 'reconfigured', 4, { reconfigEnabled: true })).slice(0, 3)
  await run(voters, join(out, 'reconfigured.json'), (client) => client.reconfig({ leaving: [4] }))
  for (const server of voters.slice(0, 1)) save(server, join(out, 'reconfigured'))
}
