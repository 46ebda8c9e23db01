/** How a learner is brought level, on real processes: DIFF a little behind, SNAP or the log far behind, TRUNC with a divergent tail. */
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

describe('a follower that comes back', () => {
  it('a little behind gets DIFF, far behind SNAP', async () => {
    const ensemble = await makeEnsemble({ settings: { commitLogCount: WINDOW } })
    await ensemble.start()
    const leader = await ensemble.leader()
    const follower = ensemble.server(leader.id === 1 ? 2 : 1)
    const client = await connect(leader.address)
    await client.create('/before')

    await follower.kill()
    for (let index = 0; index < WINDOW / 5; index += 1) await client.create(`/little-${index}`, 'x')
    follower.start()
    await leader.logged(eventLine('learner.synchronized', follower.id, 'DIFF'))
    await follower.serves()
    await expectEqualTrees(ensemble)

    await follower.kill()
    await Promise.all(Array.from({ length: 4 * WINDOW }, (_, index) => client.create(`/far-${index}`, 'x')))
    follower.start()
    await leader.logged(eventLine('learner.synchronized', follower.id, 'SNAP'))
    await follower.serves()
    const tree = await expectEqualTrees(ensemble)
    expect(tree.has('/little-9')).toBe(true)
    expect(tree.has(`/far-${4 * WINDOW - 1}`)).toBe(true)

    // What came with the snapshot is on its disk: alone with the other follower it has everything.
    await client.close()
    await ensemble.killAll()
    follower.start()
    ensemble.servers.find(({ id }) => id !== leader.id && id !== follower.id)?.start()
    await ensemble.serves()
    expect(await expectEqualTrees(ensemble)).toEqual(tree)
  })

  it('far behind gets DIFF all the same, while the log on disk is small beside a snapshot', async () => {
    const ensemble = await makeEnsemble({ settings: { commitLogCount: WINDOW, snapCount: 2 * WINDOW } })
    await ensemble.start()
    const leader = await ensemble.leader()
    const follower = ensemble.server(leader.id === 1 ? 2 : 1)
    const client = await connect(leader.address)
    await client.create('/large', 'x'.repeat(500_000))
    const writeMany = (name: string): Promise<unknown> =>
      Promise.all(Array.from({ length: 4 * WINDOW }, (_, index) => client.create(`/${name}-${index}`, 'x')))
    // At least one snapshot with the large node.
    await writeMany('before')

    await follower.kill()
    await writeMany('far')
    follower.start()
    // Only a transfer from the log reports a range of two zxids.
    const range = await leader.logged(/0x\w+.+0x\w+.*\[learner\.synchronized\]/)
    expect(range).toMatch(lineWith(follower.id))
    await follower.serves()
    const tree = await expectEqualTrees(ensemble)
    expect(tree.has(`/far-${4 * WINDOW - 1}`)).toBe(true)
  })

  it('gets a snapshot however long that takes, while more and more of it arrives (LIVE-2)', async () => {
    const ensemble = await makeEnsemble({ settings: { initLimit: 2, commitLogCount: 1 } })
    const [newcomer, ...others] = ensemble.servers
    if (newcomer === undefined) throw new Error('no server')
    for (const server of others) server.start()
    await ensemble.serves()
    const leader = await ensemble.leader()
    const client = await connect(leader.address)
    await Promise.all(Array.from({ length: 48 }, (_, index) => client.create(`/large-${index}`, 'x'.repeat(500_000))))
    await client.close()

    const file = join(newcomer.directory, 'zoo.cfg')
    const text = readFileSync(file, 'utf8')
    const port = Number(new RegExp(`^server\\.${leader.id}=127.0.0.1:(\\d+):`, 'm').exec(text)?.[1])
    // 24 MB at some 6 MB a second are four times initLimit.
    const slow = await slowly(port, 10)
    writeFileSync(file, text.replace(`:${port}:`, `:${slow}:`))
    newcomer.start()
    const startedMs = performance.now()
    await newcomer.serves()
    expect(performance.now() - startedMs).toBeGreaterThan(2000)
    expect(matchingLines(newcomer.recentLog(), eventLine('election.follows'))).toHaveLength(1)
    expect(matchingLines(leader.log(), eventLine('learner.synchronized', 'SNAP'))).toHaveLength(1)
    await expectEqualTrees(ensemble)
  })

  it('with a tail that nobody else has gets TRUNC', async () => {
    const ensemble = await makeEnsemble({ settings: SLOW })
    await ensemble.start()
    const leader = await ensemble.leader()
    await (await connect(leader.address)).create('/kept', 'acknowledged')
    await leaveDivergentTail(ensemble, leader, '/never-acknowledged')

    for (const server of ensemble.servers) if (server !== leader) server.start()
    await ensemble.serves()
    const next = await ensemble.leader()
    leader.start()
    await next.logged(eventLine('learner.synchronized', leader.id, 'TRUNC'))
    await leader.serves()
    const tree = await expectEqualTrees(ensemble)
    expect(tree.has('/kept')).toBe(true)
    expect(tree.has('/never-acknowledged')).toBe(false)
    expect(logsContain(leader, '/never-acknowledged')).toBe(false)
  })
})

/** A port before that one, through which 64 KiB come back every so many milliseconds. */
const slowly = async (target: number, everyMs: number): Promise<number> => {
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
