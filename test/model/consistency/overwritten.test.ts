// The check for overwritten states must never reject a valid history. Most histories here are nearly valid, and have no
// stats, so that the definition has no other reason to reject them.
import { expect, it } from 'vitest'
import { checkNotOverwritten } from '../../../model/consistency/checkers/overwritten.js'
import type { Call } from '../../../model/consistency/history/history.js'
import { showCall } from '../../../model/consistency/history/history.js'
import type { PartialResult, Result } from '../../../model/sequential/result.js'
import type { Operation } from '../../../model/sequential/service.js'
import { createService } from '../../../model/sequential/service.js'
import type { Random } from '../../../simulation/world/random.js'
import { makeRandom } from '../../../simulation/world/random.js'
import { ZERO } from '../../../src/core/zxid.js'
import type { MultiOperation } from '../../../src/service/request.js'
import { create, exists, get, NONODE, ok, set } from './calls.js'
import { isConsistent } from '../../../model/definition.js'

const SEEDS = 5000
const SESSIONS = 3
const CALLS = 6
/** One node, a node with its child, a node with its first sequential name, and an initial node. */
const PATHS = [['/a'], ['/a'], ['/a'], ['/a', '/a/x'], ['/a', '/a0000000000'], ['/zookeeper']]

type Write = Exclude<MultiOperation, { readonly op: 'check' }>

const CREATE = 0

/** Returns a write. Values repeat, and a version of 0 makes some writes fail. */
const drawWrite = (random: Random, path: string, kind = random.below(8)): Write => {
  const data = Uint8Array.of(random.below(4))
  const version = random.below(6) === 0 ? 0 : -1
  if (kind < 2) return { op: 'create', path, data, acl: null, flags: random.below(2) * random.below(4) }
  if (kind < 3) return { op: 'createContainer', path, data, acl: null, flags: 4 * random.below(2) }
  return kind < 6 ? { op: 'setData', path, data, version } : { op: 'delete', path, version }
}

const drawOperation = (random: Random, paths: readonly string[]): Operation => {
  const path = (): string => paths[random.below(paths.length)] ?? '/'
  const kind = random.below(20)
  if (kind < 9) return drawWrite(random, path())
  if (kind < 11) return { op: 'multi', operations: [drawWrite(random, path()), drawWrite(random, path())] }
  if (kind < 12) return { op: 'closeSession' }
  if (kind < 13) return { op: 'deleteContainer', path: path() }
  return { op: kind < 14 ? 'exists' : 'getData', path: path(), watch: false }
}

const withoutStats = ({ stat: _, results, ...result }: Result): PartialResult =>
  results === undefined ? result : { ...result, results: results.map(withoutStats) }

/**
 * Executes random requests on the sequential model, and loses a few of them. The timestamps only respect session order,
 * so they may contradict the order of execution. They are often equal, and the requests of a session may overlap.
 */
const draw = (seed: number, lossOdds: number): readonly Call[] => {
  const random = makeRandom(seed)
  const paths = PATHS[seed % PATHS.length] ?? []
  const service = createService()
  const clocks = Array.from({ length: SESSIONS }, () => ({ invoked: 0, returned: 0 }))
  for (const index of clocks.keys()) service.execute(BigInt(index + 1), { op: 'createSession', timeoutMs: 1 }, ZERO)
  return Array.from({ length: CALLS }, (_, xid): Call => {
    const index = random.below(SESSIONS)
    const session = BigInt(index + 1)
    const last = clocks[index] ?? { invoked: 0, returned: 0 }
    const invoked = last.invoked + random.below(5)
    const returned = Math.max(last.returned, invoked + random.below(2))
    clocks[index] = { invoked, returned }
    const operation = xid === 0 ? drawWrite(random, '/a', CREATE) : drawOperation(random, paths)
    const mark = service.mark()
    const result = withoutStats(service.execute(session, operation, ZERO))
    if (random.below(10) === 0) service.undo(mark)
    const outcome: Call['outcome'] =
      random.below(lossOdds) === 0 ? { kind: 'unknown' } : { kind: 'ok', returned, zxid: ZERO, result }
    return { session, xid, operation, invoked, outcome }
  })
}

it('finds an overwritten state only in histories that the definition rejects', () => {
  const histories = Array.from({ length: SEEDS }, (_, seed) => ({ calls: draw(seed, seed % 5 === 0 ? 3 : 8) }))
  const rejected = histories.filter((history) => checkNotOverwritten(history).kind === 'Violation')
  const valid = rejected.filter((history) => isConsistent(history, 'nothing'))
  expect(valid.map(({ calls }) => calls.map(showCall))).toEqual([])
  expect(rejected.length).toBeGreaterThan(250)
})

const OK: Result = { error: 'OK' }
const SECOND = '/a0000000001'
const returning = (...bytes: readonly number[]): Result => ({ error: 'OK', data: Uint8Array.from(bytes) })
const setRoot = (...bytes: number[]): Operation => ({
  op: 'setData',
  path: '/',
  data: Uint8Array.from(bytes),
  version: -1,
})
const getRoot: Operation = { op: 'getData', path: '/', watch: false }

type Step = readonly [session: number, operation: Operation, result: Result]

// Random histories rarely have these shapes.
it.each<readonly [name: string, steps: readonly Step[]]>([
  [
    'a stale read of a value that is written again',
    [
      [1, create('/a'), OK],
      [1, set(1), OK],
      [1, set(2), OK],
      [1, set(1), OK],
      [2, get, returning(1)],
      [2, get, returning(2)],
    ],
  ],
  [
    'a stale read of the initial data, which is written again',
    [
      [1, setRoot(1), OK],
      [1, setRoot(), OK],
      [2, getRoot, returning()],
      [2, getRoot, returning(1)],
    ],
  ],
  [
    'a deleted container',
    [
      [1, { op: 'createContainer', path: '/a', data: null, acl: null, flags: 0 }, OK],
      [1, { op: 'deleteContainer', path: '/a' }, OK],
      [1, get, NONODE],
    ],
  ],
  [
    'a sequential create whose prefix is a node',
    [
      [1, create('/a'), OK],
      [1, create('/a', 2), OK],
    ],
  ],
  [
    'a sequential create that reuses a name',
    [
      [1, create(SECOND), OK],
      [1, { op: 'delete', path: SECOND, version: -1 }, OK],
      [1, create('/a', 2), OK],
      [1, exists(SECOND), OK],
    ],
  ],
])('accepts %s', (_, steps) => {
  const calls = steps.map(([session, operation, result], xid) => ok(session, xid, operation, [xid, xid], 0, result))
  expect(isConsistent({ calls }, 'nothing')).toBe(true)
  expect(checkNotOverwritten({ calls }).kind).toBe('Consistent')
})
