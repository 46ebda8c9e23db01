/** fast-check generators for every type that has a wire encoding. */
import * as fc from 'fast-check'
import { NO_SERVER } from '../../src/core/configuration.js'
import type { Notification } from '../../src/core/message.js'
import { MINIMAL, UNTRUSTED, ZERO, zxid } from '../../src/core/zxid.js'
import type { Zxid } from '../../src/core/zxid.js'
import type { ForwardedRequest, Grant, Packet } from '../../src/server/packet.js'
import type { Acl, Id } from '../../src/service/acl.js'
import { errorCode } from '../../src/service/error.js'
import type { ErrorCode } from '../../src/service/error.js'
import type { ConnectRequest, MultiOperation, Request } from '../../src/service/request.js'
import type {
  ConnectResponse,
  MultiReadResult,
  MultiResult,
  ResponseBody,
  WatchNotification,
} from '../../src/service/response.js'
import type { SnapshotItem } from '../../src/service/snapshot.js'
import type { PersistedStat, Stat } from '../../src/service/stat.js'
import type { SimpleRecord, Transaction, TransactionRecord } from '../../src/service/transaction.js'
import { decodeTransaction, encodeTransaction } from '../../src/wire/transaction.js'
import { configuration } from '../membership/arbitraries.js'
import { collectingFold } from './collecting-fold.js'
import { value } from './support.js'
import { getOrElseW } from 'fp-ts/lib/Either.js'

// --- basic values

export const int = fc.integer({ min: -0x80000000, max: 0x7fffffff })
export const long = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n })
export const timeMs = fc.maxSafeInteger()
export const bytes = fc.uint8Array({ maxLength: 40 })
export const data = fc.option(bytes, { nil: null })
export const anyZxid: fc.Arbitrary<Zxid> = fc.oneof(
  fc.constantFrom(ZERO, UNTRUSTED, MINIMAL),
  fc.tuple(int, fc.integer({ min: 0, max: 0xffffffff })).map(([epoch, counter]) => zxid(epoch, counter)),
)
export const epoch = fc.integer({ min: 0, max: 0x7fffffff })
export const serverId = fc.oneof(fc.integer({ min: 0, max: 255 }), fc.constant(NO_SERVER), fc.maxSafeNat())

/** Short and long strings, both ASCII and non-ASCII. Lone surrogates are excluded, because UTF-8 cannot encode them. */
export const text = fc.oneof(
  fc.string({ unit: 'grapheme-ascii', maxLength: 60 }),
  fc.string({ unit: 'binary', maxLength: 30 }),
)
export const path = fc.oneof(text, fc.constantFrom('/', '/a', '/a/b-0000000000', '/grün', '/𝒵'))

export const id: fc.Arbitrary<Id> = fc.record({ scheme: text, id: text })
export const acl: fc.Arbitrary<Acl> = fc.record({ permissions: int, id })
export const acls = fc.array(acl, { maxLength: 3 })

const statFields = {
  czxid: anyZxid,
  mzxid: anyZxid,
  pzxid: anyZxid,
  ctimeMs: timeMs,
  mtimeMs: timeMs,
  version: int,
  cversion: int,
  aversion: int,
  ephemeralOwner: long,
}
export const persistedStat: fc.Arbitrary<PersistedStat> = fc.record(statFields)
export const stat: fc.Arbitrary<Stat> = fc.record({ ...statFields, dataLength: int, childCount: int })

// --- client port

const create = fc.record({
  op: fc.constantFrom('create' as const, 'create2' as const),
  path,
  data,
  acl: fc.option(acls, { nil: null }),
  flags: int,
})
const container = create.map((each) => ({ ...each, op: 'createContainer' as const }))
const createTtl = fc.tuple(create, long).map(([each, ttlMs]) => ({ ...each, op: 'createTTL' as const, ttlMs }))
const remove = fc.record({ op: fc.constant('delete' as const), path, version: int })
const setData = fc.record({ op: fc.constant('setData' as const), path, data, version: int })
const check = fc.record({ op: fc.constant('check' as const), path, version: int })

export const multiOperation: fc.Arbitrary<MultiOperation> = fc.oneof(
  // A null ACL would make the multi malformed.
  create.map((each) => ({ ...each, acl: each.acl ?? [] })),
  container.map((each) => ({ ...each, acl: each.acl ?? [] })),
  createTtl,
  remove,
  setData,
  check,
)

const strings = fc.array(path, { maxLength: 3 })

/** Any client request that the server supports. */
export const servedRequest: fc.Arbitrary<Request> = fc.oneof(
  create,
  container,
  createTtl,
  remove,
  setData,
  fc.record({ op: fc.constant('setACL' as const), path, acl: fc.option(acls, { nil: null }), version: int }),
  fc.record({ op: fc.constant('deleteContainer' as const), path: path.filter((each) => each.startsWith('/')) }),
  fc.record({ op: fc.constantFrom('getACL' as const, 'getAllChildrenNumber' as const), path }),
  fc.record({ op: fc.constant('getEphemerals' as const), prefix: fc.option(path) }),
  fc.record({
    op: fc.constant('multiRead' as const),
    operations: fc.array(fc.record({ op: fc.constantFrom('getData' as const, 'getChildren' as const), path }), {
      maxLength: 4,
    }),
  }),
  fc.record({ op: fc.constant('addWatch' as const), path, mode: int }),
  fc.record({ op: fc.constantFrom('checkWatches' as const, 'removeWatches' as const), path, watcherType: int }),
  fc.record({ op: fc.constant('sasl' as const), token: data }),
  fc.record({
    op: fc.constantFrom('exists' as const, 'getData' as const, 'getChildren' as const, 'getChildren2' as const),
    path,
    watch: fc.boolean(),
  }),
  fc.record({ op: fc.constant('multi' as const), operations: fc.array(multiOperation, { maxLength: 4 }) }),
  fc.record({ op: fc.constant('sync' as const), path: fc.option(path) }),
  fc.constantFrom<Request>({ op: 'ping' }, { op: 'closeSession' }, { op: 'whoAmI' }),
  fc.record({
    op: fc.constant('setWatches' as const),
    relativeZxid: anyZxid,
    dataWatches: strings,
    existWatches: strings,
    childWatches: strings,
  }),
  fc.record({
    op: fc.constant('setWatches2' as const),
    relativeZxid: anyZxid,
    dataWatches: strings,
    existWatches: strings,
    childWatches: strings,
    persistentWatches: strings,
    recursiveWatches: strings,
  }),
  fc.record({ op: fc.constant('auth' as const), scheme: text, auth: bytes }),
  fc.record({
    op: fc.constant('reconfig' as const),
    joining: fc.option(text, { nil: null }),
    leaving: fc.option(text, { nil: null }),
    newMembers: fc.option(text, { nil: null }),
    fromConfig: anyZxid,
  }),
)

export const connectRequest: fc.Arbitrary<ConnectRequest> = fc.record({
  protocolVersion: int,
  lastZxidSeen: anyZxid,
  timeoutMs: int,
  sessionId: long,
  password: bytes,
  readOnly: fc.option(fc.boolean(), { nil: undefined }),
})

export const connectResponse: fc.Arbitrary<ConnectResponse> = fc.record({
  kind: fc.constant('ConnectResponse' as const),
  timeoutMs: int,
  sessionId: long,
  password: bytes,
  readOnly: fc.option(fc.boolean(), { nil: undefined }),
})

const error: fc.Arbitrary<ErrorCode> = fc.constantFrom(...Object.values(errorCode))

const multiResult: fc.Arbitrary<MultiResult> = fc.oneof(
  fc.record({ op: fc.constant('create' as const), path }),
  fc.record({ op: fc.constant('create2' as const), path, stat }),
  fc.constantFrom<MultiResult>({ op: 'delete' }, { op: 'check' }),
  fc.record({ op: fc.constant('setData' as const), stat }),
  fc.record({ op: fc.constant('error' as const), error }),
)

const multiReadResult: fc.Arbitrary<MultiReadResult> = fc.oneof(
  fc.record({ op: fc.constant('getData' as const), data, stat }),
  fc.record({ op: fc.constant('getChildren' as const), children: strings }),
  fc.record({ op: fc.constant('error' as const), error }),
)

export const responseBody: fc.Arbitrary<ResponseBody> = fc.oneof(
  fc.record({ op: fc.constant('getACL' as const), acl: acls, stat }),
  fc.record({ op: fc.constant('getAllChildrenNumber' as const), count: int }),
  fc.record({ op: fc.constant('getEphemerals' as const), paths: strings }),
  fc.record({ op: fc.constant('multiRead' as const), results: fc.array(multiReadResult, { maxLength: 4 }) }),
  fc.record({ op: fc.constant('addWatch' as const) }),
  fc.record({ op: fc.constant('sasl' as const), token: data }),
  fc.record({ op: fc.constant('whoAmI' as const), clients: fc.array(fc.record({ scheme: text, user: text })) }),
  fc.record({ op: fc.constant('create' as const), path }),
  fc.record({ op: fc.constant('sync' as const), path: fc.option(path) }),
  fc.record({ op: fc.constant('create2' as const), path, stat }),
  fc.record({ op: fc.constantFrom('setData' as const, 'exists' as const), stat }),
  fc.record({ op: fc.constantFrom('getData' as const, 'reconfig' as const), data, stat }),
  fc.record({ op: fc.constant('getChildren' as const), children: strings }),
  fc.record({ op: fc.constant('getChildren2' as const), children: strings, stat }),
  fc.record({ op: fc.constant('multi' as const), results: fc.array(multiResult, { maxLength: 4 }) }),
)

export const replyXid = int.filter((xid) => xid !== -1)
export const failure = error.filter((code) => code !== errorCode.OK)

export const watchNotification: fc.Arbitrary<WatchNotification> = fc.record({
  kind: fc.constant('WatchNotification' as const),
  type: fc.constantFrom('NodeCreated' as const, 'NodeDeleted', 'NodeDataChanged', 'NodeChildrenChanged'),
  path,
  zxid: anyZxid,
})

// --- transactions

export const simpleRecord: fc.Arbitrary<SimpleRecord> = fc.oneof(
  fc.record({
    type: fc.constantFrom('create' as const, 'create2' as const),
    path,
    data,
    acl: acls,
    ephemeral: fc.boolean(),
    parentCversion: int,
  }),
  fc.record({ type: fc.constant('createContainer' as const), path, data, acl: acls, parentCversion: int }),
  fc.record({ type: fc.constant('createTTL' as const), path, data, acl: acls, parentCversion: int, ttlMs: long }),
  fc.record({ type: fc.constantFrom('delete' as const, 'deleteContainer' as const), path }),
  fc.record({ type: fc.constantFrom('setData' as const, 'reconfig' as const), path, data, version: int }),
  fc.record({ type: fc.constant('setACL' as const), path, acl: acls, version: int }),
  fc.record({ type: fc.constant('check' as const), path, version: int }),
  fc.record({ type: fc.constant('error' as const), error: int }),
)

const transactionRecord: fc.Arbitrary<TransactionRecord> = fc.oneof(
  simpleRecord,
  fc.record({ type: fc.constant('createSession' as const), timeoutMs: int }),
  fc.record({
    type: fc.constant('closeSession' as const),
    // Exclude the empty path, which the decoder uses to detect an old record without paths.
    paths: fc.array(
      path.filter((each) => each !== ''),
      { maxLength: 3 },
    ),
  }),
  fc.record({ type: fc.constant('multi' as const), records: fc.array(simpleRecord, { maxLength: 4 }) }),
)

export const transaction: fc.Arbitrary<Omit<Transaction, 'bytes'>> = fc
  .record({
    sessionId: long,
    cxid: int,
    timeMs,
    record: transactionRecord,
    digest: fc.option(long, { nil: undefined }),
  })
  .map((each) => (each.record.type === 'error' ? { ...each, digest: undefined } : each))

/** Generates an entry, then encodes and decodes it so that `bytes` is set. */
export const entry = fc
  .tuple(anyZxid, transaction)
  .map(([at, each]) => value(decodeTransaction(encodeTransaction(at, each))))

// --- snapshots

export const snapshotItems: fc.Arbitrary<readonly SnapshotItem[]> = fc
  .tuple(
    fc.array(fc.record({ kind: fc.constant('session' as const), id: long, timeoutMs: int }), { maxLength: 4 }),
    fc.array(
      fc.record({
        kind: fc.constant('node' as const),
        path: path.filter((each) => each !== '/'),
        data,
        acl: fc.oneof(acls, fc.constant([{ permissions: 31, id: { scheme: 'world', id: 'anyone' } }])),
        stat: persistedStat,
      }),
      { maxLength: 8 },
    ),
  )
  .map(([sessions, nodes]) => [...sessions, ...nodes])

// --- server-to-server messages

const notificationFields = {
  state: fc.constantFrom('LOOKING' as const, 'FOLLOWING', 'LEADING', 'OBSERVING'),
  vote: fc.record({
    leader: serverId,
    zxid: anyZxid,
    peerEpoch: fc.oneof(epoch, fc.constantFrom(-1, MINIMAL.epoch)),
  }),
  round: fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
}

/** A notification with or without a configuration. If there is one, `configurationVersion` matches it. */
export const notification: fc.Arbitrary<Notification> = fc.oneof(
  fc.record({ ...notificationFields, configurationVersion: anyZxid }),
  fc
    .tuple(fc.record(notificationFields), configuration)
    .map(([fields, each]) => ({ ...fields, configurationVersion: each.version, configuration: each })),
)

const forwarded: fc.Arbitrary<ForwardedRequest> = fc.record({
  sessionId: long,
  cxid: int,
  request: fc.oneof(servedRequest, fc.record({ op: fc.constant('createSession' as const), timeoutMs: int })),
  ids: fc.array(id, { maxLength: 3 }),
})

const ofZxid = <A extends Packet['type']>(...types: readonly [A, ...A[]]): fc.Arbitrary<{ type: A; zxid: Zxid }> =>
  fc.record({ type: fc.constantFrom(...types), zxid: anyZxid })

export const learnerPacket: fc.Arbitrary<Packet> = fc.oneof(
  fc.record({
    type: fc.constant('FOLLOWERINFO' as const),
    role: fc.constantFrom('participant' as const, 'observer' as const),
    acceptedEpoch: epoch,
    configurationVersion: anyZxid,
  }),
  fc.record({ type: fc.constant('ACKEPOCH' as const), currentEpoch: int, lastZxid: anyZxid }),
  ofZxid('ACK'),
  fc.record({
    type: fc.constant('PING' as const),
    zxid: anyZxid,
    touched: fc.array(fc.record({ id: long, timeoutMs: int }), { maxLength: 4 }),
  }),
  fc.record({ type: fc.constant('REQUEST' as const), request: forwarded }),
  fc.record({ type: fc.constant('REVALIDATE' as const), sessionId: long, timeoutMs: int }),
)

const snapshot = fc.tuple(snapshotItems, anyZxid).map(([items, lastProcessed]) => {
  const builder = items.reduce((gathered, item) => collectingFold.add(gathered, item), collectingFold.start())
  const database = getOrElseW((reason: string): never => {
    throw new Error(reason)
  })(collectingFold.finish(builder, lastProcessed))
  return { type: 'SNAP' as const, zxid: lastProcessed, snapshot: database }
})

const grant: fc.Arbitrary<Grant> = fc.record({
  stamp: fc.nat(2 ** 32 - 1),
  quorumAgeMs: fc.nat(),
  roundTripMs: fc.nat(),
  expired: fc.array(
    long.filter((id) => id !== 0n),
    { maxLength: 3 },
  ),
  isSecretInUse: fc.boolean(),
})

export const leaderPacket: fc.Arbitrary<Packet> = fc.oneof(
  fc.record({ type: fc.constantFrom('LEADERINFO' as const, 'NEWLEADER' as const), epoch }),
  fc.record({ type: fc.constant('NEWLEADER' as const), epoch, configuration }),
  fc.record({ type: fc.constant('COMMITANDACTIVATE' as const), zxid: anyZxid, leader: serverId }),
  fc.record({ type: fc.constant('INFORMANDACTIVATE' as const), entry, leader: serverId }),
  ofZxid('DIFF', 'TRUNC', 'COMMIT'),
  fc.record({ type: fc.constantFrom('PROPOSAL' as const, 'INFORM' as const), entry }),
  fc.record({
    type: fc.constant('PING' as const),
    zxid: anyZxid,
    touched: fc.constant(undefined),
    grant: fc.oneof(fc.constant(undefined), grant),
  }),
  fc.record({
    type: fc.constant('REVALIDATED' as const),
    sessionId: long,
    valid: fc.boolean(),
    mayBeStale: fc.constantFrom(undefined, false, true),
    firstTimeoutMs: fc.constant(undefined),
  }),
  fc.record({
    type: fc.constant('REVALIDATED' as const),
    sessionId: long,
    valid: fc.boolean(),
    mayBeStale: fc.boolean(),
    firstTimeoutMs: int,
  }),
  fc.constantFrom<Packet>({ type: 'SYNC' }, { type: 'UPTODATE' }),
  snapshot,
)

/** Corrupts valid input by overwriting some bytes and sometimes truncating it. */
export const damaged = (valid: fc.Arbitrary<Uint8Array>): fc.Arbitrary<Uint8Array> =>
  fc
    .tuple(valid, fc.array(fc.tuple(fc.nat(), fc.constantFrom(0, 1, 0x7f, 0x80, 0xff)), { maxLength: 4 }), fc.nat())
    .map(([source, changes, cut]) => {
      const copy = source.slice(0, cut % 3 === 0 ? cut % (source.length + 1) : source.length)
      for (const [at, byte] of changes) if (copy.length > 0) copy[at % copy.length] = byte
      return copy
    })
