/** Runs the commands of "Exhausted epochs" in docs/troubleshooting.md on a real data directory. */
import { spawnSync } from 'node:child_process'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import * as E from 'fp-ts/lib/Either.js'
import { beforeEach, describe, expect, it } from 'vitest'
import { nodeHost } from '../../src/shell/node/host.js'
import { nodeFileSystem } from '../../src/shell/node/storage/file-system.js'
import type { Log } from '../../src/shell/runtime/log.js'
import { exitCode } from '../../src/configuration/limits.js'
import { startServer, type RunningServer } from '../../src/shell/server/running-server.js'
import { writeEpoch } from '../../src/shell/storage/epoch-files.js'
import { recoverSuperblock, SuperblockWriter } from '../../src/shell/storage/superblock.js'
import type { Zxid } from '../../src/core/zxid.js'
import { zxid } from '../../src/core/zxid.js'
import { entry, open } from '../shell/storage/support/harness.js'
import { makeDisk } from '../../simulation/host/disk.js'
import { Mailbox } from '../shell/network/support.js'
import { configurationIn } from '../shell/server/support.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { freePorts } from '../support/ports.js'
import { eventLine, tagged } from '../support/messages.js'

const page = await readFile(fileURLToPath(new URL('../../docs/troubleshooting.md', import.meta.url)), 'utf8')

/** Returns the code block that follows the page's test marker with this name. */
const command = (name: string): string => {
  const found = new RegExp(`<!-- test: ${name} -->\n\`\`\`sh\n([^\`]*)\`\`\``).exec(page)?.[1]
  if (found === undefined) throw new Error(`the page has no code block marked ${name}`)
  return found
}

let directory = ''
/** The quorum and election ports. They stay the same across restarts because the data directory records them. */
let ports: readonly number[] = []
beforeEach(async () => {
  directory = temporaryDirectory()
  ports = await freePorts(2)
})

const shell = (name: string, variables: Readonly<Record<string, string>> = {}): string => {
  const env = { ...process.env, ...variables, DATA: directory }
  const { status, stdout, stderr } = spawnSync('sh', ['-e', '-c', command(name)], { env, encoding: 'utf8' })
  expect([status, stderr]).toEqual([0, ''])
  return stdout
}

/** Stores epochs as a server does after a forged message. */
const storeEpochs = async (acceptedEpoch: number, currentEpoch: number): Promise<void> => {
  const data = { fileSystem: nodeFileSystem, dataDirectory: join(directory, 'version-2') }
  await new SuperblockWriter(data, (await recoverSuperblock(data)).content, true).update({
    acceptedEpoch,
    currentEpoch,
  })
  await writeEpoch(data, 'acceptedEpoch', acceptedEpoch)
  await writeEpoch(data, 'currentEpoch', currentEpoch)
}

/** Returns the bytes of a log file with one createSession record. */
const logOf = async (at: Zxid): Promise<Uint8Array> => {
  const disk = makeDisk()
  const storage = await open(disk)
  await storage.append([entry(at.epoch, at.counter)])
  await storage.storage.close()
  const location = disk
    .listing()
    .find((line) => line.includes('/log.'))
    ?.split(' ', 1)[0]
  if (location === undefined) throw new Error('the storage wrote no log file')
  return disk.read(location)
}

/** Starts a server on the data directory and captures its log. */
const start = async (): Promise<{
  readonly server: RunningServer
  readonly lines: Mailbox<string>
}> => {
  const lines = new Mailbox<string>()
  const log: Log = {
    info: (text, event) => {
      if (event === 'election.leads') lines.put(tagged(text, event))
    },
    warn: () => undefined,
    error: (text, event) => lines.put(tagged(text, event)),
  }
  const configuration = configurationIn(directory)
  const [quorumPort = 0, electionPort = 0] = ports
  const members = configuration.ensemble.members.map((member) => ({ ...member, quorumPort, electionPort }))
  const started = await startServer(
    nodeHost,
    { ...configuration, ensemble: { ...configuration.ensemble, members } },
    log,
  )
  if (E.isLeft(started)) throw new Error(`exit code ${started.left}: ${lines.waiting.join('; ')}`)
  return { server: started.right, lines }
}

const runUntilElected = async (): Promise<string> => {
  const { server, lines } = await start()
  const line = await lines.next()
  await server.stop()
  return line
}

describe('an ensemble with exhausted epochs', () => {
  it('stops with a link to the docs, and elects a leader after the documented repair', async () => {
    expect(await runUntilElected()).toMatch(eventLine('election.leads', 1))
    expect(await runUntilElected()).toMatch(eventLine('election.leads', 2))
    await storeEpochs(2147483646, 2)

    const { server, lines } = await start()
    expect(await lines.next()).toMatch(eventLine('server.fails', 2147483646, 'docs/troubleshooting.md'))
    expect(await server.ended).toBe(exitCode.fatal)

    const EPOCH = shell('read').trim()
    expect(EPOCH).toBe('2')
    shell('write', { EPOCH })
    expect(shell('check')).toBe('22')
    expect(await runUntilElected()).toMatch(eventLine('election.leads', 3))
  })

  it('recovers if currentEpoch is exhausted too, even if the epoch is reset below that of the log', async () => {
    expect(await runUntilElected()).toMatch(eventLine('election.leads', 1))
    await storeEpochs(2147483646, 2147483646)
    const { server, lines } = await start()
    expect(await lines.next()).toMatch(eventLine('server.fails', 2147483646, 'docs/troubleshooting.md'))
    expect(await server.ended).toBe(exitCode.fatal)

    await writeFile(join(directory, 'version-2', 'log.700000001'), await logOf(zxid(7, 1)))
    shell('writeBoth', { EPOCH: '1' })
    expect(await runUntilElected()).toMatch(eventLine('election.leads', 8))
  })
})
