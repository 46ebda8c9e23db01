/**
 * A client that drops its connection during a write, and continues on another server with the same xids. Each response
 * must belong to its own request, and a write that the next read has missed must never take effect (SESS-8).
 */
import type { ClientOperation } from '../../../src/client/protocol.js'
import { errorCode, errorNameOf } from '../../../src/service/error.js'
import type { Network } from '../../../src/host/host.js'
import { pick } from '../../world/random.js'
import { Client, create } from './clients.js'
import type { Ensemble } from '../ensemble/ensemble.js'

const SESSION_TIMEOUT_MS = 10_000
/** The time after which the client gives up. */
const LIMIT_MS = 5000

/** Requests that a leader could answer without checking the session. */
const TRIVIAL = [{ op: 'multi', operations: [] }, create('/invalid', undefined, -1)] as const

export class Roaming {
  /** The nodes whose creation a resumed session did not see. */
  private readonly missed = new Set<string>()
  private names = 0

  constructor(
    private readonly ensemble: Ensemble,
    private readonly network: Network,
  ) {}

  /** Opens a session, and moves it `count` times. It may return to the same server. */
  async roam(count: number): Promise<void> {
    const { loop } = this.ensemble
    const members = this.ensemble.members()
    const servers = Array.from({ length: 2 * count + 1 }, () => members[loop.random.below(members.length)] ?? []).flat()
    const client = new Client(this.network, { servers, sessionTimeoutMs: SESSION_TIMEOUT_MS, reconnectDelayMs: 0 })
    const moves = async (): Promise<void> => {
      for (let move = 0; move < count && client.state !== 'ended'; move += 1) await this.move(client)
    }
    await Promise.race([moves(), loop.sleep(LIMIT_MS)])
    client.close()
  }

  /** Reports a node that a read has missed. Call it when all members serve. */
  async check(): Promise<void> {
    if (this.missed.size === 0) return
    const reader = new Client(this.network, { servers: this.ensemble.members(), sessionTimeoutMs: SESSION_TIMEOUT_MS })
    const body = (await reader.request({ op: 'getChildren', path: '/', watch: false }))?.body
    reader.close()
    if (body?.op !== 'getChildren') {
      this.ensemble.log.report('NO-RECOVERY', 'the last read gets no response')
      return
    }
    const late = [...body.children].find((name) => this.missed.has(name))
    if (late !== undefined)
      this.ensemble.log.report('SESS-8', `/${late} exists, although its client did not find it after a reconnect`)
  }

  private async move(client: Client): Promise<void> {
    const { loop, log } = this.ensemble
    const [old, next] = [`r${(this.names += 1)}`, `r${(this.names += 1)}`]
    // A new connection gives the old request the xid 1.
    await new Promise<void>((resolve) => {
      client.onChange = () => (client.state === 'connecting' ? undefined : resolve())
      client.dropConnection()
    })
    const lost = client.request(
      pick<ClientOperation>(loop.random, loop.random.below(3) === 0 ? TRIVIAL : [create(`/${old}`)]),
    )
    await loop.sleep(pick(loop.random, [1, 1, 2, 5]))
    client.dropConnection()
    if ((await lost) !== undefined) return
    const read = async (): Promise<void> => {
      const reply = await client.request({ op: 'exists', path: `/${old}`, watch: false })
      if (reply?.error === errorCode.NONODE) this.missed.add(old)
    }
    const write = async (): Promise<void> => {
      const reply = await client.request(create(`/${next}`))
      const result = reply?.body?.op === 'create' ? reply.body.path : errorNameOf(reply?.error ?? errorCode.OK)
      if (reply !== undefined && reply.error !== errorCode.SESSIONEXPIRED && result !== `/${next}`)
        log.report('SESS-8', `after a reconnect, the creation of /${next} got the result ${result}`)
    }
    await Promise.all(loop.random.below(2) === 0 ? [read(), write()] : [write(), read()])
  }
}
