// Tests election handshakes and notifications in every format that ZooKeeper accepts.
import * as fc from 'fast-check'
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, test } from 'vitest'
import { MINIMAL_VOTE } from '../../src/core/vote.js'
import { UNTRUSTED, ZERO, zxid } from '../../src/core/zxid.js'
import {
  decodeHandshake,
  decodeNotification,
  decodeSender,
  encodeHandshake,
  encodeNotification,
  encodePathTest,
  testerOf,
  versionOf,
} from '../../src/wire/election.js'
import { configurationFrom } from '../../src/membership/configuration-text.js'
import { notification } from './arbitraries.js'
import { fromHex, toHex, unframed, value } from './support.js'

describe('handshake', () => {
  const address = fc
    .string({ unit: 'grapheme-ascii', minLength: 1, maxLength: 30 })
    .filter((each) => !each.includes('|'))
  const handshake = fc.record({ id: fc.maxSafeNat(), addresses: fc.array(address, { maxLength: 3 }) })

  test('round-trips, and returns NeedMore for every proper prefix', () =>
    fc.assert(
      fc.property(handshake, (each) => {
        const bytes = encodeHandshake(each)
        expect(value(decodeHandshake(bytes))).toEqual({ kind: 'Complete', handshake: each, length: bytes.length })
        for (let size = 0; size < bytes.length; size++) {
          expect(value(decodeHandshake(bytes.subarray(0, size)))).toEqual({ kind: 'NeedMore' })
        }
      }),
    ))

  test.each([0, 2])('carries the path test of server %i under an id that no member has (LIVE-1)', (id) => {
    const handshake = { id: -1000 - id, addresses: ['0.0.0.0:0'] }
    expect(value(decodeHandshake(encodePathTest(id)))).toMatchObject({ handshake })
    expect([handshake.id, -999, id].map(testerOf)).toEqual([id, undefined, undefined])
  })

  test('allows frames to follow in the same chunk', () => {
    const step = value(decodeHandshake(fromHex('ffffffffffff0000 0000000000000002 00000003 613a31 00000028')))
    expect(step).toEqual({ kind: 'Complete', handshake: { id: 2, addresses: ['a:1'] }, length: 23 })
  })

  test.each([
    ['unknown version', 'fffffffffffffffe 0000000000000002 00000001 61'],
    ['empty address', 'ffffffffffff0000 0000000000000002 00000000'],
    ['null address', 'ffffffffffff0000 0000000000000002 ffffffff'],
    ['address length above the limit', 'ffffffffffff0000 0000000000000002 00000801'],
    ['wildcard observer id', '7fffffffffffffff'],
  ])('rejects an invalid handshake: %s', (_name, digits) => expect(isLeft(decodeHandshake(fromHex(digits)))).toBe(true))
})

describe('notification', () => {
  const text = (version: string): string => `server.1=127.0.0.1:21011:21012:participant\nversion=${version}`

  test('round-trips through the encoder and decoder', () =>
    fc.assert(
      fc.property(notification, (each) => {
        const { epoch, counter } = each.configurationVersion
        const digits = ((BigInt(epoch >>> 0) << 32n) | BigInt(counter)).toString(16)
        expect(value(decodeNotification(unframed(encodeNotification(each, `version=${digits}`))))).toEqual(each)
      }),
    ))

  test('encodes all three vote fields of a non-voter as −2^63', () => {
    const frame = encodeNotification(
      { state: 'LOOKING', vote: MINIMAL_VOTE, round: 1n, configurationVersion: ZERO },
      'version=0',
    )
    expect(toHex(frame)).toBe(
      '00000035 00000000 8000000000000000 8000000000000000 0000000000000001 8000000000000000 00000002 00000009 76657273696f6e3d30'.replaceAll(
        ' ',
        '',
      ),
    )
  })

  test('has a 182-byte payload for a 138-byte configuration', () => {
    const each = { state: 'LOOKING' as const, vote: MINIMAL_VOTE, round: 1n, configurationVersion: ZERO }
    expect(unframed(encodeNotification(each, 'x'.repeat(138))).length).toBe(182)
  })

  describe('with a configuration', () => {
    const configuration = configurationFrom(text('100000000'))
    if (configuration === undefined) throw new Error('the test configuration does not parse')
    const each = { state: 'LOOKING' as const, vote: MINIMAL_VOTE, round: 1n, configurationVersion: zxid(1, 0) }
    const decodedWith = (given: string): unknown => value(decodeNotification(unframed(encodeNotification(each, given))))

    test("encodes the notification's configuration instead of the fallback text", () => {
      const frame = encodeNotification({ ...each, configuration }, 'version=0')
      expect(frame).toEqual(encodeNotification(each, text('100000000')))
      // After the frame prefix, the text length is at offset 40 and the text is at offset 44.
      expect(toHex(frame.slice(4 + 36, 4 + 44))).toBe('000000020000003c')
      expect(new TextDecoder().decode(frame.slice(4 + 44))).toBe(text('100000000'))
    })

    test.each([
      ['prod-1.a', false, undefined],
      ['', true, { id: '' }],
      ['e'.repeat(128), true, { id: 'a:b-c', confirmedAt: zxid(10, 2) }],
    ])("carries the sender's ensemble, voter setting and history in comments (%#)", (tag, hasFixedVoters, history) => {
      const sent = hasFixedVoters ? each : { ...each, configuration }
      const ensembleId = tag || undefined
      const frame = unframed(encodeNotification(sent, 'version=100000000', { ensembleId, history }))
      expect(decodeSender(frame)).toEqual({ ensembleId, hasFixedVoters, history, isOtherImplementation: false })
      expect(value(decodeNotification(frame))).toEqual(sent)
    })

    test('attributes a frame without a leading tag to another implementation', () => {
      const untagged = unframed(encodeNotification(each, 'version=0\n#ensemble=a\n'))
      for (const frame of [untagged, untagged.subarray(0, 28)])
        expect(decodeSender(frame)).toEqual({ hasFixedVoters: false, isOtherImplementation: true })
    })

    test('decodes a configuration that has at least one member', () => {
      expect(decodedWith(text('100000000'))).toEqual({ ...each, configuration })
      expect(decodedWith('server.1=127.0.0.1:21011:21012:participant')).toMatchObject({ configurationVersion: ZERO })
    })

    test.each([
      ['only a version', 'version=100000000'],
      ['an invalid server line', 'server.1=nowhere\nversion=100000000'],
      ['an unknown key', 'server.1=a:1:2\nsecret.1=x\nversion=100000000'],
      ['an incomplete second address', 'server.1=a:1:2|b:participant\nversion=100000000'],
    ])('keeps only the configuration version if the configuration text has %s', (_name, given) => {
      expect(decodedWith(given)).toEqual(each)
    })
  })

  const head = '00000002 0000000000000003 0000000500000007 0000000000000004'
  const vote = { leader: 3, zxid: zxid(5, 7) }

  test('takes the peer epoch from the zxid in the 28-byte format', () => {
    expect(value(decodeNotification(fromHex(head)))).toEqual({
      state: 'LEADING',
      vote: { ...vote, peerEpoch: 5 },
      round: 4n,
      configurationVersion: ZERO,
    })
  })

  test('decodes the 40-byte and version 1 formats without a configuration', () => {
    const expected = { state: 'LEADING', vote: { ...vote, peerEpoch: 6 }, round: 4n, configurationVersion: ZERO }
    expect(value(decodeNotification(fromHex(`${head} 0000000000000006 00000000`)))).toEqual(expected)
    expect(value(decodeNotification(fromHex(`${head} 0000000000000006 00000001 00000000`)))).toEqual(expected)
  })

  test.each([
    ['unknown state', `00000004 ${head.slice(9)}`],
    ['less than 28 bytes', head.slice(0, -2)],
    ['configuration longer than the frame', `${head} 0000000000000006 00000002 00000005 61`],
    ['negative configuration length', `${head} 0000000000000006 00000002 fffffffe`],
    ['epoch below the 32-bit range', `${head} ffffffff00000000 00000002 00000000`],
  ])('rejects an invalid notification: %s', (_name, digits) =>
    expect(isLeft(decodeNotification(fromHex(digits)))).toBe(true),
  )

  test('clamps a peer epoch above the 32-bit range and keeps the notification (EDGE-2)', () => {
    const decoded = value(decodeNotification(fromHex(`${head} 4000000000000001 00000002 00000000`)))
    expect(decoded).toMatchObject({ round: 4n, vote: { ...vote, peerEpoch: 0x7fffffff } })
  })

  test('parses the configuration version and defaults to zero', () => {
    expect(versionOf('server.1=a\nversion=100000000')).toEqual(zxid(1, 0))
    expect(versionOf('version=ffffffffffffffff\n')).toEqual(UNTRUSTED)
    expect([versionOf(''), versionOf('version=x'), versionOf('aversion=5')]).toEqual([ZERO, ZERO, ZERO])
  })
})
