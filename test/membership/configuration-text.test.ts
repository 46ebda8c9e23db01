/** Tests that the configuration text round-trips, matches ZooKeeper's format and is safe to parse. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { ZERO, zxid } from '../../src/core/zxid.js'
import {
  configurationFrom,
  MAX_MEMBERS,
  MAX_TEXT_LENGTH,
  parseConfigurationText,
  renderConfigurationText,
} from '../../src/membership/configuration-text.js'
import { messageWith } from '../support/messages.js'
import { configuration } from './arbitraries.js'
import { cover } from '../support/cover.js'

const errorOf = (text: string): string | undefined => {
  const parsed = parseConfigurationText(text)
  return parsed._tag === 'Left' ? parsed.left : undefined
}

describe('the configuration text', () => {
  it('round-trips', async () => {
    await fc.assert(
      fc.property(configuration, (value) => {
        expect(parseConfigurationText(renderConfigurationText(value))).toEqual({ _tag: 'Right', right: value })
      }),
      { numRuns: 200 },
    )
  })

  it("matches Apache ZooKeeper's format: explicit roles, a hexadecimal version and no final newline", () => {
    const text = 'server.1=127.0.0.1:21011:21012:participant\nserver.2=b:1:2:observer;0.0.0.0:2181\nversion=100000000'
    const read = parseConfigurationText(text)
    expect(read).toMatchObject({ right: { version: { epoch: 1, counter: 0 }, members: [{ id: 1 }, { id: 2 }] } })
    expect(read._tag === 'Right' && renderConfigurationText(read.right)).toBe(text)
  })

  it('lists groups and weights before the version', () => {
    const text =
      'server.1=a:1:2:participant\nserver.2=b:1:2:participant\ngroup.7=1:2\nweight.1=3\nweight.2=1\nversion=5'
    const read = parseConfigurationText(text)
    expect(read).toMatchObject({ right: { quorums: { kind: 'Hierarchical', groups: [{ id: 7 }] } } })
    expect(read._tag === 'Right' && renderConfigurationText(read.right)).toBe(text)
  })

  it('may list members in any order and defaults to version 0', () => {
    expect(parseConfigurationText('server.10=b:1:2\nserver.9=a:1:2:observer\n')).toMatchObject({
      right: { version: ZERO, members: [{ id: 9 }, { id: 10 }], quorums: { kind: 'Majority', voters: [10] } },
    })
  })

  it('reports the first error with its location', () => {
    expect(errorOf('server.1=a:1:2\ndataDir=/x')).toEqual(messageWith(':2:', 'dataDir'))
    expect(errorOf('server.1=a:1:2\nversion=xyz')).toEqual(messageWith(':2:', 'version', 'xyz'))
    expect(errorOf('version=10000000000000000')).toEqual(messageWith('10000000000000000', 64))
    expect(errorOf('server.5=a:7\nserver.6=b:8')).toEqual(messageWith(':1:', 'server.5', 'a:7'))
    expect(errorOf('server.1=\\u12')).toEqual(messageWith('server.1', '\\u'))
  })

  it.each([
    ['an invalid number in a key', 'server.x=c:1:2', ['server.x']],
    ['a repeated server', 'server.01=c:1:2', ['server.01', 1]],
    ['weights without groups', 'weight.1=1', ['weight.1']],
    ['a voter in two groups', 'group.8=1\ngroup.7=1:2', ['group.8', 7]],
    ['an observer in a group', 'group.1=1:2:3', ['group.1', 3]],
    ['an invalid group member', 'group.1=1:2:x', ['group.1', 'x']],
    ['a weight for an observer', 'group.1=1:2\nweight.3=1', ['weight.3']],
  ])('is rejected for %s', (_, lines, values) => {
    expect(errorOf(`server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2:observer\n${lines}`)).toEqual(messageWith(...values))
  })

  it('gives a group member the weight 1 by default, and allows a group without weight', () => {
    const text = `server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\ngroup.1=1 : 2\ngroup.2=3\nweight.2=0\nweight.3=0`
    expect(configurationFrom(text)?.quorums).toMatchObject({
      groups: [{ members: [{ weight: 1 }, { weight: 0 }] }, { members: [{ weight: 0 }] }],
    })
  })

  it('is ignored by configurationFrom if it is invalid or has no members', () => {
    expect(configurationFrom('version=100000000')).toBeUndefined()
    expect(configurationFrom('')).toBeUndefined()
    expect(configurationFrom('server.1=a')).toBeUndefined()
    expect(configurationFrom('server.1=a:1:2\nversion=100000000')).toMatchObject({ version: zxid(1, 0) })
  })
})

describe('untrusted configuration text', () => {
  it('is parsed or rejected without throwing', async () => {
    const classify = cover({ isParsed: 12, isRejected: 30 })
    const piece = fc.oneof(
      fc.string({ unit: 'binary', maxLength: 20 }),
      fc.constantFrom('server.1=', 'group.1=1:', 'weight.1=', 'version=', 'a:1:2', ';2181', '\n', '\\', '[::1]'),
    )
    // Random pieces almost never form a server line, so half of the texts consist mostly of whole lines.
    const line = fc.nat(254).map((id) => `server.${id}=h${id}:1:2\n`)
    const texts = fc.oneof(
      ...[piece, fc.oneof({ weight: 8, arbitrary: line }, piece)].map((part) => fc.array(part, { maxLength: 12 })),
    )
    await fc.assert(
      fc.property(texts, (pieces) => {
        const parsed = parseConfigurationText(pieces.join(''))
        classify({
          isParsed: parsed._tag === 'Right' && parsed.right.members.length > 0,
          isRejected: parsed._tag === 'Left',
        })
        if (parsed._tag === 'Left') expect(parsed.left).not.toBe('')
        else expect(parsed.right.members.length).toBeLessThanOrEqual(pieces.length + 1)
      }),
      { numRuns: 400 },
    )
  })

  const servers = (count: number): string =>
    Array.from({ length: count }, (_, index) => `server.${index + 1}=h${index}:1:2:participant`).join('\n')

  it('is rejected if it has too many members, properties or servers per group', () => {
    expect(configurationFrom(`${servers(MAX_MEMBERS)}\nversion=1`)?.members.length).toBe(MAX_MEMBERS)
    expect(errorOf(servers(MAX_MEMBERS + 1))).toEqual(messageWith(1000))
    const line = (index: number): string => `weight.${index}=1\n`
    expect(errorOf(Array.from({ length: 3 * MAX_MEMBERS + 2 }, (_, index) => line(index)).join(''))).toEqual(
      messageWith(1000),
    )
    expect(errorOf(`server.1=a:1:2\ngroup.1=${'1:'.repeat(MAX_MEMBERS)}1`)).toEqual(messageWith(1000))
  })

  it.each(['\n', '\r', '\r\n'])('is rejected if it has more than 10,000 lines that end in %j', (end) => {
    expect(parseConfigurationText(end.repeat(9_999))._tag).toBe('Right')
    expect(errorOf(end.repeat(10_000))).toEqual(messageWith(10_000))
  })

  it('is rejected if it exceeds the length limit', () => {
    expect(parseConfigurationText(`#${'x'.repeat(MAX_TEXT_LENGTH - 1)}`)._tag).toBe('Right')
    expect(errorOf(`#${'x'.repeat(MAX_TEXT_LENGTH)}`)).toEqual(messageWith(MAX_TEXT_LENGTH))
  })

  // These inputs used to take quadratic time. A regression makes the test time out.
  it.each([
    ['a line of backslashes', `server.1=${'\\'.repeat(MAX_TEXT_LENGTH - 20)}x`],
    ['many line continuations', 'a\\\n'.repeat(MAX_TEXT_LENGTH / 3)],
    ['a group of empty server ids', `server.1=a:1:2\ngroup.1=${':'.repeat(MAX_TEXT_LENGTH - 40)}`],
    ['colons', ':'.repeat(MAX_TEXT_LENGTH)],
    ['blanks', `server.1=${' '.repeat(MAX_TEXT_LENGTH - 20)}x`],
  ])('is parsed in linear time: %s', { tags: 'gate' }, (_name, text) => {
    expect(errorOf(text)).toBeDefined()
  })
})

it.each([
  ['weight.1=2147483647', true],
  ['weight.1=2147483648', false],
  ['weight.1=x', false],
  ['weight.1=0', false],
  ['xweight.1=1', false],
  ['version=1x', false],
  ['version=x\nversion=1', true],
])('judges %j for a group of one voter', (lines, isValid) => {
  expect(errorOf(`server.1=a:1:2\ngroup.1=1\n${lines}`) === undefined).toBe(isValid)
})
