/** Generates benchmark requests and creates the nodes that they need. */
import { OPEN } from '../../../src/service/acl.js'
import { errorCode } from '../../../src/service/error.js'
import type { MultiOperation } from '../../../src/service/request.js'
import type { ClientOperation } from '../../../src/client/protocol.js'
import { NO_BYTES } from '../../../src/wire/jute.js'
import type { LoadOperation } from './job.js'
import type { Session } from './session.js'

const PARENT = '/bench'
/** The content of the nodes does not matter, so they hold the letter z. */
const FILLER_BYTE = 0x7a
/** The expected version that makes an update unconditional. */
const ANY_VERSION = -1
/** The create flags of a node that is neither ephemeral nor sequential. */
const PERSISTENT = 0

/** Reads and updates are spread over this number of nodes to avoid a single hot node. */
const SHARED_NODES = 1000

/** With nodes of 100 bytes, the response exceeds 64 KiB, so Zab streams it. */
const NODES_PER_MULTI_READ = 400

/** The requests of a multi of this size have up to 300 kB. */
const WRITES_PER_MULTI = 5000

/** This is about the largest value that ZooKeeper accepts by default. */
export const LARGE_DATA = new Uint8Array(1_000_000)

const SYNC: ClientOperation = { op: 'sync', path: '/' }

const sharedNode = (number: number): string => `${PARENT}/shared-${number % SHARED_NODES}`

/** Returns a request that creates a persistent node. */
export const creation = (path: string, data: Uint8Array = NO_BYTES): MultiOperation & ClientOperation => ({
  op: 'create',
  path,
  data,
  acl: OPEN,
  flags: PERSISTENT,
})

/** Returns a request that replaces the data of a node. */
export const update = (path: string, data: Uint8Array = NO_BYTES): MultiOperation & ClientOperation => ({
  op: 'setData',
  path,
  data,
  version: ANY_VERSION,
})

const deletion = (path: string): MultiOperation => ({ op: 'delete', path, version: ANY_VERSION })

/** Yields multis that create, update and delete the same empty nodes in turn, so that the tree does not grow. */
function* largeMultis(name: string): Generator<ClientOperation, never> {
  const paths = Array.from({ length: WRITES_PER_MULTI }, (_, number) => `${PARENT}/${name}-${number}`)
  for (;;)
    for (const write of [creation, update, deletion])
      yield { op: 'multi', operations: paths.map((path) => write(path)) }
}

/** Returns a function per operation that generates the next request. `name` is a unique prefix for created nodes. */
export const makeRequests = (
  sizeBytes: number,
  name: string,
): Readonly<Record<LoadOperation, () => ClientOperation>> => {
  const data = new Uint8Array(sizeBytes).fill(FILLER_BYTE)
  const multis = largeMultis(name)
  let number = 0
  return {
    create: () => creation(`${PARENT}/${name}-${number++}`, data),
    set: () => update(sharedNode(number++), data),
    read: () => ({ op: 'getData', path: sharedNode(number++), watch: false }),
    sync: () => SYNC,
    'multi-read': () => ({
      op: 'multiRead',
      operations: Array.from({ length: NODES_PER_MULTI_READ }, () => ({ op: 'getData', path: sharedNode(number++) })),
    }),
    'large-write': () => update(PARENT, LARGE_DATA),
    'large-multi': () => multis.next().value,
  }
}

/** Returns the session that writes on behalf of all. Throws if there is none. */
export const firstOf = ([first]: readonly Session[]): Session => {
  if (first === undefined) throw new Error('the job has no session')
  return first
}

/** Creates the shared nodes and waits until every session can read them. */
export const prepareNodes = async (sessions: readonly Session[], sizeBytes: number): Promise<void> => {
  const data = new Uint8Array(sizeBytes).fill(FILLER_BYTE)
  const paths = Array.from({ length: SHARED_NODES }, (_, number) => sharedNode(number))
  await createAll(firstOf(sessions), [PARENT, ...paths], data)
  await syncAll(sessions)
}

/** Pipelines all create requests. Existing nodes are left unchanged. */
export const createAll = (session: Session, paths: readonly string[], data?: Uint8Array): Promise<void> =>
  session.callAll(
    paths.map((path) => creation(path, data)),
    errorCode.NODEEXISTS,
  )

/** Waits until every session can read all writes that have been acknowledged. */
export const syncAll = async (sessions: readonly Session[]): Promise<void> => {
  await Promise.all(sessions.map((session) => session.callAll([SYNC])))
}
