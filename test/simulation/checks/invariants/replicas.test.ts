/** A report of two different states names the znode or session, the field, and the value on each server. */
import { describe, expect, it } from 'vitest'
import { makeReplicaComparison } from '../../../../simulation/checks/invariants/replicas.js'
import { runSchedule } from '../../../../simulation/checks/schedule.js'
import type { Program } from '../../../../simulation/world/machines/node.js'
import * as Sequences from '../../../../src/core/sequence.js'
import { zxid } from '../../../../src/core/zxid.js'
import * as server from '../../../../src/server/server.js'
import { OPEN } from '../../../../src/service/acl.js'
import { applyRecord } from '../../../../src/service/apply.js'
import type { Database } from '../../../../src/service/database.js'
import { withConfigurationText, withEphemeral } from '../../../../src/service/database.js'
import * as SortedMaps from '../../../../src/collections/sorted-map.js'
import type { TransactionRecord } from '../../../../src/service/transaction.js'
import { database, entry } from '../../world/fixtures.js'
import { append, bench } from './bench.js'

const after = (...records: readonly TransactionRecord[]): Database =>
  records.reduce(
    (state, record) => applyRecord(state, { zxid: zxid(1, 1), timeMs: 0, sessionId: 7n }, record).database,
    database(1, 1),
  )

const data = new TextEncoder().encode('x')
const create: TransactionRecord = { type: 'create', path: '/a', data, acl: OPEN, ephemeral: false, parentCversion: 1 }
const withVersion = (version: number): Database => after(create, { type: 'setData', path: '/a', data, version })
const withSession = (timeoutMs: number): Database => after({ type: 'createSession', timeoutMs })
const withDigest = (state: Database, digest: bigint): Database => ({ ...state, tree: { ...state.tree, digest } })

/** Lets servers 1 and 3 reach these states after one transaction. */
const compare = (first: Database, second: Database): ReturnType<typeof bench> => {
  const checked = bench()
  checked.store(append(entry(1, 1)), 1, 3)
  checked.checks.applied(1, first)
  checked.checks.applied(3, second)
  return checked
}

describe('two servers that have applied the same transactions', () => {
  const owner = withSession(4000)

  it.each([
    ['a field of a znode', withVersion(1), withVersion(2), /stat\.version .*\/a: 1 .*server 1, 2 .*server 3$/],
    ['the existence of a znode', after(), after(create), /\/a: none .*server 1, \(data "x".* server 3$/],
    ['the timeout of a session', owner, withSession(5000), /timeoutMs .*0x7: 4000 .*server 1, 5000 .*server 3$/],
    [
      'the ephemeral znodes of a session',
      owner,
      { ...owner, ephemerals: withEphemeral(owner.ephemerals, 7n, '/e') },
      /ephemerals\[0\] .*0x7: none .*server 1, \/e .*server 3$/,
    ],
    [
      'an ephemeral znode without a session',
      owner,
      { ...owner, ephemerals: withEphemeral(owner.ephemerals, 8n, '/e') },
      /\b1\b.*\b3\b/,
    ],
    ['only the digest', withDigest(owner, 1n), withDigest(owner, 2n), /digest .*: 0x1 .*server 1, 0x2 .*server 3$/],
  ])('violate SAME-STATE if they differ in %s', (_, first, second, values) => {
    expect(compare(first, second)).toMatchObject({ found: ['SAME-STATE'], messages: [expect.stringMatching(values)] })
    expect(compare(second, second).found).toEqual([])
  })

  it('may differ in the configuration znode, so a report omits it', () => {
    const configured = withConfigurationText(withVersion(2), 'server.1=a:1:2', zxid(1, 1))
    expect(compare(withVersion(2), configured).found).toEqual([])
    expect(compare(withVersion(1), configured).messages).toEqual(compare(withVersion(1), withVersion(2)).messages)
  })

  it('get a report of bounded length, however much their trees differ', () => {
    const creates = Array.from({ length: 100 }, (_, index) => ({ ...create, path: `/${index}${'a'.repeat(5000)}` }))
    expect(compare(after(), after(...creates)).messages[0]?.length).toBeLessThan(2000)
  })
})

it('reads only the sessions that a transaction has changed', () => {
  let state = after()
  const compareReplicas = makeReplicaComparison((clause) => expect.fail(clause))
  for (let id = 1; id <= 200; id++) {
    let reads = 0
    const sessions = SortedMaps.set(state.sessions, BigInt(id), 4000)
    const ephemerals = withEphemeral(state.ephemerals, BigInt(id), `/${id}`)
    state = { ...state, sessions, ephemerals }
    compareReplicas(1, id, {
      ...state,
      get ephemerals() {
        reads += 1
        return ephemerals
      },
    })
    expect(reads).toBeLessThan(5)
  }
})

it('reports both digests if a tree contradicts the digest in its transaction', () => {
  const { store, checks, found, messages } = bench()
  const plain = entry(1, 1)
  store(append({ ...plain, transaction: { ...plain.transaction, digest: 5n } }), 1, 2)
  checks.applied(2, withDigest(after(), 6n))
  expect(found).toEqual(['SAME-STATE'])
  expect(messages[0]).toMatch(/0x5 .*, 0x6 .*server 2$/)
})

/** Violates SM-1. The leader does not see its outstanding proposals while it prepares a write. */
const preparesAgainstCommittedTree: Program = {
  initial: server.initial,
  step: (config, before, event, now) => {
    const { leadership } = before
    const isRequest = event.kind === 'ClientRequested' || (event.kind === 'Received' && event.packet.type === 'REQUEST')
    if (leadership === undefined || !isRequest) return server.step(config, before, event, now)
    const blind = { ...before, leadership: { ...leadership, outstanding: Sequences.empty<never>() } }
    const step = server.step(config, blind, event, now)
    const next = step.server.leadership
    if (next === undefined) return step
    const outstanding = Sequences.toArray(next.outstanding).reduce(
      (all, proposal) => Sequences.append(proposal)(all),
      leadership.outstanding,
    )
    return { ...step, server: { ...step.server, leadership: { ...next, outstanding } } }
  },
}

it('names both servers and a znode if the leader prepares writes against its committed tree', () => {
  const commands = [
    { kind: 'advance', ms: 1000 } as const,
    ...['/a', '/b'].map((path) => ({ kind: 'request', client: 0, action: { op: 'create', path, value: 0 } }) as const),
  ]
  const options = { seed: 1, voters: 3, observers: 0, clients: 1 }
  const { violation } = runSchedule(options, commands, preparesAgainstCommittedTree)
  expect(violation?.clause).toBe('SAME-STATE')
  // Server 3 leads.
  expect(violation?.what).toMatch(/\/a: none .*server 3, \(data .*server [12]/)
  expect(runSchedule(options, commands).violation).toBeUndefined()
})
