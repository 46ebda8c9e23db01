// Addresses in election handshakes are untrusted and must be validated before dialling.
import { describe, expect, it } from 'vitest'
import { isWildcard, memberAddresses, parseAddress, roundRobin, showAddress } from '../../src/transport/address.js'
import type { Configuration, ServerId } from '../../src/core/configuration.js'
import { ZERO } from '../../src/core/zxid.js'

it.each([
  ['127.0.0.1:3888', { host: '127.0.0.1', port: 3888 }],
  ['zoo-1.example.org:3888', { host: 'zoo-1.example.org', port: 3888 }],
  ['[::1]:3888', { host: '::1', port: 3888 }],
])('parses and formats %s', (text, address) => {
  expect(parseAddress(text)).toEqual(address)
  expect(showAddress(address)).toBe(text)
})

it.each([
  '',
  ' h:1',
  '[]:1',
  'host',
  'host:',
  ':3888',
  'host:0',
  'host:65536',
  'host:-1',
  '::1:3888',
  'a b:1',
  'host/x:1',
  'h:1\n',
])('rejects %j', (text) => {
  expect(parseAddress(text)).toBeUndefined()
})

it('recognizes wildcard addresses', () => {
  expect(isWildcard({ host: '0.0.0.0', port: 1 })).toBe(true)
  expect(isWildcard({ host: '::', port: 1 })).toBe(true)
  expect(isWildcard({ host: '10.0.0.1', port: 1 })).toBe(false)
})

const listing = (host: string, ...ids: readonly ServerId[]): Configuration => ({
  version: ZERO,
  members: ids.map((id) => ({ id, role: 'participant', host, quorumPort: 20 + id, electionPort: 30 + id })),
  quorums: { kind: 'Majority', voters: ids },
})

describe('member address lookup', () => {
  it('takes the address from the highest-priority configuration that lists the member', () => {
    let configurations = [listing('committed', 1, 2), listing('seen', 2, 3), listing('file', 3, 4)]
    const addressesOf = memberAddresses(() => configurations)('quorumPort')
    const hosts = (): readonly unknown[] => [1, 2, 3, 4, 5].map((id) => addressesOf(id)[0]?.host)
    expect(hosts()).toEqual(['committed', 'committed', 'seen', 'file', undefined])
    configurations = configurations.with(1, listing('next', 3))
    expect(hosts()).toEqual(['committed', 'committed', 'next', 'file', undefined])
    configurations = configurations.slice(0, 1)
    expect(hosts()).toEqual(['committed', 'committed', undefined, undefined, undefined])
    configurations = [listing('committed', 2, 5)]
    expect(hosts()).toEqual([undefined, 'committed', undefined, undefined, 'committed'])
  })

  it.each([1, 9])('returns the same array for server %i while the configurations are the same', (id) => {
    const listed = listing('h', 1)
    const addressesOf = memberAddresses(() => [listed])('quorumPort')
    expect(addressesOf(id)).toBe(addressesOf(id))
  })

  it('returns the quorum port or the election port, as requested', () => {
    const addressOf = memberAddresses(() => [listing('h', 1)])
    expect([addressOf('quorumPort')(1)[0]?.port, addressOf('electionPort')(1)[0]?.port]).toEqual([21, 31])
  })

  it("cycles through a member's addresses", () => {
    const listed = listing('h', 1)
    const members = listed.members.map((each) => ({
      ...each,
      otherAddresses: [{ host: 'other', quorumPort: 22, electionPort: 32 }],
    }))
    const dialled = roundRobin(memberAddresses(() => [{ ...listed, members }])('quorumPort'))
    expect([dialled(1), dialled(1), dialled(1)].map((each) => each?.host)).toEqual(['h', 'other', 'h'])
    expect(dialled(9)).toBeUndefined()
  })
})
