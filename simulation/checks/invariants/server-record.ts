/** Per-server state of the invariant checkers. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { ServiceState } from '../../../src/core/effect.js'
import type { Epoch, Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Database } from '../../../src/service/database.js'

export interface ServerRecord {
  /** The snapshot's zxid, followed by the zxids of all written entries, whether synced or not. */
  written: Zxid[]
  acceptedEpoch: Epoch
  currentEpoch: Epoch
  /** The currentEpoch that was last seen on the disk. */
  durableEpoch: Epoch
  /** The last epoch that a leader has offered to this server. */
  offered: Epoch
  service: ServiceState
  database: Database | undefined
  /** The zxid of the latest state that this process has served to clients. */
  served: Zxid
}

export type ServerRecords = (server: ServerId) => ServerRecord

/** Returns the last zxid of the server's history, whether synced or not. */
export const lastWritten = ({ written }: ServerRecord): Zxid => written.at(-1) ?? Zxids.ZERO

export const makeServerRecords = (): ServerRecords => {
  const records = new Map<ServerId, ServerRecord>()
  return (server) => {
    const known = records.get(server)
    if (known !== undefined) return known
    const fresh: ServerRecord = {
      written: [Zxids.ZERO],
      acceptedEpoch: 0,
      currentEpoch: 0,
      durableEpoch: 0,
      offered: 0,
      service: { kind: 'NotServing' },
      database: undefined,
      served: Zxids.ZERO,
    }
    records.set(server, fresh)
    return fresh
  }
}
