// Tests that transactions round-trip and match Apache ZooKeeper's encoding.
import * as fc from 'fast-check'
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, test } from 'vitest'
import { zxid } from '../../src/core/zxid.js'
import type { Transaction, TransactionRecord } from '../../src/service/transaction.js'
import { decodeTransaction, encodeTransaction, measureTransaction } from '../../src/wire/transaction.js'
import { anyZxid, transaction } from './arbitraries.js'
import { fromHex, toHex, value } from './support.js'

const HEADER_DIGITS = 64
const header = (type: string): string => `0100000000001234 00000007 0000000100000001 000001a20b8e1825 ${type} `
const open = [{ permissions: 31, id: { scheme: 'world', id: 'anyone' } }]
const OPEN_HEX = '00000001 0000001f 00000005 776f726c64 00000006 616e796f6e65'

const withRecord = (record: TransactionRecord, digest?: bigint): Omit<Transaction, 'bytes'> => ({
  sessionId: 0x0100000000001234n,
  cxid: 7,
  timeMs: 0x1a20b8e1825,
  record,
  digest,
})
const recordHex = (record: TransactionRecord): string =>
  toHex(encodeTransaction(zxid(1, 1), withRecord(record))).slice(HEADER_DIGITS)
const recordOf = (digits: string): TransactionRecord => value(decodeTransaction(fromHex(digits))).transaction.record

test('round-trips a transaction and keeps the input array as its bytes', () =>
  fc.assert(
    fc.property(anyZxid, transaction, (at, each) => {
      const bytes = encodeTransaction(at, each)
      const entry = value(decodeTransaction(bytes))
      expect(entry).toEqual({ zxid: at, transaction: { ...each, bytes } })
      expect(entry.transaction.bytes).toBe(bytes)
    }),
    { numRuns: 200 },
  ))

describe('transaction byte layout', () => {
  test('encodes createSession with a digest in 48 bytes', () => {
    const session = { ...withRecord({ type: 'createSession', timeoutMs: 6000 }, 0x51c6d660n), cxid: 0 }
    expect(toHex(encodeTransaction(zxid(1, 1), session))).toBe(
      '0100000000001234 00000000 0000000100000001 000001a20b8e1825 fffffff6 00001770 00000002 0000000051c6d660'.replaceAll(
        ' ',
        '',
      ),
    )
  })

  const records: readonly (readonly [string, TransactionRecord, string])[] = [
    [
      'create2 of an ephemeral',
      { type: 'create2', path: '/b', data: null, acl: open, ephemeral: true, parentCversion: 2 },
      `00000002 2f62 ffffffff ${OPEN_HEX} 01 00000002`,
    ],
    [
      'createTTL',
      { type: 'createTTL', path: '/ttl', data: fromHex('74'), acl: open, parentCversion: 4, ttlMs: 60_000n },
      `00000004 2f74746c 00000001 74 ${OPEN_HEX} 00000004 000000000000ea60`,
    ],
    ['error', { type: 'error', error: -103 }, 'ffffff99'],
    ['closeSession without ephemerals', { type: 'closeSession', paths: [] }, '00000000'],
    [
      'closeSession with two ephemerals',
      { type: 'closeSession', paths: ['/a/s-0000000001', '/b'] },
      '00000002 0000000f 2f612f732d30303030303030303031 00000002 2f62',
    ],
    [
      'a failed multi',
      {
        type: 'multi',
        records: [
          { type: 'create', path: '/m', data: null, acl: open, ephemeral: false, parentCversion: 5 },
          { type: 'error', error: -103 },
          { type: 'error', error: -2 },
        ],
      },
      `00000003 00000001 0000002a 00000002 2f6d ffffffff ${OPEN_HEX} 00 00000005 ffffffff 00000004 ffffff99 ffffffff 00000004 fffffffe`,
    ],
  ]
  test.each(records)('encodes %s', (_name, record, digits) =>
    expect(recordHex(record)).toBe(digits.replaceAll(' ', '')),
  )

  test('omits the digest of an error transaction', () => {
    const bytes = encodeTransaction(zxid(1, 1), withRecord({ type: 'error', error: -101 }, 5n))
    expect(bytes.length).toBe(36)
  })
})

describe('legacy and invalid formats', () => {
  test('decodes a closeSession that has no paths, with or without a digest', () => {
    expect(recordOf(header('fffffff5'))).toEqual({ type: 'closeSession', paths: undefined })
    expect(recordHex({ type: 'closeSession', paths: undefined })).toBe('')
    const bytes = fromHex(`${header('fffffff5')} 00000002 0000000051c6d660`)
    const { record, digest } = value(decodeTransaction(bytes)).transaction
    expect({ record, digest }).toEqual({ record: { type: 'closeSession', paths: undefined }, digest: 0x51c6d660n })
  })

  test('decodes a pre-3.4 create record that ends after the ephemeral flag', () => {
    const record = recordOf(`${header('00000001')} 00000002 2f61 ffffffff 00000000 00`)
    expect(record).toMatchObject({ type: 'create', path: '/a', parentCversion: -1 })
  })

  test('ignores a digest of an unknown version', () => {
    const bytes = fromHex(`${header('fffffff6')} 00001770 00000003 0000000051c6d660`)
    expect(value(decodeTransaction(bytes)).transaction.digest).toBeUndefined()
  })

  test.each([
    ['an unknown type', `${header('00000063')} 00000000`, 'BadValue'],
    ['a createSession in a multi', `${header('0000000e')} 00000001 fffffff6 00000004 00000001`, 'BadValue'],
    ['a multi in a multi', `${header('0000000e')} 00000001 0000000e 00000004 00000000`, 'BadValue'],
    ['a truncated header', '0100', 'Truncated'],
    ['a truncated record', `${header('00000002')} 00000005 2f`, 'Truncated'],
  ])('rejects %s', (_name, digits, kind) => {
    const result = decodeTransaction(fromHex(digits))
    expect(isLeft(result) && result.left.kind).toBe(kind)
  })
})

const SESSION = `${header('fffffff6')} 00001770`

test.each([
  ['with a digest', `${SESSION} 00000002 0000000051c6d660 42`, { kind: 'Whole', length: 48, isAmbiguous: false }],
  ['before a few other bytes', `${SESSION} 42`, { kind: 'Whole', length: 36, isAmbiguous: false }],
  [
    'before bytes that are no digest',
    `${SESSION} 42${'00'.repeat(11)}`,
    { kind: 'Whole', length: 36, isAmbiguous: false },
  ],
  ['with a list of paths', `${header('fffffff5')} 00000000`, { kind: 'Whole', length: 36, isAmbiguous: false }],
  [
    'with a truncated list of paths',
    `${header('fffffff5')} 00000001`,
    { kind: 'Whole', length: 32, isAmbiguous: true },
  ],
  ['with a truncated path', `${header('00000002')} 00000005 2f`, { kind: 'Prefix', minimumLength: 41 }],
  ['of an unknown type', header('00000063'), { kind: 'Malformed' }],
])('measures a transaction %s', (_, digits, extent) => expect(measureTransaction(fromHex(digits))).toEqual(extent))

test.each([
  [512, true],
  [513, false],
  [600, false],
  [601, true],
])('shares %i bytes of data with 600 other bytes only if they are small or outweigh them', (length, isShared) => {
  const sent = withRecord({ type: 'setData', path: '/'.padEnd(556, 'a'), data: new Uint8Array(length), version: 1 })
  const { bytes, record } = value(decodeTransaction(encodeTransaction(zxid(1, 1), sent).slice())).transaction
  expect(record.type === 'setData' && record.data?.buffer === bytes.buffer).toBe(isShared)
})
