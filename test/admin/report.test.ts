/** Tests what a server tells `zab status`. */
import { expect, it } from 'vitest'
import { type Report, reportCodec, reportOf } from '../../src/admin/report.js'
import type { AdminView } from '../../src/admin/view.js'
import { secret } from '../../src/service/secret.js'
import { sessionKeysOf } from '../../src/service/session-key.js'
import { readJson } from '../../src/text/json.js'
import { value } from '../support/decoded.js'
import { messageWith } from '../support/messages.js'
import { leading, view } from './view.js'

const { peer } = view.state
const { committed } = peer.configuration
const withState = (state: Partial<AdminView['state']>): Partial<AdminView> => ({ state: { ...view.state, ...state } })
const NO_CLIENTS = { metrics: { ...view.metrics, mode: 'not serving' } } as const
const OUTDATED = { lines: () => ({ isWriting: true, problem: 'outdated' }) }
const STOPPED = { service: { kind: 'NotServing' }, peer: { ...peer, role: { kind: 'Stopped' } } } as const

it('survives JSON, although a limit is infinite', () => {
  const report = reportOf(view)
  expect(value(readJson(reportCodec, JSON.stringify(report)))).toEqual(report)
  expect(report).toMatchObject({
    ...{ id: 1, startedAtMs: 1, role: 'leader', zxid: '0x50000001d', problem: undefined },
    configurations: [messageWith('server.4')],
    members: ['leading', 'following', 'disconnected', 'observing'].map((status, index) => ({ id: index + 1, status })),
    load: { treeBytes: view.state.database.tree.footprint.bytes, connections: 2 },
  })
})

it.each<[string, Partial<AdminView>, Partial<Record<keyof Report, unknown>>]>([
  ['a leader that serves no clients', NO_CLIENTS, { role: 'leader', problem: undefined }],
  ['a standalone server', { standalone: true }, { role: 'standalone', configurations: [] }],
  ['outdated lines', OUTDATED, { linesProblem: 'outdated', isWritingLines: true }],
  [
    'the lines of a server that may have missed a change',
    { ...OUTDATED, ...NO_CLIENTS, ...withState(STOPPED) },
    { role: 'not serving', linesProblem: undefined, isWritingLines: undefined },
  ],
  ['a refusal', withState({ ...STOPPED, leaderRefusal: 'refusal' }), { problem: 'refusal' }],
  [
    'an obstacle before a refusal',
    { ...withState({ ...STOPPED, leaderRefusal: 'refusal' }), obstacle: () => 'obstacle' },
    { problem: 'obstacle' },
  ],
  [
    'a lost quorum before an obstacle',
    { ...withState({ peer: { ...peer, role: { ...leading, learners: [] } } }), obstacle: () => 'obstacle' },
    { problem: messageWith('quorum') },
  ],
  [
    'a pending change',
    withState({
      peer: { ...peer, configuration: { committed, lastSeen: { ...committed, version: { epoch: 5, counter: 1 } } } },
    }),
    { configurations: [messageWith('version=0'), messageWith('version=500000001')] },
  ],
  ['the highest id', withState({ recordedMembers: { known: committed.members.toReversed() } }), { lastId: 4 }],
  [
    'only the tested paths',
    {
      failoverPaths: [
        { server: 2, state: 'Works', detail: '' },
        { server: 3, state: 'Untested', detail: '' },
        { server: 4, state: 'Refused', detail: 'why' },
      ],
    },
    {
      paths: [
        { to: 2, problem: undefined },
        { to: 4, problem: 'why' },
      ],
    },
  ],
])('reports %s', (_, change, expected) => {
  expect(reportOf({ ...view, ...change })).toMatchObject(expected)
})

it('has equal fingerprints for equal logins in any order, and only counts the logins without a secret', () => {
  const sessionKeys = sessionKeysOf(secret(`${'a'.repeat(32)},public`))
  const keys = ['a1 b2', 'b2 a1', 'a1 b3'].map((logins) => {
    const users = new Map(logins.split(' ').map((login) => [login.charAt(0), secret(login)]))
    const sasl = { users, superUser: undefined, nonceOf: String }
    const service = { ...view.config.service, sasl, sessionKeys, superDigest: secret('super:x') }
    return reportOf({ ...view, config: { ...view.config, service } }).keys
  })
  const fingerprints = keys.map(([first]) => first?.logins)
  expect(fingerprints.map((each) => fingerprints.indexOf(each))).toEqual([0, 0, 2])
  expect(keys[0]?.[1]).toEqual({ id: 'public', logins: '3' })
})
