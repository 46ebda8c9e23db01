/** A server reports that its tree differs from the leader's, keeps its data, and ignores harmless mismatches (SM-5). */
import { describe, expect, it } from 'vitest'
import * as Sequences from '../../../src/core/sequence.js'
import { zxid } from '../../../src/core/zxid.js'
import {
  checkDigest,
  checkSuspicion,
  initial,
  isCheckDue,
  recordDigest,
  recover,
  type Trust,
} from '../../../src/server/peers/divergence.js'
import { step } from '../../../src/server/server.js'
import type { Server } from '../../../src/server/state.js'
import { digestOf, draftOf, empty, finish } from '../../../src/service/database.js'
import * as Trees from '../../../src/service/tree.js'
import { contextAt, entryOf } from '../../service/histories.js'
import { Ensemble } from '../ensemble.js'
import { create, remove, setData } from '../requests.js'
import { emptyDisk } from '../../../simulation/refinement/disk.js'

/** Changes the data of a znode without a transaction. */
const damaged =
  (path: string) =>
  (server: Server): Server => {
    const draft = draftOf(server.database)
    const node = Trees.find(draft.tree, path) ?? expect.unreachable()
    Trees.update(draft.tree, path, { ...node, data: Uint8Array.of(1) })
    return { ...server, database: finish(draft) }
  }

/** Imitates a leader that runs Apache ZooKeeper, whose PINGs have no grant. */
const withoutGrants: typeof step = (config, server, event, now) => {
  if (event.kind !== 'Received' || event.packet.type !== 'PING') return step(config, server, event, now)
  const { type, zxid, touched } = event.packet
  return step(config, server, { ...event, packet: { type, zxid, touched } }, now)
}

/** With so many names that are not ASCII, a charset could explain almost any mismatch. */
const ACCENTED = Array.from({ length: 30 }, (_, index) => `/ä${index}`)

const startWith = (...paths: readonly string[]) => startUnder(step, paths)

const startUnder = (leader: typeof step, paths: readonly string[]) => {
  const ensemble = Ensemble.started({ participants: 3, step: leader })
  const client = ensemble.connect(ensemble.leader)
  for (const path of paths) client.request(create(path))
  const [follower = 0, other = 0] = ensemble.followers
  const warnings = (id: number): number => ensemble.logged(id, 'data.differs').length
  return { ensemble, client, follower, other, warnings }
}

describe('a follower whose tree differs', () => {
  it('suspects itself before any other effect, warns once, and stays diverged until a digest matches again', () => {
    const { ensemble, client, follower, other, warnings } = startWith('/a')
    ensemble.alter(follower, damaged('/a'))
    client.request(create('/b'))
    const first = ensemble.server(follower).lastProcessed
    client.request(create('/c'))
    expect(ensemble.server(follower).trust).toMatchObject({ divergedAt: first, mismatches: 2 })
    expect([warnings(follower), warnings(other)]).toEqual([1, 0])
    expect(ensemble.effects(follower).filter(({ kind }) => kind === 'RecordDifference')).toMatchObject([
      { zxid: first },
    ])
    const suspecting = ensemble.steps(follower).find((effects) => effects.some(({ kind }) => kind === 'Suspect'))
    expect(suspecting?.[0]).toEqual({ kind: 'Suspect', divergedAt: first })
    client.request(remove('/a'))
    expect(ensemble.server(follower).trust.divergedAt).toBeUndefined()
  })

  it('keeps its data if the leader is the damaged server', () => {
    const { ensemble, client, follower } = startWith('/a')
    ensemble.alter(ensemble.leader, damaged('/a'))
    client.request(create('/b'))
    ensemble.advance(5000)
    const { database, trust } = ensemble.server(follower)
    expect(trust.divergedAt).toBeDefined()
    expect(Trees.find(database.tree, '/a')?.data).toHaveLength(0)
  })

  it('stays diverged after an election', () => {
    const { ensemble, client, follower, warnings } = startWith('/a')
    ensemble.alter(follower, damaged('/a'))
    client.request(create('/b'))
    ensemble.crash(ensemble.leader)
    ensemble.advance(5000)
    expect(ensemble.server(follower).trust.divergedAt).toBeDefined()
    expect(warnings(follower)).toBe(2)
  })

  it('is detected at the next write despite non-ASCII names', () => {
    const { ensemble, client, follower } = startWith('/a', ...ACCENTED)
    ensemble.alter(follower, damaged('/a'))
    client.request(create('/b'))
    expect(ensemble.effects(follower)).toContainEqual({
      kind: 'Suspect',
      divergedAt: ensemble.server(follower).lastProcessed,
    })
  })

  it('is detected despite non-ASCII names when it catches up, before any further write', () => {
    const { ensemble, client, follower } = startWith('/a', ...ACCENTED)
    ensemble.alter(follower, damaged('/a'))
    ensemble.inject({ kind: 'isolate', server: follower })
    client.request(create('/b'))
    const divergedAt = ensemble.server(ensemble.leader).lastProcessed
    ensemble.advance(15_000)
    expect(ensemble.server(follower).service.kind).toBe('NotServing')
    ensemble.inject({ kind: 'heal' })
    ensemble.advance(15_000)
    expect(ensemble.effects(follower)).toContainEqual({ kind: 'Suspect', divergedAt })
  })

  it('is detected despite non-ASCII names under Apache ZooKeeper, once a write changes the difference', () => {
    const { ensemble, client, follower } = startUnder(withoutGrants, ['/a', ...ACCENTED])
    ensemble.alter(follower, damaged('/a'))
    client.request(create('/b'))
    expect(ensemble.server(follower).trust.divergedAt).toBeUndefined()
    client.request(create('/a/child'))
    expect(ensemble.server(follower).trust.divergedAt).toEqual(ensemble.server(follower).lastProcessed)
  })
})

describe('a healthy follower', () => {
  it('accepts the digests of a leader that hashes a non-ASCII name differently', () => {
    const { ensemble, client, follower } = startUnder(withoutGrants, ['/a', '/ä'])
    ensemble.alter(ensemble.leader, damaged('/ä'))
    for (const request of [create('/ä/child'), setData('/a', 'x'), create('/ä/second'), create('/b')])
      client.request(request)
    expect(digestOf(ensemble.server(follower).database)).not.toBe(digestOf(ensemble.server(ensemble.leader).database))
    expect(ensemble.server(follower).trust).toMatchObject({ divergedAt: undefined, mismatches: 0 })
  })

  it('accepts such a digest from an earlier epoch, but not from its own leader', () => {
    const { ensemble, follower } = startWith(...ACCENTED)
    const server = ensemble.server(follower)
    const { database, peer, trust } = server
    const entry = entryOf(contextAt(9, 1n), { type: 'createSession', timeoutMs: 1 }, digestOf(database) + 1n)
    const replica = { ...server, learnership: { ...server.learnership, leaderDigest: undefined } }
    const mismatchesIn = (epoch: number): number =>
      checkDigest(replica, trust, { ...entry, zxid: zxid(epoch, 99) }, database).state.mismatches
    expect([peer.acceptedEpoch - 1, peer.acceptedEpoch].map(mismatchesIn)).toEqual([0, 1])
  })

  it('ignores mismatches that end while it replays over a fuzzy snapshot', () => {
    const { ensemble, follower } = startWith('/a')
    const { database, trust } = ensemble.server(follower)
    const replica = { ...ensemble.server(follower), service: { kind: 'NotServing' }, snapshot: database } as const
    const replay = (before: Trust, digest: bigint) =>
      checkDigest(replica, before, entryOf(contextAt(9, 1n), { type: 'createSession', timeoutMs: 1 }, digest), database)
    const differing = replay(trust, digestOf(database) + 1n)
    expect(differing).toMatchObject({ effects: [], state: { divergedAt: expect.anything() } })
    const matching = replay(differing.state, digestOf(database))
    expect(matching).toMatchObject({ effects: [], state: { divergedAt: undefined, mismatches: 0 } })
  })
})

it('records a digest every 128 transactions, and keeps the last 1024', () => {
  let trust = initial
  for (let counter = 1; counter <= 128 * 1025; counter += 1) trust = recordDigest(trust, zxid(3, counter), empty)
  const kept = Sequences.toArray(trust.digests)
  expect(kept).toHaveLength(1024)
  expect(kept[0]).toEqual({ zxid: zxid(3, 256), digest: digestOf(empty) })
  expect(kept.at(-1)?.zxid).toEqual(zxid(3, 128 * 1025))
})

it('trusts an empty disk, but not a log without a snapshot', () => {
  const entry = entryOf(contextAt(1, 1n), { type: 'createSession', timeoutMs: 1 }, undefined)
  const standings = [[], [entry]].map((entries) => {
    const durable = { ...emptyDisk, entries: Sequences.fromArray(entries) }
    return recover({ kind: 'Started', durable, database: empty, applied: 0 }).basis
  })
  expect(standings).toEqual(['Confirmed', 'Recovered'])
})

it.each([
  ['another voter runs Apache ZooKeeper', 2, 1, 'Confirmed'],
  ['its leader runs Apache ZooKeeper', 3, 1, 'Tolerated'],
  ['a voter that runs Apache ZooKeeper may have led that epoch', 2, 0, 'Tolerated'],
  ['only a non-member runs Apache ZooKeeper', 9, 0, 'Confirmed'],
])('judges a mismatch once, and tolerates it only if its digest may be wrong: %s', (_, other, epoch, basis) => {
  const server = startWith().ensemble.server(1)
  const divergedAt = zxid(epoch, 1)
  const replica = {
    ...server,
    lastProcessed: divergedAt,
    knownPeers: { ...server.knownPeers, otherImplementations: [other] },
  }
  const { effects, state } = checkSuspicion(replica, { ...initial, divergedAt, mismatches: 1 })
  expect(effects).toEqual(basis === 'Tolerated' ? [] : [{ kind: 'Suspect', divergedAt }])
  expect([state.basis, isCheckDue(replica, state)]).toEqual([basis, false])
})
