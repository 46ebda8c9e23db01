/** Handshakes, and the watch requests that `zab conform` does not generate. */
import { ZERO } from '../../../../src/core/zxid.js'
import type { Request } from '../../../../src/service/request.js'
import { RELEASE } from '../../../support/apache.js'
import type { Claim, DifferentialStep } from '../step.js'
import { CONNECT, MAXIMUM_TIMEOUT_MS, MINIMUM_TIMEOUT_MS, ROOT } from '../step.js'
import { create, frameOf, NODE, remove, send, setData } from './requests.js'

const CLAIMS: readonly Claim[] = ['new', 'unknown', 'right password', 'wrong password', 'null password']
const TIMEOUTS_MS = [0, MINIMUM_TIMEOUT_MS, MAXIMUM_TIMEOUT_MS, 0x7ffffffe].flatMap((ms) => [ms - 1, ms, ms + 1])

const RECONNECT = { ...CONNECT, claim: 'right password' } as const

const VARIATIONS = [
  ...TIMEOUTS_MS.map((timeoutMs) => ({ timeoutMs })),
  ...[true, undefined].map((readOnly) => ({ readOnly })),
  ...[1, 0, -1].map((ahead) => ({ ahead })),
]

/**
 * Tries each handshake beside a connected session. That session is always new, because Apache ZooKeeper can lose track
 * of a connection that replaces a dropped one. Then resumes a session after a wrong password, and after its end.
 */
export const handshakes: readonly DifferentialStep[] = [
  ...CLAIMS.flatMap((claim) => VARIATIONS.flatMap((fields) => [CONNECT, { ...CONNECT, on: 1, claim, ...fields }])),
  RECONNECT,
  ...send([{ op: 'closeSession' }]),
  RECONNECT,
]

/** A child of `/`. */
const TOP = `${ROOT}-top`
const WRITES: DifferentialStep = {
  kind: 'requests',
  on: 0,
  requests: [create(TOP), setData('/'), setData(ROOT), remove(TOP)],
}
const NO_WATCHES = { relativeZxid: ZERO, dataWatches: [], existWatches: [], childWatches: [] }

const WATCHES: readonly Request[] = [
  ...(['exists', 'getChildren'] as const).map((op) => ({ op, path: '/', watch: true })),
  ...[-1, 0, 1, 2, 0x7fffffff].map((mode): Request => ({ op: 'addWatch', path: '/', mode })),
  { op: 'setWatches2', ...NO_WATCHES, persistentWatches: [ROOT], recursiveWatches: ['/'] },
]

/** ZooKeeper 3.8 has no type for persistent watches, and the types 1 and 2 each match half of such a watch. */
const WATCHER_TYPES = RELEASE === '3.9' ? [-1, 0, 1, 2, 3, 4, 5, 6] : [-1, 0, 3, 6]

/** Sets each watch on `/`, tries to remove it with each watcher type, and triggers it. */
export const watches = WATCHES.flatMap((watch) =>
  WATCHER_TYPES.flatMap((watcherType): readonly DifferentialStep[] => [
    frameOf(watch),
    ...send([{ op: 'checkWatches', path: '/', watcherType }], 1),
    ...send((['checkWatches', 'removeWatches'] as const).map((op) => ({ op, path: '/', watcherType }))),
    WRITES,
    ...send([{ op: 'closeSession' }]),
  ]),
)

const WATCHED = ['/', ROOT, NODE, TOP]

/** Re-registers watches as of each zxid around a few writes. */
export const missedEvents = [0, 1, 2, 3, 4].flatMap((back): readonly DifferentialStep[] => [
  WRITES,
  { kind: 'setWatches', on: 0, back, paths: [WATCHED, WATCHED, WATCHED] },
])
