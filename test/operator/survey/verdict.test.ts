/** Tests the verdict of `zab status` on scripted responses. Server 1 leads, and no server line has a client address. */
import { left, right } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { checkFit } from '../../../src/admin/misfits.js'
import { type Report, REPORT_WORD, reportOf } from '../../../src/admin/report.js'
import { REVOKED_KEY } from '../../../src/configuration/revocations.js'
import { COMPARE_FIRST } from '../../../src/server/log-event.js'
import { NO_LEADER } from '../../../src/server/reports/waiting.js'
import { LOCAL_SERVER } from '../../../src/client/connect-string.js'
import { EXIT } from '../../../tools/cli/exit-code.js'
import { showVerdict } from '../../../tools/cli/status/show.js'
import { type Access, survey } from '../../../src/operator/survey/survey.js'
import { verdictOf } from '../../../src/operator/survey/verdict.js'
import { view } from '../../admin/view.js'
import { messageWith, type Value } from '../../support/messages.js'

const linesOf = (...ids: readonly number[]): string => ids.map((id) => `server.${id}=h${id}:2888:3888\n`).join('')

interface Setup {
  readonly ids?: readonly number[]
  readonly groups?: string
  readonly suffix?: string
  readonly withoutReport?: number
  readonly unreachable?: number
  /** The connection error of each server that does not respond. */
  readonly errors?: Readonly<Record<number, string>>
  readonly apache?: readonly number[]
  /** The watches of each Apache ZooKeeper server. Without them, it refuses `mntr`. */
  readonly watches?: number
  readonly apacheTickTime?: number
  /** The zxid in the response to `srvr`. */
  readonly zxid?: string
  readonly [id: number]: Partial<Report>
}

const accessTo = (setup: Setup): Access => {
  const { ids = [1, 2, 3], groups = '', apache = [], unreachable, watches } = setup
  const text = linesOf(...ids).replaceAll('\n', `${setup.suffix ?? ''}\n`) + groups
  const respond = (id: number, word: string): string => {
    const role = id === 1 ? 'leader' : 'follower'
    const report: Report = {
      ...reportOf(view),
      ...{ id, role, startedAtMs: id, configurations: [text] },
      members: ids.map((member) => ({ id: member, status: 'following' })),
      paths: ids.map((to) => ({ to, problem: undefined })),
      ...setup[id],
    }
    if (word === REPORT_WORD && id !== setup.withoutReport) return JSON.stringify(report)
    const version = apache.includes(id) ? '3.9.6' : report.version
    if (word === 'srvr') return `Zookeeper version: ${version}\nZxid: ${setup.zxid ?? ''}\nMode: ${role}\n`
    if (word === 'conf' && apache.includes(id)) return `dataDir=/${id}\ntickTime=${setup.apacheTickTime ?? 2000}\n`
    if (word !== 'mntr' || watches === undefined) return ''
    return `zk_approximate_data_size\t9\nzk_znode_count\t5\nzk_num_alive_connections\t1\nzk_watch_count\t${watches}\n`
  }
  return {
    send: async ({ host, port }, word) => {
      const id = Number(host[1])
      const error = port !== 2181 || id === unreachable ? 'down' : setup.errors?.[id]
      return error === undefined ? right(respond(id, word)) : left(error)
    },
    readMembership: async ({ host }) => ({ id: Number(host[1]), text }),
  }
}

const FIVE = [1, 2, 3, 4, 5]
const brokenTo = (...ids: readonly number[]) => ({
  paths: FIVE.map((to) => ({ to, problem: ids.includes(to) ? 'blocked' : undefined })),
})

const using = (...amounts: Parameters<typeof checkFit>) => ({ misfits: checkFit(...amounts) })
const FULL = using('tree', 96, 100)
const SMALL = { capacity: { ...reportOf(view).capacity, treeBytes: 1 } }
const CROWDED = using('connections', 2, 1)
const OBSERVER = 'server.3=h3:2888:3888:observer'
const WEIGHTLESS = 'group.1=1:2:3:4:5\nweight.5=0'

it.each<[string, Setup, exitCode: number, survives: string, mayStop: readonly number[], checks: string]>([
  ['three healthy voters', {}, 0, 'yes', [1, 2, 3], ''],
  ['two voters', { ids: [1, 2] }, 0, 'no', [], ''],
  ['one of two voters', { ids: [1, 2], 2: { problem: 'empty' } }, 1, 'no', [], 'ready failover'],
  ['TLS ports in its lines', { suffix: ';2281' }, 0, 'yes', [1, 2, 3], ''],
  ['a server without a report', { withoutReport: 2, watches: 0 }, 4, 'yes', [1, 2, 3], 'secrets'],
  ['equal heaps that are full', { 1: FULL, 2: using('tree', 97, 100) }, 1, 'yes', [1, 2, 3], 'fit'],
  ['a fuller follower', { 1: FULL, 2: using('tree', 96, 48) }, 1, 'no', [2, 3], 'fit failover'],
  ['fewer schemes on a follower', { 1: using('acls', 1, 0), 2: using('acls', 9, 0) }, 1, 'no', [2, 3], 'fit failover'],
  ['no spare connections', { 1: CROWDED, 2: CROWDED, 3: CROWDED }, 1, 'no', [2, 3], 'fit failover'],
  ['a heap that cannot take the tree', { 3: { ...SMALL, problem: 'empty' } }, 1, 'no', [3], 'ready fit failover'],
  ['a serving voter that finds no misfit itself', { 3: SMALL }, 0, 'yes', [1, 2, 3], ''],
  ['a voter that is not ready', { 3: { problem: 'empty' } }, 1, 'no', [3], 'ready failover'],
  [
    'a voter that the leader lacks',
    { 1: { members: [{ id: 3, status: 'disconnected' }] } },
    1,
    'no',
    [3],
    'ready failover',
  ],
  ['a voter that only the leader reaches', { unreachable: 3 }, 4, 'unknown', [], 'ready failover'],
  ['a heavy follower', { groups: 'group.1=1:2:3\nweight.2=2' }, 0, 'yes', [1, 3], ''],
  ['a leader that is a group', { groups: 'group.1=1\ngroup.2=2:3\nweight.3=0' }, 1, 'no', [3], 'failover'],
  ['a pending removal', { 1: { configurations: [linesOf(1, 2, 3), linesOf(1, 2)] } }, 1, 'no', [3], 'members failover'],
  ['different members', { 3: { configurations: [linesOf(1, 3)] } }, 1, 'no', [2], 'members failover'],
  ['outdated server lines', { 2: { linesProblem: 'outdated' } }, 1, 'yes', [1, 2, 3], 'lines'],
  ['server lines that are being written', { 2: { isWritingLines: true } }, 0, 'yes', [1, 2, 3], ''],
  ['a duplicate id', { 3: { id: 2 } }, 1, 'unknown', [], 'ready server-id failover'],
  ['two ensemble ids', { 2: { ensembleId: 'a' }, 3: { ensembleId: 'b' } }, 1, 'no', [2, 3], 'ensemble-id failover'],
  ['two leaders', { 3: { role: 'leader' } }, 1, 'no', [], 'leader'],
  ['a broken path', { 2: brokenTo(3) }, 1, 'no', [2, 3], 'path failover'],
  ['an untested path', { 2: { paths: [] } }, 4, 'unknown', [2, 3], 'failover'],
  ['a broken path among five', { ids: FIVE, 2: brokenTo(3) }, 1, 'yes', FIVE, 'path'],
  ['a candidate without a quorum', { ids: FIVE, 2: brokenTo(3, 4) }, 1, 'unknown', [2, 3, 4, 5], 'path failover'],
  ['a leader that is not ready', { 1: { problem: 'full' } }, 1, 'yes', [1], 'ready'],
  ['a voter that runs as an observer', { 3: { role: 'observer' } }, 1, 'no', [3], 'failover'],
  ['two voters and an observer', { ids: [1, 2], groups: OBSERVER, 3: { role: 'observer' } }, 0, 'no', [3], ''],
  ['equally few schemes', { 1: using('acls', 1, 0), 2: using('acls', 1, 0) }, 1, 'yes', [1, 2, 3], 'fit'],
  ['different misfits', { 1: FULL, 2: using('data', 200, 150) }, 1, 'no', [2, 3], 'fit failover'],
  ['a weightless voter without a quorum', { ids: FIVE, groups: WEIGHTLESS, 5: brokenTo(2, 3) }, 1, 'yes', FIVE, 'path'],
  ['one Apache follower', { apache: [1, 2], watches: 0 }, 0, 'yes', [1, 2, 3], ''],
  ['two Apache followers', { apache: [2, 3], watches: 0 }, 4, 'unknown', [2, 3], 'failover'],
  ['uncounted watches', { apache: [1] }, 4, 'unknown', [2, 3], 'fit failover'],
  ['too many watches', { apache: [1], watches: 2e6 }, 1, 'no', [2, 3], 'fit failover'],
])('checks an ensemble with %s', async (_, setup, exitCode, survivesLeaderLoss, mayStop, checks) => {
  // Both addresses lead to the same server.
  const verdict = verdictOf(
    await survey(
      ['h2', 'a2'].map((host) => ({ host, port: 2181 })),
      accessTo(setup),
    ),
  )
  expect([...new Set(verdict.findings.map(({ check }) => check))].join(' ')).toBe(checks)
  expect({ ...verdict, exitCode: EXIT[verdict.result] }).toMatchObject({ exitCode, survivesLeaderLoss, mayStop })
})

it.each([
  ['0x10000000a', '1:10'],
  ['0x0', '0:0'],
  ['0xffffffffffffffff', null],
  ['0x10000000000000000', null],
  ['garbage', null],
])('shows the zxid %s of either implementation as %s', async (zxid, shown) => {
  const access = accessTo({ ids: [1, 2], apache: [1], zxid, 2: { zxid } })
  const { servers } = verdictOf(await survey([{ host: 'h1', port: 2181 }], access))
  expect(servers.map((server) => server.zxid)).toEqual([shown, shown])
})

it.each([
  ['standalone', '', 1, [1]],
  ['follower', `serverId=2\nmembership: \n${linesOf(2, 3)}`, 2, [2, 3]],
  ['follower', 'serverId=2\n', undefined, undefined],
])('identifies an Apache %s without a session, from the response %j to conf', async (mode, conf, id, members) => {
  const [result] = await survey([{ host: 'h2', port: 2181 }], {
    send: async (_, word) => right(word === 'conf' ? conf : `Zookeeper version: 3.9.6\nMode: ${mode}\n`),
    readMembership: async () => undefined,
  })
  expect([result?.id, result?.configurations?.[0]?.members.map((each) => each.id)]).toEqual([id, members])
})

it('names the stops that would overload another server beside the permitted ones', async () => {
  const verdict = verdictOf(await survey([{ host: 'h1', port: 2181 }], accessTo({ 2: CROWDED })))
  expect(verdict.overloadedByStop).toEqual([2])
  expect(showVerdict(verdict)).toMatch(/2\D+3\D+3\D+\[fit\]$/m)
})

it.each([
  [[1, 2, 3], 'yes'],
  [[1, 2], 'no'],
])('counts a serving non-member for no quorum of %j', async (ids, survivesLeaderLoss) => {
  const verdict = verdictOf(await survey([{ host: 'h4', port: 2181 }], accessTo({ ids, 4: brokenTo(1) })))
  expect(verdict).toMatchObject({ result: 'held', survivesLeaderLoss })
  expect(verdict.servers.at(-1)).toMatchObject({ id: 4, role: 'non-member', ready: 'yes' })
})

const waitingWith = (version: string, ...ids: readonly number[]) => ({
  role: 'not serving',
  problem: 'no quorum',
  configurations: [`${linesOf(...ids)}version=${version}`],
})
const [BEFORE, AFTER] = [waitingWith('100000001', 2, 3), waitingWith('100000005', 2, 3, 4)]
const WITH_OBSERVER = { ...AFTER, configurations: [`${linesOf(2, 3)}server.4=h4:1:2:observer\nversion=100000005`] }

it.each<[string, asked: number, Setup, expected: readonly object[]]>([
  ['names the voter', 4, { 3: BEFORE, 4: AFTER, unreachable: 2 }, [{ result: 'violated', servers: [3] }]],
  ['is unsure if it finds only that voter', 3, { 3: BEFORE, 4: AFTER, unreachable: 2 }, [{ result: 'unknown' }]],
  ['gives no advice if a running voter vouches', 4, { 2: AFTER, 3: BEFORE, 4: AFTER }, []],
  ['gives no advice if a leader serves', 4, { 3: BEFORE, 4: { ...AFTER, role: 'leader' }, unreachable: 2 }, []],
  ['gives no advice about an added observer', 4, { 3: BEFORE, 4: WITH_OBSERVER }, []],
  ['gives no advice about an older configuration', 4, { 3: BEFORE, 4: waitingWith('100000001', 2, 3, 4) }, []],
  ['gives no advice without reconfiguration', 3, { 3: waitingWith('0', 2, 3), unreachable: 2 }, []],
])('after a missed addition, %s', async (_, asked, setup, expected) => {
  const { findings } = verdictOf(await survey([{ host: `h${asked}`, port: 2181 }], accessTo(setup)))
  expect(findings.filter(({ text }) => text.includes('#a-voter-has-missed-an-addition'))).toMatchObject(expected)
})

const refusedAt = (...ids: readonly number[]) =>
  Object.fromEntries(ids.map((id) => [id, `connect ECONNREFUSED h${id}:2181`]))
const WAITING = { role: 'not serving', problem: 'no quorum. Remedy: REMEDY' }
const withMembers = (version: string, ...ids: readonly number[]) => ({
  configurations: [`${linesOf(...ids)}version=${version}`],
})
const CURRENT = withMembers('100000005', 1, 2, 3)

const verdictFor = async (setup: Setup, ...ids: readonly number[]) =>
  verdictOf(
    await survey(
      ids.map((id) => ({ host: `h${id}`, port: 2181 })),
      accessTo(setup),
    ),
  )

it.each<[string, Setup, action: string | undefined, servers: readonly number[] | undefined]>([
  ['nothing is wrong', {}, undefined, undefined],
  ['a follower is down', { errors: refusedAt(3) }, 'start-servers', [3]],
  ['two voters wait for the third', { 1: WAITING, 2: WAITING, errors: refusedAt(3) }, 'start-servers', [3]],
  ['all servers are down', { errors: refusedAt(1, 2, 3) }, 'start-servers', []],
  ['all servers wait', { 1: WAITING, 2: WAITING, 3: WAITING }, 'follow-remedy', [1, 2, 3]],
  ['votes do not arrive', { 2: { ...WAITING, missingVotes: [1, 3] } }, 'connect-peers', [2]],
  ['a certificate has expired', { errors: { 2: 'certificate has expired' } }, 'renew-certificates', [2]],
  ['a certificate is foreign', { errors: { 2: 'certificate signature failure' } }, 'match-certificates', [2]],
  ['a port resets the connection', { errors: { 2: 'read ECONNRESET' } }, 'use-credentials', [2]],
  ['an id differs', { 2: { ...WAITING, ensembleId: 'a', missingVotes: [1] } }, 'correct-identity', [1, 3, 2]],
  ['a file is read-only', { 2: { linesProblem: 'read-only. Remedy: REMEDY' } }, 'follow-remedy', [2]],
  ['data differs while a server is down', { 2: { problem: COMPARE_FIRST }, errors: refusedAt(3) }, 'compare-data', [2]],
  ['a server synchronizes', { 2: { problem: 'synchronizing' } }, 'ask-again', []],
])('chooses the next step if %s', async (_, setup, action, servers) => {
  const { nextStep } = await verdictFor(setup, 1, 2, 3)
  expect([nextStep?.action, nextStep?.servers]).toEqual([action, servers])
})

it.each([
  ['100000001', 'stop-removed'],
  ['0', 'connect-peers'],
])('advises an unlisted server that waits with version %s to %s', async (version, action) => {
  const unlisted = { ...WAITING, ...withMembers(version, 1, 2, 3, 4), missingVotes: [1, 2, 3] }
  const { nextStep } = await verdictFor({ 1: CURRENT, 2: CURRENT, 3: CURRENT, 4: unlisted }, 4)
  expect(nextStep).toMatchObject({ action, servers: [4] })
})

it('prefers the remedy of a waiting server to that for an address about which nothing is known', async () => {
  const { send, readMembership } = accessTo({ 2: WAITING, 3: WAITING })
  const access: Access = { readMembership, send: async (to, word) => (to.host === 'h1' ? right('?') : send(to, word)) }
  const { nextStep } = verdictOf(await survey([{ host: 'h2', port: 2181 }], access))
  expect(nextStep).toEqual({ action: 'follow-remedy', servers: [2, 3], text: 'REMEDY' })
})

it('asks for a client file if nothing listens at the default address', async () => {
  const access = { ...accessTo({}), send: async () => left('down') }
  expect(verdictOf(await survey([LOCAL_SERVER], access)).nextStep).toMatchObject({
    action: 'name-ensemble',
    servers: [],
  })
})

it.each<[string, Setup]>([
  ['no quorum', { 1: WAITING, 2: WAITING, 3: WAITING }],
  ['REMEDY', { 1: WAITING, 2: WAITING, 3: WAITING }],
  ['ECONNREFUSED', { errors: refusedAt(2, 3) }],
  ['ECONNREFUSED', { errors: refusedAt(1, 2, 3) }],
])('prints %s once although several servers report it', async (text, setup) => {
  expect(showVerdict(await verdictFor(setup, 1, 2, 3)).split(text)).toHaveLength(2)
})

const listing = (text: string) => ({ configurations: [text] })
const seeing = (status: string) => ({ members: [{ id: 3, status }] })
const keyed = (...keys: readonly string[]) => ({ keys: keys.map((key) => ({ id: key.charAt(0), logins: key })) })
const DEAD = { 1: seeing('disconnected'), unreachable: 3 }
const load = { treeBytes: 0, watchBytes: 0, connections: 3 }
const roomFor = (connections: number) => ({ 1: { load }, 2: { load, capacity: { ...load, connections } }, 3: { load } })

// A question mark stands for the result `unknown`. The values are those of the first finding.
it.each<[string, Setup, findings: string, values: readonly Value[]]>([
  ['a pending change', { 2: { configurations: [linesOf(1, 2, 3), linesOf(3, 2, 1)] } }, 'members 2', [3]],
  ['no members', { 3: { configurations: [] } }, 'members? 3', []],
  ['another role', { 2: listing(linesOf(1, 2) + OBSERVER) }, 'members 1 3 2,failover', ['1, 2, 3 (observer)', '1, 3']],
  ['reordered groups', { groups: 'group.1=1:2:3', 3: listing(`${linesOf(1, 2, 3)}group.1=3:2:1`) }, '', []],
  ['other groups', { 3: listing(`${linesOf(1, 2, 3)}group.1=1:2:3`) }, 'members 1 2 3', ['group.1=1:2:3']],
  ['two histories', { 1: { historyId: 'A' }, 3: { historyId: 'B' } }, 'ensemble-id 1 3', ['A', 'B']],
  ['an unknown key', { 1: keyed('A', 'B'), 2: keyed('A'), 3: keyed('B', 'A') }, 'secrets 1 2 3', ['A,B', 'B,A']],
  ['a rotation', { 1: keyed('A', 'B', 'C'), 2: keyed('A', 'B'), 3: keyed('B', 'A') }, '', []],
  ['other logins', { 1: keyed('A1'), 2: keyed('A2'), 3: keyed('A1') }, 'secrets 1 3 2', ['A1', 'A2', 'Remedy']],
  ['a server without a report', { withoutReport: 2 }, 'secrets? 2,fit? 2,failover?', []],
  ['only Apache servers', { apache: [1, 2, 3] }, 'failover?', ['Apache']],
  ['room for a share of the clients', roomFor(5), '', []],
  ['no room for that share', roomFor(4), 'fit 2,failover', [5, 4]],
  ['a follower that synchronizes', { 1: seeing('synchronizing') }, 'ready 3,failover', ['synchronizing']],
  ['a path to a dead server', { ...DEAD, 2: brokenTo(3) }, 'ready 3,failover', ['down']],
  ['a path to a silent server', { 2: brokenTo(3), unreachable: 3 }, 'ready? 3,path 2 3,failover', ['following']],
  ['a path to a waiting server', { 2: brokenTo(3), 3: WAITING }, 'ready 3,path 2 3,failover', ['REMEDY']],
  ['a path beside a dead server', { ...DEAD, 2: brokenTo(1) }, 'ready 3,path 2 1,failover', []],
  ['two leaders', { 3: { role: 'leader' } }, 'leader 1 3', ['1, 3', '#diverged-histories']],
  ['followers without a leader', { 1: WAITING }, 'ready 1,leader?', []],
  ['only waiting servers', { 1: WAITING, 2: WAITING, 3: WAITING }, 'ready 1,ready 2,ready 3,leader', []],
  ['no server', { errors: refusedAt(1, 3), unreachable: 2 }, 'ready?,ready?,leader?', ['h1:2181, h3:2181']],
])('names the servers and the values in the findings about %s', async (_, setup, expected, values) => {
  const { findings } = await verdictFor(setup, 1, 2, 3)
  const shown = findings.map(({ check, result, servers }) => [check + (result === 'unknown' ? '?' : ''), ...servers])
  expect(shown.map((words) => words.join(' ')).join()).toBe(expected)
  if (values.length > 0) expect(findings[0]?.text).toEqual(messageWith(...values))
})

it('lists the members by id, and then the given addresses that have none', async () => {
  const errors = { 3: 'down', 9: 'down' }
  const setup = { ids: [4, 3, 2, 1], errors, 2: { version: 'V, built' }, 4: { ...WAITING, id: 2 } }
  const { servers, findings } = await verdictFor(setup, 9, 2)
  const silent = { role: null, version: null, zxid: null, ready: 'unknown', problem: messageWith('down') }
  expect(servers).toMatchObject([
    { id: 1, address: 'h1:2181', role: 'leader', ready: 'yes', problem: null },
    { id: 2, address: 'h2:2181', role: 'follower', version: 'V' },
    { id: 3, address: 'h3:2181', ...silent },
    { id: 4, address: null, ...silent, problem: messageWith('Remedy') },
    { id: null, address: 'h9:2181', ...silent },
  ])
  expect(findings).toContainEqual(expect.objectContaining({ servers: [2], text: messageWith('h2:2181', 'h4:2181') }))
})

const FOREIGN = 'certificate signature failure'
const NO_VOTES = { ...WAITING, missingVotes: [3] }
const stale = (remedy: string) => ({ linesProblem: `outdated. Remedy: ${remedy}` })
const unlistedAt = (version: string) => ({ ...SERVING, 4: { ...WAITING, ...withMembers(version, 1, 2, 3, 4) } })
const observed = (down: number) => ({ ids: [1, 2], groups: OBSERVER, errors: refusedAt(down) })
const SERVING = { 1: CURRENT, 2: CURRENT, 3: CURRENT }

it.each<[string, Setup, action: string | undefined, servers: readonly number[] | undefined, values: readonly Value[]]>([
  ['two voters are down', { ids: [3, 2, 1], errors: refusedAt(2, 3) }, 'start-servers', [2, 3], ['#replace-a-host']],
  ['a host may be unreachable', { errors: refusedAt(2), unreachable: 3 }, 'start-servers', [2, 3], ['reach']],
  ['an observer is down', observed(3), 'start-servers', [3], ['member remove 3']],
  ['a voter is down beside an observer', observed(2), 'start-servers', [2], ['#replace-a-host']],
  ['nothing leads', { 1: NO_VOTES, errors: refusedAt(3) }, 'start-servers', [3], [NO_LEADER]],
  ['no server responds', { errors: refusedAt(1, 4) }, 'start-servers', [], ['h1:2181, h4:2181']],
  ['only a given address is down', { errors: refusedAt(4) }, 'refresh-addresses', [], ['h4:2181', 'refresh']],
  ['no certificate is trusted', { errors: { 1: FOREIGN, 4: FOREIGN } }, 'match-certificates', [], ['#connect-clients']],
  ['one certificate is foreign', { errors: { 2: FOREIGN } }, 'match-certificates', [2], [2, '#renew-the-certificates']],
  ['a certificate has expired', { errors: { 2: 'certificate expired' } }, 'renew-certificates', [2], ['runbook.md']],
  ['a port closes', { errors: { 2: 'EPIPE' } }, 'use-credentials', [2], [2, 'ZAB_CLIENT']],
  ['a voter lacks a vote', { 1: NO_VOTES }, 'connect-peers', [1], [1, 3, '#ports-and-firewall']],
  ['a non-voter lacks a vote', { 1: WAITING, 4: NO_VOTES }, 'follow-remedy', [1, 4], [/^REMEDY$/]],
  ['a non-voter lacks a vote beside a leader', { 4: NO_VOTES }, 'connect-peers', [4], []],
  ['remedies differ', { 1: stale('A'), 2: stale('B'), 3: stale('A') }, 'follow-remedy', [1, 3], ['1, 3', 'A']],
  ['a heap is full', { 2: FULL }, 'follow-remedy', [2], [2]],
  ['a server has missed only its removal', unlistedAt('100000005'), 'stop-removed', [4], [4]],
  ['an unlisted server is ahead', unlistedAt('100000006'), 'follow-remedy', [4], []],
  ['an unlisted server serves', { ...SERVING, 4: CURRENT }, undefined, undefined, []],
  ['a listed server waits', { ...SERVING, 2: { ...WAITING, ...CURRENT }, 4: CURRENT }, 'follow-remedy', [2], []],
  ['a voter has missed an addition', { 3: BEFORE, 4: AFTER, errors: refusedAt(1, 2) }, 'confirm-addition', [3], []],
])('gives the matching advice if %s', async (_, setup, action, servers, values) => {
  const { nextStep } = await verdictFor(setup, 1, 4)
  expect([nextStep?.action, nextStep?.servers]).toEqual([action, servers])
  if (values.length > 0) expect(nextStep?.text).toEqual(messageWith(...values))
})

it('suspects no missed addition if the operator has named the silent voter', async () => {
  const { findings } = await verdictFor({ 3: BEFORE, unreachable: 2 }, 2, 3)
  expect(findings.map(({ check }) => check)).not.toContain('members')
})

it('warns about each shared setting that differs, and still lets every server stop', async () => {
  const verdict = await verdictFor({ 3: { settings: { tickTime: '500', syncLimit: '5' } } }, 1)
  const values = [
    { value: '2000', servers: [1, 2] },
    { value: '500', servers: [3] },
  ]
  expect(verdict).toMatchObject({ result: 'held', mayStop: [1, 2, 3], drift: [{ key: 'tickTime', values }] })
  expect(showVerdict(verdict)).toEqual(messageWith('tickTime', 500, 2000))
})

it.each([
  [2000, []],
  [500, ['tickTime']],
])('compares the tickTime %i of Apache ZooKeeper', async (apacheTickTime, keys) => {
  const { drift } = await verdictFor({ apache: [3], apacheTickTime, watches: 0 }, 1)
  expect(drift.map(({ key }) => key)).toEqual(keys)
})

it.each([
  ['billing:7', [REVOKED_KEY]],
  ['', []],
])('compares the revocations "%s" with release 0.2.0, which reports and enforces none', async (revoked, keys) => {
  const current = { settings: { [REVOKED_KEY]: revoked } }
  const verdict = await verdictFor({ 1: current, 2: current, 3: { settings: undefined } }, 1)
  expect(verdict.drift.map(({ key }) => key)).toEqual(keys)
  expect(showVerdict(verdict).includes('authority.pem')).toBe(keys.length > 0)
})
