/** The operator behind the fault `deleteLock`. Its sessions bypass the gateway, so they have no number and no faults. */
import type { ClientOperation } from '../../src/client/protocol.js'
import type { Database } from '../../src/service/database.js'
import { ephemeralsOf } from '../../src/service/database.js'
import type { ErrorName } from '../../src/service/error.js'
import { errorNameOf } from '../../src/service/error.js'
import { parentOf } from '../../src/service/path.js'
import * as SortedMaps from '../../src/collections/sorted-map.js'
import { ClientLog } from '../world/clients/client-log.js'
import { SimulatedSession } from '../world/clients/session.js'
import { ANY_VERSION } from '../world/raw-request.js'
import type { World } from '../world/world.js'
import type { LockFault } from './fault.js'
import { leaderOf } from './servers.js'

const SEQUENCE = /\d{10}$/
const SESSION_TIMEOUT_MS = 30_000

const sequenceOf = (path: string): number => Number(path.slice(-10))

/** Returns the node that the fault hits now. A lock is a queue of ephemeral sequential nodes with one parent. */
export const lockNodeFor = (database: Database, { path = '/', place = 0 }: LockFault): string | undefined => {
  const nodes = SortedMaps.keys(database.sessions)
    .flatMap((session) => ephemeralsOf(database, session))
    .filter((node) => node.startsWith(path) && SEQUENCE.test(node))
  const queues = [...Map.groupBy(nodes.toSorted(), parentOf).values()]
  return queues.flatMap((queue) => queue.toSorted((one, other) => sequenceOf(one) - sequenceOf(other))[place] ?? [])[0]
}

export class Operator {
  /** The calls of each session, which the check of the clients' history needs. */
  readonly sessions: { readonly log: ClientLog }[] = []

  /** @param stamp the logical clock of all clients */
  constructor(
    private readonly world: World,
    private readonly stamp: () => number,
  ) {}

  /** Deletes a node in a new session, and retries until a server responds. Passes the first response to `onEnd`. */
  delete(path: string, onEnd: (error: ErrorName) => void): void {
    const { nowMs, servers, isUp, report, driver } = this.world
    const { schedule, random, open, receive } = driver
    const log = new ClientLog(this.stamp)
    this.sessions.push({ log })
    const request: ClientOperation = { op: 'delete', path, version: ANY_VERSION }
    const session: SimulatedSession<'delete' | 'close'> = new SimulatedSession(
      { nowMs, servers, isUp, report, schedule, random, open, receive },
      {
        timeoutMs: SESSION_TIMEOUT_MS,
        firstServer: leaderOf(this.world) ?? 1,
        sending: (xid, sent) => log.sending(xid, sent),
        onNotice: (notice) => {
          log.onNotice(notice)
          if (notice.kind !== 'Completed' || notice.token === 'close') return
          const { outcome } = notice
          schedule(0, () => {
            session.submit({ op: 'closeSession' }, 'close')
            if (outcome.kind === 'Answered') onEnd(errorNameOf(outcome.reply.error))
            else this.delete(path, (error) => onEnd(error === 'NONODE' ? 'OK' : error))
          })
        },
      },
    )
    session.submit(request, 'delete')
  }
}
