/** Checks ZAB's invariants at every step. spec/clauses/invariants.md defines their ids, such as H1, E2 and Q1. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Durable, ServiceState } from '../../../src/core/effect.js'
import type { Entry } from '../../../src/core/message.js'
import type { Configurations } from '../../../src/core/state.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { Packet } from '../../../src/server/packet.js'
import type { Database } from '../../../src/service/database.js'
import type { Transaction } from '../../../src/service/transaction.js'
import { checkLeader, checkSend, checkSynced } from './durability.js'
import type { ChecksHost } from './context.js'
import { makeContext } from './context.js'
import { isCommitted } from './sequence.js'
import { checkDatabase } from './states.js'
import type { ServerRecord } from './server-record.js'
import { lastWritten } from './server-record.js'
import { checkWrite } from './writes.js'

export interface Checks {
  /**
   * Called when a process starts with the given history. The recovered state may be older than the state that the
   * server served before the crash. Later leaders must still have every transaction that this server delivered
   * (primaries.ts).
   */
  readonly started: (server: ServerId, history: readonly Zxid[], database: Database) => void
  /** Called with the effects of a process's first step. A server must start from any undamaged disk (RECV-10). */
  readonly recovered: (server: ServerId, effects: readonly ServerEffect[]) => void
  readonly persisting: (server: ServerId, durable: Durable<Transaction>) => void
  /** Called when writes become durable. */
  readonly synced: (server: ServerId) => void
  readonly sending: (server: ServerId, packet: Packet) => void
  /** Checks the client-visible state after a step. */
  readonly applied: (server: ServerId, database: Database) => void
  readonly received: (server: ServerId, packet: Packet) => void
  readonly serving: (server: ServerId, service: ServiceState) => void
  /** Checks a server's configurations after a step (RECFG-3, RECFG-5). */
  readonly configured: (server: ServerId, known: Configurations) => void
  /** The committed sequence so far. */
  readonly committed: () => readonly Entry<Transaction>[]
}

export const makeChecks = (host: ChecksHost): Checks => {
  const context = makeContext(host)
  const { recordOf, report } = context
  return {
    started: (server, history, database) => {
      recoverEpochs(host, server, recordOf(server))
      recoverState(recordOf(server), history, database)
    },
    recovered: (server, effects) => checkStartup(host, server, effects),
    persisting: (server, durable) => checkWrite(context, server, durable),
    synced: (server) => checkSynced(context, server),
    sending: (server, packet) => checkSend(context, server, packet),
    received: (server, packet) => {
      // Remember the offered epoch, because the ACKEPOCH that accepts it does not repeat it.
      if (packet.type === 'LEADERINFO') recordOf(server).offered = packet.epoch
    },
    serving: (server, service) => {
      recordOf(server).service = service
      if (service.kind === 'Leader') checkLeader(context, server, service.epoch)
    },
    applied: (server, database) => checkDatabase(context, server, database),
    configured: (server, { committed: { version }, lastSeen }) => {
      if (host.isReconfigurable !== true) return
      context.configurations.uses(server, lastSeen, lastWritten(recordOf(server)))
      if (version.counter > 0 && !isCommitted(context, version))
        report('RECFG-5', `server ${server} treats the pending configuration ${Zxids.show(version)} as committed`)
    },
    committed: () => context.committed,
  }
}

/** Resets the checkers' record of a restarted server to the epochs on its disk, which it must have written (E2). */
const recoverEpochs = (host: ChecksHost, server: ServerId, record: ServerRecord): void => {
  const disk = host.disk(server)
  if (disk.acceptedEpoch() > record.acceptedEpoch || disk.currentEpoch() > record.currentEpoch)
    host.report('E2', `the disk of server ${server} has an epoch that was never written`)
  record.acceptedEpoch = disk.acceptedEpoch()
  record.currentEpoch = disk.currentEpoch()
  // A replaced disk may lower `durableEpoch`. It must not rise, because `checkSynced` has yet to examine a new epoch.
  record.durableEpoch = Math.min(record.durableEpoch, disk.currentEpoch())
  // The restarted server has not received a LEADERINFO yet.
  record.offered = 0
}

/** Resets the checkers' record of a restarted server to its recovered log and database. It does not serve yet. */
const recoverState = (record: ServerRecord, history: readonly Zxid[], database: Database): void => {
  record.written = [...history]
  record.service = { kind: 'NotServing' }
  record.database = database
  record.served = Zxids.ZERO
}

/** Reports a fatal error among the effects of a process's first step (RECV-10). */
const checkStartup = ({ report }: ChecksHost, server: ServerId, effects: readonly ServerEffect[]): void => {
  for (const effect of effects)
    if (effect.kind === 'Fatal')
      report('RECV-10', `server ${server} refuses to start from an undamaged disk: ${effect.reason}`)
}
