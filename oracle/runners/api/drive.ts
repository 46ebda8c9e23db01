/** Sends the requests of a workload through a recorded client. */
import { setTimeout as pause } from 'node:timers/promises'
import type { Random } from '../../../simulation/world/random.js'
import type { ClientOperation } from '../../../src/client/protocol.js'
import { OPEN } from '../../../src/service/acl.js'
import { errorCode } from '../../../src/service/error.js'
import type { Reply } from '../../../src/service/response.js'
import type { Mix } from '../../history/workload.js'
import { makeWorkload } from '../../history/workload.js'
import type { RecordedClient } from './recorded-client.js'

export interface Drive {
  readonly client: RecordedClient
  /** The prefix of the values that the client writes. It is unique in the history. */
  readonly name: string
  readonly root: string
  readonly mix: Mix
  readonly random: Random
  /** Returns whether to send another burst, given the number of requests so far. */
  readonly shouldContinue: (requestCount: number) => boolean
  /** Returns whether the client may send a sync on its current connection. */
  readonly canSync: () => boolean
}

/** The share of bursts after which a client disrupts its connection. Each cut leaves outcomes for the checker to find. */
const DISRUPTION_PERCENT = 8

/** Sends bursts of pipelined requests, with short pauses. Resolves when every request has an outcome. */
export const drive = async ({ client, name, root, mix, random, shouldContinue, canSync }: Drive): Promise<void> => {
  const { next, learn } = makeWorkload(root, name, mix, random)
  const send = async (operation: ClientOperation): Promise<void> => {
    const reply = await client.call(operation)
    if (reply !== undefined) learn(operation, reply)
  }
  let requestCount = 0
  while (!client.isStopped && shouldContinue(requestCount)) {
    await client.untilConnected()
    const burst = Array.from({ length: random.between(1, mix.maxInFlight) }, next)
    const outcomes = burst.filter(({ op }) => op !== 'sync' || canSync()).map(send)
    requestCount += burst.length
    const disruption = random.below(100) < DISRUPTION_PERCENT ? mix.disruption : 'None'
    if (disruption === 'Cut') {
      // The requests are on the wire after the next turn of the event loop.
      await (random.below(2) === 0 ? pause(0) : outcomes[0])
      client.cut()
    }
    await Promise.all(outcomes)
    if (disruption === 'Close') await client.renewSession()
    await pause(random.between(0, mix.maxPauseMs))
  }
}

/** The number of times to send a request of the setup or the cleanup whose outcome is unknown. */
const MAX_ATTEMPTS = 5

/** Sends an idempotent request until it gets a reply. */
const retry = async (client: RecordedClient, operation: ClientOperation): Promise<Reply | undefined> => {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const reply = await client.call(operation)
    if (reply !== undefined) return reply
  }
  return undefined
}

/** Creates the parent of a workload's nodes, and resolves to the reply. */
export const createRoot = (client: RecordedClient, root: string): Promise<Reply | undefined> =>
  retry(client, { op: 'create', path: root, data: new Uint8Array(0), acl: OPEN, flags: 0 })

/** A workload creates children and grandchildren of its root. A server that lists deeper nodes is faulty. */
const MAX_DEPTH = 3
/** The limit on the children of one node that one attempt deletes. */
const MAX_CHILDREN = 200

/** Deletes `root` and its descendants. Resolves to whether `root` is certainly gone. */
export const removeRoot = async (client: RecordedClient, root: string): Promise<boolean> => {
  // A listing may be stale, and a create with an unknown outcome may take effect late.
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) if (await removeSubtree(client, root, MAX_DEPTH)) return true
  return false
}

const removeSubtree = async (client: RecordedClient, path: string, depth: number): Promise<boolean> => {
  const listed = depth === 0 ? undefined : await client.call({ op: 'getChildren', path, watch: false })
  const children = listed?.body?.op === 'getChildren' ? [...listed.body.children] : []
  // A name from a faulty server must not lead outside the subtree.
  const names = children.filter((child) => /^[\w-]+$/.test(child)).slice(0, MAX_CHILDREN)
  for (const name of names) await removeSubtree(client, `${path}/${name}`, depth - 1)
  // Version -1 matches any version.
  const deleted = await client.call({ op: 'delete', path, version: -1 })
  return deleted?.error === errorCode.OK || deleted?.error === errorCode.NONODE
}
