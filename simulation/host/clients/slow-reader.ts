/** A client that requests more than its connection holds, and reads late. The server must then stream and wait. */
import type { Reply } from '../../../src/service/response.js'
import type { Network } from '../../../src/host/host.js'
import type { Socket } from '../../../src/host/socket.js'
import { REPLY_CHUNK_BYTES } from '../../../src/wire/large-reply.js'
import { pick } from '../../world/random.js'
import { Client, create, EPHEMERAL } from './clients.js'
import type { Ensemble } from '../ensemble/ensemble.js'

const SESSION_TIMEOUT_MS = 10_000
const CONNECT_LIMIT_MS = 2000
const READS = 24
/** A congested server encodes a response of this size lazily. */
const DATA = Uint8Array.from({ length: 5000 }, (_, index) => 1 + (index % 251))

/** Creates a node on one server and reads it many times. Reports a wrong response. */
export const readSlowly = async (ensemble: Ensemble, network: Network, ms: number): Promise<void> => {
  const { log, loop } = ensemble
  const running = ensemble.members().filter(({ isRunning }) => isRunning)
  const server = running[loop.random.below(Math.max(1, running.length))]
  if (server === undefined) return
  let socket: Socket | undefined
  const dial: Network['dial'] = (...request) => (socket = network.dial(...request))
  const client = new Client({ ...network, dial }, { servers: [server], sessionTimeoutMs: SESSION_TIMEOUT_MS })
  if (await loop.waitFor(() => client.state === 'connected', CONNECT_LIMIT_MS)) {
    const path = `/read${client.sessionId}`
    const medium = { op: 'getData', path, watch: false } as const
    const small = { ...medium, op: 'exists' } as const
    const reads = Array.from({ length: Math.ceil(REPLY_CHUNK_BYTES / DATA.length) }, () => medium)
    const choices = [small, small, medium, medium, medium, { op: 'multiRead', operations: reads }] as const
    const replies: (Reply | undefined)[] = []
    // The reads wait for the creation, so the server has their responses at once.
    void client.request(create(path, DATA, EPHEMERAL))
    for (let count = 0; count < READS; count += 1)
      void client.request(pick(loop.random, choices)).then((reply) => replies.push(reply))
    const paused = socket?.pause()
    await loop.sleep(ms)
    paused?.resume()
    await loop.waitFor(() => replies.length === READS, SESSION_TIMEOUT_MS)
    if (replies.flatMap(dataIn).some((data) => data === null || Buffer.compare(data, DATA) !== 0))
      log.report('CLIENT-PORT', `server ${server.id} sends wrong data for ${path} to a client that reads slowly`)
  }
  client.close()
}

const dataIn = (reply: Reply | undefined): readonly (Uint8Array | null)[] => {
  const body = reply?.body
  const results = body?.op === 'multiRead' ? body.results : [body]
  return results.flatMap((result) => (result?.op === 'getData' ? [result.data] : []))
}
