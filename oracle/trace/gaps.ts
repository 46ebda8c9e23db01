/**
 * Detects events that were lost around a restart. Sequence numbers cannot reveal these gaps, because they reset when a
 * process restarts.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { TraceEvent } from '../../src/wire/trace/line.js'
import type { Violation } from '../verdict.js'

/** Detects gaps in the merged events of all traces. */
export class TraceGaps {
  private readonly sources = new Map<ServerId, Set<string>>()
  /** Servers that have received a message, and so may have state. */
  private readonly active = new Set<ServerId>()
  /** Servers that have restarted and received nothing since. */
  private readonly recovering = new Set<ServerId>()
  /** Servers that were sent TRUNC or SNAP but have not yet traced the truncation or the snapshot installation. */
  private readonly truncating = new Set<ServerId>()
  private readonly gapReasons = new Set<string>()
  /** The server whose event caused the violation. */
  private suspect: ServerId | undefined

  /**
   * Tracks a server's state, and detects state that predates its trace. After a violation, looks only for a gap in the
   * trace of the server that caused it, if that server had just restarted.
   */
  add(source: string, event: TraceEvent): void {
    const { server, event: kind } = event
    if (kind === 'gap') {
      if (server === this.suspect && this.recovering.has(server)) this.gapReasons.add(lostTail(server))
      return
    }
    if (this.suspect === undefined) {
      this.trackRecovery(event)
      if (kind === 'receive' || kind === 'acceptedEpoch') this.active.add(server)
      // State cannot come from this run before the server has received a message or promised an epoch.
      if (!this.active.has(server) && hasState(event)) this.gapReasons.add(lateStart(server))
    }
    this.sources.set(server, (this.sources.get(server) ?? new Set<string>()).add(source))
  }

  /**
   * Tracks the two periods in which lost trace lines can explain a violation. A server is recovering from a restart
   * until it receives a message. It is truncating from a leader's TRUNC or SNAP until it has applied that message.
   */
  private trackRecovery(event: TraceEvent): void {
    const { server, event: kind } = event
    // A start after earlier events of the same server is a restart.
    if (kind === 'start' && this.sources.has(server)) this.recovering.add(server)
    if (kind === 'receive') this.recovering.delete(server)
    if (kind === 'send' && ['TRUNC', 'SNAP'].includes(event.message.type)) this.truncating.add(event.to)
    // An ACK also shows that the learner has finished truncating.
    if (kind === 'truncate' || kind === 'snapshot' || (kind === 'send' && event.message.type === 'ACK'))
      this.truncating.delete(server)
  }

  /**
   * Records a violation, and notes whether lost trace lines could explain it. A write is traced only after it is
   * durable, so a killed server may recover writes that its trace lacks. That cannot explain lost state, except after
   * an untraced truncation.
   */
  addViolation({ server, event }: TraceEvent, { property }: Violation): void {
    this.suspect = server
    // These properties mean that the server lost a promise, an adopted epoch or durable transactions.
    const hasLostState =
      ['promise', 'adopt'].includes(property) || (property === 'crash' && !this.truncating.has(server))
    if (event === 'start' && this.recovering.has(server) && !hasLostState) this.gapReasons.add(lostTail(server))
  }

  /** Returns the reasons why the events before the violation may be incomplete or out of order. */
  reasons(): readonly string[] {
    return [...this.gapReasons, ...this.splitTraces()]
  }

  /** Reports servers with several trace files, because those files cannot be ordered reliably. */
  splitTraces(): readonly string[] {
    return [...this.sources]
      .filter(([, { size }]) => size > 1)
      .map(([server]) => `server ${server} has several trace files. Concatenate them, oldest first.`)
  }

  /** Returns one message for each of the given servers that has no events. */
  absentTraces(servers: readonly ServerId[]): readonly string[] {
    return servers
      .filter((server) => !this.sources.has(server))
      .map((server) => `server ${server} was not observed. Add its trace.`)
  }
}

const lateStart = (server: ServerId): string =>
  `server ${server} has state from before its trace began. Trace all servers from empty data directories.`

const lostTail = (server: ServerId): string =>
  `server ${server} may have lost trace lines before a restart. Flush each line before its message is sent.`

/** Returns whether the event shows that the server's data directory is not empty. */
const hasState = (event: TraceEvent): boolean => {
  // 0:0 is the empty history, and a negative zxid is a placeholder.
  const isSet = (zxid = '0:0'): boolean => zxid !== '0:0' && !zxid.startsWith('-')
  switch (event.event) {
    case 'start':
      return (event.acceptedEpoch ?? 0) > 0 || (event.currentEpoch ?? 0) > 0 || isSet(event.lastZxid)
    case 'install':
    case 'apply':
      return isSet(event.zxid)
    case 'notify':
      // Only a vote for the server itself describes its own state.
      return event.leader === event.server && (event.peerEpoch > 0 || isSet(event.zxid))
    case 'send':
      // The zxid in these messages carries the learner's `acceptedEpoch`.
      return ['FOLLOWERINFO', 'OBSERVERINFO'].includes(event.message.type) && isSet(event.message.zxid)
    default:
      return false
  }
}
