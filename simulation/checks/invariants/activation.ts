/**
 * Checks each server's committed and last seen configurations against its log and the committed sequence (RECFG-4,
 * RECFG-5, RECFG-9).
 *
 * To activate a configuration is to adopt it as committed. A configuration's version is the zxid that proposed it.
 */
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import type { Configurations as Known } from '../../../src/core/state.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import { configurationIn } from '../../../src/service/configuration/data.js'
import { renderConfigurationText } from '../../../src/service/configuration/text.js'
import type { Database } from '../../../src/service/database.js'
import type { ConfigurationsCheck } from './configurations.js'
import type { ChecksHost } from './host.js'
import type { CommittedSequence } from './sequence.js'
import type { ServerRecords } from './server-record.js'

export interface Activation {
  /** Called when a process starts from its recovered state. */
  readonly started: (server: ServerId, database: Database) => void
  /** Called when a server persists a configuration as committed. */
  readonly storing: (server: ServerId, configuration: Configuration) => void
  /** Checks the server's configurations after a step. */
  readonly configured: (server: ServerId, known: Known) => void
}

interface LastObserved {
  /** The latest committed configuration version that this process has activated or recovered. */
  readonly committed: Zxid
  readonly known: Known | undefined
}

/** The checker's dependencies and state. */
interface Context extends ChecksHost {
  readonly configurations: ConfigurationsCheck
  readonly sequence: CommittedSequence
  readonly recordOf: ServerRecords
  readonly lastObserved: Map<ServerId, LastObserved>
  /** The versions that leaders have assigned to the initial configuration (RECFG-9). */
  readonly initialVersions: Set<string>
}

/** Creates the checker for configuration activation. */
export const makeActivation = (
  host: ChecksHost,
  configurations: ConfigurationsCheck,
  sequence: CommittedSequence,
  recordOf: ServerRecords,
): Activation => {
  const dependencies = { ...host, configurations, sequence, recordOf }
  const context: Context = { ...dependencies, lastObserved: new Map(), initialVersions: new Set() }
  return {
    started: (server, database) => recordRecovered(context, server, database),
    storing: (server, configuration) => {
      if (host.isLeading?.(server) === true) recordLeaderCommit(context, server, configuration.version)
      checkCommitted(context, server, configuration)
    },
    configured: (server, known) => checkConfigurations(context, server, known),
  }
}

/** Records the committed configuration on a restarted server's disk, so that a later reversion is detected. */
const recordRecovered = ({ disk, lastObserved }: Context, server: ServerId, database: Database): void => {
  const inOwnRecord = disk(server).recover().durable.configuration?.version ?? Zxids.ZERO
  const inDatabase = configurationIn(database)?.version ?? Zxids.ZERO
  lastObserved.set(server, { committed: Zxids.max(inOwnRecord, inDatabase), known: undefined })
}

/**
 * When a leader persists a configuration, it commits all entries up to that configuration. A version with counter 0
 * commits nothing, because it only labels the initial configuration.
 */
const recordLeaderCommit = (context: Context, leader: ServerId, version: Zxid): void => {
  const isInitialStillCurrent = Zxids.equals(context.configurations.version(), Zxids.ZERO)
  if (version.counter !== 0) context.sequence.commitUpTo(leader, version)
  else if (isInitialStillCurrent) context.initialVersions.add(Zxids.show(version))
}

/**
 * Checks that a configuration that a server activates is committed, and has the proposed contents (RECFG-5, RECFG-9).
 */
const checkCommitted = (context: Context, server: ServerId, configuration: Configuration): void => {
  const { report, initialVersions, sequence, configurations, ensemble: initialConfiguration } = context
  const { version } = configuration
  // A configuration from a static file has version 0 and is never committed.
  if (Zxids.equals(version, Zxids.ZERO)) return
  const activation = `server ${server} activates configuration ${Zxids.show(version)}`
  // No transaction proposes the initial configuration. A leader labels it with the start of its epoch, ⟨e, 0⟩, and
  // `initialVersions` holds those labels.
  const isInitial = version.counter === 0
  const isCommitted = isInitial ? initialVersions.has(Zxids.show(version)) : sequence.isCommitted(version)
  if (!isCommitted) report('RECFG-5', `${activation}, which is not committed`)
  const expected = isInitial ? initialConfiguration : configurations.proposedAt(version)
  if (expected === undefined) return
  if (renderConfigurationText(configuration) !== renderConfigurationText({ ...expected, version }))
    report(isInitial ? 'RECFG-9' : 'RECFG-5', `${activation} with the wrong contents`)
}

/**
 * RECFG-4: the committed configuration never reverts, and the last seen one is at least as new as the committed one and
 * every logged one.
 */
const checkConfigurations = (context: Context, server: ServerId, known: Known): void => {
  const { report, lastObserved, configurations, recordOf } = context
  const last = lastObserved.get(server) ?? { committed: Zxids.ZERO, known: undefined }
  // The state is immutable, so an identical object has already been checked.
  if (last.known === known) return
  const { committed, lastSeen } = known
  if (Zxids.isBefore(committed.version, last.committed))
    report(
      'RECFG-4',
      `server ${server} reverts from configuration ${Zxids.show(last.committed)} to ${Zxids.show(committed.version)}`,
    )
  const logged = configurations.lastIn(recordOf(server).written)?.version ?? Zxids.ZERO
  const newest = Zxids.max(committed.version, logged)
  if (Zxids.isBefore(lastSeen.version, newest))
    report('RECFG-4', `server ${server} has not seen configuration ${Zxids.show(newest)}`)
  if (last.known?.committed !== committed) checkCommitted(context, server, committed)
  lastObserved.set(server, { committed: committed.version, known })
}
