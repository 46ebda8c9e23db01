/** Compares tree digests with the values that Apache ZooKeeper computed for the same transactions. */
import { describe, expect, it } from 'vitest'
import { OPEN } from '../../src/service/acl.js'
import { apply } from '../../src/service/apply.js'
import { compareDigest, digestOf, empty, nodeCount, withConfigurationText } from '../../src/service/database.js'
import { crc32, crc32OfText, nodeDigest } from '../../src/service/digest.js'
import { ZERO_STAT } from '../../src/service/stat.js'
import type { Database } from '../../src/service/database.js'
import type { TransactionRecord } from '../../src/service/transaction.js'

const OWNER = 0x010000106d0f0000n

const after = (database: Database, counter: number, timeMs: number, record: TransactionRecord): Database =>
  apply(database, {
    zxid: { epoch: 0, counter },
    transaction: { sessionId: OWNER, cxid: 0, timeMs, record, digest: undefined, bytes: new Uint8Array(0) },
  }).database

describe('digest', () => {
  it('the digest of a new database matches ZooKeeper and is unaffected by sessions', () => {
    expect(digestOf(empty)).toBe(1371985504n)
    const opened = after(empty, 1, 5, { type: 'createSession', timeoutMs: 6000 })
    expect(digestOf(opened)).toBe(1371985504n)
    expect(digestOf(after(opened, 2, 6, { type: 'closeSession', paths: [] }))).toBe(1371985504n)
  })

  it('the digest of large data is the same with and without the cache, for any path and stat', () => {
    const long = new Uint8Array(100_000).map((_, index) => index & 255)
    for (const path of ['/a', '/b', '/a', '/a/b', '/b'])
      for (const version of [0, 1, 0]) {
        const stat = { ...ZERO_STAT, version }
        // A copy of the data is not in the cache.
        expect(nodeDigest(path, long, stat)).toBe(nodeDigest(path, long.slice(), stat))
      }
  })

  it('matches ZooKeeper after each recorded transaction (SM-5)', () => {
    const data = new TextEncoder().encode('hello')
    const first = after(empty, 4, 1795490070440, {
      type: 'create',
      path: '/a',
      data,
      acl: OPEN,
      ephemeral: false,
      parentCversion: 1,
    })
    expect(digestOf(first)).toBe(6400182175n)
    const second = after(first, 5, 1795490070449, {
      type: 'create2',
      path: '/b',
      data: null,
      acl: OPEN,
      ephemeral: true,
      parentCversion: 2,
    })
    expect(digestOf(second)).toBe(6854278318n)
    const third = after(second, 6, 1795490070451, {
      type: 'create',
      path: '/a/s-0000000000',
      data: new Uint8Array(0),
      acl: OPEN,
      ephemeral: false,
      parentCversion: 1,
    })
    expect(digestOf(third)).toBe(7675692319n)
    expect(nodeCount(third)).toBe(nodeCount(empty) + 3)
  })

  it('excludes the znodes under /zookeeper', () => {
    const configured = withConfigurationText(empty, 'server.1=a:1:2:participant', { epoch: 1, counter: 2 })
    expect(digestOf(configured)).toBe(digestOf(empty))
    expect(configured.lastProcessed).toEqual(empty.lastProcessed)
    expect(nodeDigest('/zookeeper/quota', null, ZERO_STAT)).toBe(0)
    expect(nodeDigest('/zookeeper', null, ZERO_STAT)).not.toBe(0)
    expect(nodeDigest('/', null, ZERO_STAT)).toBe(nodeDigest('', null, ZERO_STAT))
  })
})

describe('compareDigest (SM-5)', () => {
  const create = (database: Database, counter: number, path: string): Database =>
    after(database, counter, 1000, {
      type: 'create',
      path,
      data: Uint8Array.of(1),
      acl: OPEN,
      ephemeral: false,
      parentCversion: 1,
    })
  const database = create(create(empty, 1, '/größe'), 2, '/größe/€\u{1f600}')

  // Apache ZooKeeper 3.9.6 computed these digests for the same tree, with -Dfile.encoding set to each charset.
  it.each([
    ['UTF-8', 10691622995n, 'Same'],
    ['US-ASCII', 8611184322n, 'Same'],
    ['ISO-8859-1', 5809009978n, 'Unknown'],
    ['windows-1252', 4637892857n, 'Unknown'],
    ['GBK', 7432017657n, 'Unknown'],
  ])('does not call the digest in %s different', (_charset, logged, verdict) => {
    expect(compareDigest(database, logged)).toBe(verdict)
  })

  it('reports every mismatch if all paths are ASCII, also after a non-ASCII path was deleted', () => {
    const changed = after(create(empty, 1, '/ä'), 2, 5, { type: 'setData', path: '/ä', data: null, version: 1 })
    const deleted = after(changed, 3, 6, { type: 'delete', path: '/ä' })
    expect(deleted.tree.nonAscii).toEqual(empty.tree.nonAscii)
    const verdicts = [-1n, 0n, 1n].map((error) => compareDigest(deleted, digestOf(deleted) + error))
    expect(verdicts).toEqual(['Different', 'Same', 'Different'])
  })

  it('reports a mismatch that is too large for any charset', () => {
    const larger = Array.from({ length: 10 }).reduce<Database>(
      (before, _, index) => create(before, 3 + index, `/${index}`),
      database,
    )
    expect(compareDigest(database, digestOf(larger))).toBe('Different')
    expect(compareDigest(larger, digestOf(database))).toBe('Different')
  })

  it('ignores non-ASCII paths under /zookeeper', () => {
    expect(create(empty, 1, '/zookeeper/quota/ä').tree.nonAscii.count).toBe(0)
  })
})

describe('CRC-32', () => {
  it('returns an unsigned checksum and can continue from the checksum of earlier bytes', () => {
    expect(crc32(Buffer.from('56789'), crc32OfText('1234'))).toBe(0xcbf43926)
    expect(crc32OfText('56789', crc32(Buffer.from('1234')))).toBe(0xcbf43926)
  })

  it('encodes lone surrogates as Java does', () => {
    expect(crc32OfText('a\ud800b\u{1f600}\udc00')).toBe(crc32(Buffer.from('a?b\u{1f600}?')))
  })
})
