/** Draws programs for a few clients from the whole API, and simplifies the ones that show a difference. */
import * as fc from 'fast-check'
import { between, objects, weighted } from '../../simulation/schedules/combinators.js'
import type { Simplification } from '../../simulation/schedules/shrink.js'
import { withoutChunks } from '../../simulation/schedules/shrink.js'
import type { Acl, Id } from '../../src/service/acl.js'
import { OPEN, permission } from '../../src/service/acl.js'
import type { MultiOperation, NodeRead, Request } from '../../src/service/request.js'
import type { Action, Candidate, Program } from './prediction.js'
import { NEWEST_SEQUENTIAL } from './prediction.js'
import { identitiesOf } from './reference.js'
import { binaryData, LOGINS, mapPaths, plain, ROOT } from './scenario.js'

/** Many candidates fail, and are left out. */
const CANDIDATES = 75
const CLIENTS = [1, 2, 3]
/** No TTL node expires during a run. */
const TTL_MS = 36_000_000n

/** A program uses one of these trees. They are small, so that requests meet at the same nodes. */
const TREES = [
  ['/a'],
  ['/a', '/a/b'],
  ['/a', '/ab', '/ab/a'],
  ['/a', '/a/b', '/a/c'],
  ['/a', '/a/a', '/a/a/é', '/a/a/é/d'],
].map((paths) => paths.map((path) => ROOT + path))

/**
 * Like `weighted`, but each program turns some alternatives off and favours others. That makes rare combinations common
 * in some programs (swarm testing). The first alternative is always on.
 */
type Swarm = typeof weighted

const swarms: fc.Arbitrary<Swarm> = fc.iterator(fc.constantFrom(0, 1, 1, 4), { minLength: Infinity }).map(
  (factors) =>
    (...choices) =>
      weighted(
        ...choices.map(([weight, each], at) => [weight * (at === 0 ? 2 : Number(factors.next().value)), each] as const),
      ),
)

const text = (value: string): Uint8Array => new TextEncoder().encode(value)
const sometimes = (percent: number): fc.Arbitrary<boolean> => between(1, 100).map((roll) => roll <= percent)

const acls = (swarm: Swarm): fc.Arbitrary<readonly Acl[]> => {
  const id = swarm<Id>(
    [2, fc.constant({ scheme: 'world', id: 'anyone' })],
    [3, fc.constantFrom(...LOGINS.flatMap(identitiesOf))],
    [2, fc.constant({ scheme: 'auth', id: '' })],
    [1, objects({ scheme: 'ip' }, { id: fc.constantFrom('127.0.0.1', '127.0.0.0/8', '127.0.0.0/30') })],
  )
  const otherAddress = objects({ scheme: 'ip' }, { id: fc.constantFrom('127.0.0.10', '127.0.0.4/30', '192.0.2.0/24') })
  const permissions = fc.oneof(fc.constant(permission.ALL), between(1, permission.ALL), between(1, permission.ALL))
  // One entry lets the cleanup delete the node's children.
  const first = fc.record({
    id,
    permissions: permissions.filter((bits) => (bits & (permission.DELETE | permission.ADMIN)) !== 0),
  })
  const others = fc.array(fc.record({ id: swarm([4, id], [1, otherAddress]), permissions }), { maxLength: 3 })
  const entries = fc.tuple(first, others, between(0, 3)).map(([one, rest, at]) => rest.toSpliced(at, 0, one))
  return swarm<readonly Acl[]>([10, fc.constant(OPEN)], [6, fc.tuple(first)], [10, entries], [1, fc.constant([])])
}

const requests = (swarm: Swarm, tree: readonly string[]): fc.Arbitrary<Action['request']> => {
  const named = fc.constantFrom(...tree)
  const node = weighted([6, named], [1, fc.constant(NEWEST_SEQUENTIAL)])
  const path = weighted([5, node], [1, fc.constant(ROOT)])
  const version = swarm([2, fc.constant(-1)], [2, fc.constantFrom(0, 0, 1, 1, 2, 3)])
  const data = swarm<Uint8Array | null>(
    [4, fc.constantFrom('1', '2', 'three', '€').map(text)],
    [1, fc.constant(null)],
    [1, fc.constant(text(''))],
    [1, fc.constantFrom(binaryData(3), binaryData(300), binaryData(5000))],
  )
  const acl = acls(swarm)
  const fields = { path: weighted([12, named], [1, fc.constant(`${NEWEST_SEQUENTIAL}/a`)]), data, acl }
  const flags = swarm([3, fc.constant(0)], [3, fc.constant(1)], [1, fc.constantFrom(2, 3)])
  type Write = Exclude<MultiOperation, { readonly op: 'check' }>
  const create = swarm<Write>(
    [3, objects({ op: 'create' }, { ...fields, flags })],
    [2, objects({ op: 'create2' }, { ...fields, flags })],
    [1, objects({ op: 'createContainer', flags: 4 }, fields)],
    [1, objects({ op: 'createTTL', ttlMs: TTL_MS }, { ...fields, flags: fc.constantFrom(5, 5, 5, 6) })],
  )
  const write = weighted<Write>(
    [5, create],
    [3, objects({ op: 'delete' }, { path: node, version })],
    [2, objects({ op: 'setData' }, { path, data, version })],
  )
  const operation = weighted<MultiOperation>([6, write], [1, objects({ op: 'check' }, { path, version })])
  const reads = fc.constantFrom('exists', 'getData', 'getChildren', 'getChildren2')
  const bulkRead = fc.record({ op: fc.constantFrom('getData', 'getChildren'), path })
  return swarm<Action['request']>(
    [24, weighted<Request>([4, write], [1, objects({ watch: false }, { op: reads, path })])],
    [12, objects({ watch: true }, { op: reads, path })],
    [8, objects({ op: 'multi' }, { operations: fc.array(operation, { minLength: 1, maxLength: 6 }) })],
    [8, objects({ op: 'setACL' }, { path: node, acl, version })],
    [3, objects({ op: 'getACL' }, { path: node })],
    [3, fc.constantFrom(...LOGINS)],
    [3, objects({ op: 'addWatch' }, { path, mode: between(0, 1) })],
    [8, fc.record({ op: fc.constantFrom('checkWatches', 'removeWatches'), path, watcherType: between(1, 5) })],
    [1, objects({ op: 'multiRead' }, { operations: fc.array(bulkRead, { minLength: 1, maxLength: 4 }) })],
    [1, objects({ op: 'getEphemerals' }, { prefix: fc.constantFrom('/', ROOT, ...tree) })],
    [1, objects({ op: 'getAllChildrenNumber' }, { path })],
    [1, fc.oneof(objects({ op: 'sync' }, { path }), fc.constant({ op: 'whoAmI' }))],
    [1, fc.constant({ op: 'closeSession' })],
    [5, fc.constant({ op: 'cut' })],
  )
}

/** Surrounds a write with the same read of its node, which shows stale caches and gives its watch an event. */
const observed = (write: Candidate, { client, op, watch }: Observation): readonly Candidate[] => {
  const { request } = write
  if (!('flags' in request || 'version' in request)) return [write]
  const read = {
    ...write,
    client,
    request: op === 'getACL' ? { op, path: request.path } : { op, path: request.path, watch },
  }
  return [read, write, { ...read, mayFail: write.mayFail || request.op === 'setACL' || request.op === 'delete' }]
}

interface Observation {
  readonly client: number
  readonly op: NodeRead['op'] | 'getACL'
  readonly watch: boolean
}

/** Shows what the program has left in the tree, and what the end of each session deletes. */
const audit = (tree: readonly string[]): readonly Candidate[] => {
  const by = (client: number) => (request: Request) => ({ client, request, isPipelined: false, mayFail: false })
  const paths = [...tree, NEWEST_SEQUENTIAL]
  return [
    ...paths.map((path) => by(1)({ op: 'getData', path, watch: false })),
    ...paths.map((path) => by(1)({ op: 'getACL', path })),
    ...CLIENTS.slice(1).map((client) => by(client)({ op: 'closeSession' })),
    ...[ROOT, ...tree].map((path) => by(1)({ op: 'getChildren', path, watch: false })),
  ]
}

/** Generates the candidates for one program. */
export const candidates: fc.Arbitrary<readonly Candidate[]> = fc
  .tuple(swarms, fc.constantFrom(...TREES), fc.constantFrom(0, 30, 80))
  .chain(([swarm, tree, pipelinedPercent]) => {
    const client = swarm([1, fc.constant(2)], [2, fc.constant(1)], [1, fc.constant(3)])
    const flags = { client, isPipelined: sometimes(pipelinedPercent), mayFail: sometimes(30) }
    const logins = fc.array(fc.record({ ...flags, request: fc.constantFrom(...LOGINS) }), { maxLength: 6 })
    const candidate = fc.record({ ...flags, request: requests(swarm, tree) })
    const observation = fc.record({
      client,
      op: fc.constantFrom('exists', 'getData', 'getChildren', 'getACL'),
      watch: fc.boolean(),
    })
    const group = swarm<readonly Candidate[]>(
      [1, fc.tuple(candidate)],
      [1, fc.tuple(candidate, observation).map((pair) => observed(...pair))],
    )
    const groups = fc.array(group, { minLength: CANDIDATES, maxLength: CANDIDATES })
    return fc.tuple(logins, groups).map(([first, all]) => [...first, ...all.flat(), ...audit(tree)])
  })

// --- shrinking

/** Removes actions, and then everything unusual about those that remain. */
export const simplification: Simplification<Program> = {
  simpler: (program) => withoutChunks(program),
  lastResort: (program) =>
    [
      program.map((action) => ({ ...action, client: 1 })),
      ...program.flatMap((action, at) => simplerActions(action).map((simpler) => program.toSpliced(at, 1, ...simpler))),
      ...TREES.flat().map((moved, at) => renamed(program, moved, `${ROOT}/n${at}`)),
    ].filter((candidate) => keyOf(candidate) !== keyOf(program)),
  keyOf: (program) => keyOf(program),
}

const keyOf = (program: Program): string => JSON.stringify(plain(program))

/** Moves a nested node to the top, so that the actions that create its ancestors can go. */
const renamed = (program: Program, from: string, to: string): Program => {
  const isNested = from.lastIndexOf('/') > ROOT.length
  const move = (path: string): string =>
    isNested && `${path}/`.startsWith(`${from}/`) ? to + path.slice(from.length) : path
  return program.map((action) =>
    action.request.op === 'cut' ? action : { ...action, request: mapPaths(action.request, move) },
  )
}

const simplerActions = (action: Action): readonly Program[] => {
  const { request } = action
  const sending = (simpler: Action['request']): Program => [{ ...action, request: simpler }]
  const alone = [{ ...action, isPipelined: false }]
  if (request.op === 'multiRead')
    return [
      alone,
      ...request.operations.flatMap((read) => [
        sending({ ...read, watch: false }),
        sending({ ...request, operations: [read] }),
      ]),
    ]
  if (request.op !== 'multi') return [alone, ...simplerFields(request).map(sending)]
  const { operations } = request
  const variants = [
    ...(operations.length > 1 ? withoutChunks(operations, 1) : []),
    ...operations.flatMap((each, at) => simplerFields(each).map((simpler) => operations.with(at, simpler))),
  ]
  const apart = operations.flatMap((each) => (each.op === 'check' ? [] : sending(each)))
  return [alone, apart, ...variants.map((simpler) => sending({ ...request, operations: simpler }))]
}

const simplerFields = <R extends Action['request'] | MultiOperation>(request: R): readonly R[] => {
  const acl = ('acl' in request && request.acl) || []
  const modes = 'flags' in request ? [0, ...(SIMPLER_MODES[request.flags] ?? [])] : []
  return [
    ...modes.map((flags) => ({ op: 'create', flags, ttlMs: undefined })),
    ...(request.op === 'create2' ? [{ flags: 0 }] : []),
    ...(request.op === 'getChildren2' ? [{ op: 'getChildren' }] : []),
    ...('acl' in request ? [{ acl: OPEN }] : []),
    ...(acl.length > 1 ? withoutChunks(acl, 1).map((fewer) => ({ acl: fewer })) : []),
    ...acl.map((entry, at) => ({ acl: acl.with(at, { ...entry, id: { scheme: 'world', id: 'anyone' } }) })),
    ...('data' in request ? [{ data: text('1') }] : []),
    ...('version' in request ? [{ version: -1 }] : []),
    ...('watch' in request ? [{ watch: false }, { op: 'getData' }] : []),
  ].map((change) => ({ ...request, ...change }))
}

/** For each create mode, the modes of a plain `create` that keep some of its properties. */
const SIMPLER_MODES: Readonly<Record<number, readonly number[]>> = { 1: [1], 2: [2], 3: [1, 2, 3], 6: [2] }
