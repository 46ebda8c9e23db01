// Tests the lifecycle and events of quorum connections over loopback.
import { afterEach, describe, expect, it } from 'vitest'
import type { ServerId } from '../../src/core/configuration.js'
import { zxid, ZERO } from '../../src/core/zxid.js'
import type { ServerEvent } from '../../src/server/event.js'
import type { Packet } from '../../src/server/packet.js'
import { empty } from '../../src/service/database.js'
import { QuorumPort, type QuorumPortOptions } from '../../src/transport/quorum-port.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { plaintext } from '../../src/transport/node/network.js'
import { Backlog } from '../../src/host/runtime/backlog.js'
import { bufferLimitsOf } from '../../src/host/runtime/memory.js'
import { limits } from '../../src/configuration/limits.js'
import { makeLoopTurn } from '../../src/host/runtime/loop-turn.js'
import type { LoggedTransaction } from '../../src/storage/log-range.js'
import { entries, open } from '../storage/support/harness.js'
import { listenOnLoopback, Mailbox, recordingLog, type RecordingLog } from './support.js'
import { eventLine } from '../support/messages.js'
import { makeDisk } from '../../simulation/host/disk.js'
import { hostLimits, NEVER_MS } from '../support/limits.js'

interface End {
  readonly port: QuorumPort
  readonly stopListening: () => void
  readonly events: Mailbox<ServerEvent>
  readonly log: RecordingLog
}

const ends: End[] = []
const numbers = new Map<ServerId, number>()

/** Starts a quorum port. `handle` receives each event before it is recorded. */
const start = async (
  self: ServerId,
  handle: (event: ServerEvent, port: QuorumPort) => void = () => undefined,
  choices: Partial<Pick<QuorumPortOptions, 'addressesOf' | 'checkAdmission' | 'aliveMs' | 'backlog'>> = {},
): Promise<End> => {
  const events = new Mailbox<ServerEvent>()
  const log = recordingLog()
  const port: QuorumPort = new QuorumPort({
    limits: hostLimits,
    host: nodeHost,
    backlog: new Backlog(Infinity),
    queueMs: 250,
    buffers: bufferLimitsOf(hostLimits, 0),
    snapshots: (await open(makeDisk())).storage,
    self,
    addressesOf: (server) => {
      const number = numbers.get(server)
      return number === undefined ? [] : [{ host: '127.0.0.1', port: number }]
    },
    transport: plaintext,
    lookup: nodeHost.lookup,
    exclusion: { refusalOf: () => undefined, watch: () => undefined },
    checkAdmission: () => ({ kind: 'Member' }),
    ensembleIdFor: () => '',
    checkEnsembleId: () => undefined,
    aliveMs: 0,
    heartbeatMs: 1000,
    handshakeTimeoutMs: NEVER_MS,
    configurationText: 'version=0',
    ...choices,
    dispatch: (event) => {
      handle(event, port)
      events.put(event)
    },
    turn: makeLoopTurn(hostLimits),
    log,
  })
  const listener = await listenOnLoopback((socket) => port.accept(socket))
  numbers.set(self, listener.port)
  const end: End = { port, stopListening: listener.close, events, log }
  ends.push(end)
  return end
}

afterEach(() => {
  for (const { port, stopListening } of ends.splice(0)) {
    stopListening()
    port.stop()
  }
  numbers.clear()
})

const info: Packet = { type: 'FOLLOWERINFO', role: 'participant', acceptedEpoch: 3, configurationVersion: ZERO }
const validate = (id: number): Packet => ({ type: 'REVALIDATE', sessionId: BigInt(id), timeoutMs: 1000 })
const ack = (counter: number): Packet => ({ type: 'ACK', zxid: zxid(3, counter) })

/** Connects server 1 as a learner of server 2. */
const join = async (learner: End, leader: End): Promise<void> => {
  learner.port.connect(2)
  expect(await learner.events.next()).toEqual({ kind: 'Connected', from: 2, side: 'leader' })
  learner.port.send(2, 'leader', info)
  expect(await leader.events.next()).toEqual({ kind: 'Connected', from: 1, side: 'learner' })
  expect(await leader.events.next()).toEqual({ kind: 'Received', from: 1, side: 'learner', packet: info })
}

describe('quorum port', () => {
  it('delivers packets in order in both directions', async () => {
    const [learner, leader] = [await start(1), await start(2)]
    await join(learner, leader)
    for (let counter = 1; counter <= 100; counter++) learner.port.send(2, 'leader', validate(counter))
    for (let counter = 1; counter <= 100; counter++) {
      expect(await leader.events.next()).toEqual({
        kind: 'Received',
        from: 1,
        side: 'learner',
        packet: validate(counter),
      })
    }
    leader.port.send(1, 'learner', { type: 'UPTODATE' })
    expect(await learner.events.next()).toMatchObject({ kind: 'Received', from: 2, packet: { type: 'UPTODATE' } })
    expect(leader.port.learners()).toMatchObject([
      { server: 1, role: 'participant', synced: true, packetsReceived: 101, packetsSent: 1, queuedBytes: 0 },
    ])
  })

  it('sends the snapshot of a SNAP before the packets that follow it', async () => {
    const [learner, leader] = [await start(1), await start(2)]
    await join(learner, leader)
    leader.port.send(1, 'learner', { type: 'SNAP', zxid: zxid(3, 9), snapshot: empty })
    leader.port.send(1, 'learner', { type: 'COMMIT', zxid: zxid(3, 10) })
    expect(await learner.events.next()).toMatchObject({ packet: { type: 'SNAP', zxid: zxid(3, 9) } })
    expect(await learner.events.next()).toMatchObject({ packet: { type: 'COMMIT', zxid: zxid(3, 10) } })
  })

  it('streams logged transactions before later packets and reports progress at both ends', async () => {
    const [learner, leader] = [await start(1), await start(2)]
    await join(learner, leader)
    const all = entries(3, 1, 40, 20_000)
    const slices = async function* (): AsyncGenerator<readonly LoggedTransaction[]> {
      for (let from = 0; from < all.length; from += 10)
        yield await Promise.resolve(
          all.slice(from, from + 10).map(({ zxid, transaction: { bytes } }) => ({ zxid, bytes })),
        )
    }
    leader.port.sendLog(1, slices())
    leader.port.send(1, 'learner', { type: 'COMMIT', zxid: zxid(3, 41) })
    const seen: string[] = []
    let progress = 0
    for (let event = await learner.events.next(); seen.length < 80; event = await learner.events.next()) {
      if (event.kind === 'Progressed') progress += 1
      if (event.kind !== 'Received') continue
      const { packet } = event
      seen.push(
        `${packet.type} ${'entry' in packet ? packet.entry.zxid.counter : 'zxid' in packet ? packet.zxid.counter : ''}`,
      )
    }
    expect(seen).toEqual(all.flatMap((_, index) => [`PROPOSAL ${index + 1}`, `COMMIT ${index + 1}`]))
    expect(progress).toBeGreaterThan(0)
    expect(leader.events.waiting[0]).toEqual({ kind: 'Progressed', from: 1, side: 'learner' })
  })

  it('closes the connection if reading the log fails', async () => {
    const [learner, leader] = [await start(1), await start(2)]
    await join(learner, leader)
    const reason = 'the file is gone'
    const next = (): Promise<never> => Promise.reject(new Error(reason))
    leader.port.sendLog(1, { [Symbol.asyncIterator]: () => ({ next }) })
    expect(await leader.events.next()).toEqual({ kind: 'Disconnected', from: 1, side: 'learner' })
    expect(await leader.log.lines.next()).toContain(reason)
    expect(await learner.events.next()).toEqual({ kind: 'Disconnected', from: 2, side: 'leader' })
  })

  it('dispatches Disconnected when the peer stops', async () => {
    const [learner, leader] = [await start(1), await start(2)]
    await join(learner, leader)
    learner.port.stop()
    expect(await leader.events.next()).toEqual({ kind: 'Disconnected', from: 1, side: 'learner' })
  })

  it('dispatches Disconnected only at the remote end after an explicit disconnect', async () => {
    const [learner, leader] = [await start(1), await start(2)]
    await join(learner, leader)
    leader.port.disconnect(1, 'learner', { code: 'completed' })
    expect(await learner.events.next()).toEqual({ kind: 'Disconnected', from: 2, side: 'leader' })
    expect(leader.events.waiting).toEqual([])
  })

  it('closes and ignores the old connection when a synchronized learner reconnects', async () => {
    const [first, leader, second] = [await start(1), await start(2), await start(1)]
    await join(first, leader)
    leader.port.send(1, 'learner', { type: 'UPTODATE' })
    expect(await first.events.next()).toMatchObject({ packet: { type: 'UPTODATE' } })
    second.port.connect(2)
    second.port.send(2, 'leader', info)
    expect(await leader.events.next()).toEqual({ kind: 'Disconnected', from: 1, side: 'learner' })
    expect(await leader.events.next()).toEqual({ kind: 'Connected', from: 1, side: 'learner' })
    expect(await leader.events.next()).toMatchObject({ kind: 'Received', packet: info })
    expect(await first.events.next()).toEqual({ kind: 'Disconnected', from: 2, side: 'leader' })
    first.port.send(2, 'leader', ack(1))
    leader.port.send(1, 'learner', { type: 'UPTODATE' })
    expect(await second.events.next()).toEqual({ kind: 'Connected', from: 2, side: 'leader' })
    expect(await second.events.next()).toMatchObject({ kind: 'Received', packet: { type: 'UPTODATE' } })
    expect(leader.events.waiting).toEqual([])
  })

  it('dispatches Disconnected if dialling fails or the address is unknown', async () => {
    const learner = await start(1)
    learner.port.connect(7)
    expect(await learner.events.next()).toEqual({ kind: 'Disconnected', from: 7, side: 'leader' })
    const leader = await start(2)
    leader.stopListening()
    learner.port.connect(2)
    expect(await learner.events.next()).toEqual({ kind: 'Disconnected', from: 2, side: 'leader' })
  })

  it('does not dispatch any event for a cancelled connection attempt', async () => {
    const learner = await start(1)
    await start(2)
    learner.port.connect(2)
    learner.port.disconnect(2, 'leader', { code: 'completed' })
    learner.port.connect(2)
    expect(await learner.events.next()).toEqual({ kind: 'Connected', from: 2, side: 'leader' })
    expect(learner.events.waiting).toEqual([])
  })

  it('drops the remaining packets after the server disconnects', async () => {
    const learner = await start(1)
    const leader = await start(2, (event, port) => {
      if (event.kind === 'Received' && event.packet.type === 'ACK')
        port.disconnect(event.from, 'learner', { code: 'completed' })
    })
    await join(learner, leader)
    learner.port.send(2, 'leader', ack(1))
    learner.port.send(2, 'leader', validate(2))
    expect(await learner.events.next()).toEqual({ kind: 'Disconnected', from: 2, side: 'leader' })
    expect(await leader.events.next()).toMatchObject({ packet: ack(1) })
    expect(leader.events.waiting).toEqual([])
  })

  it.each<Packet>([{ type: 'NEWLEADER', epoch: 4 }, { type: 'UPTODATE' }])(
    'refuses and logs a connection that claims the id of an active learner that was sent $type',
    async (packet) => {
      const [first, second] = [await start(1), await start(1)]
      const leader = await start(2, undefined, { aliveMs: 60_000 })
      await join(first, leader)
      leader.port.send(1, 'learner', packet)
      second.port.connect(2)
      second.port.send(2, 'leader', info)
      expect(await second.events.next()).toMatchObject({ kind: 'Connected' })
      expect(await second.events.next()).toMatchObject({ kind: 'Disconnected' })
      expect(await leader.log.lines.next()).toMatch(eventLine('quorum-link.closed', 1))
      first.port.send(2, 'leader', ack(1))
      expect(await leader.events.next()).toMatchObject({ kind: 'Received', packet: ack(1) })
    },
  )

  it('replaces a connection that has only registered, so that it cannot lock out the member', async () => {
    const [peer, member] = [await start(1), await start(1)]
    const leader = await start(2, undefined, { aliveMs: 60_000 })
    await join(peer, leader)
    member.port.connect(2)
    member.port.send(2, 'leader', info)
    expect(await leader.events.next()).toEqual({ kind: 'Disconnected', from: 1, side: 'learner' })
    expect(await leader.events.next()).toEqual({ kind: 'Connected', from: 1, side: 'learner' })
    expect(await peer.events.next()).toMatchObject({ kind: 'Disconnected' })
    leader.port.send(1, 'learner', { type: 'UPTODATE' })
    expect(await member.events.next()).toMatchObject({ kind: 'Connected' })
    expect(await member.events.next()).toMatchObject({ packet: { type: 'UPTODATE' } })
  })

  it('refuses and logs a peer that fails admission control', async () => {
    const learner = await start(1)
    const leader = await start(2, undefined, {
      checkAdmission: () => ({ kind: 'Refused', reason: 'injected' }),
    })
    learner.port.connect(2)
    learner.port.send(2, 'leader', info)
    expect(await learner.events.next()).toMatchObject({ kind: 'Connected' })
    expect(await learner.events.next()).toMatchObject({ kind: 'Disconnected' })
    expect(await leader.log.lines.next()).toMatch(eventLine('quorum-link.closed', 'injected'))
    expect(leader.events.waiting).toEqual([])
  })

  it.each([
    { before: [], kind: 'Member', outcome: 'Received' },
    { before: [], kind: 'Refused', outcome: 'Disconnected' },
    { before: ['old.example'], kind: 'Member', outcome: 'Received' },
    { before: ['old.example'], kind: 'Refused', outcome: 'Disconnected' },
  ] as const)('checks a learner again when its id moves from $before to a new host ($kind)', async (row) => {
    let hosts: readonly string[] = row.before
    const leader = await start(2, undefined, {
      addressesOf: () => hosts.map((host) => ({ host, port: 0 })),
      checkAdmission: () => ({ kind: hosts === row.before ? 'Member' : row.kind, reason: 'injected' }),
    })
    const learner = await start(1)
    await join(learner, leader)
    hosts = ['new.example']
    learner.port.send(2, 'leader', ack(1))
    expect(await leader.events.next()).toMatchObject({ kind: row.outcome, from: 1 })
  })

  it('never evicts a member to make room for a non-member', async () => {
    const nonMembers = Array.from({ length: limits.unverifiedPeers + 1 }, (_, index) => 11 + index)
    const leader = await start(2, undefined, {
      checkAdmission: (server = 0) => ({ kind: server > 10 ? 'NonMember' : 'Member' }),
    })
    await join(await start(1), leader)
    for (const id of nonMembers) {
      const peer = await start(id)
      numbers.delete(id)
      peer.port.connect(2)
      peer.port.send(2, 'leader', info)
      if (id === nonMembers.at(-1))
        expect(await leader.events.next()).toEqual({ kind: 'Disconnected', from: 11, side: 'learner' })
      expect(await leader.events.next()).toEqual({ kind: 'Connected', from: id, side: 'learner' })
      expect(await leader.events.next()).toMatchObject({ kind: 'Received', from: id })
    }
    expect(leader.port.learners()).toHaveLength(limits.unverifiedPeers + 1)
  })
})

it('holds a REVALIDATE only behind the held requests of its session (SESS-8)', async () => {
  const backlog = new Backlog(1)
  const [leader, learner] = [await start(2, undefined, { backlog }), await start(1)]
  await join(learner, leader)
  const sync = { op: 'sync', path: '/' } as const
  const request: Packet = { type: 'REQUEST', request: { sessionId: 1n, cxid: 1, request: sync, ids: [] } }
  backlog.add(1)
  for (const packet of [request, validate(1), validate(2)]) learner.port.send(2, 'leader', packet)
  expect(await leader.events.next()).toEqual({ kind: 'Received', from: 1, side: 'learner', packet: validate(2) })
  backlog.remove(1)
  for (const packet of [request, validate(1)]) expect(await leader.events.next()).toMatchObject({ packet })
})
