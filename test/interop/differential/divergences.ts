/**
 * Lists the deliberate differences that can leave the two servers with different trees. The tables exclude them,
 * so each is tested separately under its own root.
 */
import type { CreateOperation, Request } from '../../../src/service/request.js'
import { RELEASE } from '../../support/apache.js'
import type { Pair } from './compare.js'
import { withRoot } from './step.js'
import type { Side } from './side.js'
import { aclOf } from './tables/access.js'
import { limitsOf, setQuota, statsOf } from './tables/quotas.js'
import { create, getData, NODE as path, setData } from './tables/requests.js'

interface Divergence {
  readonly reason: string
  /** The servers respond differently to the last request. */
  readonly requests: readonly Request[]
  readonly ours: number
  readonly theirs: number
}

/** Returns the requests that create the node and its quota. */
const quota = (limits: string): readonly Request[] => [create(path), ...setQuota(path, limits)]

const child = (name: string): CreateOperation => create(`${path}/${name}`)

const WITHOUT_READ: Request = { op: 'setACL', path, acl: aclOf('world', 'anyone', 30), version: -1 }

/** The value of `ours` or `theirs` if the server closes the connection without a response. */
const CLOSED = NaN

/** The cases in which zab follows ZooKeeper 3.9.6. The tables compare them with that release. */
const CHANGED_SINCE_3_8: readonly Divergence[] = [
  {
    reason: 'Only servers may send deleteContainer.',
    requests: [{ op: 'deleteContainer', path }],
    ours: CLOSED,
    theirs: -8,
  },
  {
    reason: 'An exists request needs the READ permission.',
    requests: [create(path, { acl: aclOf('world', 'anyone', 30) }), { op: 'exists', path, watch: false }],
    ours: -102,
    theirs: 0,
  },
  {
    reason: 'An ACL may contain an IPv6 range.',
    requests: [create(path, { acl: aclOf('ip', '::1') })],
    ours: 0,
    theirs: -114,
  },
  {
    reason: 'An unknown create mode makes a multi malformed.',
    requests: [{ op: 'multi', operations: [create(path, { flags: 7 })] }],
    ours: -5,
    theirs: -8,
  },
  {
    reason: 'A createContainer inside a multi creates a container, even with the ephemeral mode.',
    requests: [{ op: 'multi', operations: [{ ...create(path, { flags: 1 }), op: 'createContainer' }] }, child('x')],
    ours: 0,
    theirs: -108,
  },
  {
    reason: 'The watcher type 4 selects persistent watches.',
    requests: [{ op: 'checkWatches', path, watcherType: 4 }],
    ours: -121,
    theirs: -5,
  },
]

export const divergences: readonly Divergence[] = [
  ...(RELEASE === '3.8' ? CHANGED_SINCE_3_8 : []),
  {
    reason:
      'Apache ZooKeeper checks each operation of a multi against the quota separately, so a series of ' +
      'small operations can exceed any limit. The same applies to pipelined writes.',
    requests: [...quota('count=-1,bytes=-1=;countHardLimit=2'), { op: 'multi', operations: [child('x'), child('y')] }],
    ours: -125,
    theirs: 0,
  },
  {
    reason: "A quota's usage reveals the size of its node, so zab requires the READ permission on that node.",
    requests: [...quota('count=9,bytes=-1'), WITHOUT_READ, getData(statsOf(path))],
    ours: -102,
    theirs: 0,
  },
  {
    reason: 'A client that varies an enforced limit can find the usage, so zab requires the same permission for that.',
    requests: [...quota('count=9,bytes=-1'), WITHOUT_READ, setData(limitsOf(path), 'count=8,bytes=-1')],
    ours: -102,
    theirs: 0,
  },
  {
    reason: 'Until it restarts, Apache ZooKeeper omits the writes under an inner quota from the usage of an outer one.',
    requests: [
      ...quota('count=-1,bytes=-1=;countHardLimit=2'),
      ...setQuota(`${path}/x`, 'count=9,bytes=-1'),
      child('x'),
      child('y'),
    ],
    ours: -125,
    theirs: 0,
  },
  {
    reason: 'Until it restarts, Apache ZooKeeper counts from the usage that a client has written.',
    requests: [...quota('count=-1,bytes=-1=;countHardLimit=2'), setData(statsOf(path), 'count=2,bytes=0'), child('x')],
    ours: 0,
    theirs: -125,
  },
  {
    reason: 'Zab ignores non-numeric limits. Apache ZooKeeper rejects all writes under the path with a decoding error.',
    requests: [...quota('count=many,bytes=1'), child('x')],
    ours: 0,
    theirs: -5,
  },
]

/** The trees may differ at paths with this prefix. */
export const DIVERGENT_PREFIX = '/p'

/** Runs each divergence on both servers. Returns a message for each one that gives an unexpected error code. */
export const checkDivergences = async ({ ours, theirs }: Pair): Promise<readonly string[]> => {
  const wrong: string[] = []
  for (const [index, divergence] of divergences.entries()) {
    const root = `${DIVERGENT_PREFIX}${String(index).padStart(4, '0')}`
    const [own, other] = await Promise.all([ours, theirs].map((side) => lastError(side, root, divergence.requests)))
    if (!Object.is(own, divergence.ours) || !Object.is(other, divergence.theirs))
      wrong.push(`${JSON.stringify(divergence.requests)}: zab ${own}, Apache ZooKeeper ${other}`)
  }
  return wrong
}

const lastError = async (side: Side, root: string, requests: readonly Request[]): Promise<number> => {
  await side.begin(root)
  let error = CLOSED
  for (const request of requests) {
    const observations = await side.perform(withRoot(root, { kind: 'requests', on: 0, requests: [request] }))
    const reply = observations.find(({ text }) => / xid=\d/.test(text))
    // The error code is in the response header or in the failed operation of a multi.
    const errors = Array.from(
      (reply?.text ?? '').matchAll(/(?:^\D*\d+: xid=\d+ zxid=\S+ err|error)=(-?\d+)/g),
      ([, code]) => Number(code),
    )
    error = errors.find((each) => each !== 0) ?? errors[0] ?? CLOSED
  }
  return error
}
