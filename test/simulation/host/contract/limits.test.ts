/** Shows each check of a whole server's limits and counts a bug that it must report, in a run that holds without it. */
import { expect, it } from 'vitest'
import type { HostPatch } from '../../../../simulation/host/ensemble/server.js'
import { runHostSchedule } from '../../../../simulation/host/run-schedule.js'
import type { HostCommand, HostSchedule } from '../../../../simulation/host/schedule/schedule.js'
import { limitsFor } from '../../../../src/configuration/limits.js'
import { check, start, stop, wait, write } from '../commands.js'
import { below, onEvents, rewriteInput, withFiles, withLimits, withSockets } from '../tampering.js'

const scheduleOf = (commands: readonly HostCommand[], setup: Partial<HostSchedule> = {}): HostSchedule => ({
  ...{ level: 'host', seed: 1, voters: 3, observers: 0, settings: [], copyPercent: 1 },
  commands,
  ...setup,
})

const { backlogBytes, transitBytes } = limitsFor(2 ** 30)
const life = [{ ...write, count: 3 }, stop(1), start(1), check]
const shortLives = scheduleOf([...life, ...life, ...life, ...life], { settings: ['snapCount=20'] })
const snapshots = scheduleOf([write, wait(50), write, wait(50), write, stop(1), start(1)], {
  settings: ['snapCount=5'],
})
const idle = scheduleOf([check, wait(2000), check, wait(2000)])

it.each<[string, string, HostSchedule, HostPatch]>([
  [
    'DISK-USE',
    'a start forgets the transactions since the last snapshot',
    shortLives,
    onEvents((event) => (event.kind === 'Started' ? { ...event, applied: 0, appliedBytes: 0 } : event)),
  ],
  [
    'DISK-USE',
    'a start counts more transactions than it has replayed',
    shortLives,
    onEvents((event) => (event.kind === 'Started' ? { ...event, applied: event.applied + 20 } : event)),
  ],
  [
    'DISK-USE',
    'the purge at a start deletes nothing',
    snapshots,
    withFiles(({ remove }) => ({
      remove: async (path) => (/\/(?:snapshot|log)\./.test(path) ? undefined : remove(path)),
    })),
  ],
  [
    'DISK-USE',
    'an idle server keeps writing its snapshot',
    idle,
    below(({ perform }) => ({
      perform: (effect) => {
        perform(effect)
        if (effect.kind === 'RecordCommitted')
          perform({ kind: 'SaveSnapshot', zxid: effect.database.lastProcessed, database: effect.database })
      },
    })),
  ],
  [
    'COUNTERS',
    'storage reports a wrong size',
    idle,
    withFiles(({ status }) => ({
      status: (path) => status(path).then((found) => found && { ...found, size: 2 ** 20 }),
    })),
  ],
  ['COUNTERS', 'each socket leaves a timer', scheduleOf([]), withSockets(() => setTimeout(() => undefined, 2 ** 30))],
  [
    'CLIENT-PORT',
    'the ports ignore a full backlog',
    scheduleOf([{ ...write, count: 16 }], { limits: { backlogBytes: 1 }, syncMicros: 50_000 }),
    withLimits({ backlogBytes }),
  ],
  [
    'CLIENT-PORT',
    'the client port ignores that a client reads slowly',
    scheduleOf([{ kind: 'readSlowly', ms: 300 }], { limits: { transitBytes: 256, answersPerStep: 1 } }),
    (host) => ({ ...host, limits: { ...host.limits, transitBytes, answersPerStep: 1 } }),
  ],
  ['LIVE-3', 'the quorum port invents progress', scheduleOf([]), withLimits({ progressBytes: 1 })],
  ['IDLE', 'one address may fill a port for peers', scheduleOf([]), withLimits({ pendingPerAddress: 100 })],
  [
    'IDLE',
    'the ports overlook invalid greetings',
    idle,
    rewriteInput((chunk) => (chunk.every((byte) => byte === 0xfe) ? chunk.subarray(0, 0) : chunk)),
  ],
  [
    'DISRUPTION',
    'an idle server keeps testing its paths',
    scheduleOf([], { final: {} }),
    withLimits({ pathTestMs: 1 }),
  ],
])('reports %s only if %s', { tags: 'gate' }, async (clause, _, schedule, patch) => {
  expect((await runHostSchedule(schedule, patch)).violation?.clause).toBe(clause)
  expect((await runHostSchedule(schedule)).violation).toBeUndefined()
})
