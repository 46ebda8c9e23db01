/** Fuzzing finds injected bugs in expiry, limits, access control and accounting. The unmodified server passes. */
import { right } from 'fp-ts/lib/Either.js'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { makeExecutor } from '../../../simulation/fuzzing/execute.js'
import { samples } from '../../../simulation/schedules/combinators.js'
import { schedules } from '../../../simulation/schedules/schedules.js'
import { failureOf } from '../../../model/sequential/result.js'
import { faultNames } from '../../../simulation/world/faults.js'
import type { Program } from '../../../simulation/world/machines/node.js'
import { parseScenario, renderScenario } from '../../../simulation/world/scenario/scenario.js'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import type { LimitName } from '../../../simulation/world/service-profile.js'
import { limitNames } from '../../../simulation/world/service-profile.js'
import {
  ignoreEvents,
  rewriteConfig,
  rewriteEffects,
  rewriteEvents,
  rewriteSteps,
} from '../../../simulation/bugs/fault.js'
import { dropsWatchEvents } from '../../../simulation/bugs/server-patches.js'
import { ProtocolClient } from '../../../src/client/client.js'
import type { ClientEvent } from '../../../src/client/protocol.js'
import { first } from '../../../src/core/sequence.js'
import { isAfter, ZERO } from '../../../src/core/zxid.js'
import type { ServerConfig } from '../../../src/server/config.js'
import type { ServerTimer } from '../../../src/server/event.js'
import { initial, step } from '../../../src/server/server.js'
import type { Server } from '../../../src/server/state.js'
import { SUPER } from '../../../src/service/acl.js'
import { errorCode } from '../../../src/service/error.js'
import { LIMITS, STATS } from '../../../src/service/quota.js'
import * as SortedMaps from '../../../src/collections/sorted-map.js'
import { sampled } from '../../support/campaign.js'

const staticFaults = faultNames.filter((fault) => fault !== 'reconfigure')
const cases = samples(schedules({ voters: 3, observers: 1, clients: 1, faults: staticFaults, servicePercent: 100 }), 1)
  .take(150)
  .toArray()

/** Also asserts that the real server passes the failing case, which rules out a false alarm. */
const firstViolation = (program: Program, among = cases): string | undefined => {
  for (const { options, commands } of among) {
    const { violation } = runSchedule(options, commands, program)
    if (violation === undefined) continue
    expect(runSchedule(options, commands).violation).toBeUndefined()
    return violation.clause
  }
  return undefined
}

const withTimerFiredAt = (server: Server, timerFiredMs: number): Server => ({
  ...server,
  processPauses: { ...server.processPauses, timerFiredMs },
})

/** Builds a server whose clock is wrong by `ms` milliseconds whenever the given timer fires. */
const skewed = (timer: ServerTimer, ms: number): Program => ({
  initial,
  step: (config, before, event, now) => {
    if (event.kind !== 'TimerFired' || event.timer !== timer) return step(config, before, event, now)
    if (timer === 'node.reaping') return step(config, before, event, { ...now, wallMs: now.wallMs + ms })
    const monotonicMs = now.monotonicMs + ms
    const result = step(config, withTimerFiredAt(before, monotonicMs), event, { ...now, monotonicMs })
    return { ...result, server: withTimerFiredAt(result.server, now.monotonicMs) }
  },
})

/** Builds a server that treats each request for this node of a quota as the superuser's. */
const openingQuotas = (name: string): Program => ({
  initial,
  step: (config, before, event, now) => {
    if (event.kind !== 'ClientRequested') return step(config, before, event, now)
    const { request } = event.request
    const ids = SortedMaps.get(before.connections, event.connection)?.ids
    if (ids === undefined || !('path' in request) || request.path !== `/zookeeper/quota/q/${name}`)
      return step(config, before, event, now)
    const withIds = (server: Server, changed: typeof ids): Server => {
      const connection = SortedMaps.get(server.connections, event.connection)
      if (connection === undefined) return server
      return {
        ...server,
        connections: SortedMaps.set(server.connections, connection.id, { ...connection, ids: changed }),
      }
    }
    const result = step(config, withIds(before, [...ids, SUPER]), event, now)
    return { ...result, server: withIds(result.server, ids) }
  },
})

const countingCharacters = rewriteSteps((before, _event, result) => {
  const { database } = result.server
  if (database === before.database) return result
  const ephemerals = SortedMaps.fromEntries(
    Array.from(SortedMaps.entries(database.ephemerals), ([owner, { paths }]) => {
      const bytes = SortedMaps.keys(paths).reduce((sum, path) => sum + 4 + path.length, 0)
      return [owner, { paths, bytes }] as const
    }),
  )
  return { ...result, server: { ...result.server, database: { ...database, ephemerals } } }
})

/** Builds a server that accepts a client that has seen a newer zxid, whenever `isAffected` holds. */
const ignoringLastZxidSeen = (isAffected: (config: ServerConfig, server: Server) => boolean): Program => ({
  initial,
  step: (config, before, event, now) =>
    event.kind === 'ClientConnect' &&
    isAfter(event.request.lastZxidSeen, before.lastProcessed) &&
    isAffected(config, before)
      ? step(config, before, { ...event, request: { ...event.request, lastZxidSeen: ZERO } }, now)
      : step(config, before, event, now),
})

const faults: readonly (readonly [name: string, clause: string, program: Program])[] = [
  ['expires sessions a tick early', 'SESS-2', skewed('session.expiry', 500)],
  ['expires sessions a tick late', 'SESS-2', skewed('session.expiry', -500)],
  ['expires local sessions early', 'SESS-2', skewed('session.local', 500)],
  [
    'never expires sessions',
    'SESS-2',
    ignoreEvents((_, event) => event.kind === 'TimerFired' && event.timer === 'session.expiry'),
  ],
  [
    'reports no session activity to its leader',
    'SESS-2',
    rewriteEffects((effect) => [
      effect.kind === 'Send' && effect.packet.type === 'PING' && effect.side === 'leader'
        ? { ...effect, packet: { ...effect.packet, touched: [] } }
        : effect,
    ]),
  ],
  ['deletes TTL nodes early', 'NODE-LIFETIME', skewed('node.reaping', 300)],
  ['never deletes TTL nodes', 'NODE-LIFETIME', skewed('node.reaping', -1e9)],
  ['does not finish deferred work', 'LIMITS', rewriteEffects((effect) => (effect.kind === 'Continue' ? [] : [effect]))],
  ['counts characters instead of bytes', 'ACCOUNTING', countingCharacters],
  ['writes no audit entries', 'ACCOUNTING', rewriteEffects((effect) => (effect.kind === 'Audited' ? [] : [effect]))],
  [
    'audits no deletion of an ephemeral node',
    'ACCOUNTING',
    rewriteEffects((effect) => (effect.kind === 'Audited' && effect.entries[0]?.users === undefined ? [] : [effect])),
  ],
  [
    'waits for its client after a few bytes',
    'ACCOUNTING',
    rewriteConfig((config) => ({ ...config, limits: { ...config.limits, answerBytesPerStep: 1 } })),
  ],
  [
    'scans for expired nodes without a pause',
    'LIMITS',
    rewriteConfig((config) => ({ ...config, reaping: { ...config.reaping, checkIntervalMs: 40 } })),
  ],
  [
    'forwards each request twice',
    'LIMITS',
    rewriteEffects((effect) =>
      effect.kind === 'Send' && effect.packet.type === 'REQUEST' && effect.packet.request.cxid > 0
        ? [effect, effect]
        : [effect],
    ),
  ],
  ['drops watch events', 'SESS-6', dropsWatchEvents],
  [
    'shows its own zxid in a response to setWatches',
    'SESS-9',
    rewriteEffects((effect) => [
      effect.kind === 'ClientSend' && effect.message.kind === 'Reply' && effect.restoredAt !== undefined
        ? { ...effect, message: { ...effect.message, zxid: effect.restoredAt } }
        : effect,
    ]),
  ],
  [
    'ignores quotas',
    'SM-1',
    rewriteConfig((config) => ({ ...config, service: { ...config.service, enforcesQuotas: false } })),
  ],
  [
    'ignores the ACLs of forwarded writes',
    'SM-1',
    rewriteConfig((config, event) => ({ ...config, skipAcl: config.skipAcl || event.kind === 'Received' })),
  ],
]

const ignoringLimit = (name: LimitName): Program => {
  const raised = <A extends object>(values: A): A => (name in values ? { ...values, [name]: 1e9 } : values)
  return rewriteConfig((config) => ({
    ...raised(config),
    limits: raised(config.limits),
    reaping: raised(config.reaping),
  }))
}

type ClientFault = (client: ProtocolClient<unknown>, event: ClientEvent<unknown>) => void

const isDenial = (event: ClientEvent<unknown>): boolean =>
  event.kind === 'Received' && event.message.kind === 'Reply' && event.message.error === errorCode.NOAUTH

const clientFaults: readonly (readonly [name: string, fault: ClientFault])[] = [
  [
    'does not resend its credentials',
    (client, { kind }) => {
      if (kind === 'Disconnected') client['credentials'].length = 0
    },
  ],
  [
    'registers a watch for a denied read',
    (client, event) => {
      const phase = client['phase']
      const denied = isDenial(event) && phase.kind === 'Connected' ? first(phase.inFlight)?.operation : undefined
      if (denied !== undefined && 'watch' in denied && denied.watch) client['watches'].add('data', denied.path, true)
    },
  ],
]

/** Calls `change` before the bundled client handles an event, until the test ends. */
const injectIntoClient = (change: ClientFault): void => {
  const dispatch: ProtocolClient<unknown>['dispatch'] = Reflect.get(ProtocolClient.prototype, 'dispatch')
  const spy = vi.spyOn(ProtocolClient.prototype, 'dispatch')
  spy.mockImplementation(function (this: ProtocolClient<unknown>, event) {
    change(this, event)
    dispatch.call(this, event)
  })
  onTestFinished(() => spy.mockRestore())
}

describe('simulations of service features', () => {
  it('deny each kind of access to the bundled client, and find no violation in the real server', () => {
    const runs = cases.slice(0, 10).map(({ options, commands }) => runSchedule(options, commands))
    expect(runs.flatMap(({ violation }) => violation ?? [])).toEqual([])
    const denied = runs
      .flatMap(({ world }) => world.history().calls)
      .filter(({ outcome }) => outcome.kind === 'ok' && failureOf(outcome.result) === 'NOAUTH')
      .map(({ operation }) => ('watch' in operation && operation.watch ? 'watch' : operation.op))
    expect(denied).toEqual(expect.arrayContaining(['watch', 'setData', 'create2', 'delete', 'multi']))
  })

  it.each(clientFaults)('detect a client that %s', (_name, fault) => {
    injectIntoClient(fault)
    const failing = cases.find(({ options, commands }) => runSchedule(options, commands).violation !== undefined)
    expect(failing && runSchedule(failing.options, failing.commands).violation?.clause).toBe('CLIENT')
  })

  it.each([STATS, LIMITS])("detect a server that lets any client use a quota's %s", (name) => {
    const withQuota = cases.filter(({ commands }) => JSON.stringify(commands).includes('/zookeeper/quota/q/'))
    expect(firstViolation(openingQuotas(name), withQuota)).toEqual(expect.any(String))
  })

  it('detect a server that ignores certificates', () => {
    const program = rewriteEvents((event) => (event.kind === 'ClientOpened' ? { ...event, subject: undefined } : event))
    expect(firstViolation(program)).toBeDefined()
  })

  it.each(sampled(2, faults))('detect a server that %s', (_name, clause, program) => {
    expect(firstViolation(program)).toBe(clause)
  })

  it.each([
    [
      'local',
      ignoringLastZxidSeen(({ localSessions }, { local }) => localSessions !== 'Disabled' && !local.isReadOnly),
    ],
    ['read-only', ignoringLastZxidSeen((_config, { local }) => local.isReadOnly)],
  ])('detect within ten runs a lagging server that grants a %s session', (_kind, program) => {
    expect(firstViolation(program, cases.slice(0, 10))).toBe('SESS-3')
  })

  it.each(sampled(8, limitNames))('detect a server that ignores %s', (name) => {
    const limited = cases.filter(({ options }) => options.profile?.limits.some((limit) => limit.name === name))
    expect(firstViolation(ignoringLimit(name), limited)).toBeDefined()
  })

  it('run the checkers that the fuzz target provides for them', () => {
    const execute = makeExecutor({
      checks: { votes: (_, report) => ({ stepped: () => report('ELEC-3', 'injected') }) },
    })
    expect(cases.slice(0, 1).map(({ options, commands }) => execute(options, commands).violation?.clause)).toEqual([
      'ELEC-3',
    ])
  })

  it('round-trip through replay tokens', () => {
    for (const {
      options: { faults: _faults, ...options },
      commands,
    } of cases.slice(0, 10))
      expect(parseScenario(renderScenario({ options, commands }))).toEqual(right({ options, commands }))
  })
})
