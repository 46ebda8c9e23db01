/**
 * Checks the election and quorum traffic of an ensemble with fixed members. The caller must supply all traffic since
 * the servers first started, in causal order.
 */
import type { Commit } from '../../model/consistency/history/history.js'
import { commitOf } from '../../simulation/checks/commits.js'
import { show } from '../../src/core/zxid.js'
import type { ProtocolChecker, ProtocolOptions } from '../protocol/checker.js'
import { createProtocolChecker } from '../protocol/checker.js'
import type { EventDetail, ProtocolEvent } from '../protocol/event.js'
import type { Verdict } from '../verdict.js'
import { all, inconclusive } from '../verdict.js'
import type { Destination, Feed } from './connection.js'
import { TrafficDecoder } from './decoder.js'

export interface TrafficOptions extends ProtocolOptions {
  /** The name of a listing with one event per line. The evidence of a violation cites its lines. */
  readonly source: string
  /** Receives each event before it is checked. */
  readonly onEvent: (event: ProtocolEvent) => void
}

export class TrafficChecker {
  private readonly checker: ProtocolChecker
  private readonly decoder: TrafficDecoder
  /** The transactions that leaders sent, by zxid. They determine the outcome of requests that got no response. */
  private readonly proposals = new Map<string, readonly Commit[]>()
  /** The reasons why some traffic was not checked. */
  private readonly gaps = new Set<string>()
  private eventCount = 0
  private isViolated = false

  constructor(private readonly options: TrafficOptions) {
    const { source: _source, onEvent: _onEvent, ...setting } = options
    this.checker = createProtocolChecker(setting)
    this.decoder = new TrafficDecoder(setting, {
      onEvent: (detail) => this.add(detail),
      onProposal: (entry) => {
        const key = show(entry.zxid)
        if (!this.proposals.has(key)) this.proposals.set(key, commitOf(entry))
      },
      onGap: (why) => this.addGap(why),
    })
  }

  /** True once an event has violated the protocol. Later events are not checked. */
  get hasViolation(): boolean {
    return this.isViolated
  }

  /** Starts checking a new connection. */
  open(destination: Destination): Feed {
    return this.decoder.open(destination)
  }

  /** Checks an event. Callers use this for events that are not visible in the traffic, such as a restart. */
  add(detail: EventDetail): void {
    const { source, onEvent } = this.options
    this.eventCount += 1
    const event: ProtocolEvent = { place: { source, unit: 'line', position: this.eventCount }, detail }
    onEvent(event)
    if (this.checker.add(event) !== undefined) this.isViolated = true
  }

  /** Records why some traffic is not checked. Unless a violation precedes it, the verdict is inconclusive. */
  addGap(why: string): void {
    if (this.gaps.size === 0) this.add({ kind: 'Gap' })
    if (this.gaps.size < MAX_GAP_REASONS) this.gaps.add(why)
  }

  /** Returns the committed transactions in order, or undefined after a gap or a violation. */
  commits(): readonly Commit[] | undefined {
    const history = this.gaps.size > 0 || this.isViolated ? undefined : this.checker.committed()
    const commits = history?.map((zxid) => this.proposals.get(show(zxid)))
    // The content of a transaction is unknown if no leader ever sent it.
    return commits?.every((each) => each !== undefined) === true ? commits.flat() : undefined
  }

  /** Returns the verdict on the traffic so far. */
  verdict(): Verdict {
    return all([...[...this.gaps].map(inconclusive), this.checker.end()])
  }
}

/** Without a limit, every connection could add a reason to an inconclusive verdict. */
const MAX_GAP_REASONS = 100
