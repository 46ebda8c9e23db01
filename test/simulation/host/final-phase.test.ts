/**
 * Shows each check of the final phase a bug that it must report, and faults and delays that it must accept.
 * LIVE-1, LIVE-2, LIVE-4.
 *
 * @module-tag gate
 */
import { expect, it } from 'vitest'
import { shellFaults } from '../../../simulation/bugs/shell-catalogue.js'
import { FIREWALL_IDLE_MS } from '../../../simulation/host/checks/final-phase.js'
import { PORTS } from '../../../simulation/host/ensemble/installation.js'
import { runHostSchedule } from '../../../simulation/host/run-schedule.js'
import type { HostCommand, HostSchedule } from '../../../simulation/host/schedule/schedule.js'
import type { HostPatch } from '../../../simulation/host/ensemble/server.js'
import { SAMPLE_TIMING } from '../../../simulation/schedules/host/setups.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import { below, onEvents, withLimits, withSockets } from './tampering.js'
import { FROM_OUTSIDE } from './selections.js'

type Setup = Partial<HostSchedule>

/** Server 3 leads first. The checks inside the servers are off, because they would report some bugs first. */
const runOf = (setup: Setup, patch?: HostPatch) =>
  runHostSchedule(
    { level: 'host', seed: 1, voters: 3, observers: 0, settings: [], commands: [], final: {}, ...setup },
    patch,
    FROM_OUTSIDE,
  )

/** By this simulated time, the ensemble has started. */
const STARTED_MS = 1500

const delaying = (ms: number, isDelayed: (effect: ServerEffect) => boolean): HostPatch =>
  below(({ perform }) => ({
    perform: (effect) =>
      performance.now() > STARTED_MS && isDelayed(effect)
        ? void setTimeout(() => perform(effect), ms)
        : perform(effect),
  }))

const isAck = (effect: ServerEffect): boolean => effect.kind === 'Send' && effect.packet.type === 'ACK'
const isVote = ({ kind }: ServerEffect): boolean => kind === 'Notify'

const omitsPacing = shellFaults['heartbeats wait behind writes on a busy link']
const keepsSilentLinks = shellFaults['server never replaces a silent election link']
const closesLinks = withSockets((socket, port) => port === PORTS.quorum && setTimeout(() => socket.destroy(), 10_000))
const missesDrains = withSockets((socket) => queueMicrotask(() => socket.removeAllListeners('drain')))
const ignoresLosses = onEvents((event) => (event.kind === 'Disconnected' ? undefined : event))
const forgetsAddresses: HostPatch = (host) => ({ ...host, dial: (to, ready) => host.dial(to, ready) })

const TIMING = 'tickTime=2000 syncLimit=5 leaderSyncLimit=0 initLimit=40 minSessionTimeout=36000'
const slowLocks: Setup = { hasLocks: true, final: { hasSlowDisks: true } }
const firewall: HostCommand = { kind: 'firewall', idleMs: FIREWALL_IDLE_MS }
const outage: Setup = {
  commands: [
    { kind: 'stop', group: [1, 2, 3] },
    { kind: 'advance', ms: STARTED_MS },
  ],
}

it.each<[string, string, Setup, HostPatch]>([
  ['NO-RECOVERY', 'no vote arrives', outage, delaying(1_000_000, isVote)],
  ['SLOW-REQUESTS', 'an ACK waits for the next heartbeat', {}, delaying(100, isAck)],
  ['SLOW-REQUESTS', 'each write has its own fsync', { final: { hasSlowDisks: true } }, withLimits({ syncBytes: 1 })],
  [
    'SLOW-REQUESTS',
    'responses wait although their socket has drained',
    { networkMicros: 5000, limits: { sliceItems: 4 } },
    missesDrains,
  ],
  ['DISRUPTION', 'heartbeats wait on a busy link', { final: { hasNarrowLinks: true } }, omitsPacing],
  ['DISRUPTION', 'an idle server closes a connection', {}, closesLinks],
  ['RECV-15', 'a commit is recorded late', {}, withLimits({ intervalMs: 10_000 })],
  ['SLOW-FAILOVER', 'votes stay on idle election links', { commands: [firewall] }, keepsSilentLinks],
  ['SLOW-FAILOVER', 'only a timeout reveals a killed leader', { settings: ['syncLimit=5'] }, ignoresLosses],
  ['SLOW-FAILOVER', 'an election needs DNS', { final: { lacksDns: true } }, forgetsAddresses],
])('reports %s if %s', async (clause, _, setup, patch) => {
  expect((await runOf(setup, patch)).violation?.clause).toBe(clause)
})

it.each<[string, Setup, HostPatch?]>([
  ['an ACK that waits for a millisecond', {}, delaying(1, isAck)],
  [
    'slow disks, and slow and narrow links',
    { final: { hasSlowDisks: true, hasSlowLinks: true, hasNarrowLinks: true } },
  ],
  [
    'a silent leader behind firewalls, without DNS',
    { commands: [firewall], final: { lacksDns: true, stop: 'powerCut' } },
  ],
  ['a new session that waits for slow disks', { seed: 2495644763, settings: [TIMING], final: { hasSlowDisks: true } }],
  [
    'an ACK that waits for a narrow link and a slow disk',
    { seed: 16, settings: [SAMPLE_TIMING, 'initLimit=40'], final: { hasSlowDisks: true, hasNarrowLinks: true } },
  ],
  ['handshakes of contenders that time out on slow disks', { ...slowLocks, settings: [SAMPLE_TIMING] }],
  [
    'handshakes of lock holders that time out on slow disks with tiny limits',
    { ...slowLocks, voters: 5, settings: [SAMPLE_TIMING], limits: { backlogBytes: 1, queueItems: 1 } },
  ],
  ['SIGTERM for the leader of five voters', { voters: 5, observers: 1, final: { stop: 'signal' } }],
  ['a leader whose disk hangs', { commands: [{ kind: 'slowDisk', server: 3, factor: 500_000 }] }],
  ['a partial partition', { commands: [{ kind: 'isolate', server: 3, direction: 'in' }] }],
])('accepts %s', async (_, setup, patch) => {
  const { reached, violation } = await runOf(setup, patch)
  expect([violation, reached.has('a failover is timed')]).toEqual([undefined, true])
})

it.each([1, 2, 6])('heals a leader whose slow disk delays all requests, with seed %i', async (seed) => {
  const write = { kind: 'write', count: 8, bytes: 100 } as const
  const commands = [write, { kind: 'slowDisk', server: 3, factor: 5000 }, write] as const
  const setup = { hasLocks: true, settings: ['snapCount=5'], limits: { backlogBytes: 1, syncBytes: 128 } } as const
  expect((await runOf({ ...setup, commands, seed })).violation).toBeUndefined()
})

it('starts only a quorum after an outage', async () => {
  const { reached, violation } = await runOf(outage)
  expect([violation, reached.has('the final phase leaves a member impaired')]).toEqual([undefined, true])
})

it.each([1, 2])('omits the failover of %i voters', async (voters) => {
  const { reached, violation } = await runOf({ voters })
  expect([violation, reached.has('a failover is timed')]).toEqual([undefined, false])
})
