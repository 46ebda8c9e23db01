/** Tests that the admin commands show the settings and the counters of the running server. */
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import type { StartConfiguration } from '../../src/configuration/start-configuration.js'
import { OPEN } from '../../src/service/acl.js'
import { secret } from '../../src/service/secret.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { RawConnection } from '../support/raw.js'
import { exchange } from '../transport/support.js'
import { startTestServer, withObserver } from './support.js'

const start = async (changes: Partial<StartConfiguration>) => {
  const server = await startTestServer({ fourLetterWords: 'all', ...changes })
  onTestFinished(server.dispose)
  const port = server.ports.client ?? 0
  const client = await RawConnection.open(port)
  onTestFinished(() => void client.socket.destroy())
  await client.handshake()
  client.send([{ op: 'create', path: '/a', data: null, acl: OPEN, flags: 0 }])
  await client.reply('create')
  return { send: (word: string) => exchange(port, word), view: server.view }
}

it('shows the settings of a member, with the sizes of separate directories', async () => {
  const [dataDir, dataLogDir] = [temporaryDirectory(), temporaryDirectory()]
  const settings = { dataDir, dataLogDir, initLimit: 7, syncLimit: 3, sessionSecrets: secret('public') }
  const { view } = await start({ ...settings, ensemble: withObserver })
  const { configuration, disk, membership } = view()
  expect(Object.fromEntries(configuration)).toEqual({
    ...{ serverId: 1, peerType: 0, electionAlg: 3, sessionKeyIds: 'public' },
    ...{ clientPort: 0, secureClientPort: -1, electionPort: 0, quorumPort: 0 },
    ...{ dataDir: join(dataDir, 'version-2'), dataDirSize: disk.dataDirBytes },
    ...{ dataLogDir: join(dataLogDir, 'version-2'), dataLogSize: disk.dataLogDirBytes },
    ...{ tickTime: 1000, initLimit: 7, syncLimit: 3, minSessionTimeout: 2000, maxSessionTimeout: 20_000 },
    ...{ maxClientCnxns: 60, clientPortListenBacklog: -1 },
  })
  expect(disk.dataDirBytes).toBeLessThan(disk.dataLogDirBytes)
  expect(membership).toContain('server.9=')
})

it('shows no members on a standalone server, and counts a shared directory for both sizes', async () => {
  const { configuration, disk, membership, historyId } = (await start({ standalone: true })).view()
  expect([configuration.at(-1), membership, historyId()]).toEqual([['serverId', 1], '', undefined])
  expect(disk.dataDirBytes).toBe(disk.dataLogDirBytes)
  expect(disk.dataDirBytes).toBeGreaterThan(0)
})

it('describes its process and its machine', async () => {
  const { send, view } = await start({ maxCnxns: 9 })
  const seen = view()
  expect(Math.abs(seen.machineClockMs + performance.now() - Number(process.hrtime.bigint()) / 1e6)).toBeLessThan(5000)
  expect([seen.maxConnections(), seen.misfits(), seen.obstacle()]).toEqual([9, [], undefined])
  expect(seen.lines()).toEqual({ isWriting: false, problem: undefined })
  expect(seen.historyId()).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ-[\da-f]{16}$/)
  const environment = await send('envi')
  expect(environment).toContain(`\nuser.dir=${process.cwd()}\n`)
  expect(environment).toMatch(/^java\.version=<NA>$.*^os\.memory\.free=\d{1,4}MB$/ms)
})

it('resets the counters of the connections with crst, and those of the server with srst', async () => {
  const { send, view } = await start({})
  const counted = () => {
    const { connections, disk, protocol, statistics } = view()
    const [client] = connections()
    const ofServer = [statistics.latency, disk.syncTimes, disk.loadingTime, protocol.proposalSizes]
    return [client?.received, ...ofServer.map(({ count }) => count > 0)]
  }
  expect(counted()).toEqual([2, true, true, true, true])
  await send('crst')
  expect(counted()).toEqual([0, true, true, true, true])
  await send('srst')
  expect(counted()).toEqual([0, false, false, false, false])
})
