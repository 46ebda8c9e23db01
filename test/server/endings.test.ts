/**
 * The end of sessions in slices: one that owns many ephemeral nodes, or many that end at one time, let others have their turn
 * in between.
 */
import { describe, expect, it } from 'vitest'
import type { ServerEffect } from '../../src/server/effect.js'
import type { ServerLimits } from '../../src/server/limits.js'
import { ephemeralCountOf, sessionsOf } from '../../src/service/database.js'
import { errorCode } from '../../src/service/error.js'
import * as SortedMaps from '../../src/service/sorted-map.js'
import type { TransactionRecord } from '../../src/service/transaction.js'
import type { Client } from './client.js'
import { Ensemble } from './ensemble.js'
import { closeSession, createEphemeral, exists } from './requests.js'

const LIMITS = { endedNodesPerStep: 5, expiredPerStep: 4 }

const started = (limits: Partial<ServerLimits> = LIMITS): Ensemble => Ensemble.started({ participants: 3, limits })

/** What a step of the leader has ordered of the ends of sessions: nodes that are deleted, and sessions. */
const endedBy = (effects: readonly ServerEffect[]): { readonly nodes: number; readonly sessions: number } => {
  const records = effects.flatMap((effect) =>
    effect.kind === 'Persist' && effect.durable.kind === 'Append'
      ? effect.durable.entries.map(({ transaction }) => transaction.record)
      : [],
  )
  return {
    nodes: records.reduce((sum, record) => sum + nodesOf(record), 0),
    sessions: records.filter(({ type }) => type === 'closeSession').length,
  }
}

const nodesOf = (record: TransactionRecord): number => {
  if (record.type === 'closeSession') return record.paths?.length ?? 0
  return record.type === 'multi' ? record.records.length : 0
}

const mostEnded = (ensemble: Ensemble, what: 'nodes' | 'sessions'): number =>
  ensemble.steps(ensemble.leader).reduce((most, effects) => Math.max(most, endedBy(effects)[what]), 0)

const own = (client: Client, count: number): void => {
  for (let index = 0; index < count; index += 1) client.ask(createEphemeral(`/${client.connection}-${index}`))
}

describe('a session that owns many nodes', () => {
  it('loses them a part at a time, is answered once, and gets no new ones meanwhile', () => {
    const ensemble = started()
    const client = ensemble.connect(ensemble.followers[0] ?? 1)
    const other = ensemble.connect(ensemble.leader)
    own(client, 23)
    const before = client.story.length
    client.send(closeSession)
    client.send(createEphemeral('/late'))
    ensemble.run()
    expect(client.story.slice(before).filter((line) => line.startsWith('reply'))).toHaveLength(1)
    expect(mostEnded(ensemble, 'nodes')).toBe(5)
    expect(other.ask(exists('/late'))?.error).toBe(errorCode.NONODE)
    for (const id of [1, 2, 3]) {
      const { database } = ensemble.server(id)
      expect(database.tree.nodeCount).toBe(4)
      expect([...sessionsOf(database)].map(([session]) => ephemeralCountOf(database, session))).toEqual([0])
    }
  })

  it('would be caught losing them all at once', () => {
    const ensemble = started({ endedNodesPerStep: Infinity })
    const client = ensemble.connect(1)
    own(client, 23)
    client.ask(closeSession)
    expect(mostEnded(ensemble, 'nodes')).toBe(23)
  })

  it('is ended by the next leader when its own one has gone in the middle', () => {
    const ensemble = started()
    const { leader } = ensemble
    const client = ensemble.connect(ensemble.followers[0] ?? 1, {
      timeoutMs: 4000,
    })
    own(client, 23)
    client.send(closeSession)
    while (mostEnded(ensemble, 'nodes') === 0) ensemble.runSome(1)
    ensemble.crash(leader)
    ensemble.advance(60_000)
    expect(ensemble.leader).not.toBe(leader)
    expect(ensemble.server(ensemble.leader).database.tree.nodeCount).toBe(4)
    expect([...sessionsOf(ensemble.server(ensemble.leader).database)]).toEqual([])
  })
})

describe('many sessions that expire at one time', () => {
  const expired = (limits: Partial<ServerLimits>, nodes: number): Ensemble => {
    const ensemble = started(limits)
    for (let index = 0; index < 22; index += 1) own(ensemble.connect(ensemble.leader, { timeoutMs: 4000 }), nodes)
    ensemble.advance(20_000)
    expect([...sessionsOf(ensemble.server(ensemble.leader).database)]).toEqual([])
    return ensemble
  }

  it('end a few in each step', () => {
    expect(mostEnded(expired(LIMITS, 0), 'sessions')).toBe(4)
  })

  it('end the fewer in each step the more they own', () => {
    expect(mostEnded(expired(LIMITS, 3), 'sessions')).toBe(2)
  })

  it('have the others looked at a few times, and not in each of the steps', () => {
    const ensemble = started(LIMITS)
    for (let index = 0; index < 80; index += 1) ensemble.connect(ensemble.leader, { timeoutMs: 4000 })
    let looks = 0
    const lasting = {
      timeoutMs: 40_000,
      owner: undefined,
      isClosing: false,
      get deadlineMs() {
        looks += 1
        return Infinity
      },
    }
    ensemble.alter(ensemble.leader, (server) => {
      let sessions = server.leadership?.sessions ?? SortedMaps.empty()
      for (let id = 1n; id <= 100n; id += 1n) sessions = SortedMaps.set(sessions, id << 40n, lasting)
      return { ...server, leadership: server.leadership && { ...server.leadership, sessions } }
    })
    ensemble.advance(8000)
    expect([...sessionsOf(ensemble.server(ensemble.leader).database)]).toEqual([])
    expect(mostEnded(ensemble, 'sessions')).toBe(4)
    // Once a tick, twice when there is more than a step can end, and never in each of twenty steps.
    expect(looks).toBeLessThanOrEqual(100 * (8000 / 2000 + 3))
  })

  it('would be caught ending all at once', () => {
    expect(mostEnded(expired({ expiredPerStep: Infinity }, 0), 'sessions')).toBe(22)
  })
})
