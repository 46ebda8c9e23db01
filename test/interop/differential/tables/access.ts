/** Valid and invalid ACLs and credentials. */
import { createHash } from 'node:crypto'
import type { Acl } from '../../../../src/service/acl.js'
import { OPEN } from '../../../../src/service/acl.js'
import type { Request } from '../../../../src/service/request.js'
import { RELEASE } from '../../../support/apache.js'
import type { DifferentialStep } from '../step.js'
import { ROOT } from '../step.js'
import { create, creationsOf, getData, multi, NODE, remove, requestsFor, send, setData, text } from './requests.js'

/** Returns the digest identity for a `user:password` string. */
export const digestOf = (secret: string): string =>
  `${secret.split(':', 1)[0] ?? ''}:${createHash('sha1').update(secret).digest('base64')}`

const BOB = 'bob:secret'
export const SUPER_SECRET = 'super:user'

/** This user is defined in ../jaas.conf. */
export const SUPER_USER = 'root'

/** The zoo.cfg lines that define the superuser. */
export const SUPERUSER = {
  digest: `DigestAuthenticationProvider.superDigest=${digestOf(SUPER_SECRET)}`,
  sasl: `superUser=${SUPER_USER}`,
} as const

const auth = (scheme: string, secret: string): Request => ({ op: 'auth', scheme, auth: text(secret) })

export const superuserAuth = auth('digest', SUPER_SECRET)

export const aclOf = (scheme: string, id: string, permissions = 31): readonly Acl[] => [
  { permissions, id: { scheme, id } },
]

const ADDRESSES = [
  '127.0.0.1',
  '10.0.0.1',
  '127.0.0',
  '127.0.0.256',
  '',
  'localhost',
  '::ffff:127.0.0.1',
  '0127.-0.+0.1',
  '127.0.0.\u0661',
]
const RANGES = [
  '127.0.0.0/8',
  '127.0.0.1/32',
  '127.0.0.1/33',
  '127.0.0.1/',
  '127.0.0.1/-1',
  '126.0.0.0/7',
  '0.0.0.0/0',
  '127.0.0.1/8/8',
  '127.0.0.1/+8',
]

/** Valid and invalid ranges. ZooKeeper 3.8 rejects all of them. */
const IPV6_RANGES = [
  ...['::1', '::/0', '0:0:0:0:0:0:0:1', '2001:DB8::/32', '7f00:1::/+32', '1:2:3:4:5:6:7::', '::2:3:4:5:6:7:8'],
  ...['::1/129', '1:2:3:4::5:6:7:8', '1:2:3:4:5:6:7', '1::2::3', '00001::', 'fe80::1%lo', '[::1]', ':1::', '::g'],
] as const

const IDS = {
  world: ['anyone', 'other', ''],
  auth: ['', 'anyone'],
  digest: [digestOf(BOB), 'bob', 'a:b:c', ':b', 'a:', 'a:b::', '', ':'],
  ip: [...ADDRESSES, ...RANGES, ...(RELEASE === '3.9' ? IPV6_RANGES : [])],
  sasl: [
    'bob',
    '',
    'bob/host@REALM',
    'bob@REALM',
    'bob/host/more',
    'bob/host/more@REALM',
    'bob@REALM@OTHER',
    '@',
    'bob\n@REALM',
  ],
  super: ['', 'super'],
  x509: ['CN=x'],
  '': [''],
  unknown: ['x'],
}

const ACLS = Object.entries(IDS).flatMap(([scheme, ids]) => ids.map((id) => aclOf(scheme, id)))

/** Shows whether each ACL is valid, how it is stored, and whether it admits this client. */
export const acls = send([
  ...[null, [], aclOf('auth', '')].flatMap((acl) => creationsOf(NODE, { acl })),
  auth('digest', BOB),
  ...ACLS.flatMap((acl, index): readonly Request[] => {
    const path = `${NODE}${index}`
    return [
      create(path, { acl }),
      getData(path),
      multi(create(NODE, { acl, flags: 2 })),
      { op: 'setACL', path: ROOT, acl: [...acl, ...OPEN, ...acl], version: -1 },
      { op: 'getACL', path: ROOT },
    ]
  }),
])

/** Tries all requests with each permission. Only ZooKeeper 3.9 checks the ACL for exists. */
export const permissions = [0, 1, 2, 4, 8, 16, 30, 32, -1].flatMap((bits): readonly DifferentialStep[] => {
  const path = `${NODE}${bits}`
  const child = `${path}/child`
  const acl = [...aclOf('world', 'anyone', bits), ...aclOf('digest', digestOf(BOB))]
  const requests = [remove(child), ...creationsOf(child), ...requestsFor(path)]
  return [
    ...send([superuserAuth, create(path, { acl }), create(child), setData(path)], 1),
    { kind: 'setWatches', on: 0, back: 3, paths: [[path], [path], [path]] },
    ...send(requests.filter(({ op }) => RELEASE === '3.9' || op !== 'exists')),
  ]
})

const SECRETS = [BOB, SUPER_SECRET, 'eve:other:colon', 'bob:wrong', 'unknown', '', ':', 'bob:', ':x', 'bob::', 'ü:ä']
const SCHEMES = ['ip', 'unknown', 'world', 'auth', '', 'super', 'sasl', 'x509', 'Digest', 'digest ']
const SASL_USERS = [
  ['bob', 'secret'],
  ['eve', 'other secret'],
  [SUPER_USER, 'all'],
  ['bob', 'wrong'],
  ['bob', ''],
  ['unknown', 'unknown password'],
  ['b\u00f6b', 'unknown password'],
  ['', 'unknown password'],
] as const

const LOGINS: readonly DifferentialStep[] = [
  ...send(SECRETS.map((secret) => auth('digest', secret))),
  ...send(SCHEMES.map((scheme) => auth(scheme, '10.0.0.1'))),
  ...send([{ op: 'auth', scheme: 'digest', auth: Uint8Array.of(0xff, 0x3a, 0x80) }]),
  ...send(['', 'username="bob",realm="zk-sasl-md5"'].map((token) => ({ op: 'sasl', token: text(token) }))),
  ...SASL_USERS.map(([user, password]): DifferentialStep => ({ kind: 'login', on: 0, user, password })),
]

/** Logs in twice on a new connection, and shows the resulting identities and what they may read. */
export const logins: readonly DifferentialStep[] = [
  ...send([create(NODE, { acl: [...aclOf('digest', digestOf(BOB)), ...aclOf('sasl', 'bob')] })]),
  ...LOGINS.flatMap((login, index): readonly DifferentialStep[] => {
    const path = `${NODE}${index}`
    return [
      login,
      ...send([getData(NODE), create(path, { acl: aclOf('auth', '') }), { op: 'getACL', path }]),
      login,
      ...send([{ op: 'whoAmI' }, { op: 'closeSession' }]),
    ]
  }),
]
