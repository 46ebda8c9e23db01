/**
 * Tests how whole servers end a stalled discovery or synchronization (LIVE-2). All times are simulated.
 *
 * @module-tag gate
 */
import { describe, expect, it } from 'vitest'
import { PORTS } from '../../../simulation/host/ensemble/installation.js'
import { namesOf, type Scenario, type Script, simulate } from './scenario.js'

const FOREVER_MS = 3_600_000
/** With this `diskSlowdown`, no fsync completes during a test. */
const HUNG = 1e9
/** The generated timeouts. `initLimit` is 20 s. */
const [SYNC_LIMIT_MS, LEADER_SYNC_LIMIT_MS] = [1500, 5000]
/** Bounds for a recovery after `syncLimit`, and after `leaderSyncLimit`. Each is below the next timeout. */
const [SHORT_MS, LONG_MS] = [4500, 9000]

/** Runs a script after the leader, the last voter, has begun a slow snapshot transfer to each of the `late` servers. */
const duringSnapshot = (voters: number, late: readonly number[], script: Script) =>
  simulate({ voters, settings: 'commitLogCount=1 snapshotSizeFactor=-1' }, async (zab) => {
    const ids = zab.ensemble.servers.map(({ id }) => id)
    await zab.serve(...ids)
    zab.kill(...late)
    await zab.write(voters, namesOf('large', 10), 'x'.repeat(50_000))
    const { node } = zab.server(voters).machine
    zab.ensemble.network.slowdown = (from, _, port) => (from === node && port === PORTS.quorum ? 100 : 1)
    const transfers = () => zab.find(voters, 'learner.synchronized', 'SNAP').length
    const before = transfers()
    zab.start(...late)
    await zab.until('the transfers begin', () => transfers() === before + late.length)
    await zab.loop.sleep(100)
    await script(zab)
  })

/** Returns the time until the servers serve. */
const timeToServe = async (zab: Scenario, ...ids: readonly number[]): Promise<number> => {
  const startedMs = zab.loop.nowMs
  await zab.serve(...ids)
  return zab.loop.nowMs - startedMs
}

/** Returns when server 3 is elected again, and its followers wait because its disk hangs. */
const electWithHungDisk = async (zab: Scenario): Promise<void> => {
  await zab.serve(1, 2, 3)
  zab.server(3).machine.diskSlowdown = HUNG
  zab.kill(1, 2)
  await zab.loop.sleep(500)
  zab.start(1, 2)
  await zab.loop.sleep(1000)
  expect(await zab.modesOf(1, 2, 3)).toEqual([undefined, undefined, undefined])
}

describe('a learner', () => {
  it('abandons a frozen leader after syncLimit if another voter needs its vote', () =>
    duringSnapshot(3, [1], async (zab) => {
      zab.pause(3, FOREVER_MS)
      expect(await timeToServe(zab, 1, 2)).toBeLessThan(SHORT_MS)
    }))

  it('abandons a frozen leader after leaderSyncLimit if the other voters have elected another', () =>
    duringSnapshot(5, [1], async (zab) => {
      zab.pause(5, FOREVER_MS)
      expect(await timeToServe(zab, 1, 2, 3, 4)).toBeLessThan(LONG_MS)
    }))

  it('abandons a leader that freezes during discovery', () =>
    simulate({}, async (zab) => {
      await electWithHungDisk(zab)
      zab.pause(3, FOREVER_MS)
      expect(await timeToServe(zab, 1, 2)).toBeLessThan(LONG_MS)
    }))

  it('abandons a leader that freezes before UPTODATE, if its own ACK completes a quorum', () =>
    simulate({}, async (zab) => {
      await zab.serve(1, 2, 3)
      await zab.stop(1, 2, 3)
      const { node } = zab.server(3).machine
      const isSent = (learner: typeof node) =>
        [1, 2].some(
          (id) => zab.server(id).machine.node === learner && zab.find(3, 'learner.synchronized', id).length > 0,
        )
      // The ACKs of NEWLEADER never arrive.
      zab.ensemble.network.slowdown = (from, to, port) =>
        to === node && port === PORTS.quorum && isSent(from) ? Infinity : 1
      zab.start(1, 2, 3)
      await zab.until('both are synchronized', () => zab.find(3, 'learner.synchronized').length === 2)
      await zab.loop.sleep(100)
      zab.pause(3, FOREVER_MS)
      expect(await timeToServe(zab, 1, 2)).toBeLessThan(LONG_MS)
    }))

  it('keeps a leader that waits for the slow voter that completes its quorum', () =>
    simulate({ voters: 5 }, async (zab) => {
      await zab.serve(1, 2, 3, 4, 5)
      await zab.stop(1, 2, 3, 4, 5)
      const { node } = zab.server(1).machine
      // On so slow a link, one random stall would take longer than the recovery may.
      zab.loop.hasStalls = false
      zab.ensemble.network.slowdown = (_, to, port) => (to === node && port === PORTS.quorum ? 400 : 1)
      zab.start(1, 4, 5)
      await zab.until('both are synchronized', () => zab.find(5, 'learner.synchronized').length === 2)
      zab.server(1).machine.diskSlowdown = HUNG
      await zab.loop.sleep(LONG_MS)
      zab.server(1).machine.diskSlowdown = 1
      expect(await timeToServe(zab, 1, 4, 5)).toBeLessThan(SHORT_MS)
      expect(zab.find(5, 'quorum.lost')).toEqual([])
    }))

  it('keeps a leader that pauses for longer than syncLimit while no voter is stuck', () =>
    duringSnapshot(3, [1], async (zab) => {
      for (const id of [2, 3]) zab.pause(id, 2 * SYNC_LIMIT_MS)
      await zab.serve(1)
      expect(zab.find(1, 'leader.silent')).toEqual([])
    }))

  it('waits longer for a leader that is always silent for more than leaderSyncLimit', () =>
    simulate({}, async (zab) => {
      await zab.serve(1, 2, 3)
      zab.kill(1)
      const { network } = zab.ensemble
      const { node } = zab.server(1).machine
      const delayOf = network.delayOf.bind(network)
      // Only the leader's packets on an established connection are late.
      const isConnected = () => [...node.sockets].some(({ peer, port }) => port === PORTS.quorum && peer !== undefined)
      let isFirst = true
      network.delayOf = (from, to, port) => {
        if (to !== node || port !== PORTS.quorum) return delayOf(from, to, port)
        const delayMs = isFirst && isConnected() ? LEADER_SYNC_LIMIT_MS + 3000 : 1
        isFirst = !isConnected()
        return delayMs
      }
      await zab.serve(1)
      expect(zab.find(1, 'leader.silent')).toHaveLength(1)
    }))
})

describe('an elected server', () => {
  it.each(['kill', 'powerCut'] as const)('soon votes again if it loses its only follower by %s', (how) =>
    simulate({}, async (zab) => {
      await zab.serve(1, 2, 3)
      // Server 2 is elected, and waits for the promise of server 1.
      zab.server(1).machine.diskSlowdown = HUNG
      zab.kill(3)
      await zab.loop.sleep(1000)
      zab.server(1).stop(how)
      expect(await timeToServe(zab, 3)).toBeLessThan(SHORT_MS)
    }),
  )

  it('joins the leader that its voters have elected instead', () =>
    simulate({}, async (zab) => {
      await electWithHungDisk(zab)
      expect(await timeToServe(zab, 1, 2)).toBeLessThan(LONG_MS)
      zab.server(3).machine.diskSlowdown = 1
      expect(await timeToServe(zab, 3)).toBeLessThan(SHORT_MS)
    }))
})
