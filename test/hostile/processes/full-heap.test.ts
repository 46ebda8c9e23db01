/** Servers with a small heap refuse writes before it is full, and keep room for a snapshot and for a restart. */
import { expect, it, onTestFinished } from 'vitest'
import { errorCode } from '../../../src/service/error.js'
import type { MultiOperation } from '../../../src/service/request.js'
import { create, remove } from '../../server/requests.js'
import { connect, nameOf } from '../../support/client.js'
import { makeEnsemble } from '../../support/ensemble.js'
import { RawConnection } from '../../support/raw.js'
import type { ServerProcess } from '../../support/server-process.js'
import { untilTrue } from '../../support/wait.js'

const BATCH = 100
/** Without the limit, the servers run out of memory long before they have this many batches. */
const MAX_BATCHES = 2000

/** Sends one multi per batch of nodes, until the server refuses one. Returns the number of successful batches. */
const repeat = async (server: ServerProcess, operationOf: (index: number) => MultiOperation, error: number) => {
  const connection = await RawConnection.open(server.clientPort)
  onTestFinished(() => connection.close())
  await connection.handshake()
  for (let batch = 0; batch < MAX_BATCHES; batch++) {
    const operations = Array.from({ length: BATCH }, (_, index) => operationOf(batch * BATCH + index))
    connection.send([{ op: 'multi', operations }])
    const reply = await connection.reply('multi')
    const result = reply.kind === 'Reply' && reply.body?.op === 'multi' ? reply.body.results[0] : undefined
    if (result !== undefined && result.op !== 'error') continue
    expect(result?.error).toBe(error)
    return batch
  }
  throw new Error('the server refused no write')
}

/** Long non-ASCII names are entirely on the heap, and the estimate has little slack for them. */
const pathOf = (index: number): string => `/${index}€`.padEnd(900, 'n')

it('refuses growth, restarts and receives a snapshot while the tree is full', {
  tags: 'full',
  timeout: 180_000,
}, async () => {
  const ensemble = await makeEnsemble({
    settings: { snapshotSizeFactor: -1, commitLogCount: 20, snapCount: 50 },
    // With the default young generation, V8 would run full collections all the time in such a small heap.
    wrapper: ['env', 'NODE_OPTIONS=--max-old-space-size=40 --max-semi-space-size=1'],
  })
  const fill = (server: ServerProcess) =>
    repeat(server, (index) => create(pathOf(index), 'value'), errorCode.SYSTEMERROR)
  const clear = (server: ServerProcess) => repeat(server, (index) => remove(pathOf(index)), errorCode.NONODE)
  await ensemble.start()
  const batches = await fill(await ensemble.leader())
  expect((await ensemble.leader()).log().match(/\[tree\.full\]/g)).toHaveLength(1)

  // Every server restarts at the limit. A third-party client understands the error and keeps its session.
  await ensemble.killAll()
  await ensemble.start()
  const leader = await ensemble.leader()
  const [follower = leader] = ensemble.servers.filter((server) => server !== leader)
  const client = await connect(follower.address)
  expect(await client.create('/long'.padEnd(500_000, 'n')).catch(nameOf)).toBe('SYSTEM_ERROR')
  expect(await client.text(pathOf(0))).toBe('value')
  await client.close()
  expect([await clear(leader), await fill(leader)]).toEqual([batches, batches])

  // A follower with a full tree receives another full tree.
  await ensemble.waitForSync()
  await follower.pause()
  await untilTrue(
    'the leader disconnects the follower',
    async () => (await leader.metric('zk_synced_followers')) === '1',
  )
  expect([await clear(leader), await fill(leader)]).toEqual([batches, batches])
  follower.signal('SIGCONT')
  await follower.waitForLog('[history.replaced]')
  await ensemble.waitForSync()
  expect(ensemble.running()).toEqual(ensemble.servers)
})
