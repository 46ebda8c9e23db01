/** Checks that the workloads with watches or idle sessions count their work, and detect a server that does not do it. */
import { describe, expect, it } from 'vitest'
import { watcherType } from '../../../src/service/watcher-type.js'
import { addressesOf, awaitLeader, withEnsemble } from '../../../tools/bench/ensemble.js'
import { prepareHerd } from '../../../tools/bench/load/herd.js'
import { prepareIdle } from '../../../tools/bench/load/idle.js'
import { creation, firstOf, update } from '../../../tools/bench/load/requests.js'
import type { Session } from '../../../tools/bench/load/session.js'
import { openSession } from '../../../tools/bench/load/session.js'
import { awaitRestored, fireWatches, setWatches, watchedPaths } from '../../../tools/bench/load/watches.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { shortBench, zabContender } from './support.js'

/** Passes three sessions of a new standalone server to `use`. */
const withSessions = (use: (sessions: readonly Session[]) => Promise<void>): Promise<void> => {
  const options = shortBench({ ours: zabContender('zab', () => undefined), dataDir: temporaryDirectory(), servers: 1 })
  return withEnsemble(options.ours, options, options.dataDir, async (ensemble) => {
    await awaitLeader(ensemble, options.stop)
    const open = () => addressesOf(ensemble).map((address) => openSession(address, 30_000))
    await use(await Promise.all([...open(), ...open(), ...open()]))
  })
}

describe('a herd', () => {
  const turn = { operation: 'read', operations: 6, seconds: 300 } as const

  it.each([
    ['discovery', creation('/providers/extra')],
    ['large-value', update('/state.json')],
  ] as const)('counts the reads of %s, and rejects a response that shows another state', (kind, foreignChange) =>
    withSessions(async (sessions) => {
      const runTurn = await prepareHerd(kind, sessions)
      expect(await runTurn(turn)).toMatchObject({ acknowledged: 6 })
      firstOf(sessions).send(foreignChange)
      await expect(runTurn(turn)).rejects.toThrow(/\b4\b/)
    }),
  )
})

it('counts idle sessions, and rejects a turn after one has lost its connection', () =>
  withSessions(async (sessions) => {
    const runTurn = prepareIdle(sessions)
    const turn = { operation: 'read', operations: 0, seconds: 0 } as const
    expect(await runTurn(turn)).toMatchObject({ acknowledged: 3 })
    firstOf(sessions).destroy()
    await expect(runTurn({ ...turn, seconds: 300 })).rejects.toThrow()
  }))

describe('a failover with watches', () => {
  it('fires the watches that the sessions have restored', () =>
    withSessions(async (sessions) => {
      await setWatches(sessions, 5)
      const restored = awaitRestored(sessions)
      for (const session of sessions) session.destroy()
      await restored
      expect(await fireWatches(sessions, 5)).toBe(15)
    }))

  it('fails if a single watch does not fire', () =>
    withSessions(async (sessions) => {
      await setWatches(sessions, 5)
      await firstOf(sessions).callAll(
        watchedPaths(1).map((path) => ({ op: 'removeWatches', path, watcherType: watcherType.any })),
      )
      await expect(fireWatches(sessions, 5)).rejects.toThrow(/\b1\b.*\b15\b/)
    }))

  it('fails if a session ends instead of restoring its watches', () =>
    withSessions(async (sessions) => {
      const restored = awaitRestored(sessions)
      firstOf(sessions).send({ op: 'closeSession' })
      await expect(restored).rejects.toThrow('Closed')
    }))
})
