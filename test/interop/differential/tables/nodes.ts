/** Unusual paths, create modes, TTLs and versions. */
import { OPEN } from '../../../../src/service/acl.js'
import type { CreateOperation, Request } from '../../../../src/service/request.js'
import { RELEASE } from '../../../support/apache.js'
import type { DifferentialStep } from '../step.js'
import { ROOT } from '../step.js'
import { create, creationsOf, multi, NODE, remove, requestsFor, send, setData } from './requests.js'

/** Each kind of request: with a valid path, with a missing parent, and pipelined. */
export const basics: readonly DifferentialStep[] = [
  ...send([...creationsOf(NODE, { acl: [] }), ...requestsFor(NODE), ...requestsFor(`${NODE}/b`)]),
  { kind: 'requests', on: 0, requests: requestsFor(NODE).filter(({ op }) => op !== 'sync') },
]

const ODD_NAMES = ['', '/a', 'a/', '.', '..', './a', '../a', 'a/..', '...', '.a', 'a.', ' ', 'a\0b', 'missing/a']
const ODD_CHARACTERS = Array.from('\0\u0001\n\u007f\u009füπ\u2028\u{1f600}\uf8ff\ufff0')
const RELATIVE_PATHS = ['', ' ', '.', 'a', NODE.slice(1)]
const SYSTEM_PATHS = ['/', '/zookeeper', '/zookeeper/quota', '/zookeeper/none', '/zookeeper/config/x']

const ODD_PATHS = [
  ...[...ODD_NAMES, ...ODD_CHARACTERS].map((name) => `${ROOT}/${name}`),
  ...RELATIVE_PATHS,
  ...SYSTEM_PATHS,
  '//',
  `/${NODE}`,
  ROOT,
]

/** A sequence number makes some invalid paths valid. */
export const paths: readonly DifferentialStep[] = [
  ...send([create(NODE)]),
  ...ODD_PATHS.flatMap((path): readonly DifferentialStep[] => [
    ...send([create(path, { flags: 3 }), multi(create(path))]),
    { kind: 'setWatches', on: 0, back: 1, paths: [[path], [path], [path]] },
    ...send(requestsFor(path)),
  ]),
]

const FLAGS = [-0x80000000, -1, 0, 1, 2, 3, 4, 5, 6, 7]
const ODD_TTLS = [-(1n << 63n), -1n, (1n << 40n) - 1n, 1n << 40n, (1n << 63n) - 1n]

const withTtl = (flags: number, ttlMs: bigint): CreateOperation => ({
  ...create('', { flags }),
  op: 'createTTL',
  ttlMs,
})

const CREATIONS = [
  ...FLAGS.flatMap((flags) => [...creationsOf('', { flags }), withTtl(flags, 0n)]),
  ...ODD_TTLS.map((ttlMs) => withTtl(5, ttlMs)),
]

/** Inside a multi, ZooKeeper 3.8 ignores the opcode and reports an unknown mode differently. */
const formsOf = ({ op, flags }: CreateOperation): readonly string[] =>
  RELEASE === '3.9' || op === 'createTTL' || (op === 'create' && flags >= 0 && flags <= 6)
    ? ['alone', 'multi']
    : ['alone']

/**
 * Sends every create opcode with every flag value, both alone and in a multi. Then reads each node's stat and tries to
 * create a child, to reveal what kind of node was created.
 */
export const creations = send(
  CREATIONS.flatMap((creation, index) =>
    formsOf(creation).flatMap((form): readonly Request[] => {
      const parent = `${ROOT}/${form}${index}`
      const operation = { ...creation, path: `${parent}/n` }
      const path = [2, 3, 6].includes(creation.flags) ? `${operation.path}0000000000` : operation.path
      return [
        create(parent),
        form === 'alone' ? operation : multi(operation),
        { op: 'exists', path, watch: false },
        create(`${path}/child`),
      ]
    }),
  ),
)

/** Writes that fail because of the state of a node. Each of them still consumes a zxid. */
export const conflicts = send([
  create(NODE, { flags: 1 }),
  ...creationsOf(`${NODE}/child`),
  multi(create(`${NODE}/child`)),
  multi(),
  ...[-0x80000000, -2, 0x7fffffff, 0].flatMap((version): readonly Request[] => [
    multi({ op: 'check', path: NODE, version }),
    { op: 'setACL', path: NODE, acl: OPEN, version },
    setData(NODE, '', version),
    remove(NODE, version),
  ]),
])
