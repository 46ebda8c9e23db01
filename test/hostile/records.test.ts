/** Checks that the leader never writes a record that is too large for recovery or for a follower to read. */
import { isRight, right } from 'fp-ts/lib/Either.js'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { MAX_PROPOSED_TEXT_BYTES } from '../../src/membership/configuration-text.js'
import { ephemeralsOf } from '../../src/service/database.js'
import { errorCode } from '../../src/service/error.js'
import { sessionsOf } from '../../src/service/database.js'
import { databaseFold } from '../../src/service/snapshot.js'
import type { Transaction } from '../../src/service/transaction.js'
import {
  ephemeralLimitBytes,
  LARGEST_MAX_BUFFER_BYTES,
  limits,
  maximumTransactionBytes,
} from '../../src/configuration/limits.js'
import { MAX_TOUCHES_PER_PING } from '../../src/server/limits.js'
import { CLOSING_OVERHEAD_BYTES } from '../../src/server/config.js'
import { encodeLogRecord, scanRecord } from '../../src/wire/log.js'
import { MAXIMUM_NOTIFICATION_LENGTH } from '../../src/wire/election.js'
import { encodePacket, QuorumDecoder } from '../../src/wire/quorum.js'
import { decodeTransaction } from '../../src/wire/transaction.js'
import { Writer } from '../../src/wire/jute.js'
import { Ensemble } from '../server/ensemble.js'
import { closeSession, create, createEphemeral, exists, remove } from '../server/requests.js'

const { OK, MARSHALLINGERROR, NONODE, QUOTAEXCEEDED, RUNTIMEINCONSISTENCY } = errorCode
const LIMIT = 600

const start = (ephemeralLimit = LIMIT - CLOSING_OVERHEAD_BYTES): Ensemble =>
  Ensemble.started({ participants: 3, maximumTransactionBytes: LIMIT, ephemeralLimitBytes: ephemeralLimit })

/** Returns all transactions that the leader has appended to its log. */
const loggedTransactions = (ensemble: Ensemble): readonly Transaction[] =>
  ensemble
    .effects(ensemble.leader)
    .flatMap((effect) => (effect.kind === 'Persist' && effect.durable.kind === 'Append' ? effect.durable.entries : []))
    .map(({ transaction }) => transaction)

describe('the transaction size limit', () => {
  it('rejects an oversized transaction and accepts later requests', () => {
    const ensemble = start()
    const client = ensemble.connect(ensemble.followers[0] ?? 1)
    expect(client.request(create('/a', 'x'.repeat(LIMIT)))?.error).toBe(MARSHALLINGERROR)
    expect(client.request(exists('/a'))?.error).toBe(NONODE)
    expect(client.request(create('/a', 'x'.repeat(LIMIT / 2)))?.error).toBe(OK)
    const both = [create('/b', 'y'.repeat(LIMIT / 2)), create('/c', 'y'.repeat(LIMIT / 2))]
    expect(client.request({ op: 'multi', operations: both })?.error).toBe(MARSHALLINGERROR)
    expect(loggedTransactions(ensemble).every(({ bytes }) => bytes.length <= LIMIT)).toBe(true)
  })

  it('limits a session to as many ephemeral nodes as fit in one closeSession (ZOOKEEPER-4306)', () => {
    const ensemble = start()
    const client = ensemble.connect(1)
    const path = (index: number): string => `/${String(index).padStart(67, 'e')}`
    const max = Math.floor((LIMIT - CLOSING_OVERHEAD_BYTES) / 72)
    for (let index = 0; index < max; index += 1) expect(client.request(createEphemeral(path(index)))?.error).toBe(OK)
    expect(client.request(createEphemeral(path(max)))?.error).toBe(QUOTAEXCEEDED)
    expect(client.request({ ...createEphemeral('/s'.padEnd(58, 's')), flags: 3 })?.error).toBe(QUOTAEXCEEDED)
    expect(client.request({ op: 'multi', operations: [create('/m'), createEphemeral(path(max))] })?.body).toMatchObject(
      {
        results: [{ error: OK }, { error: QUOTAEXCEEDED }],
      },
    )
    expect(RUNTIMEINCONSISTENCY).toBe(-2)
    // Persistent nodes and other sessions are not affected.
    expect(client.request(create(path(max)))?.error).toBe(OK)
    expect(ensemble.connect(2).request(createEphemeral('/other'))?.error).toBe(OK)
    expect(client.request(remove(path(0)))?.error).toBe(OK)
    expect(client.request(createEphemeral(path(0)))?.error).toBe(OK)
    expect(client.request(closeSession)?.error).toBe(OK)
    expect(loggedTransactions(ensemble).every(({ bytes }) => bytes.length <= LIMIT)).toBe(true)
  })

  it('splits an oversized closeSession into several transactions with a single response', () => {
    const ensemble = start(1_000_000)
    const client = ensemble.connect(1)
    const other = ensemble.connect(2)
    for (let index = 0; index < 60; index += 1) client.request(createEphemeral(`/${String(index).padStart(67, 'e')}`))
    const before = client.transcript.length
    expect(client.request(closeSession)?.error).toBe(OK)
    expect(client.transcript.slice(before).filter((line) => line.startsWith('reply'))).toHaveLength(1)
    const all = loggedTransactions(ensemble)
    expect(all.every(({ bytes }) => bytes.length <= LIMIT)).toBe(true)
    const parts = all.filter(({ record }) => record.type === 'multi')
    expect(parts.length).toBeGreaterThan(5)
    expect(parts.every(({ sessionId, cxid }) => sessionId === 0n && cxid === 0)).toBe(true)
    for (const id of [1, 2, 3]) {
      const { database } = ensemble.server(id)
      expect([...sessionsOf(database)].flatMap(([session]) => ephemeralsOf(database, session))).toEqual([])
      expect([...sessionsOf(database)]).toHaveLength(1)
    }
    expect(other.request(exists(`/${'0'.padStart(67, 'e')}`))?.error).toBe(NONODE)
  })

  it('admits only transactions that recovery and followers can decode', async () => {
    const text = fc.string({ maxLength: 300 })
    const operation = fc.record({
      name: fc.stringMatching(/^[a-z]{1,200}$/),
      data: text,
      flags: fc.constantFrom(0, 1, 2, 3),
    })
    await fc.assert(
      fc.property(fc.array(fc.array(operation, { minLength: 1, maxLength: 4 }), { maxLength: 6 }), (requests) => {
        const ensemble = start()
        const client = ensemble.connect(1)
        for (const operations of requests)
          client.request({
            op: 'multi',
            operations: operations.map(({ name, data, flags }) => ({ ...create(`/${name}`, data), flags })),
          })
        client.request(closeSession)
        for (const transaction of loggedTransactions(ensemble)) {
          expect(transaction.bytes.length).toBeLessThanOrEqual(LIMIT)
          expect(canReadFromLog(transaction.bytes)).toBe(true)
          expect(canReadFromPacket(transaction)).toBe(true)
        }
      }),
      { numRuns: 15 },
    )
  })
})

const canReadFromLog = (bytes: Uint8Array): boolean => {
  const writer = new Writer()
  encodeLogRecord(writer, bytes)
  const file = writer.written()
  const scan = scanRecord(file, 0, true, file.length)
  return scan.kind === 'Record' && isRight(decodeTransaction(scan.payload))
}

const canReadFromPacket = (transaction: Transaction): boolean => {
  const decoded = decodeTransaction(transaction.bytes)
  if (!isRight(decoded)) return false
  const writer = new Writer()
  encodePacket(writer, { type: 'PROPOSAL', entry: decoded.right }, { self: 1, configurationText: '' })
  const read = makeDecoder().feed(writer.written())
  return isRight(read) && read.right.length === 1
}

const decoding = { sender: 'leader', maximumLength: limits.fieldBytes, fold: databaseFold } as const

const makeDecoder = (): QuorumDecoder => new QuorumDecoder(decoding)

/** Returns, for each kind of record, the largest size written and the largest size accepted, in bytes. */
const pairsAt = (maxBufferBytes: number): Readonly<Record<string, readonly [writer: number, reader: number]>> => {
  const transaction = maximumTransactionBytes(maxBufferBytes)
  const frame = Math.min(maxBufferBytes, LARGEST_MAX_BUFFER_BYTES)
  const packet = limits.fieldBytes
  // In files, a record is limited only by its signed 32-bit length field.
  const file = 0x7fffffff
  return {
    'transaction: log': [transaction, file],
    'transaction: PROPOSAL, INFORM': [transaction, packet],
    'transaction: INFORMANDACTIVATE': [transaction + 8, packet],
    'closeSession with the maximum number of ephemeral nodes': [
      ephemeralLimitBytes(maxBufferBytes, undefined) + CLOSING_OVERHEAD_BYTES,
      transaction,
    ],
    'client request: REQUEST': [frame + 16, packet],
    'node: snapshot': [transaction, file],
    'node: SNAP': [transaction, packet],
    'active sessions: PING': [12 * MAX_TOUCHES_PER_PING, packet],
    'configuration: notification': [MAX_PROPOSED_TEXT_BYTES + 44, MAXIMUM_NOTIFICATION_LENGTH],
    'configuration: NEWLEADER': [MAX_PROPOSED_TEXT_BYTES, packet],
    'FOLLOWERINFO: before synchronization': [24 + 128, limits.sliceBytes],
  }
}

describe.each([1, 1024, 1_048_575, LARGEST_MAX_BUFFER_BYTES, 0x7fffffff])(
  'with jute.maxbuffer=%i',
  (maxBufferBytes) => {
    it.each(Object.entries(pairsAt(maxBufferBytes)))(
      'the reader accepts the largest record that the writer produces: %s',
      (_, [max, read]) => {
        expect(max).toBeLessThanOrEqual(read)
      },
    )
  },
)

describe('the size limit for packets from a learner', () => {
  it('is raised only after the learner has synchronized', () => {
    const long = new Writer()
    long.int(11)
    long.long(0n)
    long.int(limits.sliceBytes + 1)
    const early = { ...decoding, sender: 'learner', maximumFirstLength: limits.sliceBytes } as const
    expect(new QuorumDecoder(early).feed(long.written())).toMatchObject({ left: { kind: 'TooLong' } })
    const trusting = new QuorumDecoder(early)
    trusting.trust()
    expect(trusting.feed(long.written())).toEqual(right([]))
    expect(trusting.unfinishedBytes).toBe(long.written().length)
  })
})
