/**
 * Checks that a lost disk or a changed list of servers never silently discards acknowledged writes.
 *
 * @module-tag gate
 */
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { exitCode } from '../../../src/configuration/limits.js'
import { ElectionPort } from '../../../src/shell/network/election-port.js'
import { alarmsIn, INITIALIZE, namesOf, type Scenario, type Script, simulate } from './scenario.js'

/** Runs a script on three stopped servers that have the node /x. */
const withData = (settings: string, script: Script) =>
  simulate({ settings }, async (zab) => {
    await zab.serve(1, 2, 3)
    await zab.write(1, ['x'], 'kept')
    await zab.read(1, 2, 3)
    await zab.stop(1, 2, 3)
    await script(zab)
  })

const removeFiles = (zab: Scenario, id: number, pattern: RegExp) =>
  zab.setData(id, new Map([...zab.dataOf(id)].filter(([name]) => !pattern.test(name))))

const declareComplete = async (zab: Scenario, id: number): Promise<void> => {
  await zab.stop(id)
  zab.initialize(id)
  zab.start(id)
}

it('commits empty transactions only for a wiped voter of an idle ensemble, also beside a stopped voter', () =>
  simulate({ voters: 5, observers: 1 }, async (zab) => {
    const zxidAfterWiping = async (...ids: readonly number[]): Promise<string | undefined> => {
      await zab.stop(...ids)
      await zab.wipe(...ids)
      await zab.serve(...ids)
      return /^Zxid: (.*)$/m.exec(await zab.send(5, 'srvr'))?.[1]
    }
    await zab.serve(1, 2, 3, 4, 5, 6)
    expect(await zxidAfterWiping(6)).toBe('0x100000000')
    expect(await zxidAfterWiping(1)).toBe('0x100000002')
    await zab.stop(2)
    expect(await zxidAfterWiping(1)).toBe('0x100000003')
    expect(await zab.read(1, 3, 4, 5, 6)).toEqual({})
  }))

it('stops repeating its votes when it adopts an epoch, and again when it serves', () =>
  simulate({}, async (zab) => {
    const forgetMessages = vi.spyOn(ElectionPort.prototype, 'forgetMessages')
    onTestFinished(() => forgetMessages.mockRestore())
    await zab.serve(1, 2, 3)
    expect(forgetMessages).toHaveBeenCalledTimes(2 * zab.ensemble.servers.length)
  }))

describe('two of three servers that have lost their data', () => {
  it('do not serve without the intact server, even after a restart or with read-only mode enabled', () =>
    withData('readonlymode.enabled=true', async (zab) => {
      for (const id of [2, 3]) {
        await zab.wipe(id)
        zab.start(id)
        await zab.logs(id, 'storage.recovered', 'empty')
        zab.kill(id)
        zab.start(id)
      }
      for (const id of [2, 3]) await zab.logs(id, 'quorum.awaited', 1, 'initialize')
      expect(await zab.modesOf(2, 3)).toEqual([undefined, undefined])
    }))

  it('wait beside the intact server until the operator declares the server that all of them name', () =>
    withData('', async (zab) => {
      await removeFiles(zab, 2, /^log\./)
      await removeFiles(zab, 3, /^(?:log|snapshot)\./)
      zab.start(1, 2, 3)
      const last = /\b1:\d+/.exec(await zab.logs(1, 'storage.recovered'))?.[0] ?? expect.fail()
      await zab.logs(3, 'quorum.missing', INITIALIZE, last)
      for (const id of [1, 2]) await zab.logs(id, 'quorum.missing', 'initialize', last)
      const statuses = new Set(await Promise.all([1, 2, 3].map((id) => zab.send(id, 'srvr'))))
      expect([...statuses]).toEqual([expect.stringContaining('initialize')])
      // Server 2 joins at once, although its resends have backed off.
      const declaredAtMs = zab.loop.nowMs
      await declareComplete(zab, 3)
      await zab.serve(1, 2, 3)
      expect(zab.loop.nowMs - declaredAtMs).toBeLessThan(3000)
      // A single damaged server rejoins the running ensemble.
      await zab.stop(3)
      await removeFiles(zab, 3, /^(?:log|snapshot)\./)
      expect(await zab.read(1, 2, 3)).toEqual({ x: 'kept' })
    }))

  /** Erases and reinitializes servers 1 and 2, which then serve without /x. The intact server 3 stays down. */
  const reinitializeMajority = async (zab: Scenario): Promise<void> => {
    await zab.wipe(1, 2)
    zab.initialize(1, 2)
    await zab.serve(1, 2)
    expect(await zab.read(1)).toEqual({})
  }

  it('cannot truncate the intact server if they are reinitialized and have a shorter history', () =>
    withData('', async (zab) => {
      await reinitializeMajority(zab)
      zab.start(3)
      await zab.logs(3, 'history.differs')
      expect(zab.find(3, 'history.dropped')).toEqual([])
    }))

  it('make the intact server keep its files aside if they are reinitialized and have a longer history', () =>
    withData('', async (zab) => {
      await reinitializeMajority(zab)
      await zab.write(1, namesOf('other', 20))
      zab.start(3)
      await zab.logs(3, 'data.differs', 'zab check data')
      await zab.logs(3, 'storage.set-aside')
      expect([...zab.dataOf(3)].some(([name, bytes]) => /^damaged-/.test(name) && bytes.includes('kept'))).toBe(true)
    }))

  it('cause no loss of writes when db.autocreate is false', () =>
    simulate({ settings: 'db.autocreate=false' }, async (zab) => {
      // New servers elect a leader without warnings, and delete their "initialize" files.
      zab.initialize(1, 2, 3)
      await zab.serve(1, 2, 3)
      expect(alarmsIn(zab.log)).toEqual([])
      expect(zab.ensemble.servers.flatMap(({ machine }) => machine.disk.paths())).not.toContain(INITIALIZE)
      await zab.write(3, ['x'], 'kept')
      await zab.stop(1, 2, 3)

      // No leader may be elected, because one intact server cannot determine which writes a quorum acknowledged.
      await zab.wipe(1, 2)
      zab.start(1, 2, 3)
      for (const id of [1, 2]) await zab.logs(id, 'storage.recovered', 'not-created')
      await zab.logs(3, 'quorum.awaited')
      await zab.stop(1, 2, 3)
      expect([1, 2, 3].flatMap((id) => zab.find(id, 'election.leads'))).toEqual([])
      expect([...zab.dataOf(1).keys()].filter((name) => name.startsWith('snapshot'))).toEqual([])

      // The operator copies the data from server 3 to server 2. Server 1 then receives it from the leader.
      await zab.setData(2, zab.dataOf(3))
      zab.initialize(2)
      expect(await zab.read(1, 2, 3)).toEqual({ x: 'kept' })
      // Server 1 now has a history, so it restarts without a warning.
      await zab.stop(1, 2, 3)
      await zab.serve(1, 2, 3)
      expect(alarmsIn(zab.linesOf(1))).toEqual([])
    }))
})

it('starts with only a majority of new servers once the operator adds the "initialize" files', () =>
  simulate({}, async (zab) => {
    for (const id of [2, 3]) {
      zab.start(id)
      await zab.logs(id, 'storage.recovered', 'empty')
      zab.kill(id)
      zab.initialize(id)
      zab.start(id)
    }
    expect(await zab.read(2, 3)).toEqual({})
  }))

it.each(['standaloneEnabled=false', 'standaloneEnabled=true'])(
  'refuses a configuration without the other servers with %s, unless the operator declares the change',
  (setting) =>
    withData(setting, async (zab) => {
      zab.configure(1, [1])
      zab.start(1)
      await zab.logs(1, 'membership.refused', 'changed-voters', 2, 3)
      expect(await zab.exitCodeOf(1)).toBe(exitCode.fatal)
      zab.initialize(1)
      await zab.serve(1)
      await zab.stop(1)
      // The server has recorded its new membership and no longer needs a declaration.
      await zab.serve(1)
    }),
)

it('never overwrites the history of an ensemble with standalone data, even if the standalone epoch is higher', () =>
  simulate({}, async (zab) => {
    zab.configure(1, [])
    zab.initialize(1, 2, 3)
    // Each standalone start increments the epoch.
    for (const name of ['a', 'b', 'c']) {
      await zab.serve(1)
      await zab.write(1, [name], 'alone')
      await zab.stop(1)
    }
    await zab.serve(2, 3)
    await zab.write(2, ['x'], 'kept')
    await zab.stop(2, 3)

    zab.configure(1, [1, 2, 3])
    zab.start(1, 2, 3)
    await zab.logs(1, 'membership.refused', 'changed-voters')
    expect(await zab.exitCodeOf(1)).toBe(exitCode.fatal)
    expect(await zab.read(2, 3)).toEqual({ x: 'kept' })

    // To keep the standalone history instead, the operator copies it to the other servers, and declares it.
    await zab.stop(2, 3)
    for (const id of [2, 3]) await zab.setData(id, zab.dataOf(1))
    zab.initialize(1, 2, 3)
    expect(await zab.read(1, 2, 3)).toEqual({ a: 'alone', b: 'alone', c: 'alone' })
  }))

// As in a StatefulSet, the new, empty servers start first, and then the old ones restart.
it.each([
  { from: 1, to: 5, settings: 'standaloneEnabled=true reconfigEnabled=true', event: 'quorum.awaited', named: [5, 4] },
  { from: 1, to: 3, settings: 'standaloneEnabled=false reconfigEnabled=true', event: 'election.follows', named: [] },
  { from: 3, to: 7, settings: 'standaloneEnabled=false reconfigEnabled=false', event: 'quorum.awaited', named: [7] },
] as const)('keeps the data when scaling from $from to $to servers', ({ event, from, named, to, settings }) =>
  simulate({ voters: to, settings }, async (zab) => {
    const all = zab.ensemble.membership.voters
    const [old, added] = [all.slice(0, from), all.slice(from)]
    for (const id of old) zab.configure(id, old)
    await zab.serve(...old)
    await zab.write(1, ['orders'], 'paid')
    zab.start(...added)
    for (const id of added) await zab.logs(id, event)
    for (const id of old.toReversed()) {
      await zab.stop(id)
      zab.configure(id, all)
      zab.start(id)
    }
    if (event === 'quorum.awaited') {
      // Without reconfiguration, the old servers refuse the change until the operator declares it.
      for (const id of old) await zab.logs(id, 'membership.refused', 'changed-voters')
      await zab.loop.sleep(10_000)
      expect(await zab.modesOf(...added)).toEqual(added.map(() => undefined))
      zab.initialize(...old)
      zab.start(...old)
    }
    for (const id of named) {
      await zab.logs(id, 'quorum.missing', INITIALIZE, '1:3')
      await declareComplete(zab, id)
    }
    expect(await zab.read(...all)).toEqual({ orders: 'paid' })
  }),
)
