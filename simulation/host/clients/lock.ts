/**
 * One client per server holds a lock of its own, which is an ephemeral node, and watches the locks of the others. After
 * a response, a client relies on its lock for two thirds of its session timeout, in case the server has failed. The
 * lock must not disappear during that time, because another client could take it (SESS-7). Every second session never
 * resumes, as if the close of its connection were lost. The others resume, perhaps with another timeout.
 */
import type { Zxid } from '../../../src/core/zxid.js'
import { isAfter } from '../../../src/core/zxid.js'
import { errorCode } from '../../../src/service/error.js'
import type { Network } from '../../../src/host/host.js'
import { inTurn } from '../../world/random.js'
import { askingFor, Client, create, EPHEMERAL } from './clients.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { lockTimeoutsMsOf, minSessionTimeoutMsOf } from '../ensemble/installation.js'
import type { Server } from '../ensemble/server.js'

interface Lock {
  readonly name: string
  readonly server: Server
  readonly createdAt: Zxid
  /** The time of the holder's last response. */
  confirmedAtMs: number
  /** The session timeout at that response, or a shorter one that the holder has asked for since. */
  timeoutMs: number
  /** The time at which another client found that the lock was gone. */
  freedAtMs?: number
}

/** Starts the clients. They run until the simulation ends, with a new session and lock after each expiry. */
export const competeForLocks = (ensemble: Ensemble, network: Network): void => {
  const { log, loop, schedule } = ensemble
  const shortestMs = minSessionTimeoutMsOf(schedule)
  const nextTimeoutMs = inTurn(lockTimeoutsMsOf(schedule))
  const locks: Lock[] = []

  const check = ({ name, server, confirmedAtMs, freedAtMs, timeoutMs }: Lock): void => {
    if (freedAtMs === undefined) return
    const overlapMs = confirmedAtMs + (2 * timeoutMs) / 3 - freedAtMs
    if (overlapMs <= 0) return
    const when = `${Math.round(overlapMs)} ms before its holder must notice the loss of server ${server.id}`
    log.report('TWO-HOLDERS', `/${name} is free ${when}`)
  }

  /** Takes a lock, and then sends requests at random intervals. */
  const hold = async (client: Client, server: Server, name: string): Promise<void> => {
    let reply = await client.request(create(`/${name}`, undefined, EPHEMERAL))
    if (reply?.error !== errorCode.OK) {
      client.close()
      return
    }
    const lock: Lock = { name, server, createdAt: reply.zxid, confirmedAtMs: loop.nowMs, timeoutMs: client.timeoutMs }
    locks.push(lock)
    while (client.state !== 'ended') {
      if (reply !== undefined) {
        lock.confirmedAtMs = loop.nowMs
        lock.timeoutMs = client.timeoutMs
        check(lock)
      }
      await loop.sleep(loop.random.between(50, Math.floor(client.timeoutMs / 3)))
      reply = await client.request({ op: 'exists', path: '/', watch: false })
    }
  }

  const watch = async (client: Client, resumes: boolean): Promise<void> => {
    while (client.state !== 'ended') {
      const changed = new Promise<void>((resolve) => (client.onChange = resolve))
      const reply = await client.request({ op: 'getChildren', path: '/', watch: true })
      if (reply?.body?.op === 'getChildren') noteFreeLocks(new Set(reply.body.children), reply.zxid)
      await changed
      if (!resumes && client.state === 'connecting') client.abandon()
    }
  }

  const noteFreeLocks = (existing: ReadonlySet<string>, zxid: Zxid): void => {
    for (const lock of locks.filter(({ name, createdAt }) => !existing.has(name) && !isAfter(createdAt, zxid))) {
      if (lock.freedAtMs !== undefined) continue
      lock.freedAtMs = loop.nowMs
      check(lock)
    }
  }

  let sessions = 0
  const competeForever = async (server: Server): Promise<never> => {
    for (;;) {
      const name = `lock${(sessions += 1)}`
      const ask = (): number => {
        const askedMs = nextTimeoutMs()
        const lock = locks.find((each) => each.name === name)
        if (lock !== undefined) lock.timeoutMs = Math.min(lock.timeoutMs, Math.max(askedMs, shortestMs))
        return askedMs
      }
      const client = new Client(askingFor(network, ask), { servers: [server], sessionTimeoutMs: shortestMs })
      await Promise.all([hold(client, server, name), watch(client, sessions % 2 === 0)])
      await loop.sleep(1000)
    }
  }
  for (const server of ensemble.deployed()) if (!server.isMissing) void competeForever(server)
}
