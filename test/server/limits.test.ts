/**
 * The time and memory that one client can consume are bounded. The server works in batches and counts every pending
 * request. When a limit is reached, it pauses or closes a connection.
 */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import * as Sequences from '../../src/core/sequence.js'
import * as Zxids from '../../src/core/zxid.js'
import * as SortedMaps from '../../src/collections/sorted-map.js'
import type { Request } from '../../src/service/request.js'
import * as Watches from '../../src/service/watch.js'
import type { ServerEffect } from '../../src/server/effect.js'
import { MAX_PENDING_PER_CONNECTION, type ServerLimits } from '../../src/server/limits.js'
import { serverLimits } from '../../src/server/limits.js'
import { sizeOf } from '../../src/server/replies.js'
import { errorCode } from '../../src/service/error.js'
import { BYTES_PER_REQUEST, type Client } from './client.js'
import { Ensemble } from './ensemble.js'
import { violatedInvariants } from '../../simulation/checks/service/invariant.js'
import { closeSession, create, createEphemeral, exists, getData, ping, setData, sync } from './requests.js'
import { cover } from '../support/cover.js'
import { messageWith } from '../support/messages.js'

const started = (limits: Partial<ServerLimits> = {}, globalOutstandingLimit = 1000): Ensemble => {
  const ensemble = Ensemble.started({ participants: 1, limits, globalOutstandingLimit })
  ensemble.honoursPauses = true
  return ensemble
}

/** Returns the size in bytes of each getData response in a step. */
const readsOf = (effects: readonly ServerEffect[]): readonly number[] =>
  effects.flatMap((effect) =>
    effect.kind === 'ClientSend' && effect.message.kind === 'Reply' && effect.message.body?.op === 'getData'
      ? [sizeOf(effect.message)]
      : [],
  )

/** Describes the steps that exceed a batch limit. The last response of a batch may cross the byte limit. */
const excesses = (ensemble: Ensemble, limits: ServerLimits): readonly string[] =>
  ensemble.steps(1).flatMap((effects) => {
    const reads = readsOf(effects)
    const bytes = reads.slice(0, -1).reduce((sum, size) => sum + size, 0)
    return [
      ...(reads.length > limits.answersPerStep ? [`${reads.length} responses`] : []),
      ...(bytes > limits.answerBytesPerStep ? [`${bytes} bytes`] : []),
    ]
  })

const repliesOf = (client: Client): readonly number[] =>
  client.received.flatMap((message) => (message.kind === 'Reply' ? [message.xid] : []))

/** Sends a write that waits for the disk, followed by reads of a node with `length` bytes. */
const queueReadsBehindWrite = (ensemble: Ensemble, reads: number, length: number): Client => {
  const client = ensemble.connect(1)
  client.request(create('/long', 'x'.repeat(length)))
  ensemble.holdsPersisted = true
  client.send(setData('/long', 'y'.repeat(length)))
  for (let index = 0; index < reads; index += 1) client.send(getData('/long'))
  ensemble.run()
  return client
}

describe('responses queued behind a write', () => {
  it('all arrive in order and in bounded batches, whatever their number and size', { tags: 'gate' }, async () => {
    const classify = cover({ isLimitedByCount: 10, isLimitedByBytes: 25 })
    await fc.assert(
      fc.property(
        fc.record({
          reads: fc.nat(60),
          length: fc.nat(400),
          slice: fc.integer({ min: 1, max: 9 }),
          bytes: fc.nat(900),
        }),
        ({ reads, length, slice, bytes }) => {
          const isLimitedByBytes = Math.min(reads, slice) * length > bytes
          classify({ isLimitedByBytes, isLimitedByCount: !isLimitedByBytes && reads > slice })
          const limits = { ...serverLimits, answersPerStep: slice, answerBytesPerStep: bytes }
          const ensemble = started(limits)
          const client = queueReadsBehindWrite(ensemble, reads, length)
          ensemble.releasePersisted()
          expect(repliesOf(client)).toEqual(Array.from({ length: reads + 2 }, (_, index) => index + 1))
          expect(excesses(ensemble, limits)).toEqual([])
          expect(violatedInvariants(ensemble.server(1))).toEqual([])
        },
      ),
      { numRuns: 60 },
    )
  })

  it('exceed the batch size if the limits are disabled', () => {
    const unbounded = { answersPerStep: Infinity, answerBytesPerStep: Infinity }
    const ensemble = started(unbounded)
    queueReadsBehindWrite(ensemble, 40, 100)
    ensemble.releasePersisted()
    expect(excesses(ensemble, { ...serverLimits, answersPerStep: 9 })).toEqual(['40 responses'])
    expect(excesses(ensemble, { ...serverLimits, answerBytesPerStep: 900 })).toHaveLength(1)
  })

  it('keep the session of a client alive while it reads them (SESS-2)', () => {
    const ensemble = started({ answerBytesPerStep: 1 })
    const client = queueReadsBehindWrite(ensemble, 20, 10)
    ensemble.holdsResponses = true
    ensemble.releasePersisted()
    for (const _ of [1, 2, 3, 4]) {
      ensemble.post(1, { kind: 'ClientReady', connection: client.connection })
      ensemble.advance(4000)
    }
    expect([client.isClosed, repliesOf(client).length]).toEqual([false, 6])
  })

  it.each<Request>([
    { op: 'getEphemerals', prefix: '/none' },
    {
      op: 'setWatches',
      relativeZxid: Zxids.ZERO,
      dataWatches: ['/'.padEnd(300, 'p')],
      existWatches: [],
      childWatches: [],
    },
  ])('wait for the client after the work of a $op, although its reply is short', (request) => {
    const ensemble = started({ answerBytesPerStep: 300 })
    const client = ensemble.connect(1)
    client.request(createEphemeral('/'.padEnd(300, 'e')))
    ensemble.holdsResponses = true
    expect([client.request(request)?.error, client.request(exists('/'))]).toEqual([errorCode.OK, undefined])
  })

  it('wait until the client has read the previous batch', () => {
    const ensemble = started({ answersPerStep: 4 })
    const client = queueReadsBehindWrite(ensemble, 20, 10)
    ensemble.holdsResponses = true
    ensemble.releasePersisted()
    // The first batch is the write and three reads. The server queues one more batch and then pauses the client.
    expect(repliesOf(client)).toEqual([1, 2, 3, 4, 5])
    expect(ensemble.server(1).outstandingRequests).toBe(4)
    expect(client.isPaused).toBe(true)
    ensemble.releaseResponses()
    expect(repliesOf(client)).toHaveLength(22)
  })

  it('count toward one byte limit across several writes if the client never reads its socket', () => {
    const ensemble = started({ answerBytesPerStep: 500 })
    const client = ensemble.connect(1)
    client.request(create('/long', 'x'.repeat(300)))
    ensemble.holdsResponses = true
    for (let round = 0; round < 10; round += 1) {
      client.send(create(`/n${round}`))
      client.send(getData('/long'))
      client.send(getData('/long'))
      ensemble.run()
    }
    const read = ensemble.steps(1).flatMap(readsOf)
    // Two read responses exhaust the byte limit. The server holds back further responses until it must apply this
    // client's next write.
    expect(read.length).toBeLessThanOrEqual(20)
    expect(SortedMaps.get(ensemble.server(1).connections, client.connection)?.responses).toBe('awaiting')
    ensemble.releaseResponses()
    expect(repliesOf(client)).toHaveLength(31)
  })

  it('do not reflect later writes by the same client (SESS-5)', () => {
    const ensemble = started({ answersPerStep: 4, answerBytesPerStep: 1 })
    const client = ensemble.connect(1)
    client.request(create('/a', 'zero'))
    ensemble.holdsPersisted = true
    ensemble.holdsResponses = true
    client.send(setData('/a', 'one'))
    const reads = [client.send(getData('/a')), client.send(getData('/a'))]
    client.send(setData('/a', 'two'))
    ensemble.run()
    ensemble.releasePersisted()
    for (const xid of reads)
      expect(client.replyTo(xid)).toMatchObject({ body: { data: new TextEncoder().encode('one') } })
    expect(repliesOf(client)).toEqual([1, 2, 3, 4, 5])
  })

  it('arrive before a later closeSession closes the connection', () => {
    const ensemble = started({ answersPerStep: 4, answerBytesPerStep: 1 })
    const client = queueReadsBehindWrite(ensemble, 3, 10)
    client.send(closeSession)
    ensemble.run()
    ensemble.holdsResponses = true
    ensemble.releasePersisted()
    expect(repliesOf(client)).toEqual([1, 2, 3, 4, 5, 6])
    expect(client.isClosed).toBe(true)
  })
})

describe('request queue', () => {
  const behindSync = (ensemble: Ensemble, requests: readonly Request[], xid?: number): Client => {
    const client = ensemble.connect(1)
    ensemble.holdsPersisted = true
    client.send(create('/w'))
    client.send(sync)
    for (const request of requests) client.send(request, xid)
    ensemble.run()
    return client
  }
  const paths = (count: number): readonly string[] => Array.from({ length: count }, (_, index) => `/p${index}`)
  const setWatches = (existWatches: readonly string[]): Request => ({
    op: 'setWatches',
    relativeZxid: Zxids.ZERO,
    dataWatches: [],
    existWatches,
    childWatches: [],
  })

  it('pauses a client that queues more than one batch of reads, even if the reads use a reserved xid', () => {
    const ensemble = started({ answersPerStep: 6 })
    const client = behindSync(
      ensemble,
      Array.from({ length: 50 }, () => exists('/w')),
      -8,
    )
    expect(client.isPaused).toBe(true)
    expect(ensemble.server(1).outstandingRequests).toBe(8)
    expect(ensemble.server(1).outstandingBytes).toBe(8 * BYTES_PER_REQUEST)
    ensemble.releasePersisted()
    expect(repliesOf(client)).toHaveLength(52)
    expect(client.isPaused).toBe(false)
  })

  it.each<readonly [string, Partial<ServerLimits>, number]>([
    ['requests per connection', { pendingRequests: 10 }, 1000],
    ['bytes per connection', { pendingBytes: 10 * BYTES_PER_REQUEST }, 1000],
    ['requests across all connections', {}, 9],
    ['bytes across all connections', { outstandingBytes: 9 * BYTES_PER_REQUEST }, 1000],
  ])(
    'pauses a client at the limit on %s until half of it is free, and keeps its connection open',
    (_, limits, globalLimit) => {
      const ensemble = started(limits, globalLimit)
      const client = behindSync(
        ensemble,
        Array.from({ length: 100 }, (__, index) => create(`/n${index}`)),
      )
      expect(client.isPaused).toBe(true)
      expect(ensemble.server(1).outstandingRequests).toBe(10)
      const pending = [1, 2, 3, 4, 5].map(() => {
        ensemble.persistNext(1)
        return ensemble.server(1).outstandingRequests
      })
      // The first write also completes the sync. Below five requests, the server reads up to the limit again.
      expect(pending).toEqual([8, 7, 6, 5, 10])
      ensemble.releasePersisted()
      expect(client.isClosed).toBe(false)
      expect(repliesOf(client)).toHaveLength(102)
    },
  )

  it('at the hard limit, closes only the connection with the most pending bytes and logs one warning', () => {
    const ensemble = started({ outstandingBytesAtMost: 10 * BYTES_PER_REQUEST })
    const late = ensemble.connect(1)
    const waiting = behindSync(
      ensemble,
      Array.from({ length: 8 }, (_, index) => create(`/n${index}`)),
    )
    late.send(create('/late'))
    ensemble.run()
    expect(late.isClosed).toBe(false)
    expect(waiting.isClosed).toBe(true)
    expect(
      ensemble.effects(1).filter((effect) => effect.kind === 'ClientClose' && 'limit' in effect.reason),
    ).toHaveLength(1)
  })

  it('at the hard limit, closes the sender of a request that is larger than every other share', () => {
    const ensemble = started({ outstandingBytesAtMost: 10 * BYTES_PER_REQUEST })
    const greedy = ensemble.connect(1)
    const modest = behindSync(ensemble, [])
    greedy.request({ op: 'multi', operations: [create('/a'), create('/b')] })
    expect([ensemble.closeReasonOf(greedy), modest.isClosed]).toEqual(['too_many_requests', false])
    ensemble.releasePersisted()
    expect(modest.request(exists('/a'))?.error).toBe(errorCode.NONODE)
  })

  it('resumes a client that has no pending requests, even if another client has stopped reading', () => {
    const ensemble = started({ answerBytesPerStep: 100 }, 10)
    const owner = ensemble.connect(1)
    owner.request(create('/long', 'x'.repeat(1000)))
    const innocents = [ensemble.connect(1), ensemble.connect(1), ensemble.connect(1)]
    ensemble.holdsResponses = true
    behindSync(
      ensemble,
      Array.from({ length: 9 }, () => getData('/long')),
    )
    ensemble.holdsPersisted = false
    ensemble.releasePersisted()
    ensemble.run()
    expect(ensemble.server(1).outstandingRequests).toBeGreaterThan(5)
    innocents.forEach((client, index) => client.send(create(`/innocent${index}`)))
    ensemble.run()
    expect(innocents.map((client) => client.isPaused)).toEqual([false, false, false])
  })

  it('does not scan the paused connections for every request on a busy server', { tags: 'gate' }, () => {
    const ensemble = started({}, 4)
    const clients = Array.from({ length: 40 }, () => ensemble.connect(1))
    clients[0]?.request(create('/a'))
    ensemble.holdsPersisted = true
    for (const client of clients) client.send(setData('/a', 'x'))
    ensemble.run()
    let searches = 0
    let before = ensemble.server(1).paused.length
    for (let request = 0; request < 800; request += 1) {
      // Complete the oldest write, and let its client send another.
      ensemble.persistNext(1)
      clients[request % 40]?.send(setData('/a', 'x'))
      ensemble.run()
      const { length } = ensemble.server(1).paused
      if (length <= before) searches += 1
      before = length
    }
    expect(clients.map(repliesOf).every(({ length }) => length >= 20)).toBe(true)
    expect(searches).toBeLessThanOrEqual(800 / 40)
  })

  it('keeps a client with a short queue paused while the server is busy', () => {
    const ensemble = started({ pendingRequests: 4 }, 5)
    const other = behindSync(
      ensemble,
      Array.from({ length: 2 }, (_, index) => create(`/n${index}`)),
    )
    const client = behindSync(
      ensemble,
      Array.from({ length: 20 }, (_, index) => create(`/m${index}`)),
    )
    expect([other.isPaused, client.isPaused]).toEqual([true, true])
    ensemble.releasePersisted()
    expect([other.isPaused, client.isPaused]).toEqual([false, false])
    expect(violatedInvariants(ensemble.server(1))).toEqual([])
    expect(repliesOf(client)).toHaveLength(22)
  })

  it('keeps a client with a half-full queue paused when the server is no longer busy', () => {
    const ensemble = started({ pendingRequests: 8 }, 10)
    const writes = (count: number) => Array.from({ length: count }, () => setData('/w', 'x'))
    const [leaving, client] = [ensemble.connect(1), ensemble.connect(1)]
    ensemble.holdsPersisted = true
    for (const request of writes(7)) leaving.send(request)
    for (const request of writes(4)) client.send(request)
    leaving.disconnect()
    expect([ensemble.server(1).outstandingRequests, client.isPaused]).toEqual([4, true])
    ensemble.releasePersisted()
    expect(client.isPaused).toBe(false)
  })

  describe('watches', () => {
    it('are restored in batches, with the reply after all events (SESS-6)', () => {
      const ensemble = started({ watchesPerStep: 5 })
      const client = ensemble.connect(1)
      for (const path of paths(12)) client.request(create(path))
      const before = client.transcript.length
      client.send(setWatches(paths(100)), -8)
      const read = client.send(exists('/w'))
      ensemble.run()
      const transcript = client.transcript.slice(before)
      expect(transcript).toEqual([...paths(12).map((path) => `NodeCreated ${path}`), 'reply -8', `reply ${read}`])
      expect(ensemble.server(1).watches.size).toBe(88)
      const eventCounts = ensemble
        .steps(1)
        .map(
          (effects) => effects.filter((e) => e.kind === 'ClientSend' && e.message.kind === 'WatchNotification').length,
        )
      expect(Math.max(...eventCounts)).toBe(5)
    })

    it('are removed in batches after a disconnect, and no longer fire', () => {
      const ensemble = started({ watchesPerStep: 10 })
      const client = ensemble.connect(1)
      const other = ensemble.connect(1)
      client.send(setWatches(paths(95)), -8)
      ensemble.run()
      const steps = ensemble.steps(1).length
      client.disconnect()
      // The step of the disconnect removes none, because thousands of such steps may share one turn.
      expect(ensemble.steps(1).length - steps).toBe(1 + 10)
      expect(ensemble.server(1).watches).toEqual(Watches.empty)
      other.request(create('/p3'))
      expect(other.transcript).toEqual(['connected', 'reply 1'])
    })

    it('are cleaned up at least as fast as new watches are added', () => {
      const ensemble = started({ watchesPerStep: 1000 })
      const leaving = ensemble.connect(1)
      leaving.send(setWatches(paths(1500)), -8)
      ensemble.run()
      ensemble.alter(1, (server) => ({
        ...server,
        watches: Watches.removeConnection(server.watches, leaving.connection),
      }))
      const client = ensemble.connect(1)
      client.send(setWatches(paths(800)), -8)
      ensemble.run()
      expect(Watches.isSwept(ensemble.server(1).watches)).toBe(true)
      expect(ensemble.server(1).watches.size).toBe(800)
    })

    it('closes only the connection that has filled the watch table, and logs one warning', () => {
      const ensemble = started({ watchBytes: Watches.costOf({ size: 50, pathLength: 200 }) })
      const modest = ensemble.connect(1)
      modest.send(setWatches(paths(20)), -8)
      const greedy = ensemble.connect(1)
      for (const path of paths(100)) greedy.send(exists(path, true))
      ensemble.run()
      expect([modest.isClosed, greedy.isClosed]).toEqual([false, true])
      expect(ensemble.server(1).watches.size).toBe(20)
      expect(
        ensemble.effects(1).filter((effect) => effect.kind === 'ClientClose' && 'limit' in effect.reason),
      ).toHaveLength(1)
    })

    it('at the server-wide watch limit, closes the connection with the most watches', () => {
      const ensemble = started({ watchBytes: Watches.costOf({ size: 100, pathLength: 400 }) })
      const largest = ensemble.connect(1)
      largest.send(setWatches(paths(70)), -8)
      const others = Array.from({ length: 4 }, () => ensemble.connect(1))
      for (const other of others) other.send(setWatches(paths(20)), -8)
      ensemble.run()
      expect(largest.isClosed).toBe(true)
      expect(others.map(({ isClosed }) => isClosed)).toEqual([false, false, false, false])
      expect(ensemble.server(1).watches.size).toBe(80)
    })
  })

  it('drops the pending requests of a closed connection', () => {
    const ensemble = started()
    const client = behindSync(ensemble, [exists('/a', true), ping])
    client.disconnect()
    const { outstandingRequests, outstandingBytes, connections } = ensemble.server(1)
    expect([outstandingRequests, outstandingBytes, connections.size]).toEqual([0, 0, 0])
    expect(Sequences.isEmpty(ensemble.server(1).paused)).toBe(true)
  })
})

describe('a hard limit', () => {
  const reasonsOf = (ensemble: Ensemble) =>
    ensemble.effects(1).flatMap((each) => (each.kind === 'ClientClose' ? [[each.connection, each.reason]] : []))

  it('admits pending bytes up to the limit, and closes the sender if its share is as large as any', () => {
    const ensemble = started({ outstandingBytesAtMost: 3 * BYTES_PER_REQUEST })
    const [sender, other] = [ensemble.connect(1), ensemble.connect(1)]
    ensemble.holdsPersisted = true
    for (const client of [other, other, sender]) client.request(create('/a'))
    expect(reasonsOf(ensemble)).toEqual([])
    sender.request(create('/a'))
    const limit = [expect.any(String), 3 * BYTES_PER_REQUEST, 'bytes']
    expect(reasonsOf(ensemble)).toEqual([[sender.connection, { code: 'too_many_requests', limit }]])
  })

  it('closes a connection whose requests keep arriving although it is paused', () => {
    const ensemble = Ensemble.started({ participants: 1 })
    const client = queueReadsBehindWrite(ensemble, 1, 1)
    ensemble.alter(1, (server) => {
      const connection = SortedMaps.get(server.connections, client.connection) ?? expect.fail()
      const write = Sequences.first(connection.pending) ?? expect.fail()
      const pending = Sequences.fromArray(Array.from({ length: MAX_PENDING_PER_CONNECTION - 1 }, () => write))
      return { ...server, connections: SortedMaps.set(server.connections, connection.id, { ...connection, pending }) }
    })
    client.request(exists('/'))
    expect(client.isClosed).toBe(false)
    client.request(exists('/'))
    const limit = [expect.any(String), MAX_PENDING_PER_CONNECTION]
    expect(reasonsOf(ensemble)).toEqual([[client.connection, { code: 'too_many_requests', limit }]])
  })

  it('admits watches up to the limit, and reports the share of the connection that it closes', () => {
    const watchBytes = Watches.costOf({ size: 3, pathLength: 6 })
    const ensemble = started({ watchBytes })
    const [other, client] = [ensemble.connect(1), ensemble.connect(1)]
    other.request(exists('/a', true))
    for (const path of ['/a', '/b']) client.request(exists(path, true))
    expect(reasonsOf(ensemble)).toEqual([])
    client.request(exists('/c', true))
    const reason = { code: 'too_many_watches', limit: ['watchBytes', watchBytes], detail: messageWith(3, 4) }
    expect(reasonsOf(ensemble)).toEqual([[client.connection, reason]])
  })
})

it('keeps a connection that was full paused while the server is busy, until its queue is empty', () => {
  const ensemble = started({ pendingRequests: 4 }, 4)
  const [full, others] = [ensemble.connect(1), Array.from({ length: 5 }, () => ensemble.connect(1))]
  ensemble.holdsPersisted = true
  for (const client of [full, full, full, full, ...others]) client.request(setData('/', ''))
  const before = ensemble.effects(1).length
  const resumes = [1, 2, 3, 4].map(() => {
    ensemble.persistNext(1)
    return ensemble
      .effects(1)
      .slice(before)
      .filter((each) => each.kind === 'ClientResume' && each.connection === full.connection).length
  })
  expect(resumes).toEqual([0, 0, 0, 1])
})
