/**
 * Tests numeric zoo.cfg values. Values that Apache ZooKeeper accepts must be accepted, and results must be in range.
 */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { MAX_INT } from '../../src/configuration/codecs.js'
import { readKeys, ROWS } from '../../src/configuration/keys.js'
import { parse, readValue } from '../../src/configuration/zoo-cfg.js'
import { decodeWholeNumber, parseWholeNumber } from '../../src/text/whole-number.js'
import { messageWith } from '../support/messages.js'

const RANGES = ROWS.flatMap(({ name, range }) => (range === undefined ? [] : [[name, range] as const]))

/** Decodes the value of one key. Returns its value as a number, its value as text, and any message. */
const read = (key: string, text: string) => {
  const result = { kind: 'Valid', value: NaN, printed: '', message: '' }
  readKeys((name, syntax, byDefault) => {
    if (name !== key) return byDefault
    const value =
      readValue(key, text, syntax, byDefault, {
        error: (_kind, _key, message) => Object.assign(result, { kind: 'Refused', message }),
        warn: (_key, message) => Object.assign(result, { kind: 'Replaced', message }),
      }) ?? byDefault
    Object.assign(result, { value, printed: value === undefined ? '' : syntax.codec.encode(value) })
    return value
  })
  return result
}

const EDGES = [
  '-2147483648',
  '-5',
  '-1',
  '0',
  '1',
  '2',
  '+5',
  '007',
  '0x10',
  '2147483647',
  '2147483648',
  '1e3',
  'x',
  ' ',
]

/** Each input with the results of `Integer.getInteger` and `Long.parseLong` in Java 17. Undefined means invalid. */
const SPELLINGS: readonly (readonly [string, number | undefined, number | undefined])[] = [
  ['0x100000', 1_048_576, undefined],
  ['0X10', 16, undefined],
  ['#ff', 255, undefined],
  ['010', 8, 10],
  ['-0x10', -16, undefined],
  ['+0x10', 16, undefined],
  ['08', undefined, 8],
  [' 5', undefined, undefined],
  ['', undefined, undefined],
  ['0x', undefined, undefined],
  ['-1', -1, -1],
  ['+1', 1, 1],
  ['0', 0, 0],
  ['-', undefined, undefined],
  ['+-1', undefined, undefined],
  ['1e3', undefined, undefined],
  ['١', 1, 1],
  ['1 # one', undefined, undefined],
]

/**
 * Settings that `QuorumPeerConfig` of Apache ZooKeeper 3.8.0 accepts, each with the value that this implementation
 * derives from it.
 */
const ACCEPTED_BY_APACHE = [
  ['snapCount', '1', 2],
  ['snapCount', '-1', 2],
  ['snapCount', 'x', 100_000],
  ['snapCount', '0x10', 16],
  ['autopurge.snapRetainCount', '-1', 3],
  ['autopurge.snapRetainCount', '1', 3],
  ['maxClientCnxns', '-1', 0],
  ['maxCnxns', '-1', 0],
  ['globalOutstandingLimit', '0', 1],
  ['globalOutstandingLimit', '-1', 1],
  ['commitLogCount', '0', 500],
  ['commitLogCount', '1.5', 500],
  ['preAllocSize', '-1', 0],
  ['preAllocSize', '2147483647', 1 << 20],
  ['jute.maxbuffer', '0x200000', 2_097_152],
  ['jute.maxbuffer', '#200000', 2_097_152],
  ['jute.maxbuffer', '010000000', 2_097_152],
  ['jute.maxbuffer', '0', 1_048_575],
  ['jute.maxbuffer', '2147483648', 1_048_575],
  ['minSessionTimeout', '0', 0],
  ['minSessionTimeout', '+5', 5],
  ['maxSessionTimeout', '2147483647', 2_147_483_647],
  ['tickTime', '1', 1],
] as const

describe('integer parsing', () => {
  it.each(SPELLINGS)('parses %j as Java does', (text, decoded, parsed) => {
    expect([decodeWholeNumber(text), parseWholeNumber(text)]).toEqual([decoded, parsed])
  })

  it('round-trips any safe integer', async () => {
    await fc.assert(
      fc.property(fc.maxSafeInteger(), (number) => {
        expect(parseWholeNumber(String(number))).toBe(number === 0 ? 0 : number)
      }),
    )
  })
})

describe('autopurge.purgeInterval', () => {
  const key = 'autopurge.purgeInterval'

  it.each([
    ['0', 0, '0'],
    ['2', 7_200_000, '2'],
    ['2147483647', MAX_INT * 3_600_000, '2147483647'],
    ['1d', 86_400_000, '24'],
    ['1H', 3_600_000, '1'],
    ['30m', 1_800_000, '30m'],
    ['90s', 90_000, '90s'],
    ['1500ms', 1500, '1500ms'],
  ])('parses %s as %i ms and prints it as %s', (text, value, printed) => {
    expect(read(key, text)).toMatchObject({ kind: 'Valid', value, printed })
  })

  it.each(['-1', '-5m'])('disables purging for %s, with a warning', (text) => {
    expect(read(key, text)).toMatchObject({ kind: 'Replaced', value: 0 })
  })

  it.each(['m', '1.5h', '30 m', '1w', '1h30m', '2147483648', '2147483647d'])('rejects %s', (text) => {
    expect(read(key, text).kind).toBe('Refused')
  })
})

describe('numeric keys', () => {
  it.each(ACCEPTED_BY_APACHE)('parse %s=%s as %i', (key, text, value) => {
    expect(read(key, text)).toMatchObject({ value })
  })

  it.each(RANGES.flatMap(([key, range]) => EDGES.map((text) => [key, text, range] as const)))(
    '%s=%j never results in an out-of-range setting',
    (key, text, { min, max }) => {
      const { kind, message, value } = read(key, text)
      if (kind === 'Refused') expect(message).toEqual(messageWith(min, max))
      else {
        expect(Number.isInteger(value) && value >= min && value <= max).toBe(true)
        if (kind === 'Replaced') expect(message).toContain(String(value))
        else expect([parseWholeNumber(text), decodeWholeNumber(text)]).toContain(value)
      }
      const parsed = parse(`dataDir=/d\n${key}=${text}`, 'zoo.cfg')
      expect(parsed._tag === 'Right' || parsed.left.every((error) => error.kind !== 'Malformed')).toBe(true)
    },
  )

  it('accept 0.5 and -1 as fractions, and use the default for an invalid fraction', () => {
    const key = 'snapshotSizeFactor'
    expect([read(key, '0.5'), read(key, '-1')]).toMatchObject([
      { kind: 'Valid', value: 0.5 },
      { kind: 'Valid', value: -1 },
    ])
    for (const text of ['1.1', 'x', '0,5']) expect(read(key, text)).toMatchObject({ kind: 'Replaced', value: 0.33 })
  })

  it('never yield a value above the 32-bit maximum', async () => {
    await fc.assert(
      fc.property(fc.constantFrom(...RANGES), fc.string({ maxLength: 60 }), ([key], text) => {
        const { printed, value } = read(key, text)
        // `serverId` has no default.
        fc.pre(key !== 'serverId' || printed !== '')
        expect(Number.isInteger(value) && value <= MAX_INT).toBe(true)
      }),
    )
  })

  it('initLimit is clamped to the maximum timer delay', () => {
    const lines = [
      'dataDir=/d',
      'tickTime=2000',
      'initLimit=2147483647',
      'syncLimit=5',
      'server.1=a:1:2',
      'server.2=b:1:2',
    ]
    expect(parse(lines.join('\n'), 'zoo.cfg')).toMatchObject({
      right: { settings: { initLimit: 1_073_741, syncLimit: 5 }, warnings: [{ key: 'initLimit', line: 3 }] },
    })
  })

  it('initLimit and syncLimit may be zero or negative only on a standalone server', () => {
    for (const limit of ['0', '-1'])
      expect(parse(`dataDir=/d\ninitLimit=${limit}\nsyncLimit=${limit}`, 'zoo.cfg')).toMatchObject({
        right: { settings: { initLimit: 10, syncLimit: 5 }, warnings: [{ key: 'initLimit' }, { key: 'syncLimit' }] },
      })
    expect(parse('dataDir=/d\nserver.1=a:1:2\nserver.2=b:1:2\ninitLimit=0\nsyncLimit=1', 'zoo.cfg')._tag).toBe('Left')
  })
})
