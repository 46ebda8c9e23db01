/** Tests learner synchronization by DIFF, SNAP and TRUNC with real processes. */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import { connect as dial, createServer } from 'node:net'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { connect } from '../support/client.js'
import { leaveDivergentTail, SLOW } from '../support/divergent.js'
import { makeEnsemble } from '../support/ensemble.js'
import { logsContain } from '../support/log-files.js'
import { expectEqualTrees } from '../support/trees.js'
import { eventLine, matchingLines, lineWith } from '../support/messages.js'

const WINDOW = 50

describe('a follower that rejoins', () => {
  it('receives DIFF when slightly behind and SNAP when far behind', async () => {
    const ensemble = await makeEnsemble({ settings: { commitLogCount: WINDOW } })
    await ensemble.start()
    const leader = await ensemble.leader()
    const follower = ensemble.server(leader.id === 1 ? 2 : 1)
    const client = await connect(leader.address)
    await client.create('/before')

    await follower.kill()
    for (let index = 0; index < WINDOW / 5; index += 1) await client.create(`/little-${index}`, 'x')
    follower.start()
    await leader.waitForLog(eventLine('learner.synchronized', follower.id, 'DIFF'))
    await follower.waitUntilServing()
    await expectEqualTrees(ensemble)

    await follower.kill()
    await Promise.all(Array.from({ length: 4 * WINDOW }, (_, index) => client.create(`/far-${index}`, 'x')))
    follower.start()
    await leader.waitForLog(eventLine('learner.synchronized', follower.id, 'SNAP'))
    await follower.waitUntilServing()
    const tree = await expectEqualTrees(ensemble)
    expect(tree.has('/little-9')).toBe(true)
    expect(tree.has(`/far-${4 * WINDOW - 1}`)).toBe(true)

    // The snapshot is durable, so the two followers recover the whole tree without the old leader.
    await client.close()
    await ensemble.killAll()
    follower.start()
    ensemble.servers.find(({ id }) => id !== leader.id && id !== follower.id)?.start()
    await ensemble.waitUntilServing()
    expect(await expectEqualTrees(ensemble)).toEqual(tree)
  })

  it('receives DIFF from the on-disk log if the DIFF is much smaller than a snapshot', async () => {
    const ensemble = await makeEnsemble({ settings: { commitLogCount: WINDOW, snapCount: 2 * WINDOW } })
    await ensemble.start()
    const leader = await ensemble.leader()
    const follower = ensemble.server(leader.id === 1 ? 2 : 1)
    const client = await connect(leader.address)
    await client.create('/large', 'x'.repeat(500_000))
    const writeMany = (name: string): Promise<unknown> =>
      Promise.all(Array.from({ length: 4 * WINDOW }, (_, index) => client.create(`/${name}-${index}`, 'x')))
    // Trigger at least one snapshot that contains the large node.
    await writeMany('before')

    await follower.kill()
    await writeMany('far')
    follower.start()
    // The leader logs a zxid range only when it sends the DIFF from its on-disk log.
    const range = await leader.waitForLog(/ \d+:\d+ .+ \d+:\d+ .*\[learner\.synchronized\]/)
    expect(range).toMatch(lineWith(follower.id))
    await follower.waitUntilServing()
    const tree = await expectEqualTrees(ensemble)
    expect(tree.has(`/far-${4 * WINDOW - 1}`)).toBe(true)
  })

  it('does not time out while a slow snapshot transfer makes progress (LIVE-2)', { tags: 'full' }, async () => {
    const ensemble = await makeEnsemble({ settings: { initLimit: 2, commitLogCount: 1 } })
    const [newcomer, ...others] = ensemble.servers
    if (newcomer === undefined) throw new Error('no server')
    for (const server of others) server.start()
    await ensemble.waitUntilServing()
    const leader = await ensemble.leader()
    const client = await connect(leader.address)
    await Promise.all(Array.from({ length: 48 }, (_, index) => client.create(`/large-${index}`, 'x'.repeat(500_000))))
    await client.close()

    const file = join(newcomer.directory, 'zoo.cfg')
    const text = readFileSync(file, 'utf8')
    const port = Number(new RegExp(`^server\\.${leader.id}=127.0.0.1:(\\d+):`, 'm').exec(text)?.[1])
    // Transferring 24 MB at about 6 MB/s takes four times as long as initLimit allows.
    const slow = await startSlowProxy(port, 10)
    writeFileSync(file, text.replace(`:${port}:`, `:${slow}:`))
    newcomer.start()
    const startedMs = performance.now()
    await newcomer.waitUntilServing()
    expect(performance.now() - startedMs).toBeGreaterThan(2000)
    expect(matchingLines(newcomer.recentLog(), eventLine('election.follows'))).toHaveLength(1)
    expect(matchingLines(leader.log(), eventLine('learner.synchronized', 'SNAP'))).toHaveLength(1)
    await expectEqualTrees(ensemble)
  })

  it('receives TRUNC if its log ends with an uncommitted proposal', async () => {
    const ensemble = await makeEnsemble({ settings: SLOW })
    await ensemble.start()
    const leader = await ensemble.leader()
    await (await connect(leader.address)).create('/kept', 'acknowledged')
    await leaveDivergentTail(ensemble, leader, '/never-acknowledged')

    for (const server of ensemble.servers) if (server !== leader) server.start()
    await ensemble.waitUntilServing()
    const next = await ensemble.leader()
    leader.start()
    await next.waitForLog(eventLine('learner.synchronized', leader.id, 'TRUNC'))
    await leader.waitUntilServing()
    const tree = await expectEqualTrees(ensemble)
    expect(tree.has('/kept')).toBe(true)
    expect(tree.has('/never-acknowledged')).toBe(false)
    expect(logsContain(leader, '/never-acknowledged')).toBe(false)
  })
})

/**
 * Starts a throttling proxy and returns its port. The proxy forwards 64 KiB from the target every `everyMs`
 * milliseconds.
 */
const startSlowProxy = async (target: number, everyMs: number): Promise<number> => {
  const sockets: Socket[] = []
  const listener = createServer((near) => {
    const far = dial({ host: '127.0.0.1', port: target })
    sockets.push(near, far)
    for (const socket of [near, far]) socket.on('error', () => undefined)
    near.pipe(far)
    far.on('data', (chunk) => {
      near.write(chunk)
      far.pause()
      setTimeout(() => far.resume(), everyMs)
    })
    far.on('end', () => near.end())
    near.on('close', () => far.destroy())
  })
  onTestFinished(() => {
    listener.close()
    for (const socket of sockets) socket.destroy()
  })
  listener.listen(0, '127.0.0.1')
  await once(listener, 'listening')
  const address = listener.address()
  if (address === null || typeof address === 'string') throw new Error('no port')
  return address.port
}
