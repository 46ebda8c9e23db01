/** Generates the requests of raw clients, which may be invalid. A repeated value in a list is more likely. */
import * as fc from 'fast-check'
import type { Acl, Id } from '../../src/service/acl.js'
import { ANYONE, permission } from '../../src/service/acl.js'
import type { NodeRead, Request } from '../../src/service/request.js'
import type { RawData, RawOperation, RawRequest, RawWrite } from '../world/raw-request.js'
import { SASL_USER, saslAttempts } from '../world/sasl-logins.js'
import { digestIdOf, SUPER_CREDENTIAL, USER_SUBJECT } from '../world/service-profile.js'
import { between, merged, objects, weighted } from './combinators.js'

/**
 * The paths that raw clients use, parents first. They include characters of one to three UTF-8 bytes. One path starts
 * with `/a` but is a sibling of `/a`, not a descendant.
 */
export const RAW_PATHS = ['/a', '/aé', '/a/節', '/a/b', '/aé/c', '/a/節/ü'] as const

/** Boundary cases for each path rule, both valid and invalid. Surrogate pairs are illegal in paths. */
const EDGE_NAMES = [
  ...['.', '..', '...', '.a', 'a.', '', '/x', '😀', '長'.repeat(41)],
  ...Array.from('\0\x1f ~\x7f\x9f\xa0\ud7ff\uf8ff\uf900\uffef\ufff0'),
]

const CREDENTIALS = ['bob:pw1', 'bob:other', 'zoë😀:p:w', 'eve'] as const

const idsOf = (scheme: string, ...ids: readonly string[]): readonly Id[] => ids.map((id) => ({ scheme, id }))

/** Identities that some raw client has, or just misses. Each scheme is equally likely. */
const validId = fc.oneof(
  ...[
    [ANYONE],
    idsOf('auth', ''),
    idsOf('sasl', SASL_USER),
    idsOf('x509', USER_SUBJECT),
    idsOf('digest', ...CREDENTIALS.map(digestIdOf)),
    idsOf('ip', '10.0.0.1', '10.0.0.2/31', '10.0.0.0/30', '10.0.1.0/24', '0.0.0.0/0', '10.0.0.0/32'),
    idsOf('ip', '2001:db8::1:3', '2001:DB8::1:2/127', '2001:db8::1:0/127', '2001:db8::/111', '2001:db8::/112', '::/0'),
  ].map((ids) => fc.constantFrom(...ids)),
)

/** Identities that are just valid, in the syntax of each scheme. One ACL tries them all. */
const UNUSUAL_IDS = [
  ...idsOf('digest', ':h', 'u:h::', `u:${'h'.repeat(70)}`),
  ...idsOf('sasl', 'u@R', 'u/h@R', 'a/b/c', '@'),
  ...idsOf('x509', 'CN=a\\,b', 'CN="a,b";O=c+2.5.4.3=d', ' cn =', 'C=a=b'),
  ...idsOf('ip', '255.255.255.255/32', '+010.0.-0.٩/+0', '1:2:3:4:5:6:7:FFFF/128', '1:2:3:4:5:6:7::'),
]

const invalidId = fc.constantFrom(
  ...idsOf('world', 'bob'),
  ...idsOf('super', ''),
  ...idsOf('digest', 'u', 'u:', 'u:h:h', '::'),
  ...idsOf('sasl', 'a@b@c', 'a@b/c', 'a/b/c@d', '@/'),
  ...idsOf('x509', 'bob', '=bob', 'CN=a,b', 'a;CN=b', 'CN="a', 'C N=a'),
  ...idsOf('ip', '10.0.0.256', '10.0.0.1/33', '10.0.1', '1.2.3.4.5', '1.2.3.-4', '1.2..4', '1.2.3.a', '1.2.3.4/'),
  ...idsOf('ip', '::/129', '1::2::3', '::1.2.3.4', '::1%eth0', '::00001', '1:2:3:4::5:6:7:8'),
)

const { ALL, READ, WRITE, CREATE, DELETE, ADMIN } = permission
const onePermission = fc.constantFrom(READ, WRITE, CREATE, DELETE, ADMIN)

/** All permissions, read only, all but one, or a single one. */
const permissions = weighted<number>(
  [2, fc.constantFrom(ALL, READ)],
  [1, onePermission.map((missing) => ALL - missing)],
  [2, onePermission],
)

const aclEntry = objects({}, { permissions, id: weighted([19, validId], [1, invalidId]) })

/** An ACL, which may be empty or contain an invalid id. */
const acl: fc.Arbitrary<readonly Acl[]> = fc
  .constantFrom(0, 1, 1, 1, 2, 2, 3, 10)
  .chain((length) => fc.array(aclEntry, { minLength: length, maxLength: length }))

/** Usually a few bytes, and rarely enough bytes to exceed small limits. */
const dataLength = weighted([30, fc.nat(5)], [1, fc.nat(399)], [1, fc.constant(4100)])

const data = weighted<RawData>(
  [9, fc.tuple(fc.nat(255), dataLength).map(([byte, length]) => String.fromCharCode(byte).repeat(length))],
  [1, fc.constant(null)],
)

/** An expected node version. Half of the time it is -1, which matches any version. */
const version = fc.constantFrom(-1, -1, -1, -1, -1, 0, 0, 1, 2, -2)

/** The valid create modes, plus one invalid mode on either side. */
const anyFlags = between(-1, 7)

/** Any variant of create, without its path. A valid TTL is in [1, 2^40), and needs mode 5 or 6. */
const anyCreate = merged(
  fc.oneof(objects({}, { data }), objects({}, { data, acl })),
  fc.oneof(
    objects({ op: 'create' }, { flags: anyFlags }),
    objects({ op: 'create2' }, { flags: anyFlags }),
    objects({ op: 'createContainer' }, { flags: anyFlags }),
    objects(
      { op: 'createTTL' },
      { flags: weighted([2, between(5, 6)], [1, anyFlags]), ttlMs: fc.constantFrom(0, 1, 2 ** 40 - 1, 2 ** 40) },
    ),
  ),
)

const create = (path: string): fc.Arbitrary<RawWrite> => anyCreate.map((fields) => ({ ...fields, path }))

/** One operation of a multi, on `path` or on a sequential child of it. */
const operation = (path: string): fc.Arbitrary<RawOperation> =>
  fc.oneof(
    create(path),
    objects({ op: 'create2', path }, { data, flags: fc.nat(3) }),
    objects({ op: 'create', path: `${path}/m` }, { data, flags: between(2, 3) }),
    objects({ op: 'setData', path }, { data, version }),
    objects({ op: 'delete', path }, { version }),
    objects({ op: 'check', path }, { version }),
  )

/** A quota limit is either small or -1, which means unlimited. */
const limit = (max: number): fc.Arbitrary<number> => fc.oneof(fc.constant(-1), fc.nat(max))

/** ZooKeeper's quota format: the soft limits, then `=;`, then the hard limits. The bounds are arbitrary. */
const quotaLimits = fc
  .tuple(limit(3), limit(8), limit(10), limit(4))
  .map(
    ([count, bytes, hardBytes, hardCount]) =>
      `count=${count},bytes=${bytes}=;byteHardLimit=${hardBytes};countHardLimit=${hardCount}`,
  )

type OnPath = (path: string) => fc.Arbitrary<RawRequest>

/** The multi that creates the quota nodes of `path`. */
const quota: OnPath = (path) =>
  quotaLimits.map((limits) => ({
    op: 'multi',
    operations: [
      { op: 'create', path: `/zookeeper/quota${path}` },
      { op: 'create', path: `/zookeeper/quota${path}/zookeeper_limits`, data: limits },
      { op: 'create', path: `/zookeeper/quota${path}/zookeeper_stats` },
    ],
  }))

const setWatches: OnPath = (path) => {
  const paths = fc.array(fc.constantFrom(path, path, ...RAW_PATHS), { maxLength: 2 })
  const oneShot = { dataWatches: paths, existWatches: paths, childWatches: paths }
  return fc.oneof(
    objects({ op: 'setWatches' }, oneShot),
    objects({ op: 'setWatches2' }, { ...oneShot, persistentWatches: paths, recursiveWatches: paths }),
  )
}

const read =
  (op: NodeRead['op']): OnPath =>
  (path) =>
    objects({ op, path }, { watch: fc.constantFrom(false, true, true) })

const multiRead: OnPath = (path) => {
  const part = objects({}, { op: fc.constantFrom('getData', 'getChildren'), path: fc.constantFrom(path, ...RAW_PATHS) })
  return objects({ op: 'multiRead' }, { operations: fc.array(part, { maxLength: 4 }) })
}

const multi: OnPath = (path) => {
  const part = weighted([2, fc.constant(path)], [1, fc.constantFrom<string>(...RAW_PATHS)]).chain(operation)
  return objects({ op: 'multi' }, { operations: fc.array(part, { maxLength: 4 }) })
}

const auth = objects(
  { op: 'auth' },
  {
    scheme: weighted([7, fc.constant('digest')], [1, fc.constantFrom<string>('ip', 'world')]),
    credential: fc.constantFrom(...CREDENTIALS, ...CREDENTIALS, SUPER_CREDENTIAL, 'root:guess'),
  },
)

/** Paths that are invalid, or that belong to the server. */
const ODD_PATHS = [
  '',
  '/',
  'a',
  '/a/',
  '/a//b',
  '/a/.',
  '/a\0',
  '/zookeeper',
  '/zookeeper/quota',
  '/zookeeper/quota/zookeeper_limits',
]

const withIds = (path: string, ids: readonly Id[]): RawRequest => ({
  op: 'create',
  path,
  acl: [ANYONE, ...ids].map((id) => ({ permissions: ALL, id })),
})

/** A request that one rule of validation just accepts or refuses. It leaves `path` open to all clients. */
const borderline: OnPath = (path) => {
  const child = `${path}/x`
  const alone = (each: RawOperation): RawRequest => (each.op === 'check' ? { op: 'multi', operations: [each] } : each)
  return weighted<RawRequest>(
    [4, invalidId.map((id) => withIds(child, [id]))],
    [1, fc.constant(withIds(child, UNUSUAL_IDS))],
    [4, fc.constantFrom(...EDGE_NAMES).map((name) => ({ op: 'create', path: `${path}/${name}` }))],
    [
      3,
      fc
        .constantFrom(...ODD_PATHS)
        .chain(operation)
        .map(alone),
    ],
    [1, objects({ op: 'setACL' }, { path: fc.constantFrom(...ODD_PATHS) })],
    [
      2,
      objects(
        {},
        { op: fc.constantFrom('exists', 'getChildren2', 'getAllChildrenNumber'), path: fc.constantFrom(...ODD_PATHS) },
      ),
    ],
    [
      1,
      objects(
        { op: 'multi' },
        {
          operations: anyFlags.map(
            (flags) =>
              [
                { op: 'create', path: child, flags },
                { op: 'create', path: `${child}/y` },
                { op: 'delete', path: child },
              ] as const,
          ),
        },
      ),
    ],
    // A fresh name reaches the rules that follow the test for an existing node.
    [3, fc.nat(999).chain((n) => create(`${child}${n}`))],
    [3, fc.nat(999).chain((n) => create(`${child}${n}`).map((each) => ({ op: 'multi', operations: [each] })))],
  )
}

/** A request type of the protocol without an arbitrary is a compile error. */
const arbitraries = {
  create,
  create2: (path) => objects({ op: 'create2', path }, { data }),
  createEphemeral: (path) => objects({ op: 'create', path }, { data, flags: fc.constantFrom(1, 3, 3) }),
  createContainer: (path) => objects({ op: 'createContainer', path, flags: 4 }, { data }),
  createTTL: (path) => objects({ op: 'createTTL', path, flags: 5 }, { data, ttlMs: between(1, 1500) }),
  createEdgeName: (path) =>
    objects(
      { op: 'create' },
      { path: fc.constantFrom(...EDGE_NAMES).map((name) => `${path}/${name}`), data, flags: fc.nat(2) },
    ),
  // The tree changes its representation as the number of children grows.
  createChildren: (path) => objects({ op: 'createChildren', path }, { count: fc.constantFrom(20, 20, 200, 1200) }),
  // Each count is slightly below one in `createChildren`, so that a few children remain.
  deleteChildren: (path) => objects({ op: 'deleteChildren', path }, { count: fc.constantFrom(19, 190, 1190) }),
  quota,
  borderline,
  check: (path) => fc.constant({ op: 'multi', operations: [{ op: 'check', path }] }),
  delete: (path) => objects({ op: 'delete', path }, { version }),
  deleteContainer: (path) => fc.constant({ op: 'deleteContainer', path }),
  setData: (path) => objects({ op: 'setData', path }, { data, version }),
  // Never restrict access to the root, because the liveness check must be able to write.
  setACL: (path) =>
    path === '/' ? objects({ op: 'setACL', path }, { version }) : objects({ op: 'setACL', path }, { acl, version }),
  multi,
  exists: read('exists'),
  getData: read('getData'),
  getChildren: read('getChildren'),
  getChildren2: read('getChildren2'),
  getACL: (path) => fc.constant({ op: 'getACL', path }),
  getAllChildrenNumber: (path) => fc.constant({ op: 'getAllChildrenNumber', path }),
  getEphemerals: (path) => objects({ op: 'getEphemerals' }, { prefix: fc.constantFrom(path, path, '/', ' ', '/節') }),
  multiRead,
  setWatches,
  // Mode 2 and watcher type 6 are invalid.
  addWatch: (path) => objects({ op: 'addWatch', path }, { mode: fc.constantFrom(0, 0, 1, 1, 2) }),
  checkWatches: (path) => objects({ op: 'checkWatches', path }, { watcherType: between(1, 6) }),
  removeWatches: (path) => objects({ op: 'removeWatches', path }, { watcherType: between(1, 6) }),
  auth: () => auth,
  sasl: () => objects({ op: 'sasl' }, { attempt: fc.constantFrom('valid', 'valid', 'superUser', ...saslAttempts) }),
  whoAmI: () => fc.constant({ op: 'whoAmI' }),
  sync: (path) => fc.constant({ op: 'sync', path }),
  ping: () => fc.constant({ op: 'ping' }),
  closeSession: () => fc.constant({ op: 'closeSession' }),
  malformed: () => fc.constant({ op: 'malformed', opcode: 4 }),
  unimplemented: () => fc.constant({ op: 'unimplemented', opcode: 999 }),
} satisfies Record<string, OnPath> &
  Record<Exclude<Request['op'], 'createSession' | 'reconfig' | 'setWatches2'>, OnPath>

export type RawOp = keyof typeof arbitraries

const isRawOp = (name: string): name is RawOp => name in arbitraries

export const rawOps: readonly RawOp[] = Object.keys(arbitraries).filter(isRawOp)

/** Generates a request of one of the types, on one of the paths. */
export const rawRequest = (ops: readonly RawOp[], paths: readonly string[]): fc.Arbitrary<RawRequest> =>
  fc.tuple(fc.constantFrom(...ops), fc.constantFrom(...paths)).chain<RawRequest>(([op, path]) => arbitraries[op](path))
