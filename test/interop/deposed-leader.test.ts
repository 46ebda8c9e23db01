/** READ-2: a leader that has been replaced, and cannot know it, completes no sync. Apache ZooKeeper's leader does. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import * as Zxids from '../../src/core/zxid.js'
import type { Request } from '../../src/service/request.js'
import { call, EXACT } from '../oracle/history/lines.js'
import type { Stat } from '../support/client.js'
import { connect } from '../support/client.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { RawConnection } from '../support/raw.js'
import type { Kind, ServerProcess } from '../support/server-process.js'
import { within } from '../support/wait.js'
import { runZab } from '../support/zab-process.js'
import { startCluster } from './locks/cluster.js'

/**
 * The lease and the reader's session outlast the test. `initLimit` is short, because Apache ZooKeeper waits for it if a
 * relay accepts a follower's connection before the leader listens.
 */
const SETTINGS = { tickTime: 500, initLimit: 8, syncLimit: 240, maxSessionTimeout: 120_000 }

const READ: Request = { op: 'getData', path: '/color', watch: false }
const SYNC: Request = { op: 'sync', path: '/' }

const openSession = async ({ clientPort }: ServerProcess): Promise<RawConnection> => {
  const connection = await RawConnection.open(clientPort)
  onTestFinished(() => connection.close())
  await connection.handshake({ timeoutMs: SETTINGS.maxSessionTimeout })
  return connection
}

/** Consumes the next response, and returns its zxid and the data that it has read, if any. */
const receive = async (connection: RawConnection, { op }: Request) => {
  const reply = await within(`the response to ${op}`, connection.reply(op))
  if (!('error' in reply) || reply.error !== 0) throw new Error(`${op} has failed`)
  const data = reply.body?.op === 'getData' ? Buffer.from(reply.body.data ?? []).toString() : undefined
  return { data, zxid: Zxids.show(reply.zxid) }
}

/**
 * Isolates a leader that has `red`, and writes `blue` through its successor. Then sends a sync and a read to the former
 * leader. The followers restart, so that they hold their election long before that leader misses them.
 */
const syncAtDeposedLeader = async (kind: Kind) => {
  const { ensemble, partition } = await startCluster({ kinds: [kind, kind, kind], settings: SETTINGS })
  const [deposed, followers] = [ensemble.server(3), [ensemble.server(1), ensemble.server(2)]]
  const creator = await connect(deposed.address)
  await creator.create('/color', 'red')
  const reader = await openSession(deposed)
  const heal = partition(deposed, 'both')
  for (const follower of followers) await follower.kill()
  await ensemble.start()
  const written = await (await connect(ensemble.server(1).address)).setData('/color', 'blue')
  // The requests arrive together. So the first response shows that the server still serves, and has received the sync.
  reader.send([READ, SYNC, READ])
  expect((await receive(reader, READ)).data).toBe('red')
  return { deposed, heal, reader, written }
}

it('closes the connection instead of completing the sync, and has the write when it serves again', async () => {
  const { deposed, heal, reader } = await syncAtDeposedLeader('zab')
  heal()
  await within('the former leader to close the connection', reader.end())
  expect(reader.frames).toHaveLength(0)

  await deposed.waitForMode('follower')
  const next = await openSession(deposed)
  next.send([SYNC, READ])
  await receive(next, SYNC)
  expect((await receive(next, READ)).data).toBe('blue')
})

const zxidOf = (hex: Stat['mzxid']): string => Zxids.show(Zxids.fromBigInt(BigInt(`0x${hex}`)))

it('gets a stale read from Apache ZooKeeper, which `zab check history` accepts', { tags: 'full' }, async () => {
  const { reader, written } = await syncAtDeposedLeader('apache')
  const [synced, read] = [await receive(reader, SYNC), await receive(reader, READ)]
  expect(read.data).toBe('red')

  const history = [
    EXACT,
    ...call('creator', 1, { op: 'create', path: '/color', data: 'red' }, {}, zxidOf(written.czxid)),
    ...call('writer', 1, { op: 'setData', path: '/color', data: 'blue' }, {}, zxidOf(written.mzxid)),
    ...call('reader', 2, { op: 'sync' }, {}, synced.zxid),
    ...call('reader', 3, { op: 'getData', path: '/color' }, { data: read.data }, read.zxid),
  ]
  const file = join(temporaryDirectory(), 'history.ndjson')
  writeFileSync(file, `${history.join('\n')}\n`)
  const { status, stdout } = runZab('check', 'history', file)
  expect(status, stdout).toBe(0)
})
