/** Shows the trials of the ports bugs that they must report, and variations that they must accept. */
import { afterEach, expect, it, vi } from 'vitest'
import type { HostPatch } from '../../../simulation/host/ensemble/server.js'
import { TIGHT } from '../../../simulation/host/ports/bench.js'
import { tryPacedLink } from '../../../simulation/host/ports/paced-link.js'
import { TRIALS } from '../../../simulation/host/ports/trials.js'
import { runHostSchedule, runPortTrials, runTrial } from '../../../simulation/host/run-schedule.js'
import type { HostSchedule } from '../../../simulation/host/schedule/schedule.js'
import { limits } from '../../../src/configuration/limits.js'
import { Pacer } from '../../../src/transport/pacer.js'
import { onEvents, withLimits } from './tampering.js'

afterEach(() => void vi.restoreAllMocks())

const idle: HostSchedule = {
  level: 'host',
  seed: 1,
  voters: 3,
  observers: 0,
  settings: [],
  copyPercent: 1,
  commands: [],
}

const clauseOf = async (patch: HostPatch, title: string): Promise<string | undefined> => {
  const trials = Object.entries(TRIALS).filter(([promise]) => promise.includes(title))
  expect(trials).toHaveLength(1)
  return (await runPortTrials(1, patch, Object.fromEntries(trials))).log.violation?.clause
}

const largeBuffers = withLimits({ bufferUnitBytes: 2 * TIGHT.bufferUnitBytes })

it.each<[string, string, HostPatch]>([
  ['clients may buffer too much input', 'client with the most input', largeBuffers],
  ['learners may buffer too much input', 'learner with the most input', largeBuffers],
  ['a client may leave too much unread', 'too many events', largeBuffers],
  ['a reply may keep too much alive', 'replaced data', largeBuffers],
  ['the first packet of a learner may be too large', 'unknown peer', withLimits({ sliceBytes: limits.sliceBytes + 1 })],
  ['a port keeps too many silent peers', 'evicts the oldest', withLimits({ connections: TIGHT.connections + 1 })],
  ['one id gets too many links', 'impostors', withLimits({ unverifiedPeers: TIGHT.unverifiedPeers + 1 })],
  [
    'a client gets too little time',
    'its time',
    withLimits({ sessionlessTimeoutMs: limits.sessionlessTimeoutMs - 500 }),
  ],
  ['slow lookups do not take turns', 'DNS', withLimits({ slowLookupMs: 4 * limits.slowLookupMs })],
  ['a leader sends beyond its window', 'paces', withLimits({ unpacedBytes: 4 * limits.unpacedBytes })],
  ['a path that has worked is not tested again', 'failover', withLimits({ pathTestMs: 2 ** 30 })],
])('reports PORTS if %s', { tags: 'gate' }, async (_, title, patch) => {
  expect(await clauseOf(patch, title)).toBe('PORTS')
})

it('accepts other limits that only split the work', { tags: 'gate' }, async () => {
  const { log } = await runPortTrials(2, withLimits({ answersPerStep: 2, sliceMs: 0 }))
  expect(log.violation).toBeUndefined()
})

it('runs the trials only after a schedule that asks for them', { tags: 'gate' }, async () => {
  expect((await runHostSchedule(idle, largeBuffers)).violation).toBeUndefined()
  expect((await runHostSchedule({ ...idle, triesPorts: true }, largeBuffers)).violation?.clause).toBe('PORTS')
})

it('reports BCAST-8 only if the quorum port exaggerates a delay', { tags: 'gate' }, async () => {
  const busy: HostSchedule = {
    ...idle,
    commands: [
      { kind: 'narrowLinks', server: 1, bytesPerSecond: 30_000 },
      { kind: 'write', count: 8, bytes: 20_000 },
      { kind: 'advance', ms: 3000 },
    ],
  }
  const exaggerating = onEvents((event) =>
    event.kind === 'Delayed' ? { ...event, waitedMs: event.waitedMs + 5000 } : event,
  )
  expect((await runHostSchedule(busy, exaggerating)).violation?.clause).toBe('BCAST-8')
  expect((await runHostSchedule(busy)).violation).toBeUndefined()
})

it('reports PORTS on a paced link only if a pause does not withhold receipts', async () => {
  expect((await runTrial(1, tryPacedLink)).log.violation).toBeUndefined()
  vi.spyOn(Pacer.prototype, 'pauseInput').mockReturnValue()
  expect((await runTrial(1, tryPacedLink)).log.violation?.clause).toBe('PORTS')
})
