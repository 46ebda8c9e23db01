/**
 * Follows the requests of docs/hand-written.md on whole servers that admit only members, as they do with TLS (EDGE-1).
 *
 * @module-tag gate
 */
import { expect, it } from 'vitest'
import { serverLinesOf } from '../../../simulation/host/ensemble/installation.js'
import { errorCode } from '../../../src/service/error.js'
import { nodesOf, type Scenario, type Script, simulate } from './scenario.js'

const FOUNDERS = [1, 2, 3]
const KEPT = nodesOf(['kept'])

/** Runs a script on five installed servers, of which the founders serve one node. */
const simulateWith = (founders: readonly number[], script: Script): Promise<void> => {
  const settings = 'reconfigEnabled=true standaloneEnabled=false maxSessionTimeout=600000'
  return simulate({ voters: 5, settings, patch: (host) => ({ ...host, admitsOnlyMembers: true }) }, async (zab) => {
    for (const id of founders) zab.configure(id, founders)
    await zab.serve(...founders)
    await zab.write(1, ['kept'])
    await script(zab)
  })
}

const voterLine = (id: number): string => serverLinesOf({ voters: [id], observers: [] }, 'example').join()
const observerLine = (id: number): string => serverLinesOf({ voters: [], observers: [id] }, 'example').join()

/** Adds a server as an observer, starts it, and promotes it. */
const addVoter = async (zab: Scenario, id: number, voters: readonly number[]): Promise<void> => {
  expect(await zab.reconfig(1, observerLine(id))).toBe(0)
  zab.configure(id, [...voters, id])
  await zab.serve(id)
  expect(await zab.reconfig(1, voterLine(id))).toBe(0)
  await zab.serve(...voters, id)
}

/** Expects that a running server gets no data, and that server 1 logs why. */
const expectRefusal = async (zab: Scenario, id: number): Promise<void> => {
  await zab.loop.sleep(20_000)
  expect(await zab.modesOf(id)).toEqual([undefined])
  expect(zab.linesOf(1).some(({ line }) => line.includes('peer_refused') && line.includes('#add-a-server'))).toBe(true)
}

it('refuses a joiner, which names the procedure, until a request adds it as an observer', () =>
  simulateWith(FOUNDERS, async (zab) => {
    zab.configure(4, [...FOUNDERS, 4])
    zab.start(4)
    await expectRefusal(zab, 4)
    await zab.logs(4, 'quorum.missing', '#add-a-server')
    expect(await zab.reconfig(1, voterLine(4))).toBe(errorCode.NEWCONFIGNOQUORUM)
    await addVoter(zab, 4, FOUNDERS)
    expect(await zab.read(...FOUNDERS, 4)).toEqual(KEPT)
  }))

it('lets a voter that has missed an addition follow the new voter', () =>
  simulateWith(FOUNDERS, async (zab) => {
    const old = zab.imageOf(2)
    await addVoter(zab, 4, FOUNDERS)
    await zab.stop(...FOUNDERS, 4)
    await zab.serve(1, 3, 4)
    zab.revert(2, old)
    expect(await zab.read(2)).toEqual(KEPT)
    await zab.logs(2, 'election.follows', 4)
  }))

it('refuses a removed voter after a restart, although zoo.cfg still lists it', () =>
  simulateWith(FOUNDERS, async (zab) => {
    expect(await zab.reconfig(1, null, '3')).toBe(0)
    await zab.stop(...FOUNDERS)
    await zab.wipe(3)
    for (const id of FOUNDERS) zab.configure(id, FOUNDERS)
    zab.start(3)
    await zab.serve(1, 2)
    await expectRefusal(zab, 3)
    expect([...zab.dataOf(3).values()].some((bytes) => bytes.includes('kept'))).toBe(false)
  }))

it('grows from a sole voter, whose zoo.cfg lists the joiner, and keeps its sessions', () =>
  simulateWith([1], async (zab) => {
    const session = (await zab.handshake(1)) ?? expect.fail('no session')
    zab.configure(2, [1, 2])
    zab.start(2)
    await expectRefusal(zab, 2)
    zab.configure(1, [1, 2])
    await zab.stop(1)
    await zab.serve(1, 2)
    expect(await zab.reconfig(1, voterLine(2))).toBe(0)
    await addVoter(zab, 3, [1, 2])
    await zab.stop(1)
    expect(await zab.read(2, 3)).toEqual(KEPT)
    expect((await zab.handshake(3, session))?.sessionId).toBe(session.sessionId)
  }))

it('does not take a removed server for the joiner of the last voter', () =>
  simulateWith([1, 2], async (zab) => {
    expect(await zab.reconfig(1, null, '2')).toBe(0)
    await expectRefusal(zab, 2)
    await zab.stop(1)
    await zab.serve(1)
    await expectRefusal(zab, 2)
  }))
