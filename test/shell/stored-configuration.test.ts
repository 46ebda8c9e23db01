// Tests how a server chooses between the stored configuration and zoo.cfg.
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { Configuration, ServerId } from '../../src/core/configuration.js'
import { ZERO, zxid } from '../../src/core/zxid.js'
import { warnAboutAddresses, warnAboutClientAddresses } from '../../src/shell/membership.js'
import { exchange } from '../transport/support.js'
import { configurationIn, startTestServer, type TestServer, withObserver } from './support.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { eventLine } from '../support/messages.js'
import { configurationFrom } from '../../src/membership/configuration-text.js'
import { empty } from '../../src/service/database.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { restoreDirectory } from '../../src/storage/restore.js'
import { listing } from '../storage/support/harness.js'

const STORED = [
  'server.1=127.0.0.1:2001:3001:participant',
  'server.2=127.0.0.1:2002:3002:observer',
  // The first leader after the restore in epoch 7 logs the members again.
  'version=800000001',
].join('\n')

/** Returns a zoo.cfg membership in which every server is a voter. */
const listed = (...ids: readonly ServerId[]): Configuration => ({
  version: ZERO,
  members: ids.map((id) => ({ id, role: 'participant', host: '127.0.0.1', quorumPort: 0, electionPort: 0 })),
  quorums: { kind: 'Majority', voters: ids },
})

let directory = ''
let server: TestServer | undefined

beforeEach(async () => {
  directory = temporaryDirectory()
  const files = { host: nodeHost, fileSystem: nodeHost.files, dataDirectory: join(directory, 'version-2') }
  const ensemble = configurationFrom(STORED) ?? expect.unreachable()
  await mkdir(files.dataDirectory)
  await restoreDirectory(files, empty, zxid(7, 5), { server: 1 }, listing([], { ensemble, reconfigEnabled: true }))
})

afterEach(async () => {
  await server?.dispose()
  server = undefined
})

const sendCommand = (word: string): Promise<string> => exchange(server?.ports.client ?? 0, word)

describe('a server with a committed configuration', () => {
  it('uses and reports that configuration instead of zoo.cfg', async () => {
    const dataDir = { dataDir: directory, dataLogDir: directory }
    server = await startTestServer({
      ...dataDir,
      ensemble: listed(1, 2),
      reconfigEnabled: true,
      fourLetterWords: 'all',
    })
    await expect.poll(() => sendCommand('conf'), { timeout: 30_000 }).toContain(`peerType=0\nmembership: \n${STORED}`)
    expect(await sendCommand('mntr')).toContain('zk_quorum_size\t1\n')
    // The server warns once for each of the two versions.
    const warning = eventLine('configuration.address', 'server.2')
    expect(server.warnings.waiting).toEqual([
      expect.stringMatching(eventLine('configuration.outdated')),
      expect.stringMatching(warning),
      expect.stringMatching(warning),
    ])
  })

  it('uses zoo.cfg if reconfiguration is disabled', async () => {
    server = await startTestServer({ dataDir: directory, dataLogDir: directory, fourLetterWords: 'all' })
    expect(await sendCommand('conf')).toContain('membership: \nserver.1=127.0.0.1:0:0:participant\nversion=0')
  })
})

it.each([
  { id: 1, host: '0.0.0.0', events: ['configuration.address'] },
  { id: 1, host: 'host', events: [] },
  { id: 2, host: 'host', events: ['configuration.address'] },
  { id: 2, host: '127.0.0.1', events: [] },
  { id: 3, host: 'host', events: [] },
])('logs $events for server $id on $host', ({ id, host, events }) => {
  const logged: string[] = []
  const members = listed(id).members.map((member) => ({ ...member, host }))
  const configuration = { ...configurationIn('/d'), ensemble: listed(1, 2), reconfigEnabled: true }
  const committed = { ...listed(id), members, version: zxid(1, 1) }
  warnAboutAddresses(configuration, committed, { warn: (_, event) => void logged.push(event) })
  expect(logged).toEqual(events)
})

it.each([
  [true, 'zab member add'],
  [false, 'reconfig -add'],
])('names the command that moves a member if zab init has written zoo.cfg: %s', (isGenerated, command) => {
  const [warn, members] = [vi.fn(), listed(2).members.map((member) => ({ ...member, host: 'other' }))]
  const configuration = { ...configurationIn('/d'), ensemble: listed(1, 2), isGenerated }
  warnAboutAddresses(configuration, { ...listed(2), members }, { warn })
  expect(warn.mock.calls).toEqual([[expect.stringContaining(command), 'configuration.address']])
})

it.each([0, 1, 2])('warns only if some members lack a client address (%i of 2 have one)', (count) => {
  const warn = vi.fn()
  const clientAddress = { host: 'host', port: 2181 }
  const members = listed(1, 2).members.map((member) => (member.id <= count ? { ...member, clientAddress } : member))
  warnAboutClientAddresses({ ...listed(1, 2), members }, { warn })
  expect(warn).toHaveBeenCalledTimes(count === 1 ? 1 : 0)
})

it('warns about a missing client address in zoo.cfg once it serves', async () => {
  const clientAddress = { host: '127.0.0.1', port: 2181 }
  const members = withObserver.members.map((member) => (member.id === 9 ? { ...member, clientAddress } : member))
  server = await startTestServer({ ensemble: { ...withObserver, members } })
  expect(server.warnings.waiting).toEqual([expect.stringMatching(eventLine('configuration.address', 'server.1'))])
})
