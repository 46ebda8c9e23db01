/** Runs a random workload against an ensemble and records a client history for `zab check history`. */
import { once } from 'node:events'
import { makeRandom } from '../../../model/simulator/random.js'
import { OPEN } from '../../../src/service/acl.js'
import { errorCode } from '../../../src/service/error.js'
import type { Address } from '../../../src/shell/network/address.js'
import { makeWorkload } from '../../history/workload.js'
import type { RecordedClientOptions } from './recorded-client.js'
import { RecordedClient } from './recorded-client.js'

export interface RecordOptions extends RecordedClientOptions {
  readonly clients: number
  readonly seed: number
  /** The parent of all znodes in the workload. It must not exist yet. */
  readonly root: string
  /** Stops the workload. */
  readonly stop: AbortSignal
}

/** The maximum number of requests in flight per client. */
const MAX_IN_FLIGHT = 8
/** The range of the pause between two bursts of requests. */
const PAUSE_MS = [0, 20] as const

/** Runs and records the workload. Resolves after `stop` fires and every request has completed or failed. */
export const record = async ({ clients, seed, root, stop, ...others }: RecordOptions): Promise<void> => {
  others.write({
    event: 'history',
    version: 1,
    records: ['connections', 'watches'],
    note: `zab check record, seed ${seed}`,
  })
  const first = new RecordedClient(others)
  const stopped = once(stop, 'abort').then(() => undefined)
  // Create the root before the other clients start. The call may never complete, so `stop` also ends the wait.
  await Promise.race([first.call({ op: 'create', path: root, data: null, acl: OPEN, flags: 0 }), stopped])
  const all = [first, ...Array.from({ length: clients - 1 }, () => new RecordedClient(others))]
  await Promise.all(all.map((client, index) => runClient(client, index, seed, root, stop)))
  await Promise.all(all.map((client) => client.call({ op: 'closeSession' })))
}

/** Sends bursts of concurrent random requests, with short pauses, until `stop` fires. Each client has its own seed. */
const runClient = async (
  client: RecordedClient,
  index: number,
  seed: number,
  root: string,
  stop: AbortSignal,
): Promise<void> => {
  const random = makeRandom(seed * 1000 + index)
  const { next, learn } = makeWorkload(root, String(index + 1), random)
  while (!stop.aborted) {
    await Promise.all(
      Array.from({ length: random.between(1, MAX_IN_FLIGHT) }, async () => {
        const operation = next()
        const reply = await client.call(operation)
        if (reply !== undefined) learn(operation, reply)
      }),
    )
    await new Promise((resolve) => setTimeout(resolve, random.between(...PAUSE_MS)))
  }
}

/** Deletes `root` and its descendants without recording the requests. Resolves to whether `root` is certainly gone. */
export const removeAll = async (servers: readonly Address[], root: string): Promise<boolean> => {
  const ignore = (): void => undefined
  const client = new RecordedClient({ servers, write: ignore, lost: ignore, protocolViolated: ignore })
  // Deleting a node fails if any descendant remains, so the result for `root` covers the whole subtree.
  const isRemoved = await removeSubtree(client, root)
  await client.call({ op: 'closeSession' })
  return isRemoved
}

/** Deletes the descendants of a node and then the node. Resolves to false if that delete fails or gets no response. */
const removeSubtree = async (client: RecordedClient, path: string): Promise<boolean> => {
  const listed = await client.call({ op: 'getChildren', path, watch: false })
  const children = listed?.body?.op === 'getChildren' ? listed.body.children : []
  for (const child of children) await removeSubtree(client, `${path}/${child}`)
  // Version -1 matches any version.
  const deleted = await client.call({ op: 'delete', path, version: -1 })
  return deleted?.error === errorCode.OK || deleted?.error === errorCode.NONODE
}
