/** A wrong rule about leases, syncs or sessions fails at once, in runs in which it does no harm to any client. */
import { describe, expect, it } from 'vitest'
import { rewriteEffects, rewriteEvents, rewriteSteps } from '../../../simulation/bugs/fault.js'
import { grantsWithoutAge } from '../../../simulation/bugs/server-patches.js'
import * as Patches from '../../../simulation/bugs/session-patches.js'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import type { Command } from '../../../simulation/world/command.js'
import type { Program } from '../../../simulation/world/machines/node.js'
import type { Packet } from '../../../src/server/packet.js'
import type { Server } from '../../../src/server/state.js'
import type { TrackedSession } from '../../../src/server/sessions/tracker.js'
import * as SortedMaps from '../../../src/collections/sorted-map.js'

/** Server 3 leads, and server 4 observes. Client n begins at server n + 1. */
const OPTIONS = { seed: 1, voters: 3, observers: 1, clients: 3, profile: { limits: [], features: [] } }

const wait = (ms: number): Command => ({ kind: 'advance', ms })
const syncs = [0, 1, 2].map((client): Command => ({ kind: 'request', client, action: { op: 'sync' } }))

/** Clients sync and move, a follower pauses, and a session without a lock expires beside an isolated learner. */
const COMMANDS: readonly Command[] = [
  ...[wait(1000), { kind: 'move', client: 0, server: 1 } as const, wait(300), ...syncs, wait(100)],
  ...[{ kind: 'pause', server: 2, ms: 1200 } as const, wait(1500)],
  { kind: 'rawConnect', slot: 0, server: 1, timeoutMs: 2000, mode: 'new' },
  ...[wait(300), { kind: 'isolate', server: 1 } as const, wait(6000)],
]

const verdictOf = (program: Program | undefined, knowledge: boolean): string | undefined =>
  runSchedule({ ...OPTIONS, checks: { knowledge } }, COMMANDS, program).violation?.clause

const withState = (change: (server: Server) => Partial<Server>): Program =>
  rewriteSteps((_before, _event, step) => ({ ...step, server: { ...step.server, ...change(step.server) } }))

const withSessions = (change: (session: TrackedSession) => Partial<TrackedSession>): Program =>
  withState(({ leadership }) => ({
    leadership: leadership && {
      ...leadership,
      sessions: SortedMaps.fromEntries(
        Array.from(
          SortedMaps.entries(leadership.sessions),
          ([id, each]) => [id, { ...each, ...change(each) }] as const,
        ),
      ),
    },
  }))

const isQuestion = (packet: Packet): boolean => packet.type === 'PING' && packet.zxid.epoch < 0

const withoutGrant = (packet: Packet): Packet => (packet.type === 'PING' ? { ...packet, grant: undefined } : packet)

const faults: readonly (readonly [name: string, clause: string, program: Program])[] = [
  ['answers a sync without confirmation', 'READ-2', Patches.syncsUnconfirmed],
  ['ends a barrier without confirmation', 'SESS-8', Patches.resumesUnconfirmed],
  [
    'asks an observer to confirm a sync',
    'READ-2',
    rewriteEffects((effect) =>
      effect.kind === 'Send' && effect.to === 1 && isQuestion(effect.packet)
        ? [effect, { ...effect, to: 4, packet: withoutGrant(effect.packet) }]
        : [effect],
    ),
  ],
  [
    'does not ask one of its voters',
    'READ-2',
    rewriteEffects((effect) =>
      effect.kind === 'Send' && effect.to === 1 && isQuestion(effect.packet) ? [] : [effect],
    ),
  ],
  ['grants a lease without the age of its own', 'SESS-7', grantsWithoutAge],
  [
    'ignores the age in a grant',
    'SESS-7',
    rewriteEvents((event) =>
      event.kind === 'Received' && event.packet.type === 'PING' && event.packet.grant !== undefined
        ? { ...event, packet: { ...event.packet, grant: { ...event.packet.grant, quorumAgeMs: 0 } } }
        : event,
    ),
  ],
  [
    'counts its lease from the arrival of a report',
    'SESS-7',
    withState(({ lease }) => ({
      lease: {
        ...lease,
        contacts: new Map(Array.from(lease.contacts, ([id, each]) => [id, { ...each, askedAtMs: each.receivedAtMs }])),
      },
    })),
  ],
  ['forgets the servers of a session', 'SESS-7', withSessions(() => ({ owners: [] }))],
  ['expires a short session within the lease of its server', 'SESS-7', Patches.assumesLongTimeouts],
]

describe('the check of what servers know', () => {
  it.each(faults)('reports a server that %s, before any client notices', (_name, clause, program) => {
    expect([verdictOf(program, true), verdictOf(program, false)]).toEqual([clause, undefined])
  })

  it('accepts the real server, and one that repeats its questions', () => {
    const repeating = rewriteEffects((effect) =>
      effect.kind === 'Send' && effect.side === 'learner' && isQuestion(effect.packet) ? [effect, effect] : [effect],
    )
    expect([undefined, repeating].map((program) => verdictOf(program, true))).toEqual([undefined, undefined])
  })
})
