/** Checks that the steady load keeps its schedule, and charges a pause to every request that it delays. */
import { expect, it, onTestFinished, vi } from 'vitest'
import { addressesOf, awaitLeader, withEnsemble } from '../../../tools/bench/ensemble.js'
import type { LoadOutcome, Turn } from '../../../tools/bench/load/job.js'
import { firstOf } from '../../../tools/bench/load/requests.js'
import type { Session } from '../../../tools/bench/load/session.js'
import { openSession } from '../../../tools/bench/load/session.js'
import { prepareSteady } from '../../../tools/bench/load/steady.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { shortBench, zabContender } from './support.js'

const TURN: Turn = { operation: 'set', operations: 20, seconds: 0.1 }

/** Passes a steady load on a new standalone server with one node to `use`. */
const withLoad = (use: (run: (turn: Turn) => Promise<LoadOutcome>, session: Session) => Promise<void>) => {
  const options = shortBench({ ours: zabContender('zab', () => undefined), dataDir: temporaryDirectory(), servers: 1 })
  return withEnsemble(options.ours, options, options.dataDir, async (ensemble) => {
    await awaitLeader(ensemble, options.stop)
    const sessions = await Promise.all(addressesOf(ensemble).map((address) => openSession(address, 30_000)))
    const run = await prepareSteady(options, sessions, () => undefined)
    await run({ operation: 'create', operations: 1, seconds: 300 })
    await use(run, firstOf(sessions))
  })
}

it('counts each latency from the scheduled time, even if the load client pauses', () =>
  withLoad(async (run, session) => {
    // The clock jumps by ten seconds at the first write, so all other requests are overdue.
    const [now, send] = [performance.now.bind(performance), session.send.bind(session)]
    let pauseMs = 0
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + pauseMs)
    onTestFinished(() => clock.mockRestore())
    session.send = (request) => {
      send(request)
      if (request.op === 'setData') pauseMs = 10_000
    }
    const { writesMs, readsMs, delaysMs } = (await run(TURN)).steady ?? expect.fail()
    expect([writesMs, readsMs, delaysMs].map((times) => times.filter((ms) => ms > 5000).length)).toEqual([20, 80, 99])
  }))

it('fails if a request fails', () =>
  withLoad(async (run, session) => {
    await session.callAll([{ op: 'delete', path: '/steady/0/node-0', version: -1 }])
    await expect(run(TURN)).rejects.toThrow('-101')
  }))

it('gives up before the requests in flight exhaust its memory', () =>
  withLoad(async (run, session) => {
    // The server gets the `sync` that begins a turn, and nothing else.
    const send = session.send.bind(session)
    let dropped = 0
    session.send = (request) => {
      if (request.op === 'sync') send(request)
      else dropped += 1
    }
    await expect(run({ ...TURN, operations: 100_000 })).rejects.toThrow('--rate')
    expect(dropped).toBeLessThan(250_000)
  }))
