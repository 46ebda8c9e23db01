/** The checks that surround every step. */
import { expect, it } from 'vitest'
import { initial, step } from '../../src/server/server.js'
import { configOf, Ensemble } from './ensemble.js'
import { create, exists, sync } from './requests.js'
import type { ServerEvent } from '../../src/server/event.js'
import type { Packet } from '../../src/server/packet.js'
import type { Request } from '../../src/service/request.js'
import { empty } from '../../src/service/database.js'
import { zxid } from '../../src/core/zxid.js'
import { fromArray } from '../../src/core/sequence.js'
import { contextAt, entryOf } from '../service/histories.js'
import { emptyDisk } from '../../simulation/refinement/disk.js'

it.each([1, 3])('makes no new value at server %i for an event that changes nothing', (id) => {
  const ensemble = Ensemble.started({ participants: 3, joiners: 1, serving: { ensembleId: 'one' } })
  ensemble.connect(id).request(create('/a'))
  const before = ensemble.server(id)
  expect(before.service.kind).toBe(id === 3 ? 'Leader' : 'Follower')
  const now = { monotonicMs: ensemble.nowMs, wallMs: 0 }
  const { effects, server } = step(ensemble.configuration(id), before, { kind: 'ClientClosed', connection: 999 }, now)
  const earlier = new Map<string, unknown>(Object.entries(before))
  const copied = Object.entries(server).flatMap(([key, value]) => (value === earlier.get(key) ? [] : [key]))
  // The leader's state belongs to the draft, which every step copies.
  expect({ copied, effects }).toEqual({ copied: id === 3 ? ['leadership'] : [], effects: [] })
})

it('cites the clauses of a request in the step that handles it, and those of the core and of a part', () => {
  const ensemble = Ensemble.started({ participants: 2 })
  const [moved = 0n, own = 0n] = [2, 1].map((id) => ensemble.connect(id).session?.sessionId)
  const clausesOf = (event: ServerEvent, laterMs = 0) =>
    step(ensemble.configuration(2), ensemble.server(2), event, { monotonicMs: ensemble.nowMs + laterMs, wallMs: 0 })
      .clauses
  const sessionClausesOf = (sessionId: bigint, request: Request = create('/a')) => {
    const packet: Packet = { type: 'REQUEST', request: { sessionId, cxid: 1, request, ids: [] } }
    const clauses = clausesOf({ kind: 'Received', from: 1, side: 'learner', packet })
    expect(clauses).toEqual(expect.arrayContaining(['EDGE-3', 'SM-1', 'BCAST-1']))
    return clauses.filter((clause) => clause.startsWith('SESS'))
  }
  expect([own, moved, 5n, 0n].map((id) => sessionClausesOf(id))).toEqual([[], ['SESS-4'], ['SESS-2'], []])
  expect(clausesOf({ kind: 'Continued' }, 60_000)).toEqual(['SESS-7'])
})

it("ignores a leader's packets about sessions if a learner sends them", () => {
  const ensemble = Ensemble.started({ participants: 2 })
  const [client, former] = [ensemble.connect(1), ensemble.connect(2).session ?? expect.fail()]
  ensemble.pause(2)
  for (const request of [sync, exists('/')]) client.send(request)
  ensemble.connect(1, { former })
  const expired = [client.session?.sessionId ?? 0n]
  const grant = { stamp: 0, quorumAgeMs: 0, roundTripMs: 0, expired, isSecretInUse: false }
  const packets: readonly Packet[] = [
    { type: 'SYNC' },
    { type: 'REVALIDATED', sessionId: former.sessionId, valid: true },
    { type: 'PING', zxid: zxid(1, 0), touched: undefined, grant },
  ]
  const reachClients = (side: 'leader' | 'learner') =>
    packets.map((packet) =>
      ensemble.preview(1, [{ kind: 'Received', from: 2, side, packet }]).some((each) => 'connection' in each),
    )
  expect([reachClients('leader'), reachClients('learner')]).toEqual([true, false].map((is) => [is, is, is]))
})

it.each([
  [undefined, zxid(1, 1)],
  [1, zxid(1, 2)],
  [2, zxid(1, 3)],
])('starts at the last of %s delivered entries, and takes no snapshot yet', (delivered, lastProcessed) => {
  const config = configOf({ participants: 3, snapCount: 2 }, 1)
  const entries = fromArray(
    [2, 3].map((counter) => entryOf(contextAt(counter, 1n), { type: 'error', error: -1 }, undefined)),
  )
  const durable = {
    ...emptyDisk,
    acceptedEpoch: 1,
    currentEpoch: 1,
    base: zxid(1, 1),
    entries,
    ...(delivered && { delivered }),
  }
  const started = { kind: 'Started', durable, database: empty, applied: 9 } as const
  const { effects, server } = step(config, initial(config), started, { monotonicMs: 0, wallMs: 0 })
  expect([server.lastProcessed, effects.filter(({ kind }) => kind === 'SaveSnapshot')]).toEqual([lastProcessed, []])
})
