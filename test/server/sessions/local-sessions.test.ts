/** Local sessions, their upgrade to global sessions, and read-only mode. */
import { describe, expect, it } from 'vitest'
import { sessionsOf } from '../../../src/service/database.js'
import { errorCode } from '../../../src/service/error.js'
import type { ServerConfig } from '../../../src/server/config.js'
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
    for (const request of [create('/b'), sync]) expect(client.request(request)?.error).toBe(errorCode.NOTREADONLY)
    expect([client.request(closeSession)?.error, client.isClosed]).toEqual([errorCode.OK, true])
    expect(ensemble.connect(id).isClosed).toBe(true)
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
    expect(client.isClosed).toBe(true)
    const endings = ensemble.effects(id).filter((each) => each.kind === 'Ended' && each.subject === 'session')
    expect(endings).toMatchObject([{ reason: { code: 'role_ended' } }, { reason: { code: 'session_expired' } }])
    expect(ensemble.connect(id).request(create('/c'))?.error).toBe(errorCode.OK)
  })
})
