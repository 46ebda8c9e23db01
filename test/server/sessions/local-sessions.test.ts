/** Local sessions, their upgrade to global sessions, and read-only mode. */
import { describe, expect, it } from 'vitest'
import { sessionsOf } from '../../../src/service/database.js'
import { errorCode } from '../../../src/service/error.js'
import type { ServerConfig } from '../../../src/server/config.js'
import type { Packet } from '../../../src/server/packet.js'
import type { Request } from '../../../src/service/request.js'
import type { Client } from '../client.js'
import { Ensemble, withoutZxids } from '../ensemble.js'
import { violatedInvariants } from '../../../simulation/checks/service/invariant.js'
import { closeSession, create, createEphemeral, exists, getData, sync } from '../requests.js'

const started = (serving: Partial<ServerConfig>): Ensemble => Ensemble.started({ participants: 3, serving })

const global = (ensemble: Ensemble): number => [...sessionsOf(ensemble.server(ensemble.leader).database)].length

const clientsOf = (ensemble: Ensemble): readonly Client[] =>
  [ensemble.leader, ...ensemble.followers].map((id) => ensemble.connect(id))

describe('local sessions', () => {
  it('can read and write on any server, but cannot create ephemeral nodes', () => {
    const ensemble = started({ localSessions: 'Enabled' })
    for (const [index, client] of clientsOf(ensemble).entries()) {
      expect(client.session?.timeoutMs).toBe(10_000)
      expect(client.request(create(`/${index}`))?.error).toBe(errorCode.OK)
      expect(client.request(sync)?.error).toBe(errorCode.OK)
      expect(client.request(getData(`/${index}`))?.error).toBe(errorCode.OK)
      expect(client.request(createEphemeral('/e'))?.error).toBe(errorCode.EPHEMERALONLOCALSESSION)
      expect(client.request({ op: 'multi', operations: [create('/m'), createEphemeral('/e')] })?.error).toBe(
        errorCode.EPHEMERALONLOCALSESSION,
      )
      expect([client.request(closeSession)?.error, client.isClosed]).toEqual([errorCode.OK, true])
    }
    expect(global(ensemble)).toBe(0)
  })

  it('become global on creating an ephemeral node, and delete that node when they close', () => {
    const ensemble = started({ localSessions: 'Upgraded' })
    for (const client of clientsOf(ensemble)) {
      expect(global(ensemble)).toBe(0)
      expect(client.request(createEphemeral('/e'))?.error).toBe(errorCode.OK)
      expect(global(ensemble)).toBe(1)
      client.request(closeSession)
      expect([global(ensemble), ensemble.connect(ensemble.leader).request(exists('/e'))?.error]).toEqual([
        0,
        errorCode.NONODE,
      ])
    }
  })

  it('do not leak a connection if the leader steps down during the upgrade to a global session', () => {
    const ensemble = started({ localSessions: 'Upgraded' })
    const { leader } = ensemble
    const client = ensemble.connect(leader)
    ensemble.alter(leader, withoutZxids)
    expect(client.request(createEphemeral('/e'))).toBeUndefined()
    expect([client.isClosed, violatedInvariants(ensemble.server(leader))]).toEqual([true, []])
  })

  it('are trusted by the leader only if another server has issued their id', () => {
    const ensemble = Ensemble.started({ participants: 2, serving: { localSessions: 'Enabled' } })
    const recordOf = (issuer: bigint, request: Request) => {
      const packet: Packet = { type: 'REQUEST', request: { sessionId: issuer << 56n, cxid: 1, request, ids: [] } }
      const effects = ensemble.preview(2, [{ kind: 'Received', from: 1, side: 'learner', packet }])
      return effects.flatMap((each) =>
        each.kind === 'Send' && 'entry' in each.packet ? each.packet.entry.transaction.record : [],
      )
    }
    const expired = [{ error: errorCode.SESSIONEXPIRED }]
    expect(recordOf(1n, create('/a'))).toMatchObject([{ type: 'create' }])
    expect([recordOf(2n, create('/a')), recordOf(0n, create('/a'))]).toMatchObject([expired, expired])
  })

  it('expire in batches, unless their client is active', () => {
    const ensemble = Ensemble.started({
      participants: 1,
      serving: { localSessions: 'Enabled' },
      limits: { expiredPerStep: 2 },
    })
    const [active, idle] = [ensemble.connect(1), Array.from({ length: 5 }, () => ensemble.connect(1))]
    for (const _ of [1, 2, 3]) {
      ensemble.advance(4000)
      active.request(exists('/'))
    }
    expect([active.isClosed, ensemble.metrics(1).localSessions]).toEqual([false, 1])
    expect(idle.map((client) => ensemble.closeReasonOf(client))).toEqual(idle.map(() => 'session_gone'))
    const endings = ensemble.steps(1).map((effects) => effects.filter(({ kind }) => kind === 'Ended').length)
    expect(endings.filter((count) => count > 0)).toEqual([2, 2, 1])
    ensemble.advance(12_000)
    expect(active.isClosed).toBe(true)
  })

  it('resume only on their own server, and expire when idle', () => {
    const ensemble = started({ localSessions: 'Enabled' })
    const [here = 1, there = 1] = ensemble.followers
    const first = ensemble.connect(here)
    const former = first.session
    if (former === undefined) throw new Error('no session')
    first.disconnect()
    expect(ensemble.connect(there, { former }).session?.timeoutMs).toBe(0)
    expect(ensemble.connect(here, { former }).session?.sessionId).toBe(former.sessionId)
    ensemble.advance(20_000)
    expect(ensemble.connect(here, { former }).session?.timeoutMs).toBe(0)
    expect(ensemble.server(here).local.sessions.size).toBe(0)
  })
})

describe('read-only mode', () => {
  const alone = (): { readonly ensemble: Ensemble; readonly id: number; readonly before: Client } => {
    const ensemble = started({ readOnlyMode: true })
    const before = ensemble.connect(ensemble.leader)
    before.request(create('/a'))
    const [id = 1, other = 1] = ensemble.followers
    ensemble.crash(ensemble.leader)
    ensemble.crash(other)
    ensemble.advance(60_000)
    return { ensemble, id, before }
  }

  it('serves only reads, and only to clients that opt in', () => {
    const { ensemble, id } = alone()
    const client = ensemble.connect(id, { readOnly: true })
    expect(client.session).toMatchObject({ timeoutMs: 10_000, readOnly: true })
    expect(client.request(getData('/a'))?.error).toBe(errorCode.OK)
    const resumed = ensemble.connect(id, { readOnly: true, former: client.session ?? expect.fail() })
    for (const request of [create('/b'), sync]) expect(resumed.request(request)?.error).toBe(errorCode.NOTREADONLY)
    expect([resumed.request(closeSession)?.error, resumed.isClosed]).toEqual([errorCode.OK, true])
    expect(ensemble.closeReasonOf(ensemble.connect(id))).toBe('read_only')
    expect(ensemble.metrics(id)).toMatchObject({ mode: 'read-only', localSessions: 0 })
  })

  it('begins only after a tick without a leader, and never with an incomplete history', () => {
    const ensemble = Ensemble.started({ participants: 2, serving: { readOnlyMode: true, tickTimeMs: 3000 } })
    ensemble.crash(2)
    while (ensemble.server(1).peer.role.kind !== 'Looking') ensemble.runSome(1, 1000)
    const modeAfter = (waitMs: number): string => {
      ensemble.advance(waitMs)
      return ensemble.metrics(1).mode
    }
    const incomplete = { loss: { kind: 'Unknown' }, firstStartEpoch: undefined } as const
    const peer = { ...ensemble.server(1).peer, incomplete }
    expect(ensemble.preview(1, [{ kind: 'TimerFired', timer: 'readOnly.begin' }], { peer })).toEqual([])
    expect([2900, 100].map(modeAfter)).toEqual(['not serving', 'read-only'])
  })

  it('does not resume global sessions, and ends when a quorum forms', () => {
    const { ensemble, id, before } = alone()
    expect(before.session).toBeDefined()
    if (before.session !== undefined) {
      const back = ensemble.connect(id, { readOnly: true, former: before.session })
      expect([back.isClosed, back.session]).toEqual([true, undefined])
    }
    const client = ensemble.connect(id, { readOnly: true })
    for (const other of [1, 2, 3]) if (other !== id) ensemble.startEmpty(other)
    ensemble.advance(30_000)
    expect(ensemble.closeReasonOf(client)).toBe('role_ended')
    expect([ensemble.logged(id, 'read-only.begins').length, ensemble.logged(id, 'read-only.ends').length]).toEqual([
      1, 1,
    ])
    const endings = ensemble.effects(id).filter((each) => each.kind === 'Ended' && each.subject === 'session')
    expect(endings).toMatchObject([{ reason: { code: 'role_ended' } }, { reason: { code: 'session_expired' } }])
    expect(ensemble.connect(id).request(create('/c'))?.error).toBe(errorCode.OK)
  })
})

it('runs the timer for local sessions only while there are any, and keeps one that becomes global', () => {
  const ensemble = started({ localSessions: 'Upgraded' })
  const timers = () =>
    ensemble.effects(1).filter((each) => each.kind === 'SetTimer' && each.timer === 'session.local').length
  const [upgraded, plain] = [ensemble.connect(1), ensemble.connect(1)]
  plain.request(create('/plain'))
  upgraded.request({ op: 'multi', operations: [create('/a'), createEphemeral('/e')] })
  expect([timers(), ensemble.metrics(1).localSessions, global(ensemble)]).toEqual([1, 1, 1])
  plain.request(closeSession)
  for (const _ of [1, 2, 3, 4]) {
    ensemble.advance(4000)
    upgraded.request(exists('/'))
  }
  expect([timers(), upgraded.request(exists('/e'))?.error]).toEqual([1, errorCode.OK])
})
