/**
 * Tests how whole servers synchronize a learner by DIFF, SNAP and TRUNC.
 *
 * @module-tag gate
 */
import { describe, expect, it } from 'vitest'
import { create } from '../../../simulation/host/clients/clients.js'
import { PORTS } from '../../../simulation/host/ensemble/installation.js'
import { namesOf, nodesOf, type Script, simulate } from './scenario.js'

const WINDOW = 20
const [FEW, MANY, LARGE] = [namesOf('few', WINDOW / 5), namesOf('many', 4 * WINDOW), namesOf('large', 20)]

/** Runs a script on three servers, which server 3 leads. */
const withLeader = (settings: string, script: Script) =>
  simulate({ settings }, async (zab) => {
    await zab.serve(1, 2, 3)
    expect(await zab.modesOf(3)).toEqual(['leader'])
    await script(zab)
  })

describe('a follower that rejoins', () => {
  it('receives DIFF when slightly behind and SNAP when far behind', () =>
    withLeader(`commitLogCount=${WINDOW}`, async (zab) => {
      await zab.write(3, ['before'])
      const written = ['before']
      for (const [names, mode] of [
        [FEW, 'DIFF'],
        [MANY, 'SNAP'],
      ] as const) {
        zab.kill(1)
        await zab.write(3, names)
        written.push(...names)
        const { length } = zab.find(3, 'learner.synchronized', 1, mode)
        expect(await zab.read(1, 2, 3)).toEqual(nodesOf(written))
        expect(zab.find(3, 'learner.synchronized', 1, mode)).toHaveLength(length + 1)
      }
      // The snapshot is durable, so the two followers recover the whole tree without the old leader.
      const tree = await zab.treeOf(3)
      zab.kill(1, 2, 3)
      await zab.serve(1, 2)
      for (const id of [1, 2]) expect(await zab.treeOf(id)).toEqual(tree)
    }))

  it('receives DIFF from the on-disk log if the DIFF is much smaller than a snapshot', () =>
    withLeader(`commitLogCount=${WINDOW} snapCount=${2 * WINDOW}`, async (zab) => {
      await zab.write(3, ['large'], 'x'.repeat(200_000))
      // Trigger at least one snapshot that contains the large node.
      await zab.write(3, namesOf('before', 4 * WINDOW))
      zab.kill(1)
      await zab.write(3, MANY)
      expect(await zab.read(1, 2, 3)).toMatchObject(nodesOf(MANY))
      // The leader logs a zxid range only when it sends the DIFF from its on-disk log.
      await zab.logs(3, 'learner.synchronized', 1, / \d+:\d+ .+ \d+:\d+ /)
    }))

  it('does not time out while a slow snapshot transfer makes progress (LIVE-2)', () =>
    withLeader('initLimit=2 commitLogCount=1', async (zab) => {
      zab.kill(1)
      await zab.write(3, LARGE, 'x'.repeat(100_000))
      // The link carries about 800 kB per second. A learner reports progress per 256 KiB.
      const { node } = zab.server(1).machine
      zab.ensemble.network.delayOf = (_, to, port) => (to === node && port === PORTS.quorum ? 120 : 1)
      const [startedMs, { length }] = [zab.loop.nowMs, zab.find(3, 'learner.synchronized', 'SNAP')]
      await zab.serve(1)
      // initLimit is one second.
      expect(zab.loop.nowMs - startedMs).toBeGreaterThan(2000)
      expect(zab.find(3, 'learner.synchronized', 'SNAP')).toHaveLength(length + 1)
      expect(zab.find(1, 'election.follows')).toHaveLength(1)
      expect(Object.keys(await zab.read(1, 2, 3))).toEqual(LARGE.toSorted())
    }))

  it('receives TRUNC if its log ends with an uncommitted proposal', () =>
    withLeader('', async (zab) => {
      const isLogged = () => [...zab.dataOf(3)].some(([name, bytes]) => /^log\./.test(name) && bytes.includes('/lost'))
      const client = zab.connect(3)
      await client.request(create('/kept', Buffer.from('x')))
      await zab.read(1, 2)
      await zab.loop.sleep(100)
      // If the followers were killed first, the leader could step down before it logs the write.
      for (const id of [1, 2]) zab.pause(id, 60_000)
      const reply = client.request(create('/lost'))
      await zab.until('the leader has logged the write', isLogged)
      zab.kill(1, 2, 3)
      expect(await reply).toBeUndefined()
      await zab.serve(1, 2)
      expect(await zab.read(1, 2, 3)).toEqual({ kept: 'x' })
      await zab.logs(2, 'learner.synchronized', 3, 'TRUNC')
      expect(isLogged()).toBe(false)
    }))
})
