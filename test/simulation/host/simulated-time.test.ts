// Tests that Node's timers, clocks and random numbers follow the simulation inside a run, and only there.
import {
  getRandomValues,
  randomBytes,
  randomFill,
  randomFillSync,
  randomInt,
  randomUUID,
  randomUUIDv7,
} from 'node:crypto'
import { uptime } from 'node:os'
import * as promises from 'node:timers/promises'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { createEnsemble } from '../../../simulation/testing/index.js'
import { untyped } from '../../support/untyped.js'

const HOUR_MS = 3_600_000
const WAIT_MS = 20_000

const create = (seed = 1) => createEnsemble({ servers: 1, seed })

it.each<readonly [string, () => Promise<unknown>]>([
  ['setTimeout', () => new Promise((resolve) => setTimeout(resolve, WAIT_MS))],
  ['a promisified setTimeout', () => promisify(setTimeout)(WAIT_MS)],
  ['node:timers/promises', () => promises.setTimeout(WAIT_MS)],
  ['an aborted sleep', () => promises.setTimeout(HOUR_MS, 0, { signal: AbortSignal.timeout(WAIT_MS) }).catch(() => 0)],
])('%s waits in simulated time, which all clocks show', async (_name, wait) => {
  const ensemble = create()
  const read = () => [Date.now(), new Date().getTime(), performance.now(), 1000 * uptime(), ensemble.nowMs()]
  const elapsed = await ensemble.run(async () => {
    const before = read()
    await wait()
    return read().map((ms, index) => ms - (before[index] ?? 0))
  })
  expect(elapsed).toEqual([WAIT_MS, WAIT_MS, WAIT_MS, WAIT_MS, WAIT_MS])
})

it('repeats an interval until it is cleared, and never fires a cleared timeout', async () => {
  const ensemble = create()
  const firedMs: number[] = []
  await ensemble.run(async () => {
    clearTimeout(setTimeout(() => firedMs.push(-1), 5).unref())
    setImmediate(() => firedMs.push(ensemble.nowMs()))
    const interval = setInterval(() => firedMs.push(ensemble.nowMs()) === 3 && clearInterval(interval), 10)
    await ensemble.sleep(100)
  })
  expect(firedMs).toEqual([0, 10, 20])
})

it('fails the run with the error of a timer', async () => {
  const ensemble = create()
  const error = new Error()
  const run = ensemble.run(() => {
    setTimeout(() => {
      throw error
    })
    return ensemble.sleep(10)
  })
  await expect(run).rejects.toBe(error)
})

it.each<readonly [string, () => unknown, RegExp]>([
  ['Math.random', () => Math.random(), /^0\.\d+$/],
  ['randomUUID', () => randomUUID(), /^\w{8}-\w{4}-4\w{3}-[89ab]\w{3}-\w{12}$/],
  ['randomUUIDv7', () => randomUUIDv7(), /^.{14}7.{21}$/],
  [
    'a shared buffer',
    () => new Uint32Array(randomFillSync<Uint32Array>(untyped(new SharedArrayBuffer(8)))),
    /^\d+,\d+$/,
  ],
  ['the global randomUUID', () => crypto.randomUUID(), /^.{36}$/],
  ['getRandomValues', () => getRandomValues(new BigUint64Array(1)), /^\d{11,}$/],
  ['randomBytes', () => randomBytes(8).toString('hex'), /^\w{16}$/],
  ['randomFillSync', () => randomFillSync(new Uint32Array(5).subarray(1), 1, 2), /^0,\d+,\d+,0$/],
  ['randomFill', () => promisify(randomFill)(new Uint32Array(2)), /^\d+,\d+$/],
  ['randomInt', () => randomInt(7e14, 8e14), /^7\d{14}$/],
])('%s follows the seed, but not in code beside the run', async (_name, draw, shape) => {
  const runs = [1, 1, 2].map((seed) => create(seed).run(async () => draw()))
  const values = (await Promise.all([...runs, draw(), draw()])).map(String)
  expect(values.map((value) => values.indexOf(value))).toEqual([0, 0, 2, 3, 4])
  expect(values[0]).toMatch(shape)
})

it("starts the process's clocks with the ensemble", async () => {
  const read = () => [process.uptime(), process.hrtime(), process.hrtime([0, 6e8]), process.hrtime.bigint()]
  expect(await create().run(() => promises.setTimeout(1500).then(read))).toEqual([1.5, [1, 5e8], [0, 9e8], 1500000000n])
})

it('keeps concurrent runs and the code outside them on their own clocks, and restores the globals', async () => {
  const globals = () => [
    setTimeout,
    Date,
    Date.now,
    Math.random,
    promises.setTimeout,
    randomUUID,
    process.hrtime,
    new Date().constructor,
    Object.keys(performance),
  ]
  const [before, startMs] = [globals(), Date.now()]
  const runs = [1000, 3000].map((ms) => create().run(() => promises.setTimeout(ms).then(() => performance.now())))
  expect(Date.now()).toBeGreaterThanOrEqual(startMs)
  expect(await Promise.all(runs)).toEqual([1000, 3000])
  await expect(create().run(async () => randomInt(0))).rejects.toMatchObject({ code: 'ERR_OUT_OF_RANGE' })
  expect(globals()).toEqual(before)
})

it('does not fire a timeout that a process clears or restarts after a pause, in which it has expired', async () => {
  const ensemble = create()
  const firedMs: number[] = []
  const main = async (): Promise<void> => {
    const note = (): number => firedMs.push(ensemble.nowMs())
    const [cleared, restarted] = [setTimeout(note, 20), setTimeout(note, 20)]
    await promises.setTimeout(10)
    clearTimeout(cleared)
    restarted.refresh()
    await promises.setTimeout(100)
  }
  await ensemble.run(() => Promise.all([ensemble.process(main), ensemble.inject({ kind: 'pauseProcess', ms: 1000 })]))
  expect(firedMs).toEqual([1020])
})

it('leaves real immediates working when a simulated one is cleared after its run', async () => {
  const immediate = await create().run(async () => ({ handle: setImmediate(() => undefined) }))
  clearImmediate(immediate.handle)
  expect(await promises.setImmediate(1)).toBe(1)
})
