/**
 * Measures how long a dead holder keeps its lock with the timeouts of Apache ZooKeeper's sample zoo.cfg, and prints the
 * figures of docs/guarantees.md. Each time counts from the holder's last request until a rival has the lock.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { alignColumns } from '../../../src/text/tables.js'
import { connect, nameOf } from '../../support/client.js'
import type { Ensemble } from '../../support/ensemble.js'
import { makeEnsemble, SAMPLE_TIMING } from '../../support/ensemble.js'
import { untilTrue } from '../../support/wait.js'

const TIMEOUTS_MS = [4000, 10_000]
const SAMPLES = 5

const TICK_MS = SAMPLE_TIMING.tickTime
/** The time for which a follower waits for a silent leader. A follower's lease is one tick longer. */
const SILENCE_MS = SAMPLE_TIMING.syncLimit * TICK_MS

/** A leader that cannot ask the holder's server waits for its lease, and then until the holder has noticed. SESS-7.5. */
const afterLossMs = (timeoutMs: number): number => SILENCE_MS + 2 * TICK_MS + (2 * timeoutMs) / 3

interface Situation {
  readonly name: string
  /** The role of the holder's server. */
  readonly role: 'leader' | 'follower'
  /** The signal that this server gets when the holder dies. */
  readonly signal?: 'SIGKILL' | 'SIGSTOP'
  /** The expected time, without the rounding to ticks and without an election. */
  readonly expectedMs: (timeoutMs: number) => number
}

const SITUATIONS: readonly Situation[] = [
  { name: 'its follower stays healthy', role: 'follower', expectedMs: (timeoutMs) => timeoutMs },
  { name: 'its leader stays healthy', role: 'leader', expectedMs: (timeoutMs) => timeoutMs },
  { name: 'its follower is killed', role: 'follower', signal: 'SIGKILL', expectedMs: afterLossMs },
  { name: 'its leader is killed', role: 'leader', signal: 'SIGKILL', expectedMs: afterLossMs },
  { name: 'its leader freezes', role: 'leader', signal: 'SIGSTOP', expectedMs: (ms) => SILENCE_MS + afterLossMs(ms) },
]

/** Lets one holder per timeout die, and returns the time until each lock has passed on. Then repairs the ensemble. */
const measureOnce = async (ensemble: Ensemble, { role, signal }: Situation, sample: number): Promise<number[]> => {
  const leader = await ensemble.leader()
  const [follower = leader, survivor = leader] = ensemble.servers.filter((server) => server !== leader)
  const server = role === 'leader' ? leader : follower
  const rival = await connect(survivor.address, { sessionTimeoutMs: 40_000 })
  const holders = await Promise.all(
    TIMEOUTS_MS.map((sessionTimeoutMs) => connect(server.address, { sessionTimeoutMs })),
  )
  // Sessions expire at the end of a tick, so each sample begins in another part of one.
  await delay((sample * TICK_MS) / SAMPLES)
  const startMs = performance.now()
  const paths = await Promise.all(
    holders.map((holder, index) => holder.create(`/lock-${sample}-${index}`, '', 'EPHEMERAL')),
  )
  for (const holder of holders) holder.disconnect()
  if (signal !== undefined) server.signal(signal)

  const isAcquired = (path: string): Promise<boolean> =>
    rival.create(path, '', 'EPHEMERAL').then(
      () => true,
      (error: unknown) => {
        expect(['NODE_EXISTS', 'CONNECTION_LOSS']).toContain(nameOf(error))
        return false
      },
    )
  const timesMs = await Promise.all(
    paths.map((path) => untilTrue(`${path} passes on`, () => isAcquired(path)).then(() => performance.now() - startMs)),
  )
  await rival.close()
  if (signal !== undefined) await server.kill()
  await ensemble.start()
  return timesMs
}

/** Measures all situations at once, each in its own ensemble. Returns the samples of each situation and timeout. */
const measure = async () => {
  const lanes = []
  for (const situation of SITUATIONS) {
    const ensemble = await makeEnsemble({ settings: SAMPLE_TIMING })
    await ensemble.start()
    lanes.push({ ensemble, situation })
  }
  const measured = lanes.map(async ({ ensemble, situation }) => {
    const samples: (readonly number[])[] = []
    for (let sample = 0; sample < SAMPLES; sample += 1) samples.push(await measureOnce(ensemble, situation, sample))
    return TIMEOUTS_MS.map((timeoutMs, index) => {
      const timesMs = samples.flatMap((sample) => sample[index] ?? [])
      return { ...situation, timeoutMs, minMs: Math.min(...timesMs), maxMs: Math.max(...timesMs) }
    })
  })
  return (await Promise.all(measured)).flat()
}

const showSeconds = (...timesMs: readonly number[]): string =>
  `${timesMs.map((ms) => (ms / 1000).toFixed(1)).join('–')} s`

it('passes a lock on after the timeout, or after a lease if the server is lost too', { tags: 'full' }, async () => {
  const results = await measure()
  const rows = results.map(({ maxMs, minMs, name, timeoutMs }) => [
    name,
    showSeconds(timeoutMs),
    showSeconds(minMs, maxMs),
  ])
  const head = ['The holder dies, and', 'session timeout', 'a rival has the lock']
  process.stdout.write(`${alignColumns('lrr', [head, ...rows]).join('\n')}\n`)

  for (const { expectedMs, maxMs, minMs, name, timeoutMs } of results) {
    // A lost server's last report can precede the holder's last request by half a tick.
    expect.soft(minMs, `${name}, ${timeoutMs} ms`).toBeGreaterThan(Math.max(timeoutMs, expectedMs(timeoutMs) - TICK_MS))
    expect.soft(maxMs, `${name}, ${timeoutMs} ms`).toBeLessThan(expectedMs(timeoutMs) + 3 * TICK_MS)
  }
})
