/**
 * One client per server holds a lock of its own, which is an ephemeral node. It also waits for the locks of the others.
 * Two connected clients must never hold the same lock (SESS-7).
 */
import { errorCode } from '../../src/service/error.js'
import type { Network } from '../../src/shell/host.js'
import { Client, create } from './clients.js'
import type { Ensemble } from './ensemble.js'
import { zooCfgOf } from './installation.js'
import type { Server } from './server.js'

const EPHEMERAL = 1

interface Contender {
  readonly server: Server
  readonly client: Client
}

/** Starts the clients. They run until the simulation ends, with a new session and lock after each expiry. */
export const competeForLocks = (ensemble: Ensemble, network: Network): void => {
  const { log, loop, schedule } = ensemble
  const sessionTimeoutMs = Number(zooCfgOf(schedule)['minSessionTimeout'])
  const holders = new Map<string, Contender>()

  const acquire = async (contender: Contender, name: string): Promise<void> => {
    const reply = await contender.client.request(create(`/${name}`, undefined, EPHEMERAL))
    if (reply?.error !== errorCode.OK) return
    const holder = holders.get(name)
    holders.set(name, contender)
    if (holder?.client.state !== 'connected') return
    const clients = `the clients of server ${holder.server.id} and server ${contender.server.id}`
    log.report('TWO-HOLDERS', `${clients} are connected, and both hold /${name}`)
  }

  /** Acquires its own lock, and each lock that disappears while its holder is connected. */
  const compete = async (contender: Contender, own: string): Promise<void> => {
    const { client } = contender
    while (client.state !== 'ended') {
      const changed = new Promise<void>((resolve) => (client.onChange = resolve))
      if (!holders.has(own)) await acquire(contender, own)
      const body = (await client.request({ op: 'getChildren', path: '/', watch: true }))?.body
      const existing = new Set(body?.op === 'getChildren' ? body.children : holders.keys())
      const missing = [...holders].filter(([name]) => !existing.has(name))
      for (const [name, holder] of missing) if (holder.client.state === 'connected') await acquire(contender, name)
      await changed
    }
  }

  let locks = 0
  const competeForever = async (server: Server): Promise<never> => {
    for (;;) {
      const client = new Client(network, { servers: [server], sessionTimeoutMs })
      await compete({ server, client }, `lock${(locks += 1)}`)
      await loop.sleep(1000)
    }
  }
  for (const server of ensemble.members()) void competeForever(server)
}
