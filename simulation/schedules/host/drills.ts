/** Draws the episodes that aim faults at paths which random timing rarely reaches. */
import * as fc from 'fast-check'
import type { ServerId } from '../../../src/core/configuration.js'
import type { HostCommand, JoinUnit } from '../../host/schedule/schedule.js'
import type { AnyFault } from '../../world/faults.js'
import { between, objects } from '../combinators.js'
import { type Cast, minorityOf } from './cast.js'
import { all, either, type HostSteps, load, repairAll, roam, sometimes, stop, syncs, wait, write } from './steps.js'
import { isolation, longMsOf } from './live-faults.js'

/** A server misses some writes and returns. A fault strikes while it synchronizes, and it must recover by itself. */
export const troubledJoin = (cast: Cast): HostSteps => {
  const { enabled, servers, syncLimit, tickMs } = cast
  return fc.constantFrom(...servers).chain((server) => {
    const others = servers.filter((id) => id !== server)
    const start: HostCommand = { kind: 'start', group: [server] }
    const reset: HostSteps = others.map((second) => ({ kind: 'reset', first: server, second }))
    const choices: readonly (readonly [AnyFault, HostSteps])[] = [
      ['reset', reset],
      ['slowDisk', objects({ kind: 'slowDisk', server }, { factor: fc.constantFrom(300, 5000, 50_000) })],
      ['full', { kind: 'failDisk', server, error: 'ENOSPC' }],
      ['full', objects({ kind: 'failFile', server }, { part: fc.constantFrom('install', 'Epoch') })],
      ['ioError', { kind: 'failDisk', server, error: 'EIO' }],
      ['isolation', { kind: 'isolate', server }],
      ['shutdown', [{ kind: 'stop', group: [server] }, start]],
    ]
    const faults = choices.filter(([name]) => enabled.has(name)).map(([, steps]) => steps)
    if (faults.length === 0) return all([])
    const after = (unit: JoinUnit, count: fc.Arbitrary<number>) =>
      objects({ kind: 'awaitJoin', server, unit }, { count })
    const aim = either(
      after('disk operation', fc.oneof(between(1, 8), between(1, 40))),
      after('byte', fc.constantFrom(200, 2000)),
    )
    /** Slow disks keep proposals outstanding, so that the server receives them while it synchronizes. */
    const proposals: HostSteps = [others.map((id) => ({ kind: 'slowDisk', server: id, factor: 50 })), load]
    /** An empty server always receives a snapshot, so its first transfer can fail too. */
    const failedTransfer: HostSteps = [
      { kind: 'replaceData', server },
      either(
        [start, after('byte', fc.constant(2000)), reset],
        [{ kind: 'failFile', server, part: 'receiving' }, start, wait(500)],
      ),
    ]
    return either(...faults).chain((injected) =>
      all([
        [stop(cast, [server]), { kind: 'start', group: others }, write, sometimes(60, proposals)],
        [either(start, start, failedTransfer), aim, injected],
        [wait(10, injected.some(({ kind }) => kind === 'slowDisk') ? 10 * syncLimit * tickMs : tickMs)],
        [{ kind: 'heal' }, repairAll(cast), { kind: 'check' }],
      ]),
    )
  })
}

/** Starts all servers, and repeats one kind of fault. Some bugs show only the second time within a process. */
export const drill = (cast: Cast): HostSteps => {
  const { enabled, servers, syncLimit, tickMs } = cast
  const start = (...group: readonly ServerId[]): HostCommand => ({ kind: 'start', group })
  const startAll: HostSteps = [start(...servers), { kind: 'check' }]
  const rollingRestart = servers.map((id) => [
    [either(stop(cast, [id]), { kind: 'stop', group: [id] }), wait(1, 100, 300)],
    [start(id), wait(100, 400)],
  ])
  /** A peer of the survivor loses its power during discovery or synchronization. The others return soon or late. */
  const stalls = fc
    .tuple(
      fc.shuffledSubarray([...servers], { minLength: servers.length }),
      fc.constantFrom(100, 24 * tickMs, 24 * tickMs),
    )
    .chain(([[, peer = 1, ...others], ms]) => {
      const absent = others.slice(0, Math.max(1, minorityOf(cast.voters)))
      const powerCut = objects({ kind: 'stop', how: 'powerCut', group: [peer] }, { operations: between(1, 16) })
      const stall = [stop(cast, [peer, ...absent]), start(peer), wait(150), powerCut, wait(ms), startAll]
      return all([stall, stall])
    })
  const onOne = (steps: (server: ServerId) => HostSteps): HostSteps =>
    fc.constantFrom(...servers).chain((server) => all(steps(server)))
  const repeat = (count: number, steps: HostSteps): HostSteps => Array.from({ length: count }, () => steps)
  const ms = between((syncLimit - 1) * tickMs, syncLimit * tickMs)
  const briefPause = onOne((server) => objects({ kind: 'pauseUntilTimer', server }, { ms }))
  /** All servers freeze together, as they do if they share a host. */
  const commonPause: HostSteps = [
    servers.map((server) => ({ kind: 'pause', server, ms: (syncLimit + 2) * tickMs })),
    wait((syncLimit + 4) * tickMs),
  ]
  /** Only the work in the background meets this error, so the server usually survives it. */
  const fileError = onOne((server) => [
    objects({ kind: 'failFile', server }, { part: fc.constantFrom('snapshot', 'snapshot', 'superblock') }),
    [{ kind: 'write', count: 25, bytes: 1 }, wait(10, 1200), { kind: 'repair', server }, write, wait(10, 1200)],
  ])
  /** The peers keep half-open connections. The last restart comes after every rate limit has ended. */
  const reboots = onOne((server) => {
    const reboot: HostSteps = [{ kind: 'stop', how: 'powerCut', group: [server] }, start(server)]
    return [repeat(4, [reboot, wait(100, 300)]), wait(22_000), reboot, { kind: 'check' }]
  })
  /** Each life is shorter than the intervals of snapshots, purges and the record of commits, so its limits span lives. */
  const shortLives = (group: readonly ServerId[], count: number): HostSteps => [
    repeat(count, [{ kind: 'write', count: 3, bytes: 100 }, stop(cast, group), start(...group)]),
    { kind: 'check' },
  ]
  const failover = wait((syncLimit + 2) * tickMs)
  /** The old leader gets a TRUNC only if it returns before the first write of the new epoch. */
  const deposedLeader: HostSteps = [
    [objects({ kind: 'isolateLeader' }, { count: fc.constantFrom(1, 3, 8) }), failover],
    [sometimes(20, write), { kind: 'heal' }, failover, { kind: 'check' }],
  ]
  /** The holders of locks need a moment to open new sessions after the last fault. */
  const settleLocks = enabled.has('shortSession') ? wait(1500) : []
  const lostHolder = onOne((server) => [
    settleLocks,
    isolation(cast, server, longMsOf(cast)),
    { kind: 'heal' },
    failover,
  ])
  /** Clients use a deposed leader while others write through its successor. Pending syncs would hide a wrong barrier. */
  const staleLeader: HostSteps = [
    [settleLocks, sometimes(60, syncs), wait(50), { kind: 'deposeLeader' }, wait(300), load, wait(100), load],
    [wait(enabled.has('shortSession') ? longMsOf(cast) : tickMs), { kind: 'heal' }, failover, { kind: 'check' }],
  ]
  /**
   * One server answers a PING late, while the others are paused within a turn. They still respond to the requests of that
   * turn, so a pause beside locks must be shorter than the delay of a response that SESS-7 assumes.
   */
  const lateReport = onOne((late) => {
    const pauseMs = fc.constantFrom(tickMs / 2, enabled.has('shortSession') ? tickMs / 2 : syncLimit * tickMs)
    return repeat(3, [
      [objects({ kind: 'pause', server: late }, { ms: between(tickMs / 2, (3 * tickMs) / 2) }), wait(tickMs / 2)],
      servers.filter((id) => id !== late).map((server) => objects({ kind: 'pauseInTurn', server }, { ms: pauseMs })),
      wait(2 * tickMs),
    ])
  })
  /** Slow disks fill the backlogs, so servers hold requests back while their clients move. */
  const overload: HostSteps = [
    servers.map((server) => objects({ kind: 'slowDisk', server }, { factor: fc.constantFrom(10, 30) })),
    [roam, roam, roam, wait(20, 100), { kind: 'write', count: 16, bytes: 100, isBackground: true }, wait(1000)],
    repairAll(cast),
  ]
  /** Slow disks keep proposals outstanding while a wiped voter arrives at the fence. */
  const repairUnderLoad = onOne((server) => [
    { kind: 'replaceData', server },
    { kind: 'check' },
    servers.filter((id) => id !== server).map((id) => ({ kind: 'slowDisk', server: id, factor: 50 })),
    [start(server), repeat(4, [{ kind: 'write', count: 2, bytes: 1, isBackground: true }, wait(5, 20)]), wait(500)],
    repairAll(cast),
  ])
  /** The server must report the stall after 5 s, and must exit after 30 s. */
  const hang = onOne((server) => [
    [{ kind: 'slowDisk', server, factor: 500_000 }, load, wait(10_000, 35_000), { kind: 'repair', server }],
  ])
  const slowDns = objects({ kind: 'slowDns' }, { ms: fc.constantFrom(100, 1000, 5000, 10_000) })
  const dnsOutage = (fault: HostSteps, meanwhile: HostSteps) =>
    onOne((server) => [
      [fault, stop(cast, [server]), sometimes(50, { kind: 'check' }), start(server), meanwhile],
      sometimes(70, { kind: 'heal' }, { kind: 'check' }),
    ])
  const choices: readonly (readonly [AnyFault, HostSteps])[] = [
    ['shutdown', rollingRestart],
    ['shutdown', onOne((server) => shortLives([server], 8))],
    ['kill', shortLives(servers, 4)],
    ['crashAtEffect', stalls],
    ['crash', reboots],
    ['pause', [repeat(3, [briefPause, wait((syncLimit + 1) * tickMs)]), commonPause]],
    ['pause', lateReport],
    ['full', fileError],
    ['slowDisk', overload],
    ['slowDisk', hang],
    ['emptyDisk', repairUnderLoad],
    ['flood', onOne((server) => [load, repeat(2, { kind: 'flood', server })])],
    ['failingDns', dnsOutage({ kind: 'failDns' }, wait(100, 1500))],
    ['slowDns', dnsOutage(slowDns, { kind: 'check' })],
    // A choice that is listed twice is taken more often.
    ...[1, 2].map(() => ['isolation', deposedLeader] as const),
    ...[1, 2].map(() => ['partition', staleLeader] as const),
    ...[lostHolder, lostHolder, staleLeader].map((steps) => ['shortSession', steps] as const),
    ['divergence', onOne((server) => [{ kind: 'diverge', server }, wait(1, 300), sometimes(70, { kind: 'check' })])],
  ]
  const drills = choices.filter(([name]) => enabled.has(name)).map(([, steps]) => steps)
  return drills.length === 0 ? [] : [startAll, either(...drills)]
}
