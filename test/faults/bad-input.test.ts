/**
 * Sends random, oversized and truncated frames to all three ports of the leader. The leader must respond or close the
 * connection, keep running, and use bounded memory.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { connect } from '../support/client.js'
import type { Ensemble } from '../support/ensemble.js'
import { makeEnsemble } from '../support/ensemble.js'
import { bytesOf, connectRequest, sendRaw } from '../support/raw.js'
import type { ServerProcess } from '../support/server-process.js'
import { expectEqualTrees } from '../support/trees.js'
import { untilTrue, within } from '../support/wait.js'
import { eventLine, matchingLines } from '../support/messages.js'

const MIB = 1024 * 1024

/**
 * The limit on memory growth, with a margin for delayed garbage collection. The test sends about three times as many
 * bytes.
 */
const MAX_GROWTH_BYTES = 100 * MIB

describe('a server that receives malformed input', () => {
  it('closes each connection that sends random bytes and logs one warning for it', async () => {
    const ensemble = await makeEnsemble()
    await ensemble.start()
    const server = await ensemble.leader()
    const before = warningsOf(server).length
    const inputs = await fc.sample(fc.uint8Array({ minLength: 8, maxLength: 200 }), { numRuns: 25, seed: 1 })
    const rounds = Object.values(portsOf(server)).flatMap((port) => inputs.map((bytes) => ({ port, bytes })))
    for (const { port, bytes } of rounds) {
      // On every port, this prefix decodes as an invalid length, packet type or protocol version.
      await sendRaw(port, [Buffer.concat([Buffer.of(0xee, 0xee, 0xee, 0xee), bytes])])
    }
    await expectWarnings(server, before + rounds.length)
    await expectHealthy(ensemble)
  })

  it('survives invalid frames on each port', async () => {
    const ensemble = await makeEnsemble()
    await ensemble.start()
    const server = await ensemble.leader()
    for (const port of Object.values(portsOf(server))) {
      for (const bytes of INVALID_INPUTS) await sendRaw(port, [bytes])
      for (const bytes of await fc.sample(fc.uint8Array({ maxLength: 100 }), { numRuns: 50, seed: 2 }))
        await sendRaw(port, [bytes])
      await expectHealthy(ensemble)
    }
  })

  it('does not retain large inputs in memory', async () => {
    const ensemble = await makeEnsemble()
    await ensemble.start()
    const server = await ensemble.leader()
    const ports = portsOf(server)
    const resident = server.residentBytes()
    for (let round = 0; round < 10; round += 1) {
      await Promise.all([
        // Send truncated frames, frames that exceed the size limit, and unframed bytes.
        sendRaw(ports.client, [lengthPrefix(MIB - 16), Buffer.alloc(MIB / 2)]),
        sendRaw(ports.client, [lengthPrefix(0x7fffffff), Buffer.alloc(4 * MIB)]),
        sendRaw(
          ports.client,
          Array.from({ length: 8 }, () => Buffer.alloc(MIB, 0xff)),
        ),
        sendRaw(
          ports.quorum,
          Array.from({ length: 8 }, () => Buffer.alloc(MIB, 0x7f)),
        ),
        sendRaw(ports.quorum, [FOLLOWER_INFO_HEAD, lengthPrefix(0x7fffffff), Buffer.alloc(4 * MIB)]),
        sendRaw(
          ports.election,
          Array.from({ length: 8 }, () => Buffer.alloc(MIB, 0x01)),
        ),
      ])
    }
    const growth = server.residentBytes() - resident
    expect(growth).toBeLessThan(MAX_GROWTH_BYTES)
    await expectHealthy(ensemble)
  })

  it('returns an error or closes the connection when the input arrives on an established session', async () => {
    const ensemble = await makeEnsemble()
    await ensemble.start()
    const server = await ensemble.leader()
    const before = warningsOf(server).length
    // A negative frame length closes the connection without a response.
    await sendRaw(server.clientPort, [CONNECT_REQUEST, lengthPrefix(-1)], 'wait')
    await expectWarnings(server, before + 1)
    // Send a create whose path is longer than its frame, then an unknown opcode. The server returns an error for each
    // request and closes the connection.
    const requests = [lengthPrefix(12), int(1), int(1), int(1000), lengthPrefix(8), int(2), int(999)]
    const received = await sendRaw(server.clientPort, [CONNECT_REQUEST, ...requests], 'wait')
    expect(received).toBe(CONNECT_RESPONSE_BYTES + 2 * ERROR_REPLY_BYTES)
    await expectHealthy(ensemble)
  })
})

const int = (value: number): Buffer => {
  const bytes = Buffer.alloc(4)
  bytes.writeInt32BE(value)
  return bytes
}

/** Encodes the length prefix of a frame. */
const lengthPrefix = (length: number): Buffer => int(length)

/** A connect request with protocol version 0, zxid 0, a 10 s timeout, session 0 and a password of 16 zero bytes. */
const CONNECT_REQUEST = Buffer.from(bytesOf([connectRequest({ readOnly: undefined })]))

const CONNECT_RESPONSE_BYTES = 40
const ERROR_REPLY_BYTES = 20

/** The start of a FOLLOWERINFO packet (type 11, zxid 0). The next field is the data length. */
const FOLLOWER_INFO_HEAD = Buffer.concat([int(11), Buffer.alloc(8)])

const INVALID_INPUTS: readonly Buffer[] = [
  Buffer.alloc(0),
  Buffer.of(0),
  Buffer.from('GET / HTTP/1.1\r\nHost: x\r\n\r\n'),
  lengthPrefix(0),
  lengthPrefix(-1),
  lengthPrefix(0x7fffffff),
  Buffer.concat([lengthPrefix(44), Buffer.alloc(10)]),
  Buffer.concat([lengthPrefix(44), Buffer.alloc(44, 0xff)]),
  CONNECT_REQUEST.subarray(0, 20),
  CONNECT_REQUEST,
  FOLLOWER_INFO_HEAD,
  Buffer.concat([FOLLOWER_INFO_HEAD, lengthPrefix(-2)]),
  // FOLLOWERINFO with 20 bytes of invalid data and no identities.
  Buffer.concat([FOLLOWER_INFO_HEAD, lengthPrefix(20), Buffer.alloc(20, 0xff), int(-1)]),
  // A truncated and an invalid election handshake. The protocol version is -65536.
  Buffer.concat([int(-1), int(-65536)]),
  Buffer.concat([int(-1), int(-65536), Buffer.alloc(8), lengthPrefix(0x7fffffff)]),
  Buffer.alloc(100_000, 0x41),
]

/** Reads a server's ports from its zoo.cfg. */
const portsOf = (server: ServerProcess): { readonly [port in 'client' | 'quorum' | 'election']: number } => {
  const text = readFileSync(join(server.directory, 'zoo.cfg'), 'utf8')
  const [, quorum, election] = new RegExp(`^server\\.${server.id}=[^:]*:(\\d+):(\\d+)`, 'm').exec(text) ?? []
  return { client: server.clientPort, quorum: Number(quorum), election: Number(election) }
}

/** Returns the warnings about closed connections. Others do not concern the input. */
const warningsOf = (server: ServerProcess): readonly string[] =>
  matchingLines(server.recentLog(), / WARN .*\[[a-z-]+\.closed\]$/)

/** The client can see its connection close before the warning is in the log. */
const expectWarnings = async (server: ServerProcess, count: number): Promise<void> => {
  await untilTrue(`the log has ${count} warnings`, () => warningsOf(server).length >= count)
  expect(warningsOf(server)).toHaveLength(count)
}

/** Asserts that all servers are running, the epoch is unchanged, and each server accepts writes. */
const expectHealthy = async (ensemble: Ensemble): Promise<void> => {
  expect(ensemble.running()).toHaveLength(ensemble.servers.length)
  for (const server of ensemble.servers) {
    expect(server.log()).not.toMatch(eventLine('server.defect'))
    const client = await connect(server.address)
    await within('a write', client.create('/healthy-', 'x', 'PERSISTENT_SEQUENTIAL'))
    await client.close()
  }
  expect(await (await ensemble.leader()).metric('zk_zab_epoch')).toBe('1')
  await expectEqualTrees(ensemble)
}
