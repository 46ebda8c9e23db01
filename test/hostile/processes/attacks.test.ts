/**
 * Attacks on the leader of three real servers. Each attack asserts its own outcome. The harness asserts that no server
 * exits, no election starts, and a normal client is served throughout.
 */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { ZERO } from '../../../src/core/zxid.js'
import { OPEN } from '../../../src/service/acl.js'
import { errorCode } from '../../../src/service/error.js'
import type { Request } from '../../../src/service/request.js'
import { limits } from '../../../src/configuration/limits.js'
import { opcode } from '../../../src/wire/client.js'
import { connect } from '../../support/client.js'
import type { Ensemble } from '../../support/ensemble.js'
import { makeEnsemble } from '../../support/ensemble.js'
import { eventLine, matchingLines } from '../../support/messages.js'
import { bytesOf, connectRequest, sendRaw } from '../../support/raw.js'
import type { ServerProcess } from '../../support/server-process.js'
import { until, untilTrue } from '../../support/wait.js'
import { CountingClient } from '../support/client-server.js'
import { learnerInfo } from './support/forged-packets.js'
import { portsOf } from './support/ports.js'
import { sized } from '../../support/campaign.js'

type Attack = (leader: ServerProcess, follower: ServerProcess) => Promise<void>

const { OK, NONODE, QUOTAEXCEEDED } = errorCode
const EPHEMERAL = 1
const SEQUENTIAL = 2

const epochsOf = ({ servers }: Ensemble): readonly string[] =>
  servers.map(({ dataDirectory }) => readFileSync(join(dataDirectory, 'version-2/acceptedEpoch'), 'utf8'))

const survive = async (attack: Attack): Promise<Ensemble> => {
  const ensemble = await makeEnsemble({ settings: { maxSessionTimeout: 60_000 } })
  await ensemble.start()
  const leader = await ensemble.leader()
  const epochs = epochsOf(ensemble)
  const client = await connect(leader.address)
  await client.create('/normal')
  const writeAndRead = async (): Promise<void> => {
    const { version } = await client.setData('/normal', 'value')
    expect((await client.get('/normal')).stat.version).toBe(version)
  }
  let isOver = false
  await Promise.all([
    attack(leader, ensemble.server((leader.id % 3) + 1)).finally(() => (isOver = true)),
    untilTrue('the attack ends', () => writeAndRead().then(() => isOver)),
  ])
  await writeAndRead()
  await client.close()
  await ensemble.waitForSync()
  expect(ensemble.running().length).toBe(3)
  expect(epochsOf(ensemble)).toEqual(epochs)
  return ensemble
}

const times = <A>(length: number, make: (index: number) => A): readonly A[] =>
  Array.from({ length }, (_, index) => make(index))
const inParallel = <A>(count: number, run: (index: number) => Promise<A>): Promise<readonly A[]> =>
  Promise.all(times(count, run))

const open = async ({ clientPort }: ServerProcess): Promise<CountingClient> => {
  const client = await CountingClient.start(clientPort)
  onTestFinished(() => void client.socket.destroy())
  return client
}

/** Pipelines the requests and returns their error codes. */
const call = async (client: CountingClient, requests: readonly Request[], firstXid = 1): Promise<readonly number[]> => {
  const before = client.codes.length
  client.send(requests, firstXid)
  await client.waitForFrames(before + requests.length)
  return client.codes.slice(before)
}

const succeed = async (client: CountingClient, requests: readonly Request[]): Promise<void> =>
  expect(await call(client, requests)).toEqual(requests.map(() => OK))

const awaitMetric = (server: ServerProcess, name: string, holds: (value: number) => boolean): Promise<void> =>
  untilTrue(`${name} has the expected value`, async () => holds(Number(await server.metric(name))))

const create = (path: string, flags = 0) => ({ op: 'create', path, data: null, acl: OPEN, flags }) as const
const list = (path: string): Request => ({ op: 'getChildren', path, watch: false })
const exists = (path: string, watch = false): Request => ({ op: 'exists', path, watch })
const setWatches = (existWatches: readonly string[]): Request => ({
  op: 'setWatches',
  relativeZxid: ZERO,
  dataWatches: [],
  existWatches,
  childWatches: [],
})

const hex = (text: string): Buffer => Buffer.from(text, 'hex')
const int = (value: number): Buffer => hex((value >>> 0).toString(16).padStart(8, '0'))

/** Sends the bytes and disconnects without reading. */
const sendAndDrop = async (port: number, bytes: Uint8Array | string): Promise<void> => {
  const { socket } = await CountingClient.open(port)
  await new Promise((resolve) => socket.write(bytes, resolve))
  socket.destroy()
}

/** Pairs of blocks with equal hashes. Choosing one block from each of ten pairs gives 1,024 colliding names. */
const COLLISIONS = {
  fnvName:
    'y8fvd|ee7uc 4cjq5|qu63l ak81s|8338b 3c9do|jmin6 83nic|b24z5 dzm7t|6uqkg 71pcv|7c5zj 8vj8c|ngtfr 0cufc|cxg8a pfdfk|h8u2d',
  fnvPath:
    'fmzdv|8njij r6862|zjgcr 2kk9y|ecf0h 8re0u|51yr7 6987c|aa14p pf12u|9489f eo59n|js8ip 83mgf|ftnsf c3yfp|ca6ud gqrce|1hy82',
  java: times(10, () => 'Aa|BB').join(' '),
}

const hashWith =
  (initial: number, step: (hash: number, byte: number) => number) =>
  (text: string): number =>
    Buffer.from(text).reduce(step, initial)
const fnv1a = hashWith(0x811c9dc5, (hash, byte) => Math.imul(hash ^ byte, 0x01000193))
const javaHash = hashWith(0, (hash, byte) => (hash * 31 + byte) | 0)

const collide =
  (pairs: string, hash: (name: string) => number): Attack =>
  async (leader) => {
    const names = pairs
      .split(' ')
      .reduce((prefixes, pair) => prefixes.flatMap((prefix) => pair.split('|').map((block) => prefix + block)), [''])
    expect(new Set(names.map(hash)).size).toBe(1)
    const paths = names.map((name) => `/p/${name}`)
    const deletes = paths.slice(0, 24).map((path): Request => ({ op: 'delete', path, version: -1 }))
    await succeed(await open(leader), [create('/p'), ...paths.map((path) => create(path)), ...deletes])
    expect(await childrenOf(leader, '/p')).toEqual(names.slice(24).toSorted())
  }

const childrenOf = async ({ address }: ServerProcess, path: string): Promise<readonly string[]> => {
  const client = await connect(address)
  const names = await client.children(path)
  await client.close()
  return names.toSorted()
}

const ATTACKS: Readonly<Record<string, Attack>> = {
  'pipelined reads that all have xid 0': async (leader) => {
    const client = await open(leader)
    client.send([{ ...create('/big'), data: new Uint8Array(100_000) }])
    for (let count = 0; count < 1000; count += 1) client.send([{ op: 'getData', path: '/big', watch: false }], 0)
    await client.waitForFrames(1001)
    expect(client.codes).toEqual(times(1001, () => OK))
  },
  'many clients that disconnect with watches': async (leader) => {
    const clients = await inParallel(20, () => open(leader))
    await Promise.all(clients.map((client, id) => call(client, [setWatches(times(1000, (n) => `/${id}-${n}`))], -8)))
    await awaitMetric(leader, 'zk_watch_count', (count) => count === 20_000)
    for (const { socket } of clients) socket.destroy()
    await awaitMetric(leader, 'zk_watch_count', (count) => count === 0)
  },
  'a watch storm': async (leader) => {
    const writer = await open(leader)
    await succeed(writer, [create('/watched')])
    const watchers = await inParallel(100, () => open(leader))
    for (let round = 1; round <= 10; round += 1) {
      await Promise.all(watchers.map((watcher) => succeed(watcher, [exists('/watched', true)])))
      await succeed(writer, [{ op: 'setData', path: '/watched', data: null, version: -1 }])
      await Promise.all(watchers.map((watcher) => watcher.waitForFrames(2 * round)))
    }
    expect(watchers.map(({ codes }) => codes.length)).toEqual(times(100, () => 20))
  },
  'wide listings that are never read': async (leader) => {
    const client = await open(leader)
    await succeed(client, [create('/p'), ...times(2000, (n) => create(`/p/${String(n).padStart(700, 'n')}`))])
    for (const stalled of await inParallel(5, () => open(leader))) {
      stalled.socket.pause()
      stalled.send(times(20, () => list('/p')))
    }
    const before = client.bytes
    await succeed(client, [list('/p')])
    expect(client.bytes - before).toBeGreaterThan(2000 * 700)
  },
  'deep paths': async (leader) => {
    const path = '/a'.repeat(100_000)
    const codes = await call(await open(leader), [
      create(path),
      { op: 'delete', path, version: -1 },
      exists(path, true),
      { op: 'getData', path, watch: true },
      { op: 'sync', path },
      setWatches([path]),
    ])
    expect(codes).toEqual([NONODE, NONODE, NONODE, NONODE, OK, OK])
  },
  'silent clients': async ({ clientPort }) => {
    expect(await inParallel(200, () => sendRaw(clientPort, [], 'wait'))).toEqual(times(200, () => 0))
  },
  'a connection storm': async (leader) => {
    for (let round = 0; round < 5; round += 1) await inParallel(100, () => sendRaw(leader.clientPort, []))
    // Only two connections remain: the normal client's and the one that sends mntr.
    await awaitMetric(leader, 'zk_num_alive_connections', (count) => count <= 2)
  },
  'a storm of abandoned sessions': async (leader) => {
    const request = bytesOf([connectRequest({ timeoutMs: 60_000 })])
    await inParallel(200, async () => {
      const { socket } = await CountingClient.open(leader.clientPort)
      socket.write(request)
      await once(socket, 'data')
      socket.destroy()
    })
    // The normal client has a session too.
    await awaitMetric(leader, 'zk_global_sessions', (count) => count === 201)
    // These clients leave before the response. A busy server skips their requests, so the count is unknown.
    await inParallel(200, () => sendAndDrop(leader.clientPort, request))
    await awaitMetric(leader, 'zk_num_alive_connections', (count) => count <= 2)
  },
  'a storm of four-letter commands': async (leader) => {
    for (const word of 'ruok srvr mntr cons wchs wchc wchp dump conf envi stat dirs isro'.split(' ')) {
      await inParallel(15, () => sendAndDrop(leader.clientPort, word))
      expect(await inParallel(15, () => leader.fourLetter(word))).not.toContain(undefined)
    }
  },
  'garbage on every port': async (leader) => {
    const { election, quorum } = portsOf(leader)
    const frames = [-1, -2, 0, 1, 4, 11, 64, 0xf_ffff, 0x10_0000, 0x7fff_ffff, -0x8000_0000].map((length) =>
      Buffer.concat([int(length), createHash('sha512').update(int(length)).digest()]),
    )
    for (const bytes of [...frames, Buffer.from('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n')]) {
      for (const port of [leader.clientPort, quorum.port, election.port]) expect(await sendRaw(port, [bytes])).toBe(0)
      await sendRaw(leader.clientPort, [bytesOf([connectRequest({ timeoutMs: 60_000 })]), bytes])
    }
    for (const event of ['client.closed', 'quorum-link.closed', 'election-link.closed'] as const)
      await leader.waitForLog(eventLine(event))
  },
  'a log flood': async (leader) => {
    await inParallel(100, () => sendRaw(leader.clientPort, [int(-5)], 'wait'))
    await leader.waitForLog(eventLine('log.limited', 'protocol_error'))
    expect(matchingLines(leader.log(), eventLine('client.closed')).length).toBeLessThan(100)
  },
  'silent quorum connections while a follower restarts': async (leader, follower) => {
    await follower.kill()
    const dial = (): Promise<CountingClient> => CountingClient.open(portsOf(leader).quorum.port)
    let silent = await inParallel(limits.pendingPerAddress + 1, dial)
    await Promise.race(silent.map((each) => each.end()))
    follower.start()
    await until('the follower rejoins', async () => {
      silent = await Promise.all(silent.map(async (each) => (each.isClosed ? dial() : each)))
      return follower.mode()
    })
  },
  'forged epochs that use the id of a connected follower': async (leader, follower) => {
    for (const epoch of [100, 1000, 35_000, 0x7fff_fffe])
      expect(
        await sendRaw(portsOf(leader).quorum.port, [learnerInfo('FOLLOWERINFO', follower.id, epoch)], 'wait'),
      ).toBe(0)
  },
  'an unknown observer that requests the data': async (leader) => {
    expect(await sendRaw(portsOf(leader).quorum.port, [learnerInfo('OBSERVERINFO', 77, 0)], 'wait')).toBe(0)
    await leader.waitForLog(eventLine('quorum-link.closed', 77))
  },
}

/** These attacks write unusual records, which recovery must be able to read. */
const WRITING_ATTACKS: Readonly<Record<string, Attack>> = {
  'names that collide in FNV-1a': collide(COLLISIONS.fnvName, fnv1a),
  'paths that collide in FNV-1a': collide(COLLISIONS.fnvPath, (name) => fnv1a(`/p/${name}`)),
  'names that collide in String.hashCode': collide(COLLISIONS.java, javaHash),
  'more ephemerals than one record can list (ZOOKEEPER-4306)': async (leader) => {
    const client = await open(leader)
    const codes = await call(
      client,
      times(1200, (n) => create(`/${String(n).padStart(2000, 'e')}`, EPHEMERAL)),
    )
    expect(new Set(codes)).toEqual(new Set([OK, QUOTAEXCEEDED]))
    await succeed(client, [{ op: 'closeSession' }])
    expect(await leader.metric('zk_ephemerals_count')).toBe('0')
  },
  'wide multis': async (leader) => {
    const check = (path: string) => ({ op: 'check', path, version: -1 }) as const
    const multi = (path: string, last: string): Request => ({
      op: 'multi',
      operations: [create(path), ...times(10_000, () => check('/')), check(last)],
    })
    const codes = await call(await open(leader), [multi('/a', '/'), multi('/b', '/absent'), exists('/a'), exists('/b')])
    expect(codes.slice(2)).toEqual([OK, NONODE])
  },
  'pipelined sequential creates': async (leader) => {
    await succeed(await open(leader), [create('/p'), ...times(5000, () => create('/p/n', SEQUENTIAL))])
    expect(await childrenOf(leader, '/p')).toEqual(times(5000, (n) => `n${String(n).padStart(10, '0')}`))
  },
  'extreme numbers in every opcode': async (leader) => {
    const path = '000000022f6f' // "/o"
    const extremes = ['ff'.repeat(64), `7f${'ff'.repeat(63)}`]
    // Null data, the open ACL, flags 5 and the largest TTL.
    const ttl = 'ffffffff000000010000001f00000005776f726c6400000006616e796f6e65000000057fffffffffffffff'
    const bodies = ['', ...extremes, ...[...extremes, ttl].map((rest) => path + rest)].map(hex)
    for (const code of [...Object.values(opcode), 10, 23, -1, -10, 0x7fff_ffff])
      await Promise.all(
        bodies.map(async (body) => {
          const client = await open(leader)
          client.socket.write(Buffer.concat([int(8 + body.length), int(7), int(code), body]))
          // Resolves on a response or a disconnect, so an ignored request fails the test.
          await client.waitForFrames(1)
          client.socket.destroy()
        }),
      )
    expect(await call(await open(leader), [exists('/o')])).toEqual([NONODE])
  },
}

/** Only the full run includes these attacks. */
const LONG_ATTACKS = [
  'silent clients',
  'a log flood',
  'names that collide in FNV-1a',
  'wide multis',
  'wide listings that are never read',
  'garbage on every port',
  'more ephemerals than one record can list (ZOOKEEPER-4306)',
  'deep paths',
  'many clients that disconnect with watches',
  'a storm of abandoned sessions',
  'a storm of four-letter commands',
  'paths that collide in FNV-1a',
  'names that collide in String.hashCode',
  'pipelined sequential creates',
]

const selected = (attacks: Readonly<Record<string, Attack>>) =>
  Object.entries(attacks).filter(([name]) => sized(!LONG_ATTACKS.includes(name), true))

it.each(selected(ATTACKS))('survives %s', async (_, attack) => {
  await survive(attack)
})

it.each(selected(WRITING_ATTACKS))('survives %s, and recovers after a crash', async (_, attack) => {
  const ensemble = await survive(attack)
  const nodes = await until('the server reports its size', () => ensemble.server(1).metric('zk_znode_count'))
  await ensemble.killAll()
  await ensemble.start()
  for (const server of ensemble.servers) expect(await server.metric('zk_znode_count')).toBe(nodes)
})

it('detects an attack that kills a server', async () => {
  await expect(survive((_, follower) => follower.kill())).rejects.toMatchObject({ actual: 2, expected: 3 })
})
