/** Tests the parsing of `zab init --hosts`. */
import { left, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { parseServerSpecs } from '../../../src/operator/folders/server-specs.js'

const voter = { role: 'participant' } as const

describe('host list parsing', () => {
  it('assigns default ports, and consecutive ports on a shared host', () => {
    expect(parseServerSpecs('a,b:2300,A', '[::1]')).toEqual(
      right([
        { id: 1, ...voter, host: 'a', client: 2281, quorum: 2888, election: 3888, admin: 8080, metrics: 7000 },
        { id: 2, ...voter, host: 'b', client: 2300, quorum: 2888, election: 3888, admin: 8080, metrics: 7000 },
        { id: 3, ...voter, host: 'A', client: 2282, quorum: 2889, election: 3889, admin: 8081, metrics: 7001 },
        {
          id: 4,
          role: 'observer',
          host: '::1',
          client: 2281,
          quorum: 2888,
          election: 3888,
          admin: 8080,
          metrics: 7000,
        },
      ]),
    )
  })

  it('keeps the id of an existing server, and gives a new one an unused id and free ports', () => {
    const present = {
      ...voter,
      id: 7,
      host: 'a',
      client: 2281,
      quorum: 2888,
      election: 3888,
      admin: 8080,
      metrics: 7000,
    }
    const added = {
      ...voter,
      id: 10,
      host: 'a',
      client: 2282,
      quorum: 2889,
      election: 3889,
      admin: 8081,
      metrics: 7001,
    }
    expect(parseServerSpecs('a:2282', 'A:2281', 2281, [present], 9)).toEqual(
      right([added, { ...present, role: 'observer' }]),
    )
    expect(parseServerSpecs('a,a:2281', undefined, 2281, [present])).toEqual(left(expect.stringContaining('a:2281')))
  })

  it('accepts spaces after commas, and keeps a trailing dot for the resolver', () => {
    expect(parseServerSpecs('a.example.org., b')).toMatchObject({ right: [{ host: 'a.example.org.' }, { host: 'b' }] })
  })

  // The example of valid input that each kind of error must show.
  const EXAMPLES = { host: 'one.example.org', ports: 'host:2281:2888:3888', duplicate: 'host:2282:2889:3889' }

  it.each([
    ['a,b,', 'a,b,', 'comma'],
    ['a..', 'a..', EXAMPLES.host],
    ['10.0.0.1.', '10.0.0.1.', EXAMPLES.host],
    ['[fe80::1%eth0]', 'fe80::1%eth0', EXAMPLES.host],
    ['fd00::1', 'fd00::1', '[::1]'],
    ['https://a', 'https://', 'host:port'],
    ['server.1=a:2888:3888', 'server.1=a', 'server.N='],
    ['a.:2281,A:2281', 'a:2281', EXAMPLES.duplicate],
    ['0.0.0.0', '0.0.0.0', EXAMPLES.host],
    ['$(id)', '$(id)', EXAMPLES.host],
    ['-oProxyCommand=x', '-oProxyCommand=x', EXAMPLES.host],
    ['1.2.3', '1.2.3', EXAMPLES.host],
    [`${'a'.repeat(70)}.org`, 'aaa.org', EXAMPLES.host],
    ['a:0', 'a:0', EXAMPLES.ports],
    ['a:1:2:3:4', 'a:1:2:3:4', EXAMPLES.ports],
    ['a:2281,a:2281', 'a:2281', EXAMPLES.duplicate],
    ['a:2888', 'a:2888', EXAMPLES.duplicate],
  ])('rejects %s and shows a valid example', (servers, invalid, example) => {
    for (const value of [invalid, example])
      expect(parseServerSpecs(servers)).toEqual(left(expect.stringContaining(value)))
  })
})

it.each(['a:2888:3888,b:2888:3888', 'a:2888:3888;2181', 'a:2888:3888:observer'])(
  'names the order of ports for %s',
  (hosts) => {
    expect(parseServerSpecs(hosts)).toMatchObject({
      left: expect.stringContaining('clientPort:quorumPort:electionPort'),
    })
  },
)
