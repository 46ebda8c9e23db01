/**
 * Keeps testing the paths that a failover would use (LIVE-1).
 *
 * An open connection proves nothing, because it outlives changes of names, firewall rules and certificates. Each test
 * therefore opens new connections, with the same lookup and transport as the ports.
 */
import { isRight } from 'fp-ts/lib/Either.js'
import type { ConnectionOutcome, Failure, Verdict } from '../admin/failover-path.js'
import { mayBeApache, shouldTestQuorumPort, testedMembers, verdictOf } from '../admin/failover-path.js'
import type { FailoverPath } from '../admin/view.js'
import type { ServerId } from '../core/configuration.js'
import { type Reason, showReason } from '../server/reason.js'
import type { Server } from '../server/server.js'
import { encodePathTest, PATH_RESPONSE_BYTES, pathResponse } from '../wire/election.js'
import type { EndingLog } from '../host/runtime/endings.js'
import { type Address, type AddressesOf, showAddress } from './address.js'
import type { PeerAdmissionOptions } from './admission.js'
import { Connection, type ConnectionOptions, isLoss } from './connection.js'
import type { ElectionPort } from './election-port.js'

export interface PathTesterOptions
  extends Pick<ConnectionOptions, 'limits' | 'turn'>,
    Pick<PeerAdmissionOptions, 'lookup' | 'self' | 'transport'> {
  readonly addresses: (port: 'quorumPort' | 'electionPort') => AddressesOf
  readonly links: Pick<ElectionPort, 'ensureLink'>
  readonly server: () => Server
  readonly log: EndingLog
}

/** A member closes a test's connection as it stops, and again as it loads. So the first failures are retested soon. */
const FAILURES_TO_CONFIRM = 3

class Path {
  verdict: Verdict = { state: 'Untested', detail: '' }
  /** The number of consecutive tests that have ended in the state of `verdict`. */
  equalVerdicts = 0
  /** The time of the next test. It is Infinity while a test runs. */
  dueAtMs = 0
  /** While the path is broken, the time of the next warning. */
  warnAtMs: number | undefined
  hasWarned = false
  /** Selects one of the member's addresses. Like the ports, the tester tries the next one after a failure. */
  failures = 0
}

export class PathTester {
  private paths = new Map<ServerId, Path>()
  private readonly connections = new Set<Connection>()
  private isStopped = false

  constructor(private readonly options: PathTesterOptions) {}

  /** Starts the tests that are due. */
  poll(): void {
    this.paths = new Map(testedMembers(this.options.server()).map((id) => [id, this.pathTo(id)]))
    for (const [member, path] of this.paths)
      if (this.isActive() && path.dueAtMs <= performance.now()) void this.test(member, path)
  }

  view(): readonly FailoverPath[] {
    return testedMembers(this.options.server()).map((server) => ({ server, ...this.pathTo(server).verdict }))
  }

  stop(): void {
    this.isStopped = true
    for (const connection of this.connections) connection.close({ code: 'stopping' })
  }

  private pathTo(member: ServerId): Path {
    return this.paths.get(member) ?? new Path()
  }

  /** Tests pause while the server does not serve, because it then uses the paths itself and logs their failures. */
  private isActive(): boolean {
    return !this.isStopped && this.options.server().service.kind !== 'NotServing'
  }

  /** Tests both ports. Apache ZooKeeper closes the first without a response, and opens its quorum port only to lead. */
  private async test(member: ServerId, path: Path): Promise<void> {
    const { addresses, limits, self, server } = this.options
    const pick = (all: readonly Address[]): Address | undefined => all[path.failures % all.length]
    const [election, quorum] = [pick(addresses('electionPort')(member)), pick(addresses('quorumPort')(member))]
    if (election === undefined || quorum === undefined) return
    path.dueAtMs = Infinity
    const first = await this.tryPort(election, encodePathTest(self))
    const isApache = first.kind === 'Closed' && mayBeApache(server(), member)
    let verdict = verdictOf(member, `election port ${showAddress(election)}`, first, isApache ? 'Closed' : undefined)
    if (!this.isActive()) return void (path.dueAtMs = 0)
    if (verdict.state === 'Works' && shouldTestQuorumPort(server(), member, isApache)) {
      const second = await this.tryPort(quorum)
      verdict = verdictOf(member, `quorum port ${showAddress(quorum)}`, second, isApache ? 'NotListening' : undefined)
    }
    path.equalVerdicts = verdict.state === path.verdict.state ? path.equalVerdicts + 1 : 1
    const isConfirmed = verdict.state === 'Works' || path.equalVerdicts >= FAILURES_TO_CONFIRM
    // The member logs each refusal, and Apache ZooKeeper logs each test. Other failures cost it nothing.
    const usualMs = verdict.state === 'Works' || verdict.state === 'Refused' ? limits.pathTestMs : limits.intervalMs
    const confirmedMs = isApache ? limits.pathLogMs : usualMs
    path.dueAtMs = performance.now() + (isConfirmed ? confirmedMs : limits.intervalMs)
    if (!this.isStopped) this.record(member, path, verdict)
  }

  /** Stores and logs a verdict. A warning needs a second failure some seconds later, so a quick restart causes none. */
  private record(member: ServerId, path: Path, verdict: Verdict): void {
    const { limits, links, log } = this.options
    const nowMs = performance.now()
    path.verdict = verdict
    if (verdict.state === 'Works') {
      links.ensureLink(member)
      if (path.hasWarned) log.info(`new connections to server ${member} work again`, 'failover-path.restored')
      path.hasWarned = false
      path.warnAtMs = undefined
      return
    }
    path.failures += 1
    path.warnAtMs ??= nowMs + limits.timeoutMs
    if (nowMs < path.warnAtMs) return
    log.warn(`a failover could not use server ${member} (${verdict.state}): ${verdict.detail}`, 'failover-path.broken')
    path.hasWarned = true
    path.warnAtMs = nowMs + limits.pathLogMs
  }

  /** Opens one connection. With a `request`, it also waits for the response. */
  private tryPort(address: Address, request?: Uint8Array): Promise<ConnectionOutcome> {
    const { limits, lookup, transport } = this.options
    const options: ConnectionOptions = { ...this.options, subject: request ? 'election_link' : 'quorum_link' }
    const timeout: Reason = { code: 'handshake_timeout', limit: ['response timeout', limits.timeoutMs, 'ms'] }
    return new Promise((resolve) => {
      // The meaning of a failure depends on how far the connection has come.
      let failure: Failure = 'Unresolved'
      const ips = lookup(address.host).then((found) => {
        failure = 'Unreachable'
        return found
      })
      const finish = (outcome: ConnectionOutcome): void => {
        resolve(outcome)
        connection.end({ code: 'completed' })
      }
      const connection = Connection.dial({ lookup: () => ips, transport }, address, options, () => {
        if (request === undefined) return finish({ kind: 'Connected' })
        failure = 'Closed'
        connection.write((writer) => writer.raw(request))
        connection.setDeadline(limits.timeoutMs, () => connection.close(timeout))
      })
      connection.socket.prependOnceListener('connect', () => (failure = 'TlsFailed'))
      connection.readPrefix((bytes) => {
        const response = pathResponse.decode(bytes)
        if (isRight(response)) finish({ kind: 'Responded', response: response.right })
        else if (bytes.length >= PATH_RESPONSE_BYTES) connection.close({ code: 'protocol_error' })
      })
      this.connections.add(connection)
      connection.isQuiet = true
      connection.onClose = (reason) => {
        this.connections.delete(connection)
        const error = reason.detail ?? showReason(reason)
        if (!isLoss(reason) && reason.code !== 'unreachable') resolve({ kind: 'Unreachable', error })
        else resolve({ kind: error.includes('ECONNREFUSED') ? 'NotListening' : failure, error })
      }
    })
  }
}
