/** Malformed input: truncated or padded requests, unexpected nulls and invalid frames. */
import { UNTRUSTED } from '../../../../src/core/zxid.js'
import type { Request } from '../../../../src/service/request.js'
import { opcode } from '../../../../src/wire/client.js'
import { int } from '../../../../src/wire/jute.js'
import { RELEASE } from '../../../support/apache.js'
import type { DifferentialStep } from '../step.js'
import { hexOf, ROOT } from '../step.js'
import { aclOf, superuserAuth } from './access.js'
import type { Frame } from './requests.js'
import { create, creationsOf, frame, frameOf, multi, NODE, requestsFor } from './requests.js'

const intHex = (value: number): string => hexOf(int.encode(value))
const stringHex = (value: string): string => intHex(value.length) + hexOf(value)

/** Every prefix of each request, and the request with trailing bytes. */
const resized = [...requestsFor(NODE), superuserAuth]
  .map(frameOf)
  .flatMap((whole) => [
    ...Array.from({ length: whole.body.length / 2 }, (_, bytes) => frame(whole.opcode, whole.body.slice(0, 2 * bytes))),
    frame(whole.opcode, `${whole.body}00ff`),
  ])

/** Marks the strings that `withLength` replaces. */
const HOLE = 'hole'

/** Encodes a request with only a length in place of each HOLE. The length −1 means null. */
const withLength = (length: number, request: Request): Frame => {
  const whole = frameOf(request)
  return frame(whole.opcode, whole.body.replaceAll(stringHex(HOLE), intHex(length)))
}

const invalidLengths = requestsFor(HOLE)
  .filter((request) => !('operations' in request))
  .flatMap((request) => [-1, -2, -0x80000000, 0x7fffffff, 0x200000].map((length) => withLength(length, request)))

const ACLS_WITH_NULLS = [
  null,
  aclOf(HOLE, 'anyone'),
  ...[HOLE, 'world', 'auth', 'digest', 'ip', 'x509', 'sasl'].map((scheme) => aclOf(scheme, HOLE)),
]

const WITH_NULLS: readonly Request[] = [
  ...creationsOf(HOLE, { flags: 7 }),
  ...ACLS_WITH_NULLS.flatMap((acl) => creationsOf(NODE, { acl })),
  ...ACLS_WITH_NULLS.map((acl): Request => ({ op: 'setACL', path: ROOT, acl, version: -1 })),
  ...[HOLE, 'digest', 'ip'].map((scheme): Request => ({ op: 'auth', scheme, auth: null })),
  { op: 'reconfig', joining: null, leaving: '', newMembers: null, fromConfig: UNTRUSTED },
]

/** After the zxid come three lists. One of them is null, or has a null as its only element. */
const nullWatches = [
  [-1, 0, 0],
  [0, -1, 0],
  [0, 1, -1, 0],
  [0, 0, 1, -1],
].map((lists) => frame(opcode.setWatches, [0, 0, ...lists].map(intHex).join('')))

const END_OF_MULTI = 'ffffffff01ffffffff'

/** Multis with a forbidden operation or no terminator. */
const oddMultis = [4, 8, 1, 3, 6, 7, 11, 14, 22, -1, 0, 99]
  .map((type) => `${intHex(type)}00ffffffff${stringHex(NODE)}00`)
  .flatMap((operation) => [operation, operation + END_OF_MULTI])
  .flatMap((body) => [frame(opcode.multi, body), frame(opcode.multiRead, body)])

/** ZooKeeper 3.8 responds to deleteContainer, and tries the operations that precede a malformed one. */
const REJECTED_SINCE_3_9: readonly Request[] = [
  { op: 'deleteContainer', path: NODE },
  multi(create(ROOT), create(NODE, { flags: 5 })),
]

const UNKNOWN_OPCODES = [10, 23, 99, 108, 1000, -2, -100]

/** Invalid frames, in hex. */
const INVALID_FRAMES = [
  '00100000',
  '7fffffff',
  'ffffffff',
  '80000000',
  '0000000400000001',
  '00000000',
  '0000000700000001000000',
]

const INVALID_CONNECT_REQUESTS = [
  '7fffffff',
  'ffffffff',
  '00000000',
  '0000000400000000',
  `0000000c${'00'.repeat(12)}`,
  `0000002b${'00'.repeat(43)}`,
]

export const malformed: readonly DifferentialStep[] = [
  ...resized,
  ...invalidLengths,
  { kind: 'drop', on: 0 },
  ...WITH_NULLS.map((request) => withLength(-1, request)),
  ...nullWatches,
  ...oddMultis,
  ...(RELEASE === '3.9' ? REJECTED_SINCE_3_9.map(frameOf) : []),
  ...UNKNOWN_OPCODES.map((code) => frame(code, '')),
  ...INVALID_FRAMES.map((hex): DifferentialStep => ({ kind: 'bytes', on: 0, first: false, hex })),
  ...INVALID_CONNECT_REQUESTS.map((hex): DifferentialStep => ({ kind: 'bytes', on: 0, first: true, hex })),
]
