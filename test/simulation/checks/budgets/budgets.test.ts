/**
 * Each progress budget must detect an injected bug that harms liveness but not safety. LIVE-1, LIVE-2, LIVE-3, LIVE-4.
 */
import { describe, expect, it } from 'vitest'
import { subjectOf } from '../../../../simulation/fuzzing/subject.js'
import type { FuzzTarget } from '../../../../simulation/fuzzing/execute.js'
import { makeExecutor } from '../../../../simulation/fuzzing/execute.js'
import { budgetsOf } from '../../../../simulation/checks/budgets/budgets.js'
import type { Command } from '../../../../simulation/world/command.js'
import type { WorldOptions } from '../../../../simulation/world/options.js'
import { rewriteConfig, rewriteEffects, rewriteSteps, withPremises } from '../../../../simulation/bugs/fault.js'
import { rules } from '../../../../src/core/rules.js'
import * as Zxids from '../../../../src/core/zxid.js'
import type { ServerConfig } from '../../../../src/server/config.js'
import type { ServerEffect } from '../../../../src/server/effect.js'
import type { Packet } from '../../../../src/server/packet.js'

const options: WorldOptions = { seed: 1, voters: 3, observers: 0, clients: 1, snapCount: 4, failover: true }
const LEADER = 3

const write: Command = { kind: 'request', client: 0, action: { op: 'createSequential', path: '/a', value: 0 } }
const sync: Command = { kind: 'request', client: 0, action: { op: 'sync' } }
const wait = (ms: number): Command => ({ kind: 'advance', ms })
const isolate = (id: number, ms: number): readonly Command[] => [{ kind: 'isolate', server: id }, wait(ms)]
const missWrite: readonly Command[] = [{ kind: 'crash', server: 2 }, write, wait(100)]

const configured = (change: (config: ServerConfig) => ServerConfig): FuzzTarget => ({
  program: rewriteConfig(change),
})
const timed = (timing: Partial<ServerConfig['core']['timing']>): FuzzTarget =>
  configured((config) => ({ ...config, core: { ...config.core, timing: { ...config.core.timing, ...timing } } }))
const omitting = (isOmitted: (effect: ServerEffect) => boolean): FuzzTarget => ({
  program: rewriteEffects((effect) => (isOmitted(effect) ? [] : [effect])),
})
const neverSending = (type: Packet['type']): FuzzTarget =>
  omitting((effect) => effect.kind === 'Send' && effect.packet.type === type)

const waitsForOwnDisk = withPremises({
  'BCAST-5.quorum': (systems, isIn) => isIn(LEADER) && rules.premises['BCAST-5.quorum'](systems, isIn),
})
const truncatesEqualLog = withPremises({
  'SYNC-4.equal': () => false,
  'SYNC-4.ahead': (learner, end) => !Zxids.isBefore(learner, end),
})
const withoutWindow = configured((config) => ({
  ...config,
  core: { ...config.core, limits: { ...config.core.limits, committedWindow: 0 } },
}))
const neverRejoins = rewriteEffects((effect) =>
  effect.kind === 'Notify' && effect.notification.state === 'LEADING'
    ? [{ ...effect, notification: { ...effect.notification, state: 'FOLLOWING' } }]
    : [effect],
)
const impatientFollower = configured((config) =>
  config.core.self === LEADER
    ? config
    : { ...config, core: { ...config.core, timing: { ...config.core.timing, syncLimit: 2 } } },
)

const retriesForever = rewriteSteps((_before, _event, step) => {
  const { peer } = step.server
  if (peer.role.kind !== 'Following' || peer.role.phase.kind !== 'Connecting') return step
  const role = { ...peer.role, phase: { ...peer.role.phase, attemptsLeft: 1 } }
  return { ...step, server: { ...step.server, peer: { ...peer, role } } }
})

const faults: readonly (readonly [name: string, clause: string, FuzzTarget, readonly Command[]])[] = [
  ['unbounded election back-off', 'ELEC-11', timed({ maxNotificationIntervalMs: Infinity }), isolate(2, 6000)],
  [
    'a needless wait after a unanimous vote',
    'ELEC-5',
    { rules: withPremises({ 'ELEC-5.unanimous': () => false }) },
    [{ kind: 'crash', server: LEADER }, { kind: 'restart', server: LEADER }, wait(1000)],
  ],
  ['a needless SNAP', 'SYNC-4', { rules: withPremises({ 'SYNC-4.reaches': () => false }) }, missWrite],
  ['a needless TRUNC', 'SYNC-4', { rules: truncatesEqualLog }, []],
  ['a short window', 'SYNC-4', withoutWindow, []],
  [
    'a needless reconnection',
    'LIVE-4',
    { rules: withPremises({ 'BCAST-2.next': (_, { counter }) => counter !== 2 }) },
    [],
  ],
  [
    'a needless election',
    'LIVE-4',
    { rules: withPremises({ 'BCAST-8.quorum': (_, isIn) => isIn(2) }) },
    isolate(2, 4000),
  ],
  ["waiting for the leader's disk", 'LIVE-4', { rules: waitsForOwnDisk }, []],
  [
    'leading without a quorum',
    'BCAST-8',
    { rules: withPremises({ 'BCAST-8.quorum': () => true }) },
    isolate(LEADER, 4000),
  ],
  ['an early timeout', 'LIVE-4', impatientFollower, isolate(2, 1500)],
  ['a late timeout', 'LIVE-3', timed({ syncLimit: 8 }), isolate(2, 3000)],
  ['missing heartbeats', 'LIVE-3', neverSending('PING'), []],
  ['a lost response', 'LIVE-4', neverSending('SYNC'), [sync]],
  ['a missing timer', 'LIVE-2', omitting((effect) => 'timer' in effect && effect.timer === 'phase.limit'), []],
  ['a leaked connection', 'BCAST-9', omitting((effect) => effect.kind === 'Disconnect'), isolate(2, 2100)],
  ['missing snapshots', 'SM-2', omitting((effect) => effect.kind === 'SaveSnapshot'), [write, write, write, write]],
  ['a server that never recovers', 'LIVE-1', { program: neverRejoins }, missWrite],
  ['a server that does not rejoin after the failover', 'LIVE-1', { program: neverRejoins }, []],
]

describe('the limits that detect a lack of progress', () => {
  it.each(faults)('report %s as a violation of %s', (_, clause, subject, commands) => {
    const violated = (each: FuzzTarget): string | undefined =>
      makeExecutor({ ...each, checks: { budgets: true } })(options, [wait(500), ...commands]).violation?.clause
    expect([violated(subject), violated({})]).toEqual([clause, undefined])
  })

  it('report unbounded connection retries as a violation of DISC-1', () => {
    const commands: readonly Command[] = [
      { kind: 'crash', server: 1 },
      wait(100),
      { kind: 'crash', server: LEADER },
      wait(3000),
    ]
    const violated = (each: FuzzTarget): string | undefined =>
      makeExecutor({ ...each, checks: { budgets: true } })(options, commands).violation?.clause
    expect([violated({ program: retriesForever }), violated({})]).toEqual(['DISC-1', undefined])
  })

  it('are not exceeded by an idle leader whose epoch starts at a high zxid counter', () => {
    const aged = { ...options, epochsUsed: 5, countersUsed: 2 ** 31 }
    const commands: readonly Command[] = [wait(500), { kind: 'crash', server: LEADER }, wait(2 * budgetsOf({}).dropMs)]
    expect(makeExecutor({ checks: { budgets: true } })(aged, commands).violation).toBeUndefined()
  })

  it('let a declared joiner leave its leader for a vote with data, but not for a blank one (ELEC-10)', () => {
    const joining = { seed: 1, voters: 3, observers: 0, clients: 1, reconfiguration: true, joiners: 1 }
    const violated = (each: FuzzTarget, ms: number): string | undefined => {
      const crashes = [{ kind: 'crash', server: 4, at: 'synced' }, wait(ms), { kind: 'crash', server: 1 }] as const
      return makeExecutor({ ...each, checks: { budgets: true } })(joining, [...crashes, wait(1000)]).violation?.clause
    }
    const hasty = withPremises({ 'ELEC-10.notNew': ({ state }, accepted) => state === 'LOOKING' && accepted > 0 })
    // Server 1 is still blank after 10 ms, and has a transaction after 100 ms.
    expect([violated({}, 100), violated({ rules: hasty }, 10)]).toEqual([undefined, 'LIVE-4'])
  })

  it('do not change a run, so replay tokens keep their fingerprint', () => {
    const fingerprint = (budgets: boolean): number =>
      makeExecutor({ checks: { budgets } })({ ...options, failover: false }, missWrite).world.fingerprint()
    expect(fingerprint(true)).toBe(fingerprint(false))
  })

  it('apply to zab fuzz', () => {
    expect(subjectOf(undefined)).toMatchObject({ right: { subject: { checks: { budgets: true } } } })
  })
})
