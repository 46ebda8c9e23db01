/**
 * One client per server holds a lock of its own, which is an ephemeral node, and watches the locks of the others. After
 * a response, a client relies on its lock for two thirds of its session timeout, in case the server has failed. The
 * lock must not disappear during that time, because another client could take it (SESS-7).
 */
import type { Zxid } from '../../src/core/zxid.js'
import { isAfter } from '../../src/core/zxid.js'
import { errorCode } from '../../src/service/error.js'
import type { Network } from '../../src/shell/host.js'
import { Client, create } from './clients.js'
import type { Ensemble } from './ensemble.js'
import { zooCfgOf } from './installation.js'
import type { Server } from './server.js'

const EPHEMERAL = 1

interface Lock {
  readonly name: string
  readonly server: Server
  readonly createdAt: Zxid
  /** The time until which the holder relies on the lock. */
  heldUntilMs: number
  /** The time at which another client found that the lock was gone. */
  freeAtMs: number
}

/** Starts the clients. They run until the simulation ends, with a new session and lock after each expiry. */
export const competeForLocks = (ensemble: Ensemble, network: Network): void => {
  const { log, loop, schedule } = ensemble
  const sessionTimeoutMs = Number(zooCfgOf(schedule)['minSessionTimeout'])
  const locks: Lock[] = []

  const check = ({ name, server, heldUntilMs, freeAtMs }: Lock): void => {
    if (freeAtMs >= heldUntilMs) return
    const overlap = `${Math.round(heldUntilMs - freeAtMs)} ms`
    log.report(
      'TWO-HOLDERS',
      `/${name} is free ${overlap} before its holder must notice the loss of server ${server.id}`,
    )
  }

  /** Takes a lock, and then sends requests at random intervals. */
  const hold = async (client: Client, server: Server, name: string): Promise<void> => {
    let reply = await client.request(create(`/${name}`, undefined, EPHEMERAL))
    if (reply?.error !== errorCode.OK) {
      client.close()
      return
    }
    const lock: Lock = { name, server, createdAt: reply.zxid, heldUntilMs: 0, freeAtMs: Infinity }
    locks.push(lock)
    while (client.state !== 'ended') {
      if (reply !== undefined) lock.heldUntilMs = loop.nowMs + (2 * sessionTimeoutMs) / 3
      check(lock)
      await loop.sleep(loop.random.between(100, sessionTimeoutMs / 3))
      reply = await client.request({ op: 'exists', path: '/', watch: false })
    }
  }

  const watch = async (client: Client): Promise<void> => {
    while (client.state !== 'ended') {
      const changed = new Promise<void>((resolve) => (client.onChange = resolve))
      const reply = await client.request({ op: 'getChildren', path: '/', watch: true })
      if (reply?.body?.op === 'getChildren') noteFreeLocks(new Set(reply.body.children), reply.zxid)
      await changed
    }
  }

  const noteFreeLocks = (existing: ReadonlySet<string>, zxid: Zxid): void => {
    for (const lock of locks.filter(({ name, createdAt }) => !existing.has(name) && !isAfter(createdAt, zxid))) {
      lock.freeAtMs = Math.min(lock.freeAtMs, loop.nowMs)
      check(lock)
    }
  }

  let sessions = 0
  const competeForever = async (server: Server): Promise<never> => {
    for (;;) {
      const client = new Client(network, { servers: [server], sessionTimeoutMs })
      await Promise.all([hold(client, server, `lock${(sessions += 1)}`), watch(client)])
      await loop.sleep(1000)
    }
  }
  for (const server of ensemble.members()) void competeForever(server)
}
