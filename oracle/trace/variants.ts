/**
 * Recognizes implementations of ZAB that make other choices than ZooKeeper.
 *
 * The protocol checker follows ZooKeeper's messages, so it also rejects some safe runs. A violation that one of these
 * choices explains is not confirmed. The delivery check still applies, so a real loss remains a violation.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import type { TracedMessage, TraceEvent } from '../../src/wire/trace/line.js'
import type { Violation } from '../verdict.js'
import { readZxid } from './convert.js'

/** Each choice completes the sentence "not ZooKeeper's variant of ZAB: …". */
export const VARIANTS = {
  fetch: "a leader fetches a follower's history",
  handshake: 'servers apply transactions without some of the messages that ZooKeeper always sends',
  loopback: 'a leader sends messages to itself',
  numbering: 'epochs or counters start at 0',
  repeatedPromise: 'a follower repeats a promise to the same leader, without marking it with currentEpoch -1',
  lateAdoption: 'a leader persists currentEpoch after it sends NEWLEADER',
  uncommittedSnapshot: 'a leader sends its initial history as a snapshot before it is committed',
  noOps: 'a server passes over a log entry without an apply or install event',
} as const

export type Variant = keyof typeof VARIANTS

/** ZooKeeper sends one message of each group before a second server applies a transaction. */
const HANDSHAKE: readonly (readonly string[])[] = [
  ['FOLLOWERINFO'],
  ['LEADERINFO'],
  ['ACKEPOCH'],
  ['DIFF', 'TRUNC', 'SNAP'],
  ['NEWLEADER'],
  ['ACK of NEWLEADER'],
  ['UPTODATE'],
  ['COMMIT', 'COMMITANDACTIVATE', 'INFORM'],
]

/** The guards in spec/zab.ts that require a leader to be at least as up to date as its quorum. */
const LEADER_IS_AHEAD = [
  'no quorum member adopted a later epoch',
  'no quorum member with the same epoch has a later zxid',
]

/** The guards in spec/zab.ts that require a server to apply every log entry. */
const EVERY_ENTRY_IS_APPLIED = ['in order', 'the primary has delivered the initial history']

/** The state that a follower reports in ACKEPOCH. */
interface Report {
  readonly currentEpoch: Epoch
  readonly zxid: Zxid
}

/** A server's attempt to lead an epoch. */
interface Term {
  readonly epoch: Epoch
  /** The reports that arrived before the first NEWLEADER. */
  readonly reports: Map<ServerId, Report>
  /** The end of each learner's log, after the messages sent to it before the first NEWLEADER. */
  readonly logEnds: Map<ServerId, Zxid>
  /** The end of the history that the first NEWLEADER completes. */
  initialEnd?: Zxid | undefined
  phase: 'Discovering' | 'Synchronizing' | 'Established'
  hasAdoptedLate?: true
}

/** A learner's connection to its leader. */
interface Connection {
  readonly leader: ServerId
  /** The epoch that FOLLOWERINFO reported as already promised. */
  readonly acceptedEpoch: Epoch
  offer?: Epoch
}

/** Looks for the choices in the merged events of all traces. */
export class Variants {
  /** Choices that change the meaning of many events, and so may explain any violation. */
  private readonly pervasive = new Set<Variant>()
  private readonly sentTypes = new Set<string>()
  private readonly applyingServers = new Set<ServerId>()
  private readonly epochsWithProposals = new Set<Epoch>()
  private readonly terms = new Map<ServerId, Term>()
  private readonly connections = new Map<ServerId, Connection>()
  /** Each server's last promise, as epoch and leader. */
  private readonly promises = new Map<ServerId, string>()
  private lastRepeatedPromise: TraceEvent | undefined
  /** Returns the choice that explains the violation at its own event. Later events can decide this. */
  private explain: () => Variant | undefined = () => undefined

  add(event: TraceEvent): void {
    const { server } = event
    const term = this.terms.get(server)
    if (event.event === 'apply') this.applyingServers.add(server)
    if (event.event === 'start') this.connections.delete(server)
    if (event.event === 'currentEpoch' && term?.epoch === event.epoch && term.phase === 'Synchronizing')
      term.hasAdoptedLate = true
    if (event.event === 'receive') this.addReceived(server, event.from, event.message)
    if (event.event !== 'send' || event.message.type === 'PING') return
    const { to, message } = event
    const isAckOfNewLeader = message.type === 'ACK' && Zxids.isNewLeaderZxid(readZxid(message.zxid))
    this.sentTypes.add(isAckOfNewLeader ? 'ACK of NEWLEADER' : message.type)
    if (to === server) this.pervasive.add('loopback')
    this.addSentByLeader(server, to, message)
    this.addSentByLearner(event, to, message)
  }

  /** Returns the latest event as ZooKeeper would have sent it, so that the protocol check can continue. */
  translate(event: TraceEvent): TraceEvent {
    return event === this.lastRepeatedPromise && event.event === 'send' && event.message.type === 'ACKEPOCH'
      ? { ...event, message: { ...event.message, currentEpoch: Zxids.REPEATED_PROMISE } }
      : event
  }

  /** Returns the choices that `translate` has hidden from the protocol checker. */
  translated(): readonly Variant[] {
    return this.lastRepeatedPromise === undefined ? [] : ['repeatedPromise']
  }

  /** Records the protocol checker's violation at the latest event. */
  addViolation(event: TraceEvent, { property, premise = '' }: Violation, voterCount: number): void {
    const term = this.terms.get(event.server)
    const isWrite = ['append', 'truncate', 'snapshot', 'install'].includes(event.event)
    // A fetched history first shows in the leader's messages, in its writes, or in the log that it reports later.
    const mayBeFetch =
      LEADER_IS_AHEAD.includes(premise) || (term?.phase === 'Discovering' && (isWrite || property === 'log'))
    if (term !== undefined && mayBeFetch) this.explain = () => (mayHaveFetched(term, voterCount) ? 'fetch' : undefined)
    else if (property === 'NEWLEADER') this.explain = () => (term?.hasAdoptedLate === true ? 'lateAdoption' : undefined)
    else if (property === 'SNAP' && term?.phase !== 'Established') this.explain = () => 'uncommittedSnapshot'
    else if (EVERY_ENTRY_IS_APPLIED.includes(premise)) this.explain = () => 'noOps'
  }

  /** Returns the choices that may explain the violation. Call this after the last event. */
  end(): readonly Variant[] {
    const lacksHandshake =
      this.applyingServers.size > 1 && HANDSHAKE.some((types) => !types.some((type) => this.sentTypes.has(type)))
    const found = [this.explain(), ...this.pervasive, lacksHandshake ? 'handshake' : undefined] as const
    return [...new Set(found.filter((variant) => variant !== undefined))]
  }

  private addReceived(server: ServerId, from: ServerId, message: TracedMessage): void {
    const term = this.terms.get(server)
    if (message.type === 'ACKEPOCH' && term?.phase === 'Discovering') {
      const zxid = readZxid(message.zxid)
      term.logEnds.set(from, zxid)
      if (message.currentEpoch >= 0) term.reports.set(from, { currentEpoch: message.currentEpoch, zxid })
    }
    const connection = this.connections.get(server)
    if (message.type === 'LEADERINFO' && connection?.leader === from) connection.offer = readZxid(message.zxid).epoch
  }

  private addSentByLeader(server: ServerId, to: ServerId, message: TracedMessage): void {
    const zxid = readZxid(message.zxid ?? '0:0')
    if (message.type === 'LEADERINFO') {
      this.connections.delete(server)
      if (this.terms.get(server)?.epoch !== zxid.epoch)
        this.terms.set(server, { epoch: zxid.epoch, reports: new Map(), logEnds: new Map(), phase: 'Discovering' })
    }
    const term = this.terms.get(server)
    if (message.type === 'PROPOSAL' && !this.epochsWithProposals.has(zxid.epoch)) {
      this.epochsWithProposals.add(zxid.epoch)
      // Counter 0 in an epoch that the sender does not lead is an overflow (ZOOKEEPER-1277).
      if (zxid.epoch === 0 || (zxid.counter === 0 && zxid.epoch === term?.epoch)) this.pervasive.add('numbering')
    }
    if (term !== undefined && message.type === 'UPTODATE') term.phase = 'Established'
    if (term?.phase !== 'Discovering') return
    if (['TRUNC', 'SNAP', 'PROPOSAL'].includes(message.type)) term.logEnds.set(to, zxid)
    if (message.type !== 'NEWLEADER') return
    term.phase = 'Synchronizing'
    term.initialEnd = term.logEnds.get(to)
  }

  private addSentByLearner(event: TraceEvent, to: ServerId, message: TracedMessage): void {
    const { server } = event
    if (message.type === 'FOLLOWERINFO' || message.type === 'OBSERVERINFO')
      this.connections.set(server, { leader: to, acceptedEpoch: readZxid(message.zxid).epoch })
    const connection = this.connections.get(server)
    if (connection?.leader !== to) return
    if (['DIFF', 'TRUNC', 'SNAP', 'PROPOSAL'].includes(message.type)) this.pervasive.add('fetch')
    if (message.type !== 'ACKEPOCH' || message.currentEpoch < 0) return
    const promise = `${connection.offer} ${to}`
    if (connection.offer === connection.acceptedEpoch && this.promises.get(server) === promise)
      this.lastRepeatedPromise = event
    this.promises.set(server, promise)
  }
}

/**
 * Returns whether the leader may have taken the most up-to-date history of a majority from a follower (step l.1.2 in the
 * paper). Returns false if it has sent any other history.
 */
const mayHaveFetched = ({ reports, initialEnd }: Term, voterCount: number): boolean => {
  const all = [...reports.values()]
  const isAtMost = (one: Report, other: Report): boolean =>
    one.currentEpoch === other.currentEpoch
      ? !Zxids.isAfter(one.zxid, other.zxid)
      : one.currentEpoch < other.currentEpoch
  // The leader is a member of the majority.
  const isBest = (source: Report): boolean => 1 + all.filter((each) => isAtMost(each, source)).length > voterCount / 2
  return all.some((source) => isBest(source) && Zxids.equals(source.zxid, initialEnd ?? source.zxid))
}
