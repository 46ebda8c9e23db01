/** Tests the resulting configuration, validation order and record of reconfig requests (RECFG-1, RECFG-2). */
// The invalid test input contains a word that the prose linter rejects.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Configuration } from '../../src/core/configuration.js'
import { UNTRUSTED, ZERO, zxid } from '../../src/core/zxid.js'
import { apply } from '../../src/service/apply.js'
import { configurationIn, configurationOf } from '../../src/service/configuration-node.js'
import { renderServerLine } from '../../src/membership/server-line.js'
import { MAX_MEMBERS, parseConfigurationText } from '../../src/membership/configuration-text.js'
import { digestOf, empty, withConfigurationText } from '../../src/service/database.js'
import type { Database } from '../../src/service/database.js'
import { errorCode } from '../../src/service/error.js'
import type { ErrorName } from '../../src/service/error.js'
import { prepare } from '../../src/service/prepare.js'
import type { WriteContext } from '../../src/service/prepare.js'
import { movedMemberOf, proposedConfiguration } from '../../src/service/reconfigure.js'
import type { EnsembleView } from '../../src/service/reconfigure.js'
import type { ReconfigRequest, WriteRequest } from '../../src/service/request.js'
import { draftOf, find, finish, remove, statOf } from '../../src/service/tree.js'
import { ensemble } from '../membership/arbitraries.js'
import { contextAt, entryOf } from './histories.js'
import { value } from '../support/decoded.js'

const of = (...lines: readonly string[]): Configuration => value(parseConfigurationText(lines.join('\n')))

const line = (id: number, role = 'participant', client = ';2181'): string =>
  `server.${id}=h${id}:2888:3888:${role}${client}`

const THREE = of(line(1), line(2), line(3, 'observer'), 'version=100000000')
const GROUPS = of(line(1), line(2), line(3), 'group.1=1', 'group.2=2:3', 'version=100000000')
const AT = zxid(1, 9)

const request = (wanted: Partial<ReconfigRequest> = {}): ReconfigRequest => ({
  op: 'reconfig',
  joining: null,
  leaving: null,
  newMembers: null,
  fromConfig: UNTRUSTED,
  ...wanted,
})

const propose = (wanted: Partial<ReconfigRequest>, committed = THREE, listed = committed): Configuration | number => {
  const result = proposedConfiguration(committed, request(wanted), AT)
  if (result._tag === 'Left') return result.left
  return movedMemberOf(committed.members, listed, result.right) ? errorCode.BADARGUMENTS : result.right
}

const versioned = (...lines: readonly string[]): Configuration => ({ ...of(...lines), version: AT })

describe('an incremental reconfiguration', () => {
  it('adds joining servers and removes leaving servers', () => {
    expect(propose({ joining: `${line(5)}, ${line(4, 'observer')}`, leaving: '2,3' })).toEqual(
      versioned(line(1), line(4, 'observer'), line(5)),
    )
    expect(propose({ joining: line(4) })).toEqual(versioned(line(1), line(2), line(3, 'observer'), line(4)))
    expect(propose({ leaving: ' 3 ' })).toEqual(versioned(line(1), line(2)))
  })

  it('is rejected if it lists more servers than the member limit', () => {
    const many = Array.from({ length: MAX_MEMBERS + 1 }, (_, index) => 10 + index)
    expect(propose({ leaving: many.slice(1).join() })).toEqual(versioned(line(1), line(2), line(3, 'observer')))
    expect(propose({ leaving: many.join() })).toBe(errorCode.BADARGUMENTS)
    expect(propose({ joining: many.map((id) => line(id)).join() })).toBe(errorCode.BADARGUMENTS)
  })

  it('changes the role or client address of an existing member', () => {
    expect(propose({ joining: line(3) })).toEqual(versioned(line(1), line(2), line(3)))
    expect(propose({ joining: line(2, 'observer', ';c2:2182') })).toEqual(
      versioned(line(1), line(2, 'observer', ';c2:2182'), line(3, 'observer')),
    )
    expect(propose({ joining: `${line(3)},${line(3, 'observer', ';2182')}` })).toEqual(
      versioned(line(1), line(2), line(3, 'observer', ';2182')),
    )
  })

  it('keeps a server that is listed as both leaving and joining', () => {
    expect(propose({ joining: line(3), leaving: '3' })).toEqual(versioned(line(1), line(2), line(3)))
  })

  it('ignores unknown leaving servers, and changes only the version if the request is empty', () => {
    expect(propose({ leaving: '9,9,3' })).toEqual(versioned(line(1), line(2)))
    for (const nothing of [{}, { joining: '', leaving: '' }, { joining: ' , ' }])
      expect(propose(nothing)).toEqual({ ...THREE, version: AT })
  })

  it('keeps existing members that have no client address', () => {
    const committed = of(line(1, 'participant', ''), line(2, 'participant', ''), 'version=0')
    expect(propose({ joining: line(3) }, committed)).toEqual(
      versioned(line(1, 'participant', ''), line(2, 'participant', ''), line(3)),
    )
  })

  it('is rejected for hierarchical quorums', () => {
    expect(propose({ leaving: '3' }, GROUPS)).toBe(errorCode.BADARGUMENTS)
  })
})

describe('a non-incremental reconfiguration', () => {
  it('replaces all members and the version', () => {
    const lines = [line(2), line(7)]
    expect(propose({ newMembers: lines.join(',') })).toEqual(versioned(...lines))
    expect(propose({ newMembers: [...lines, 'version=77'].join('\n') })).toEqual(versioned(...lines))
    expect(propose({ newMembers: lines.join(','), joining: '', leaving: ' ' })).toEqual(versioned(...lines))
  })

  it('can add and remove groups', () => {
    const grouped = [line(1), line(2), line(3), 'group.1=1:2', 'group.2=3', 'weight.3=2']
    expect(propose({ newMembers: grouped.join(',') })).toEqual(versioned(...grouped))
    expect(propose({ newMembers: line(1) }, GROUPS)).toEqual(versioned(line(1)))
  })

  it('allows multiple addresses per server only if the committed configuration uses them', () => {
    const several = 'server.1=a:1:2|b:1:2;3'
    expect(propose({ newMembers: several }, of('server.9=z:1:2', 'version=5'))).toBe(errorCode.BADARGUMENTS)
    expect(propose({ newMembers: several }, of('server.9=z:1:2|y:1:2', 'version=5'))).toMatchObject({
      members: [{ id: 1, host: 'a', otherAddresses: [{ host: 'b', quorumPort: 1, electionPort: 2 }] }],
    })
  })

  it('accepts any valid set of members that have client addresses', async () => {
    await fc.assert(
      fc.property(ensemble, (wanted) => {
        const members = wanted.members.map(({ otherAddresses: _, ...member }, index) => ({
          ...member,
          host: `m${index}`,
          clientAddress: { host: '0.0.0.0', port: 65_535 - (member.quorumPort > 60_000 ? 60_000 : 0) },
        }))
        const lines = members.map((member) => `server.${member.id}=${renderServerLine(member)}`)
        const voters = members.filter(({ role }) => role === 'participant').map(({ id }) => id)
        const committed = of('server.999=z:1:2', 'version=5')
        const expected = { version: AT, members, quorums: { kind: 'Majority', voters } }
        const ports = members.map(({ electionPort, quorumPort, clientAddress: { port } }) => [
          electionPort,
          quorumPort,
          port,
        ])
        fc.pre(ports.every((three) => new Set(three).size === 3))
        expect(propose({ newMembers: lines.join(',') }, committed)).toEqual(expected)
        // The equivalent incremental request gives the same result.
        expect(propose({ joining: lines.join(','), leaving: '999' }, committed)).toEqual(expected)
      }),
    )
  })
})

describe('reconfig argument validation', () => {
  it.each<readonly [string, Partial<ReconfigRequest>]>([
    ['newMembers combined with joining', { newMembers: line(1), joining: line(2) }],
    ['newMembers combined with leaving', { newMembers: line(1), leaving: '2' }],
    ['a malformed server line', { joining: 'server.4=h4' }],
    ['a missing server id', { joining: 'server.=h4:1:2;3' }],
    ['a valid line followed by an invalid line', { joining: `${line(4)},unknown` }],
    ['a group in the joining list', { joining: 'group.1=1' }],
    ['a host name in the leaving list', { leaving: 'h1' }],
    ['a negative server id', { leaving: '-1' }],
    ['a joining server without a client port', { joining: line(4, 'participant', '') }],
    ['a server in newMembers without a client port', { newMembers: `${line(1)},${line(2, 'participant', '')}` }],
    ['an empty member list', { newMembers: '' }],
    ['an ensemble with only observers', { newMembers: `${line(1, 'observer')},${line(2, 'observer')}` }],
    ['removing all servers', { leaving: '1,2,3' }],
    ['removing all voters', { leaving: '1,2' }],
    ['turning all voters into observers', { joining: `${line(1, 'observer')},${line(2, 'observer')}` }],
    ['an unknown key', { newMembers: `${line(1)},dataDir=/d` }],
    ['a duplicate server', { newMembers: `${line(1)},${line(1)}` }],
    ['a voter without a group', { newMembers: `${line(1)},${line(2)},group.1=1` }],
    ['a wildcard host', { joining: 'server.4=0.0.0.0:2888:3888;2181' }],
    ['a changed host', { joining: 'server.2=elsewhere:2888:3888;2181' }],
    ['a changed quorum port', { joining: 'server.2=h2:2889:3888;2181' }],
    ['a changed election port', { newMembers: `${line(1)},server.2=h2:2888:3889;2181` }],
    ['leaving and rejoining with a different host', { joining: 'server.2=elsewhere:2888:3888;2181', leaving: '2' }],
    ['a duplicate quorum address', { joining: 'server.4=h1:2888:3889;2182' }],
    ["an election address that is another server's quorum address", { joining: 'server.4=h1:3889:2888;2182' }],
    ['a duplicate client port on one host', { joining: 'server.4=h1:2889:3889;2181' }],
    [
      'a duplicate client address',
      { newMembers: `${line(1, 'participant', ';c:1')},${line(2, 'participant', ';c:1')}` },
    ],
    ['a client port that equals the quorum port', { joining: 'server.4=h4:2888:3888;2888' }],
    ['a newline in a host', { newMembers: `${line(1)},server.4=a\\nb:1:2;3` }],
    ['a backslash in a host', { joining: 'server.4=a\\b:1:2;3' }],
    ['a lone surrogate in a host', { newMembers: `${line(1)},server.4=a\\ud800:1:2;3` }],
    ['too many members', { joining: Array.from({ length: 1000 }, (_, index) => line(index + 4)).join(',') }],
  ])('rejects %s (%#)', (_name, wanted) => {
    expect(propose(wanted)).toBe(errorCode.BADARGUMENTS)
  })

  it.each([
    { id: 2, inFile: 'moved', wanted: 'moved', isAccepted: true },
    { id: 2, inFile: 'moved', wanted: 'h2', isAccepted: true },
    { id: 2, inFile: 'moved', wanted: 'other', isAccepted: false },
    { id: 2, inFile: '0.0.0.0', wanted: 'moved', isAccepted: false },
    { id: 4, inFile: 'h4', wanted: 'moved', isAccepted: false },
  ])('compares the host $wanted of server $id with $inFile in zoo.cfg', ({ id, inFile, wanted, isAccepted }) => {
    const at = (host: string): string => line(id).replace(`h${id}`, host)
    expect(propose({ joining: at(wanted) }, THREE, of(at(inFile)))).toEqual(
      isAccepted ? versioned(line(1), at(wanted), line(3, 'observer')) : errorCode.BADARGUMENTS,
    )
  })

  it('accepts an observer with a wildcard host', () => {
    expect(propose({ joining: 'server.4=0.0.0.0:2888:3888:observer;2181' })).toMatchObject({ version: AT })
  })

  it('requires a committed wildcard host to be replaced', () => {
    const committed = of(line(1), line(2), 'server.3=[::]:2888:3888;2181', 'version=5')
    expect(propose({ joining: line(4) }, committed)).toBe(errorCode.BADARGUMENTS)
    expect(propose({ joining: line(3) }, committed)).toEqual({ ...of(line(1), line(2), line(3)), version: AT })
  })

  it('accepts the same wildcard or loopback client address on different hosts', () => {
    const client = (id: number, address: string): string => line(id, 'participant', `;${address}`)
    for (const address of ['2181', '0.0.0.0:2181', '[::]:2181', '127.0.0.1:2181', 'localhost:2181'])
      expect(propose({ newMembers: `${client(1, address)},${client(2, address)}` })).toMatchObject({ version: AT })
  })
})

const view = (check: EnsembleView['check'] = () => undefined, committed = THREE): EnsembleView => ({
  committed,
  isPending: false,
  check,
})
const inProgress = { ...view(), isPending: true }
const noQuorum = view(() => errorCode.NEWCONFIGNOQUORUM)

const SUPER = [{ scheme: 'super', id: '' }]

const start: Database = withConfigurationText(empty, 'version=100000000', zxid(1, 0))

const contextOf = (overrides: Partial<WriteContext> = {}): WriteContext => ({
  ...contextAt(9, 7n),
  ids: SUPER,
  ensemble: view(),
  ...overrides,
})

const withoutEnsemble: WriteContext = { ...contextAt(9, 7n), ids: SUPER }

describe('a reconfig request', () => {
  const wanted = request({ joining: line(4), leaving: '3' })
  const TEXT = [line(1), line(2), line(4)]
    .map((each) => each.replace(';2181', ';0.0.0.0:2181'))
    .concat('version=100000009')
    .join('\n')

  it('writes and returns the configuration text, with its zxid as the version', () => {
    const { record, digest, applied } = prepare(start, contextOf(), wanted)
    const data = new TextEncoder().encode(TEXT)
    expect(record).toEqual({ type: 'reconfig', path: '/zookeeper/config', data, version: -1 })
    const node = find(applied.database.tree, '/zookeeper/config')
    if (node === undefined) throw new Error('/zookeeper/config does not exist')
    expect(applied.result).toEqual({ error: 0, body: { op: 'reconfig', data, stat: statOf(node) } })
    expect(statOf(node)).toMatchObject({ version: -1, mzxid: AT, aversion: -1, dataLength: data.length })
    expect(applied.changes).toMatchObject([{ type: 'dataChanged', path: '/zookeeper/config' }])
    // The digest is unchanged, because it excludes /zookeeper/config.
    expect(digest).toBe(digestOf(start))
    expect(digestOf(applied.database)).toBe(digestOf(start))
    expect(configurationIn(applied.database)).toEqual(versioned(line(1), line(2), line(4)))
  })

  it('has the same result on every replica as on the leader', () => {
    const context = contextOf()
    const { record, digest, applied } = prepare(start, context, wanted)
    const entry = entryOf(context, record, digest)
    expect(apply(start, entry)).toEqual(applied)
    expect(configurationOf(entry.transaction)).toEqual(configurationIn(applied.database))
    // Replay the transaction over a snapshot that already includes it.
    expect(configurationIn(apply(applied.database, entry).database)).toEqual(configurationIn(applied.database))
  })

  it('runs the quorum check on the proposed configuration', () => {
    const seen: Configuration[] = []
    const check: EnsembleView['check'] = (configuration) => {
      seen.push(configuration)
      return undefined
    }
    prepare(start, contextOf({ ensemble: view(check) }), wanted)
    expect(seen.at(-1)).toEqual(versioned(line(1), line(2), line(4)))
  })

  it('accepts the current version or −1, and rejects any other version', () => {
    for (const fromConfig of [UNTRUSTED, THREE.version])
      expect(prepare(start, contextOf(), request({ fromConfig })).record.type).toBe('reconfig')
    for (const fromConfig of [ZERO, zxid(1, 1), zxid(0, 0xffffffff), zxid(-1, 0)])
      expect(prepare(start, contextOf(), request({ fromConfig })).record).toEqual({
        type: 'error',
        error: errorCode.BADVERSION,
      })
  })
})

describe('reconfig validation order', () => {
  /** The first request fails every check. Each later step fixes the error that the previous step reported. */
  const wrong = request({ joining: 'unknown', fromConfig: ZERO })
  const unauthenticated = { ids: [] } as const
  const steps: readonly (readonly [ErrorName, WriteContext, WriteRequest])[] = [
    ['RECONFIGDISABLED', { ...withoutEnsemble, ...unauthenticated, session: 'expired' }, wrong],
    ['SESSIONEXPIRED', contextOf({ ...unauthenticated, session: 'expired', ensemble: inProgress }), wrong],
    ['SESSIONMOVED', contextOf({ ...unauthenticated, session: 'moved', ensemble: inProgress }), wrong],
    ['RECONFIGINPROGRESS', contextOf({ ...unauthenticated, ensemble: inProgress }), wrong],
    ['BADVERSION', contextOf({ ...unauthenticated, ensemble: noQuorum }), wrong],
    ['BADARGUMENTS', contextOf({ ...unauthenticated, ensemble: noQuorum }), request({ joining: 'unknown' })],
    ['NEWCONFIGNOQUORUM', contextOf({ ...unauthenticated, ensemble: noQuorum }), request({ joining: line(4) })],
    ['NOAUTH', contextOf(unauthenticated), request({ joining: line(4) })],
  ]

  it.each(steps)('reports %s if all earlier checks pass', (name, context, writeRequest) => {
    const { record, digest, applied } = prepare(start, context, writeRequest)
    expect(record).toEqual({ type: 'error', error: errorCode[name] })
    expect(digest).toBeUndefined()
    expect(applied).toEqual({
      database: { ...start, lastProcessed: AT },
      result: { error: errorCode[name], body: undefined },
      changes: [],
    })
  })

  it('reports NONODE if a snapshot from another implementation lacks /zookeeper/config', () => {
    const draft = draftOf(start.tree)
    expect(remove(draft, '/zookeeper/config')).toBeDefined()
    const tree = finish(draft)
    const { record } = prepare({ ...start, tree }, contextOf(), request({ joining: line(4) }))
    expect(record).toEqual({ type: 'error', error: errorCode.NONODE })
  })
})
