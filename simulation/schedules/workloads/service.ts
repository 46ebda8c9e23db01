/**
 * The workload for worlds with a service profile. Raw clients exercise session and node lifetimes, limits, ACLs, quotas
 * and watches.
 *
 * The *slot* of a raw client is its index.
 */
import * as fc from 'fast-check'
import { ANYONE, permission } from '../../../src/service/acl.js'
import { RAW_CLIENTS } from '../../world/clients/raw-client.js'
import type { ClientAction } from '../../world/command.js'
import { credentialOf, rawConnectModes } from '../../world/command.js'
import { serversOf } from '../../world/options.js'
import type { RawRequest } from '../../world/raw-request.js'
import { digestIdOf } from '../../world/service-profile.js'
import { between, objects } from '../combinators.js'
import type { Episode, Steps, Workload } from '../episodes.js'
import { crash, cut, either, episodes, everyEpisode, heal, isolate, maybe } from '../episodes.js'
import { randomCommands, repeat, request, restart } from '../episodes.js'
import { sequence, slowDisk, slowLink, using, wait, waitOneOf } from '../episodes.js'
import type { RawOp } from '../raw-requests.js'
import { RAW_PATHS, rawOps, rawRequest } from '../raw-requests.js'

const SLOTS = Array.from({ length: RAW_CLIENTS }, (_, slot) => slot)
const anySlot = fc.constantFrom(...SLOTS)

/** Sends one of the operations on one of the paths, from one of the raw clients. */
const send = (ops: readonly RawOp[], paths: readonly string[], slots: readonly number[] = SLOTS): Steps =>
  objects({ kind: 'rawSend' }, { slot: fc.constantFrom(...slots), request: rawRequest(ops, paths) })

/** Connects a raw client. Some timeouts are outside the range that servers grant. */
const connect = (slot: number, server: number, mode?: (typeof rawConnectModes)[number]): Steps =>
  objects(
    { kind: 'rawConnect', slot, server },
    {
      timeoutMs: fc.constantFrom(1, 1300, 2000, 4000, 60_000),
      mode: mode === undefined ? fc.constantFrom(...rawConnectModes) : fc.constant(mode),
    },
  )

/** Sends random requests, most of which are pipelined and come from one client. */
const mix = (ops: readonly RawOp[], paths: readonly string[]): Steps =>
  using(anySlot, (slot) =>
    repeat(between(15, 35), either(send(ops, paths, [slot]), send(ops, paths)), either(wait(1, 30), [], [], [], [])),
  )

/** Like `mix`, on a random node and one of its children. */
const mixOnSubtree = (ops: readonly RawOp[]): Steps =>
  using(fc.constantFrom(...RAW_PATHS), (path) => mix(ops, [path, path, `${path}/b`]))

const WRITES = ['create2', 'create2', 'delete', 'setData', 'multi'] as const
const READS = ['exists', 'getData', 'getChildren', 'getChildren2'] as const

const anything: Steps = using(fc.constantFrom('/zookeeper', '/zookeeper/quota', '/a/', 'a'), (unusual) =>
  mix(
    ['create', 'createEdgeName', ...rawOps.filter((op) => op !== 'createChildren' && op !== 'deleteChildren')],
    [...RAW_PATHS, '/', unusual],
  ),
)

const permissions = mixOnSubtree([
  ...(['setACL', 'setACL', 'setACL', 'auth', 'auth', 'sasl', 'getACL', 'getACL'] as const),
  ...(['multiRead', 'addWatch', 'getAllChildrenNumber', ...WRITES, ...READS] as const),
])

/** A node with a child gets a random ACL, and every client tries to access it. */
const freshAcl = repeat(
  3,
  using(fc.nat(999), (n) => {
    const [path, child] = [`/p${n}`, `/p${n}/c`]
    return [
      [send(['create2'], [path], [0]), send(['create2'], [child], [0]), send(['setACL'], [path], [0]), wait(20)],
      SLOTS.map((slot) => [
        send(['getACL'], [path], [slot]),
        send(['multiRead', 'getAllChildrenNumber', ...READS], [path], [slot]),
        either(send(['setData', 'setACL', 'check'], [path], [slot]), send(['create2', 'delete'], [child], [slot])),
      ]),
    ]
  }),
)

/** Each client takes a new connection, because it may log in with SASL only once on each. A third token is an error. */
const logins: Episode = ({ anyServer, server }) =>
  SLOTS.map((slot) => [
    either(connect(slot, server, 'resume'), connect(slot, anyServer, 'resume')),
    [maybe(send(['auth'], ['/'], [slot])), repeat(fc.constantFrom(0, 2, 2, 2, 2, 3), send(['sasl'], ['/'], [slot]))],
    [send(['whoAmI'], ['/'], [slot]), wait(15)],
  ])

const borderlines = repeat(16, send(['borderline'], ['/a']))

/** The requests of the bundled client, other than one-shot watches, on which the ACL of the node has an effect. */
const guardedActions = (path: string): fc.Arbitrary<ClientAction> =>
  fc.oneof(
    objects({ path, value: 1 }, { op: fc.constantFrom('setData', 'multi') }),
    fc.constant<ClientAction>({ op: 'create', path: `${path}/c`, value: 1 }),
    fc.constantFrom<ClientAction>(
      { op: 'delete', path: `${path}/c` },
      ...(['addWatch', 'survey', 'getACL'] as const).map((op) => ({ op, path })),
    ),
  )

/**
 * A raw client reserves some permissions on a node for one user. The bundled client (src/client) accesses the node
 * across reconnections, with or without that user's credential, while the user changes the node.
 */
const restrictedNode: Episode = ({ server, client, otherClient }) =>
  using(fc.tuple(anySlot, fc.nat(999), fc.oneof(fc.constant(0), fc.nat(permission.ALL))), ([slot, user, granted]) => {
    const path = `/r${user}`
    const acl = [
      { permissions: granted, id: ANYONE },
      { permissions: permission.ALL, id: { scheme: 'digest', id: digestIdOf(credentialOf(user)) } },
    ]
    const setup: readonly RawRequest[] = [
      { op: 'create', path },
      { op: 'create', path: `${path}/c` },
      { op: 'setACL', path, acl },
      // The two nodes must share their ACL in memory.
      { op: 'create', path: `${path}-twin`, acl },
    ]
    const logIn = (sender: number, value: number): Steps => request(sender, { op: 'auth', value })
    const watch = objects({ path, watch: true }, { op: fc.constantFrom('exists', 'getData', 'getChildren') })
    const actions: readonly fc.Arbitrary<ClientAction>[] = [watch, guardedActions(path), guardedActions(path)]
    const access = [actions.map((action) => objects({ kind: 'request', client }, { action })), wait(5, 60)]
    const reconnect = either({ kind: 'drop', client }, { kind: 'move', client, server })
    const change = request(otherClient, { op: 'multi', path, value: 1 })
    return [
      [setup.map((each) => ({ kind: 'rawSend', slot, request: each }) as const), wait(40), access],
      [maybe(logIn(client, user + 1)), maybe(logIn(client, user)), logIn(otherClient, user), access],
      [reconnect, change, access, wait(150)],
    ]
  })

const watches = [
  send(['addWatch'], ['/', '/a']),
  mixOnSubtree(['addWatch', 'checkWatches', 'removeWatches', 'setWatches', 'sync', ...WRITES, ...READS]),
]

/** Reads queue up behind a write. The server then answers them in several batches. */
const pipeline = repeat(2, send(['setData'], ['/a'], [0]), repeat(7, send(READS, ['/a'], [0])))

/** All clients send at once, so the server reaches its limits for all connections together. */
const flood: Episode = ({ server }) => [
  [SLOTS.map((slot) => connect(slot, server, 'resume')), wait(30)],
  [repeat(24, send(['setData', 'sync', 'multi', 'multiRead', 'multiRead', 'setWatches', 'getData'], ['/a'])), wait(50)],
]

/** The clients of one server watch the same nodes. Some leave with their watches, while others add more. */
const crowd: Episode = ({ server }) => {
  const paths = ['/', '/a', '/a/b']
  // The last client has only one-shot watches, so no number of events may close its connection.
  const watch = [
    repeat(8, send(['addWatch', 'addWatch', 'setWatches', 'getChildren', 'exists'], paths, SLOTS.slice(0, -1))),
    repeat(2, send(['getData'], paths, SLOTS.slice(-1))),
  ]
  const change: RawRequest = { op: 'multi', operations: paths.map((path) => ({ op: 'setData', path })) }
  const round = [watch, wait(5), { kind: 'rawSend', slot: 0, request: change } as const, wait(20)]
  return [
    [SLOTS.map((slot) => connect(slot, server, 'resume')), wait(30), round],
    [repeat(3, send(['removeWatches'], paths)), SLOTS.map((slot) => maybe(connect(slot, server, 'resume'))), round],
  ]
}

/** Clients try each way to a quota's usage while its node is missing, readable and unreadable. */
const quotaOfRestrictedNode = (path: string): Steps => {
  const quota = `/zookeeper/quota${path}`
  const [limits, stats] = [`${quota}/zookeeper_limits`, `${quota}/zookeeper_stats`]
  const attempts: readonly RawRequest[] = [
    ...([...READS, 'getACL', 'setACL'] as const).map((op) => ({ op, path: stats })),
    { op: 'multiRead', operations: [stats, path].map((each) => ({ op: 'getData', path: each })) },
    { op: 'setData', path: limits },
    { op: 'create', path: limits },
  ]
  const changes: readonly RawRequest[] = [
    { op: 'multi', operations: [quota, limits, stats].map((each) => ({ op: 'create', path: each })) },
    { op: 'create', path, data: 'x'.repeat(50) },
    { op: 'setACL', path, acl: [{ permissions: permission.ALL - permission.READ, id: ANYONE }] },
  ]
  return changes.map((change) => [
    [{ kind: 'rawSend', slot: 0, request: change }, wait(20)],
    attempts.map((attempt, index) => ({ kind: 'rawSend', slot: index % RAW_CLIENTS, request: attempt }) as const),
  ])
}

/** A fresh subtree grows and shrinks at its quota. One of its nodes may have a quota of its own. */
const tightQuota = using(fc.nat(999), (n) => {
  const [path, child] = [`/k${n}`, `/k${n}/c`]
  const change = send(
    ['create2', 'create2', 'setData', 'setData', 'delete'],
    [path, child, `${child}/d`, `${path}/e`],
    [0],
  )
  return [
    [send(['quota'], [path], [0]), maybe(send(['quota'], [child], [0]))],
    [[path, child].map((each) => send(['create2'], [each], [0])), repeat(8, change)],
    [send(['getData'], [`/zookeeper/quota${path}/zookeeper_stats`], [0]), wait(20)],
  ]
})

const quotas = [
  using(between(1, 3), (count) => RAW_PATHS.slice(0, count).map((path) => send(['quota'], [path], [0]))),
  mix(['setData', ...WRITES], RAW_PATHS),
  quotaOfRestrictedNode('/q'),
]

/** A node gets many children. A restart then loads them from a snapshot, if one was taken. */
const wideNode: Episode = ({ server }) => [
  [send(['createChildren'], ['/a']), wait(50)],
  Array.from({ length: 40 }, (_, index) => send(['create2'], [`/a/n${index}`])),
  [wait(100), crash(server), restart(server), wait(600)],
  mix([...WRITES, ...READS], ['/a', '/a/19', '/a/190', '/a/1190', '/a/n1', '/a/n39']),
  send(['deleteChildren'], ['/a']),
]

const LONG_PATHS = RAW_PATHS.flatMap((path) => Array.from({ length: 12 }, (_, length) => path + '節'.repeat(length)))

/** A session creates many ephemeral nodes. Its client then closes the session or stops sending. */
const largeSession: Episode = ({ server }) =>
  using(anySlot, (slot) => {
    const create = send(['createEphemeral'], LONG_PATHS, [slot])
    return [
      [connect(slot, server), repeat(between(3, 12), create), send(['getEphemerals'], ['/a'], [slot])],
      // After a ping instead of a close, the session may expire during the longer wait.
      [send(['closeSession', 'ping'], ['/'], [slot]), create, waitOneOf(30, 2000)],
    ]
  })

/** TTL nodes and containers change while the leader considers deleting them. */
const reapable = using(fc.tuple(fc.constantFrom('/t', '/ü', '/a/t'), fc.nat(6)), ([path, siblings]) => [
  send(['createTTL', 'createContainer'], [path]),
  Array.from({ length: siblings }, (_, index) => send(['createTTL'], [`${path}${index}`])),
  repeat(
    6,
    wait(1, 500),
    either(
      send(['setData', 'setData', 'createTTL', 'delete'], [path]),
      send(['createTTL', 'createContainer', 'delete', 'delete'], [`${path}/c`]),
    ),
  ),
])

const heartbeats = repeat(6, send(['ping'], ['/']), send(['exists'], ['/a']), wait(100, 700))

/** A session moves while its writes are in flight. */
const move: Episode = ({ server, other, third }) =>
  using(anySlot, (slot) => {
    const write = send([...WRITES, 'setACL', 'deleteContainer', 'closeSession'], ['/a'], [slot])
    return [
      [connect(slot, server), wait(30), slowLink(server, third), repeat(3, write)],
      [either(...[other, third, server].map((next) => connect(slot, next))), write, wait(200), heal],
    ]
  })

/** Some sessions return to a new leader just before they would expire, which keeps the others a little longer (SESS-2). */
const lateReturns: Episode = ({ server, other, third }) => {
  const servers = [server, other, third]
  const open = (slot: number, mode: 'new' | 'resume'): Steps => ({
    kind: 'rawConnect',
    slot,
    server,
    timeoutMs: 4000,
    mode,
  })
  return [
    [SLOTS.map((slot) => open(slot, 'new')), wait(50), servers.map((id) => crash(id)), servers.map(restart)],
    [wait(5000, 6000), SLOTS.slice(1).map((slot) => [open(slot, 'resume'), wait(300, 1100)])],
  ]
}

/** Crashes, pauses, slows down or isolates a server, mostly while clients keep working. */
const outage: Episode = ({ server, other }) =>
  either(
    [crash(server), anything, wait(500), restart(server), wait(500)],
    using(between(500, 3000), (ms) => [{ kind: 'pause', server, ms }, wait(ms)]),
    [slowDisk(server, 50), slowDisk(other, 50), reapable],
    [
      // After the wait, the isolated server may be in read-only mode. Three raw clients then connect to it.
      [isolate(server), wait(5000), connect(0, server, 'new'), connect(1, server), connect(2, server, 'readWrite')],
      [anything, heal, wait(1000)],
    ],
  )

/**
 * A client sees a new zxid on `other`, and then connects to `server`, which has missed that write and must refuse the
 * client (SESS-3). The profile decides whether the sessions are local.
 */
const moveToLaggingServer =
  (fallBehind: Episode): Episode =>
  (participants) => {
    const { server, other } = participants
    return using(anySlot, (slot) => [
      [connect(slot, server, 'new'), wait(30), fallBehind(participants)],
      [connect(slot, other, 'resume'), send(WRITES, ['/a'], [slot]), send(READS, ['/a'], [slot]), wait(100)],
      // The mode `new` discards the session, so it comes last.
      (['resume', 'readWrite', 'new'] as const).map((mode) => [connect(slot, server, mode), wait(20)]),
      [heal, wait(500)],
    ])
  }

/** A learner keeps serving while the messages of its leader are held back. */
const stallLearner: Episode = ({ server, other, third }) => [cut(other, server, 'quorum'), cut(third, server, 'quorum')]

/** A server is isolated until it enters read-only mode. */
const becomeReadOnly: Episode = ({ server }) => [isolate(server), wait(5000)]

/** Moves clients to a lagging learner and, if the profile has read-only mode, to a lagging server in that mode. */
const laggingServers: Workload = (options, length) => {
  const hasReadOnlyMode = options.profile?.features.includes('readOnlyMode') === true
  // `stallLearner` has no effect if it picks the leader, so it runs twice.
  const ways = [stallLearner, stallLearner, ...(hasReadOnlyMode ? [becomeReadOnly] : [])]
  return sequence([
    [heal, serversOf(options).map(restart), wait(1000)],
    everyEpisode(...ways.map(moveToLaggingServer))(options, length),
  ])
}

/** A request takes far fewer steps than a fault, so this workload is longer than the others. */
const EPISODE_COMMANDS = 60

const serviceEpisodes = episodes(
  ...[anything, permissions, watches, reapable].flatMap((steps) => [() => steps, () => steps]),
  ...[borderlines, freshAcl, pipeline, quotas, heartbeats].map((steps) => () => steps),
  ...[largeSession, largeSession, move, move, outage, outage, restrictedNode, lateReturns],
  // Wide nodes are slow to check, so they are rare.
  (participants) => either(wideNode(participants), [], [], []),
)

/**
 * Creates a small tree. Every run tries the logins and the rules of access, validation and quotas, which take few
 * steps. It then runs episodes before and after a few random faults. Finally, clients move to lagging servers.
 */
export const service: Workload = (options, length) =>
  sequence([
    wait(600),
    SLOTS.map((slot) => either(...serversOf(options).map((server) => connect(slot, server, 'new')))),
    // Raw client 0 creates the initial nodes.
    RAW_PATHS.slice(0, 4).map((path) => send(['create2'], [path], [0])),
    wait(50),
    episodes((participants) => [logins(participants), freshAcl, borderlines, tightQuota])(options, 1),
    episodes(restrictedNode)(options, 1),
    everyEpisode(flood, crowd)(options, 1),
    serviceEpisodes(options, 2 * EPISODE_COMMANDS),
    randomCommands(options, 8),
    serviceEpisodes(options, EPISODE_COMMANDS),
    laggingServers(options, length),
  ])
