/** Helpers for property tests. They generate random request sequences and compare databases. */
import type { Either } from 'fp-ts/lib/Either.js'
import * as fc from 'fast-check'
import { contentsOf } from '../../simulation/checks/fuzzy-replay.js'
import { type Acl, OPEN } from '../../src/service/acl.js'
import { empty } from '../../src/service/database.js'
import { prepare } from '../../src/service/prepare.js'
import { subtree } from '../../src/service/tree.js'
import type { SnapshotItem } from '../../src/service/snapshot.js'
import { databaseFold } from '../../src/service/snapshot.js'
import type { Entry } from '../../src/core/message.js'
import type { Zxid } from '../../src/core/zxid.js'
import type { Database } from '../../src/service/database.js'
import type { WriteContext } from '../../src/service/prepare.js'
import type { PreparedTransaction } from '../../src/service/prepare.js'
import type { MultiOperation, WriteRequest } from '../../src/service/request.js'
import type { Transaction, TransactionRecord } from '../../src/service/transaction.js'
import { withoutSecrets } from '../../src/service/settings.js'

export interface Command {
  readonly session: bigint
  readonly request: WriteRequest | { readonly op: 'malformed' }
}

export interface HistoryStep {
  readonly entry: Entry<Transaction>
  readonly prepared: PreparedTransaction
  readonly after: Database
}

/** Returns a different ACL for each number up to 255. Each allows everything. */
export const aclOf = (number: number): readonly Acl[] => [
  ...OPEN,
  { permissions: 1, id: { scheme: 'ip', id: `10.0.0.${number}` } },
]

/** An operation without its path. `target` selects one of the znodes that exist when its turn comes. */
const plannedOperation = fc.record({
  op: fc.oneof(
    fc.constantFrom('create', 'create', 'create2', 'createContainer'),
    fc.constantFrom('delete', 'delete', 'delete', 'setData', 'setData', 'setData', 'check'),
  ),
  target: fc.nat(99),
  name: fc.constantFrom('a', 'b', 'c', 'ü'),
  data: fc.option(fc.uint8Array({ maxLength: 5 })),
  acl: fc.oneof(fc.constant(OPEN), fc.nat(9).map(aclOf)),
  flags: fc.constantFrom(0, 0, 0, 0, 1, 2, 3),
  version: fc.constantFrom(-1, -1, -1, -1, 0, 1),
})

const plannedCommand = fc.record({
  kind: fc.oneof(
    { weight: 3, arbitrary: fc.constantFrom('single', 'single', 'single', 'multi') },
    {
      weight: 1,
      arbitrary: fc.constantFrom('setACL', 'setACL', 'closeSession', 'closeSession', 'createSession', 'malformed'),
    },
  ),
  client: fc.nat(1),
  first: plannedOperation,
  others: fc.array(plannedOperation, { maxLength: 2 }),
})

type ValueOf<A> = A extends fc.Arbitrary<infer Value> ? Value : never

const operationOn = ({ tree }: Database, plan: ValueOf<typeof plannedOperation>): MultiOperation => {
  const { op, target, name, data, acl, flags, version } = plan
  const candidates = [...subtree('', tree.root)].filter(
    ([path, { children }]) => !path.startsWith('/zookeeper') && (op !== 'delete' || children.size === 0),
  )
  const [path = '/missing'] = candidates[target % candidates.length] ?? []
  if (op === 'delete' || op === 'check') return { op, path: path || '/', version }
  return op === 'setData' ? { op, path: path || '/', data, version } : { op, path: `${path}/${name}`, data, acl, flags }
}

const requestOn = (database: Database, { kind, first, others }: ValueOf<typeof plannedCommand>): Command['request'] => {
  switch (kind) {
    case 'single': {
      const operation = operationOn(database, first)
      return operation.op === 'check' ? { op: 'multi', operations: [operation] } : operation
    }
    case 'multi':
      return { op: kind, operations: [first, ...others].map((plan) => operationOn(database, plan)) }
    case 'setACL':
      return { op: kind, path: operationOn(database, { ...first, op: 'check' }).path, acl: first.acl, version: -1 }
    case 'createSession':
      return { op: kind, timeoutMs: first.target }
    default:
      return { op: kind }
  }
}

const SETUP = ['/x', '/x/y', '/z'].map(
  (path): Command => ({ session: 1n, request: { op: 'create', path, data: null, acl: OPEN, flags: 0 } }),
)

/** Generates three creates, and then the requests of two clients. Most succeed, because their paths exist. */
export const commands = (maxLength: number): fc.Arbitrary<readonly Command[]> =>
  fc.noBias(fc.array(plannedCommand, { maxLength, size: 'max' })).map((plans) => {
    const sessions = [1n, 0x10000106d0f0000n]
    let database = run(SETUP).at(-1)?.after ?? empty
    const random = plans.map((plan, index) => {
      const [session = 0n, request] = [sessions[plan.client], requestOn(database, plan)]
      database = prepare(database, contextAt(SETUP.length + index + 1, session), request).applied.database
      if (request.op === 'closeSession') sessions[plan.client] = session + 1n
      return { session, request }
    })
    return [...SETUP, ...random]
  })

export const contextAt = (counter: number, session: bigint): WriteContext => ({
  zxid: { epoch: 1, counter },
  timeMs: 1_795_490_070_000 + counter,
  sessionId: session,
  cxid: counter,
  ids: [],
  session: 'valid',
  settings: withoutSecrets,
})

export const entryOf = (
  context: WriteContext,
  record: TransactionRecord,
  digest: bigint | undefined,
): Entry<Transaction> => ({
  zxid: context.zxid,
  transaction: {
    sessionId: context.sessionId,
    cxid: context.cxid,
    timeMs: context.timeMs,
    record,
    digest,
    bytes: new Uint8Array(0),
  },
})

/** Runs the commands from `start`. Returns the transaction and the resulting state for each command. */
export const run = (all: readonly Command[], start = empty): readonly HistoryStep[] => {
  let after = start
  return all.map(({ session, request }, index) => {
    const context = contextAt(index + 1, session)
    const prepared = prepare(after, context, request)
    after = prepared.applied.database
    return { entry: entryOf(context, prepared.record, prepared.digest), prepared, after }
  })
}

/** Builds a database from snapshot items, or returns the first invalid path. */
export const rebuildDatabase = (items: Iterable<SnapshotItem>, zxid: Zxid): Either<string, Database> =>
  databaseFold.finish(
    [...items].reduce((builder, item) => databaseFold.add(builder, item), databaseFold.start()),
    zxid,
  )

/** Returns the whole content of a database, for comparison. */
export const view = (database: Database): unknown => Object.fromEntries(contentsOf(database))
