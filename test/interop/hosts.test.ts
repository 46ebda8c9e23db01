/** Runs an ensemble on three virtual hosts, with partitions, address changes and wildcard addresses. */
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { connect } from '../../src/client/node/index.js'
import { zxid } from '../../src/core/zxid.js'
import { empty, withConfigurationText } from '../../src/service/database.js'
import { itemsOf } from '../../src/service/snapshot.js'
import { encodeSnapshotFile } from '../../src/wire/snapshot-file.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { makeHosts, withHosts } from '../support/hosts.js'
import { build } from '../support/server-process.js'
import { WAIT_TIMEOUT_MS, until } from '../support/wait.js'
import { runZab, startZab, type ZabProcess } from '../support/zab-process.js'

beforeAll(build)

it('serves over TLS while the leader is isolated, and resynchronizes it afterwards', async () => {
  const hosts = makeHosts(3)
  const out = join(temporaryDirectory(), 'ensemble')
  const addresses = hosts.map(({ address }) => address)
  expect(runZab('init', '--hosts', addresses.join(), '--out-dir', out)).toMatchObject({ status: 0, stderr: '' })
  for (const [index, { wrapper }] of hosts.entries()) {
    const file = join(out, `server.${index + 1}/zoo.cfg`)
    // A longer syncLimit tolerates a busy machine.
    appendFileSync(file, 'syncLimit=5\n')
    startZab(['server', file], wrapper)
  }

  const own = readFileSync(join(out, 'clients/program.pem'))
  const tls = { ca: readFileSync(join(out, 'clients/authority.pem')), cert: own, key: own }
  const clientOf = async (of: readonly string[]) => {
    const options = { tls, sessionTimeoutMs: 4000, connectTimeoutMs: WAIT_TIMEOUT_MS }
    const client = await connect(of.map((address) => `${address}:2281`).join(), options)
    onTestFinished(() => client.close())
    return client
  }
  // Let every server synchronize first. Otherwise a server would keep waiting for the leader after the test isolates
  // the leader.
  for (const address of addresses) await (await clientOf([address])).close()
  let client = await clientOf(addresses)
  await client.create('/written', 'before')

  // When servers start together, the highest id wins the election.
  const [leader] = hosts.slice(-1)
  leader?.unplug()
  // Retry until the write is acknowledged. Applying it twice is harmless.
  await until('the remaining servers accept a write', async () => {
    // This short session can expire during a slow election.
    if (client.state === 'expired') client = await clientOf(addresses)
    return client.set('/written', 'without').then(
      () => true,
      () => undefined,
    )
  })
  leader?.plugIn()
  const back = await clientOf(addresses.slice(-1))
  await back.sync('/')
  expect((await back.get('/written')).data.toString()).toBe('without')
})

it('reconnects to each server after it restarts with a new IP address', { tags: 'full' }, async () => {
  const [out, names] = [join(temporaryDirectory(), 'ensemble'), join(temporaryDirectory(), 'hosts')]
  const servers = makeHosts(3).map((host, index) => ({ ...host, id: index + 1, name: `zoo-${index + 1}.zoo` }))
  const addresses = new Map(servers.map(({ address, name }) => [name, address]))
  const writeHostsFile = (): void =>
    writeFileSync(names, [...addresses].map(([name, address]) => `${address} ${name}\n`).join(''))
  writeHostsFile()
  expect(runZab('init', '--hosts', [...addresses.keys()].join(), '--out-dir', out)).toMatchObject({ status: 0 })

  type Server = (typeof servers)[number]
  const zabAt = ({ wrapper }: Server, ...args: readonly string[]): ZabProcess =>
    startZab(args, [...wrapper, ...withHosts(names)])
  const fileOf = ({ id }: Server): string => join(out, `server.${id}/zoo.cfg`)
  for (const server of servers) appendFileSync(fileOf(server), 'syncLimit=5\n')
  const start = (server: Server): ZabProcess => zabAt(server, 'server', fileOf(server))
  const access = ['--tls-ca', join(out, 'clients/authority.pem'), '--tls-key', join(out, 'clients/program.pem')]
  const untilDone = (server: Server, ...args: readonly string[]): Promise<string> =>
    until(`${server.name} completes ${args.join(' ')}`, async () => {
      const { code, output } = await zabAt(server, 'cli', ...access, `${server.name}:2281`, ...args).waitForExit()
      return code === 0 ? output : undefined
    })

  const running = servers.map((server) => ({ server, process: start(server) }))
  for (const { process } of running) await process.waitForOutput(/\[election\.(?:leads|follows)\]/)
  for (const { process, server } of running) {
    await untilDone(server, 'ls', '/')
    // Disconnect the host first, so its peers do not see the connections close.
    server.unplug()
    await process.interrupt()
    const address = server.address.replace(/\d+$/, String(100 + server.id))
    server.moveTo(address)
    addresses.set(server.name, address)
    writeHostsFile()
    server.plugIn()
    start(server)
    await untilDone(server, 'set', '/', `by ${server.id}`)
  }
  for (const server of servers) {
    await untilDone(server, 'sync', '/')
    expect(await untilDone(server, 'get', '/')).toBe('by 3\n')
  }
})

it.each([
  { name: 'nothing is committed', stored: undefined },
  { name: 'a wildcard is already committed', stored: 3 },
])('survives restarts with a wildcard in each server’s own line if $name', { tags: 'full' }, async ({ stored }) => {
  const hosts = makeHosts(3)
  const linesOf = (wildcard: number): string =>
    hosts
      .map(
        ({ address }, index) => `server.${index + 1}=${index + 1 === wildcard ? '0.0.0.0' : address}:2888:3888;2181\n`,
      )
      .join('')
  const servers = hosts.map(({ address, wrapper }, index) => {
    const directory = temporaryDirectory()
    const file = join(directory, 'zoo.cfg')
    const keys = 'tickTime=500\ninitLimit=20\nsyncLimit=10\nreconfigEnabled=true\nadmin.enableServer=false\n'
    writeFileSync(file, `dataDir=${directory}\nplaintextBeyondLoopback=yes\n${keys}${linesOf(index + 1)}`)
    writeFileSync(join(directory, 'myid'), String(index + 1))
    if (stored !== undefined) {
      mkdirSync(join(directory, 'version-2'))
      const database = withConfigurationText(empty, `${linesOf(stored)}version=100000000`, zxid(1, 0))
      const snapshot = Buffer.concat([...encodeSnapshotFile(itemsOf(database), undefined, undefined)])
      const filesOfApache = { 'snapshot.100000000': snapshot, acceptedEpoch: '1', currentEpoch: '1' }
      for (const [name, data] of Object.entries(filesOfApache)) writeFileSync(join(directory, 'version-2', name), data)
    }
    const start = (): ZabProcess => startZab(['server', file], wrapper)
    return { address, start, process: start() }
  })
  const wildcardsAt = async (address: string): Promise<readonly string[]> => {
    const { output } = await until(`${address} serves`, async () => {
      const result = await startZab(['cli', `${address}:2181`, 'get', '/zookeeper/config']).waitForExit()
      return result.code === 0 ? result : undefined
    })
    return output.match(/\d(?==0\.0\.0\.0)/g) ?? []
  }
  for (const { address } of servers) await wildcardsAt(address)
  for (const { address, process, start } of servers) {
    await process.interrupt()
    start()
    expect(await wildcardsAt(address)).toEqual(stored === undefined ? [] : [String(stored)])
  }
})
