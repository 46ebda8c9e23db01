/** The facilities of a host that a server can run without. Only the host on Node has them. */
import type { Either } from 'fp-ts/lib/Either.js'
import type { StatisticsRecorder } from '../admin/client-statistics.js'
import type { AdminTarget } from '../admin/commands.js'
import type { CounterSample } from '../admin/recent-rates.js'
import type { AdminView, SnapshotView } from '../admin/view.js'
import type { StartConfiguration } from '../configuration/start-configuration.js'
import type { KeyFiles, TlsSettings } from '../configuration/tls-settings.js'
import type { AuditEntry } from '../server/effect.js'
import type { Server, ServerConfig } from '../server/server.js'
import type { ConfigurationError } from '../text/configuration-error.js'
import type { databaseFold } from '../service/snapshot.js'
import type { Transports } from './transport.js'
import type { Log } from './runtime/log.js'
import type { LoopTurn } from './runtime/loop-turn.js'
import type { EndingLog } from './runtime/endings.js'
import type { StatusAddress } from '../wire/annotations.js'

/** TLS, HTTP, the audit log, and details of the process for admin commands. */
export interface Extras extends Pick<AdminView, 'environment' | 'openFileDescriptors'> {
  readonly readKeyFiles: (settings: TlsSettings) => Promise<Either<ConfigurationError, KeyFiles>>
  readonly openTransports: (configuration: StartConfiguration, log: EndingLog) => Transports
  readonly openHttpPorts: (context: HttpPortsContext) => Promise<HttpPorts>
  readonly openAuditFile: (file: string, log: Log) => AuditFile
  /** Replaces `databaseFold`, and tunes the garbage collector while a snapshot loads. */
  readonly snapshotFold: typeof databaseFold
  /** Returns undefined if the directory has no readable snapshot. It blocks while the disk stalls. */
  readonly newestSnapshotOf: (settings: Pick<StartConfiguration, 'dataDir'>) => SnapshotView | undefined
  /** Returns the CPU time that this process has used. */
  readonly cpuMs: () => number
  /** Reads the machine's monotonic clock. */
  readonly machineNowMs: () => number
}

/** Returns true if the configuration enables TLS, an HTTP port or the audit log. */
export const needsExtras = (configuration: StartConfiguration): boolean => {
  const { adminServer, auditFile, clientTls, metricsAddress, quorumTls } = configuration
  return [adminServer, auditFile, clientTls, metricsAddress, quorumTls].some((setting) => setting !== undefined)
}

/** The parts of a server that its HTTP ports use. */
export interface HttpPortsContext {
  readonly configuration: StartConfiguration
  readonly config: ServerConfig
  readonly adminTarget: AdminTarget
  readonly server: () => Server
  readonly count: () => CounterSample
  readonly statistics: Pick<StatisticsRecorder, 'throttledSnapshots'>
  readonly turn: LoopTurn
  readonly log: Log
  readonly transports: Pick<Transports, 'admin'>
}

/** The open HTTP ports. */
export interface HttpPorts {
  readonly ports: { readonly admin?: number; readonly metrics?: number }
  readonly statusAddress: StatusAddress | undefined
  readonly stop: () => void
}

/** An open audit log. */
export interface AuditFile {
  readonly write: (entries: readonly AuditEntry[]) => void
  /** Records the server stop and flushes all pending lines. */
  readonly close: () => void
}
