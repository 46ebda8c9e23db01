/** Generates benchmark requests and creates the nodes that they need. */
import { OPEN } from '../../../src/service/acl.js'
import { errorCode } from '../../../src/service/error.js'
import type { ClientOperation } from '../../../src/client/protocol.js'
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

const sharedNode = (number: number): string => `${PARENT}/shared-${number % SHARED_NODES}`

/** Returns a function per operation that generates the next request. `name` is a unique prefix for created nodes. */
export const makeRequests = (
  sizeBytes: number,
  name: string,
): Readonly<Record<LoadOperation, () => ClientOperation>> => {
  const data = new Uint8Array(sizeBytes).fill(FILLER_BYTE)
  let number = 0
  return {
    create: () => ({ op: 'create', path: `${PARENT}/${name}-${number++}`, data, acl: OPEN, flags: PERSISTENT }),
    set: () => ({ op: 'setData', path: sharedNode(number++), data, version: ANY_VERSION }),
    read: () => ({ op: 'getData', path: sharedNode(number++), watch: false }),
  }
}

/** Creates the shared nodes and waits until every session can read them. */
export const prepareNodes = async (sessions: readonly Session[], sizeBytes: number): Promise<void> => {
  const [first] = sessions
  if (first === undefined) return
  const data = new Uint8Array(sizeBytes).fill(FILLER_BYTE)
  await createAll(first, [PARENT, ...Array.from({ length: SHARED_NODES }, (_, number) => sharedNode(number))], data)
  for (const session of sessions) await session.call({ op: 'sync', path: PARENT })
}

/** Pipelines all create requests. Existing nodes are left unchanged. */
const createAll = (session: Session, paths: readonly string[], data: Uint8Array): Promise<void> =>
  new Promise((resolve, reject) => {
    let waiting = paths.length
    session.onClose = (reason) => reject(new Error(reason))
    session.onReply = (error) => {
      waiting -= 1
      if (error !== errorCode.OK && error !== errorCode.NODEEXISTS) reject(new Error(`create: error ${error}`))
      if (waiting === 0) resolve()
    }
    for (const path of paths) session.send({ op: 'create', path, data, acl: OPEN, flags: PERSISTENT })
  })
