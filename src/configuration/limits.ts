/**
 * The fixed limits of the shell, all derived from `baseLimits`. Configurable limits, such as `jute.maxbuffer` and
 * `maxClientCnxns`, are part of StartConfiguration. src/shell/runtime/memory.ts derives the limits on memory.
 */
import { CLOSING_OVERHEAD_BYTES } from '../server/config.js'
import { baseLimits } from '../server/limits.js'

const { bufferBytes, connections, intervalMs, queueItems, sliceBytes, timeoutMs } = baseLimits

export const limits = {
  ...baseLimits,

  // --- Sizes

  /** A request up to this size is handled at once. A larger one gets its own slice. */
  smallBytes: sliceBytes / 4,
  /** Input or output in transit on one connection or file. Beyond it, back-pressure applies. */
  transitBytes: 16 * sliceBytes,
  /** The size of a group commit, and the snapshot data written between two fsyncs. */
  syncBytes: bufferBytes / 16,
  /** The longest string or buffer in a quorum packet or snapshot, regardless of `jute.maxbuffer`. */
  fieldBytes: 4 * bufferBytes,
  /** The length at which a log line or an audit value is truncated. */
  lineCharacters: sliceBytes / 16,

  // --- Connections. At the limit, the oldest or least useful one is evicted.

  /** Connections from one address that have not identified themselves. */
  pendingPerAddress: 0.75 * connections,
  /** Non-members per port, and election links that claim the same member id. */
  unverifiedPeers: connections / 4,

  // --- Times

  /** Time for a new client to request a session. This equals ZooKeeper's `nio.sessionlessCnxnTimeout`. */
  sessionlessTimeoutMs: 2 * timeoutMs,
  /** Time to wait for a host name or address to become available, for example while a container starts. */
  addressWaitMs: 120 * intervalMs,
  /** Time after which a connection uses a name's last known addresses, instead of waiting for the lookup. */
  slowLookupMs: intervalMs / 10,
  /** Time after which the process exits even if its graceful shutdown is incomplete. */
  stopTimeoutMs: 2 * timeoutMs,
  /** Time after which a disk operation is reported, and the server is no longer ready. */
  diskStallMs: timeoutMs,
  /** Time after which a disk operation counts as failed. It is independent of `syncLimit`, which may be a second. */
  diskTimeoutMs: 6 * timeoutMs,
  /** Replaces `diskTimeoutMs` while a full backlog holds up writes that the other servers could commit. */
  fullBacklogTimeoutMs: 2 * timeoutMs,

  // --- Key stores and the audit log

  /** A PKCS#12 store that requires more key derivation iterations is rejected. 1,000 take about one millisecond. */
  keyStoreIterations: 1_000 * timeoutMs,
  /** The size at which the audit log is rotated. */
  auditFileBytes: 160 * sliceBytes,

  // --- Admin commands and HTTP

  /** Maximum length of a listing of connections, sessions or watches. A final line counts the omitted entries. */
  listingCharacters: bufferBytes / 8,
  /** Maximum number of lines that a listing generates per time slice. */
  listingLinesPerSlice: queueItems / 2,
  /** Concurrent requests per HTTP port. At the limit, the connection that has been stalled longest is closed. */
  httpConnections: connections / 2,
  /** Maximum size of the request line and headers. */
  httpHeaderBytes: sliceBytes / 8,
  /** Maximum length of the Authorization header. */
  httpCredentialCharacters: sliceBytes / 64,
} as const

/** Larger values of `jute.maxbuffer` are clamped with a warning, so that every transaction fits in `fieldBytes`. */
export const LARGEST_MAX_BUFFER_BYTES = limits.fieldBytes / 2 - limits.transitBytes

/**
 * Returns the maximum size of a new transaction. Larger requests fail with MARSHALLINGERROR.
 * The limit allows `jute.maxbuffer` bytes for the request, plus the same amount for data that servers add
 * (`jute.maxbuffer.extrasize`). Apache ZooKeeper with the same settings can read transactions of this size. This
 * implementation does not apply the limit when reading, so transactions written under another setting stay readable.
 */
export const maximumTransactionBytes = (maxBufferBytes: number): number => {
  const bytes = Math.min(maxBufferBytes, LARGEST_MAX_BUFFER_BYTES)
  return bytes + Math.max(1024, bytes)
}

/** Returns the maximum total size of a session's ephemeral paths. They must fit in one closeSession transaction. */
export const ephemeralLimitBytes = (maxBufferBytes: number, configured: number | undefined): number =>
  Math.min(configured ?? Infinity, maximumTransactionBytes(maxBufferBytes) - CLOSING_OVERHEAD_BYTES)

/** Exit codes of a server process. */
export const exitCode = {
  /** The server stopped on request. */
  stopped: 0,
  /** The server cannot continue safely (SYNC-9, RECV-10, RECV-14), or it hit a bug. */
  fatal: 1,
  /** zoo.cfg is missing or invalid. This is the only failure that a service manager should not retry. */
  misconfigured: 2,
  /** A port could not be opened. */
  cannotListen: 13,
  /** Data could not be read, or could not be made durable. */
  storage: 14,
  /** A file, directory or certificate is missing or unusable. EX_TEMPFAIL in sysexits.h. */
  unavailable: 75,
} as const
