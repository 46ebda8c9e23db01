/** A lost leader, a retry or a slow join of a whole server needs a fault that explains it. LIVE-1, LIVE-2, LIVE-4. */
import { describe, expect, it } from 'vitest'
import { Ensemble } from '../../../simulation/host/ensemble.js'
import { EventLoop } from '../../../simulation/host/event-loop.js'
import { inject } from '../../../simulation/host/inject.js'
import { PORTS } from '../../../simulation/host/installation.js'
import { SimulatedNetwork } from '../../../simulation/host/network.js'
import { stop as stopServers } from '../../../simulation/host/operator.js'
import { checkProgress } from '../../../simulation/host/progress/progress.js'
import { RunLog } from '../../../simulation/host/run-log.js'
import type { HostCommand, HostSchedule } from '../../../simulation/host/schedule.js'
import type { HostPatch } from '../../../simulation/host/server.js'
import { Workload } from '../../../simulation/host/workload.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { Socket } from '../../../src/shell/host/socket.js'
import { rewriteOutput } from './tampering.js'

/** Server 3 leads first. By this simulated time, the ensemble has started and is idle. */
const IDLE_MS = 2000

const wait = (ms: number): HostCommand => ({ kind: 'advance', ms })
const write: HostCommand = { kind: 'write', count: 8, bytes: 1 }
const start = (...group: readonly number[]): HostCommand => ({ kind: 'start', group })
const stop = (...group: readonly number[]): HostCommand => ({ kind: 'stop', group })
const powerCut = (...group: readonly number[]): HostCommand => ({ kind: 'stop', group, how: 'powerCut' })

const scheduleOf = (commands: readonly HostCommand[], ...settings: readonly string[]): HostSchedule => ({
  ...{ level: 'host', seed: 1, voters: 3, observers: 0, settings },
  commands: [wait(IDLE_MS), ...commands],
})

/** Runs a schedule with only the checks of progress, because the other checkers would report some bugs first. */
const verdictOf = async (schedule: HostSchedule, patch?: HostPatch): Promise<string> => {
  const loop = new EventLoop(schedule.seed)
  const [log, network] = [new RunLog(loop), new SimulatedNetwork(loop, 0.5)]
  const ensemble = new Ensemble(network, schedule, log, 'example', patch)
  ensemble.hooks.push(checkProgress(ensemble))
  const workload = new Workload(ensemble, network.viewOf(network.addNode('client'), loop.main))
  await loop.run(async () => {
    for (const server of ensemble.servers) await ensemble.install(server)
    for (const server of ensemble.servers) server.start()
    await workload.prepare(IDLE_MS)
    for (const command of schedule.commands) {
      if (command.kind === 'advance') await loop.sleep(command.ms)
      if (command.kind === 'write') await workload.write(command.count, command.bytes, 1)
      if (command.kind === 'stop') await stopServers(ensemble, command)
      if (command.kind === 'start') for (const server of ensemble.select(command.group)) server.start()
      if (command.kind === 'pause' || command.kind === 'reset') inject(ensemble, command)
    }
  })
  return log.violation?.clause ?? 'held'
}

/** Returns the first violation among three seeds, because a random stall may explain the delay in one run. */
const findingOf = async (schedule: HostSchedule, patch: HostPatch, seed = 1): Promise<string> => {
  const verdict = await verdictOf({ ...schedule, seed }, patch)
  return verdict === 'held' && seed < 3 ? findingOf(schedule, patch, seed + 1) : verdict
}

const isLate = (): boolean => performance.now() > IDLE_MS
const isBrieflyLate = (): boolean => isLate() && performance.now() < IDLE_MS + 2500

/** Makes the server read another zoo.cfg than the operator has written. */
const misreading =
  (written: string, read: string): HostPatch =>
  (host) => {
    const readFile = async (path: string): Promise<Uint8Array> => {
      const bytes = await host.files.readFile(path)
      return path.endsWith('zoo.cfg') ? Buffer.from(String(Buffer.from(bytes)).replace(written, read)) : bytes
    }
    return { ...host, files: { ...host.files, readFile } }
  }

/** Passes each socket that a server dials to a port to `tamper`. */
const dialling =
  (port: number, tamper: (socket: Socket) => void): HostPatch =>
  (host) => ({
    ...host,
    dial: (to, ready, lookup) => {
      const socket = host.dial(to, ready, lookup)
      if (to.port === port) tamper(socket)
      return socket
    },
  })

/** Replaces the way in which the shell executes effects. The checkers see the effects as executed. */
const performing =
  (perform: (effect: ServerEffect, original: (effect: ServerEffect) => void) => void): HostPatch =>
  (host) => ({
    ...host,
    wrapDriver: (driver) => {
      const changed = { ...driver, perform: (effect: ServerEffect) => perform(effect, driver.perform) }
      return host.wrapDriver?.(changed) ?? changed
    },
  })

const delaying = (ms: number, isDelayed: (effect: ServerEffect) => boolean): HostPatch =>
  performing((effect, original) =>
    isLate() && isDelayed(effect) ? void setTimeout(() => original(effect), ms) : original(effect),
  )

const sends = (type: string) => (effect: ServerEffect) => effect.kind === 'Send' && effect.packet.type === type

const withInitLimit = (ms: number): HostPatch =>
  performing((effect, original) =>
    original(effect.kind === 'SetTimer' && effect.timer === 'phase.limit' ? { ...effect, afterMs: ms } : effect),
  )

/** Server 3 freezes after its vote, so server 2 follows a leader that does not respond. */
const frozenLeader = scheduleOf([
  ...[stop(1, 2, 3), start(2, 3), wait(150)],
  ...[{ kind: 'pause', server: 3, ms: 9000 } as const, wait(9000)],
])
const restart = scheduleOf([stop(1), write, start(1), wait(3000)])
const handOver = scheduleOf([stop(3), wait(1000)], 'reconfigEnabled=false')

describe('the progress of whole servers', { tags: 'gate' }, () => {
  it.each<[string, string, HostSchedule, HostPatch]>([
    ['LIVE-2', 'a server misreads initLimit', scheduleOf([]), misreading('initLimit=40', 'initLimit=41')],
    [
      'SM-2',
      'a server misreads snapCount',
      scheduleOf([write, write], 'snapCount=4'),
      misreading('snapCount=4', 'snapCount=40'),
    ],
    ['LIVE-4', 'an ACK waits for the next heartbeat', scheduleOf([write]), delaying(100, sends('ACK'))],
    [
      'LIVE-4',
      'a follower closes its connection without a reason',
      scheduleOf([wait(2000)]),
      dialling(PORTS.quorum, (socket) => setTimeout(() => socket.destroy(), 3000)),
    ],
    ['LIVE-2', 'a synchronization hesitates', restart, delaying(400, sends('LEADERINFO'))],
    [
      'LIVE-1',
      'a returning server finds its leader late',
      restart,
      dialling(PORTS.election, (socket) => isBrieflyLate() && socket.destroy()),
    ],
    [
      'LIVE-1',
      'an election is slow',
      scheduleOf([{ kind: 'stop', group: [3], how: 'kill' }, wait(3000)]),
      delaying(1500, ({ kind }) => kind === 'Notify'),
    ],
    ['LIVE-2', 'a follower gives up on a frozen leader too early', frozenLeader, withInitLimit(3000)],
  ])('reports %s if %s', async (clause, _, schedule, patch) => {
    expect(await findingOf(schedule, patch)).toBe(clause)
  })

  it('reports ELEC-14 if the final vote of a stopping leader is lost', async () => {
    const losesFinalVote: HostPatch = (host) => {
      let isLeading = false
      const observing = performing((effect, original) => {
        if (effect.kind === 'ServiceChanged') isLeading = effect.service.kind === 'Leader'
        original(effect)
      })
      const isLost = (port: number): boolean => isLeading && isBrieflyLate() && port === PORTS.election
      return rewriteOutput((chunk, port) => (isLost(port) ? Buffer.alloc(0) : chunk))(observing(host))
    }
    expect(await findingOf(handOver, losesFinalVote)).toBe('ELEC-14')
  })

  it.each<[string, HostSchedule]>([
    ['a hand-over', handOver],
    ['a frozen leader', frozenLeader],
    ['a reset connection', scheduleOf([{ kind: 'reset', first: 1, second: 3 }, write, wait(1000)])],
    ['a leader that has lost its quorum silently', scheduleOf([powerCut(1, 2), start(1), wait(9000)])],
    [
      'the restart of two voters, which finish their election instead of joining a lone leader',
      scheduleOf([stop(1), wait(500), start(1), powerCut(2), wait(100), start(2), wait(1000)]),
    ],
    ['repeated power cuts', scheduleOf(Array.from({ length: 5 }, () => [powerCut(1), start(1), wait(700)]).flat())],
  ])('accepts the delays after %s', async (_, schedule) => {
    expect(await verdictOf(schedule)).toBe('held')
  })
})
