/**
 * Finds the first protocol event that is impossible in ZAB. Each event is checked against the actions in spec/zab.ts
 * and the message predicates in spec/messages.ts.
 * The checker assumes that unobserved steps were correct. For example, without storage events it assumes that every
 * acknowledged write was durable. It can therefore miss violations. The verdict's `grain` lists the checked properties.
 * `abstract.observe` applies a step to the abstract system and checks its guards. `abstract.refute` reports a
 * violation.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { Entry } from '../../src/core/message.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { sizeOf } from '../../spec/logic/structure.js'
import * as Symbols from '../../spec/symbols.js'
import type { Coverage, Verdict, Violation } from '../verdict.js'
import type { Abstract } from './abstract.js'
import { makeAbstract } from './abstract.js'
import type { Content, EventDetail, ProtocolEvent } from './event.js'
import type { CheckContext, RecordedEventKinds } from './leader-steps.js'
import type { Members } from './members.js'
import { commit, establish } from './leader-steps.js'
import { checkReportedState } from './reported-state.js'
import { isLearnerMessage, recordReceipt, recordTracedReceipt, checkSent } from './messages.js'
import type { ObservedServer } from './servers.js'
import { makeServer } from './servers.js'
import { checkPersisted } from './storage.js'
import { ORIGIN_ELEMENT } from './window.js'

export type { RecordedEventKinds } from './leader-steps.js'

export interface ProtocolOptions extends Members {
  readonly records: RecordedEventKinds
  /** The last zxid of the history before the first event. Defaults to an empty history. */
  readonly origin?: Zxid
  /** Ids of clauses with known violations. The checker counts these violations, skips the step and continues. */
  readonly except?: readonly string[]
}

export interface ProtocolChecker {
  /** Checks the next event. Returns the first violation so far, if any. */
  readonly add: (event: ProtocolEvent) => Violation | undefined
  /** Returns the zxids committed after the origin, in order. Undefined if an ignored violation makes them uncertain. */
  readonly committed: () => readonly Zxid[] | undefined
  readonly end: () => Verdict
}

/** Returns the verdict on events in causal order. Stops reading at the first violation. */
export const checkProtocol = (setting: ProtocolOptions, events: Iterable<ProtocolEvent>): Verdict => {
  const checker = createProtocolChecker(setting)
  for (const event of events) if (checker.add(event) !== undefined) break
  return checker.end()
}

/** Returns an incremental checker. Call `add` for each event in causal order, and then `end` for the verdict. */
export const createProtocolChecker = ({
  records,
  origin = Zxids.ZERO,
  except,
  ...members
}: ProtocolOptions): ProtocolChecker => {
  const abstract = makeAbstract(members, origin, except)
  const context: CheckContext = { abstract, records, serverOf: makeServerLookup(abstract) }
  const counts = new Map<string, number>()
  const gaps = new Set<string>()
  return {
    add: (event) => {
      if (abstract.violations.violation !== undefined) return abstract.violations.violation
      const { detail } = event
      const name = 'message' in detail ? `${detail.kind} ${detail.message.type}` : detail.kind
      counts.set(name, (counts.get(name) ?? 0) + 1)
      if (detail.kind === 'Gap') gaps.add(describeGap(detail.server))
      abstract.violations.at(event)
      // Let the window reuse the transactions that the previous event referred to.
      abstract.window.begin()
      checkEvent(context, event)
      return abstract.violations.violation
    },
    committed: () => (areCommitsCertain(abstract) ? historyUpTo(abstract, origin) : undefined),
    end: () => verdictOf(abstract, records, counts, [...gaps]),
  }
}

/** Returns a lookup of each server's tracked state. On first use, it also adds the server to the abstract system. */
const makeServerLookup = ({ window }: Abstract): CheckContext['serverOf'] => {
  const servers = new Map<ServerId, ObservedServer>()
  return (id) => {
    const known = servers.get(id)
    if (known !== undefined) return known
    const made = makeServer(id)
    servers.set(id, made)
    window.admit(id)
    return made
  }
}

/** These violations concern only a learner's own state and do not change which transactions are committed. */
const LEARNER_PROPERTIES: readonly string[] = ['acknowledge', 'adopt', 'crash']

const areCommitsCertain = ({ violations }: Abstract): boolean =>
  [...violations.excepted.values()].every(({ first }) => LEARNER_PROPERTIES.includes(first.property))

/** Returns the last committed zxid and all its predecessors after the origin, in ascending order. */
const historyUpTo = ({ histories, reader, window }: Abstract, origin: Zxid): readonly Zxid[] => {
  const { structure } = window
  const transactions = Array.from({ length: sizeOf(structure, 'transaction') }, (_, id) => id)
  const committed = transactions.filter((id) => reader.holds(Symbols.committed, id))
  const last = window.zxidOf(reader.lastOf(committed))
  const history: Zxid[] = []
  for (let zxid = last; Zxids.isAfter(zxid, origin); zxid = histories.before(zxid)) history.push(zxid)
  return history.reverse()
}

const describeGap = (server: ServerId | undefined): string =>
  server === undefined
    ? 'events are missing, so later events cannot be checked'
    : `events of server ${server} are missing, so later events cannot be checked: ` +
      'supply its whole trace, from its first start'

/** Checks one event and applies it to the tracked state. Violations are recorded in `context.abstract`. */
const checkEvent = (context: CheckContext, event: ProtocolEvent): void => {
  const { detail } = event
  const { serverOf } = context
  switch (detail.kind) {
    case 'Started':
      return checkStart(context, serverOf(detail.server), detail)
    case 'Stopped': {
      const server = serverOf(detail.server)
      server.connection = undefined
      server.leadership = undefined
      return
    }
    case 'Connected':
    case 'Disconnected':
      serverOf(detail.learner).connection = undefined
      return
    case 'Sent':
      return checkSend(context, detail, event)
    case 'Received':
      return checkReceipt(context, detail)
    case 'Notified':
      return checkNotification(context, serverOf(detail.from), detail)
    case 'Persisted':
      return checkPersisted(context, serverOf(detail.server), detail.durable)
    case 'Delivered':
      return checkDelivery(context, serverOf(detail.server), detail)
    case 'Installed':
      return checkInstall(context, detail.server, detail.zxid)
    case 'Gap':
      return
  }
}

/** Checks a sent message. If the input has no `Received` events, the message also counts as received at once. */
const checkSend = (
  context: CheckContext,
  { from, to, message }: Extract<EventDetail, { readonly kind: 'Sent' }>,
  event: ProtocolEvent,
): void => {
  const [sender, receiver] = [context.serverOf(from), context.serverOf(to)]
  checkSent(context, sender, receiver, message, event)
  if (!context.records.receipts && isLearnerMessage(message)) recordReceipt(sender, receiver, message)
}

/** Checks the content of a received transaction, and records a received acknowledgement. */
const checkReceipt = (
  context: CheckContext,
  { from, to, message, isLate }: Extract<EventDetail, { readonly kind: 'Received' }>,
): void => {
  const { abstract, records, serverOf } = context
  if ('entry' in message) checkReceivedEntry(context, to, message.entry)
  const isProposalAck = message.type === 'ACK' && message.zxid.counter > 0
  // A late ACK had no `Sent` event, so apply it now.
  if (isLate === true && isProposalAck && abstract.histories.has(message.zxid))
    abstract.observe(serverOf(from), { kind: 'Acknowledged', zxid: message.zxid })
  if (records.receipts) recordTracedReceipt(serverOf(from), serverOf(to), message)
  else recordReceipt(serverOf(from), serverOf(to), message, isLate)
}

/** Checks that a snapshot ends at a proposed transaction, and delivers the history up to that transaction. */
const checkInstall = (context: CheckContext, id: ServerId, zxid: Zxid): void => {
  const { abstract, serverOf } = context
  // The last known transaction at or before the snapshot's zxid.
  const point = abstract.histories.pointIn(zxid.epoch, zxid)
  // Counter 0 marks an epoch start, and transactions up to the origin are not tracked.
  const isCheckedTransaction = zxid.counter > 0 && Zxids.isAfter(zxid, abstract.window.zxidOf(ORIGIN_ELEMENT))
  if (isCheckedTransaction && !Zxids.equals(point, zxid))
    return abstract.refute({
      property: 'deliver',
      clauses: ['SYNC-8', 'RECV-3'],
      what: `Server ${id} installs a snapshot at ${Zxids.show(zxid)}, but that transaction was never proposed.`,
    })
  // If the server is a leader, the snapshot implies that it has committed `point`.
  inferCommit(context, serverOf(id), point)
  abstract.observe(serverOf(id), { kind: 'Delivered', zxid: point, entries: [], hasSnapshot: true })
}

/** Handles a restart (RECV-10). The state machine is empty until the server installs a snapshot. */
const checkStart = (
  context: CheckContext,
  server: ObservedServer,
  { found }: Extract<EventDetail, { readonly kind: 'Started' }>,
): void => {
  const { abstract } = context
  const { reader, observe } = abstract
  server.connection = undefined
  server.leadership = undefined
  if (found !== undefined) checkReportedState(context, server, found)
  const zxid = reader.lastZxidOf(Symbols.log, reader.nodeOf(server.id))
  // Model the restart as a crash that keeps the log, which already matches the recovered state, and loses all
  // deliveries.
  observe(server, { kind: 'Crashed', zxid, applied: Zxids.ZERO })
  // RECV-12: a server fsyncs its recovered log before it sends any message.
  if (found?.lastZxid !== undefined) observe(server, { kind: 'Flushed', zxid })
}

/** ELEC-1: a server's first vote in a round is for itself, so the vote reports its epoch and last zxid. */
const checkNotification = (
  context: CheckContext,
  server: ObservedServer,
  { notification: { state, vote, round } }: Extract<EventDetail, { readonly kind: 'Notified' }>,
): void => {
  if (state !== 'LOOKING') {
    // The next election may reuse this round, because a server that joins a leader adopts that leader's round.
    server.votedInRound = undefined
    return
  }
  server.leadership = undefined
  server.endAtActivation = undefined
  // The epoch that the previous leader offered no longer applies. If the server promises an epoch without a new offer,
  // assume that it leads that epoch.
  if (server.offer !== undefined) server.offer = { epoch: server.offer.epoch, leader: server.id }
  // Use only the first vote for itself in a round, and only if no storage events show the server's state directly.
  if (context.records.storage || vote.leader !== server.id || round === server.votedInRound) return
  server.votedInRound = round
  checkReportedState(context, server, { currentEpoch: vote.peerEpoch, lastZxid: vote.zxid })
}

/** When a leader delivers a transaction, infers that the leader has already committed it or established the epoch. */
const inferCommit = (context: CheckContext, server: ObservedServer, zxid: Zxid): void => {
  const { leadership } = server
  if (leadership === undefined) return
  // A transaction of an earlier epoch is in the initial history, which the leader commits by establishing its epoch.
  if (zxid.epoch < leadership.epoch) establish(context, server, leadership)
  else commit(context, server, leadership, zxid)
}

/** Checks the delivery of one transaction (BCAST-6, SYNC-3). */
const checkDelivery = (
  context: CheckContext,
  server: ObservedServer,
  { zxid, content }: Extract<EventDetail, { readonly kind: 'Delivered' }>,
): void => {
  const { abstract } = context
  const known = abstract.histories.contentOf(zxid)
  if (content !== undefined && known !== undefined && known !== content)
    return abstract.refute({
      property: 'H2',
      clauses: ['BCAST-6', 'BCAST-1'],
      what: `Server ${server.id} applies ${Zxids.show(zxid)} with content that differs from the proposal.`,
    })
  inferCommit(context, server, zxid)
  abstract.observe(server, { kind: 'Applied', zxid })
}

/** The reason for an inconclusive verdict on events that are valid but show no established leader. */
export const NO_LEADER = 'no leader was established, so there is nothing to check'

/**
 * Returns the final verdict. It is inconclusive if events are missing, if violations were ignored, or if no leader was
 * established.
 */
const verdictOf = (
  abstract: Abstract,
  records: RecordedEventKinds,
  counts: ReadonlyMap<string, number>,
  gaps: readonly string[],
): Verdict => {
  const coverage: Coverage = { grain: checkedPropertiesOf(records), counts: new Map([...counts, ...abstract.counts]) }
  const violation = abstract.violations.violation
  if (violation !== undefined && gaps.length === 0) return violation
  if (violation !== undefined)
    return {
      kind: 'Inconclusive',
      reasons: [...gaps, `possible violation after the missing events: ${violation.what}`],
      coverage,
    }
  const exceptions = [...abstract.violations.excepted].map(
    ([kind, { count, first }]) =>
      `${kind} was violated ${count === 1 ? 'once' : `${count} times`} and ignored as requested. ` +
      `First occurrence: ${first.what}`,
  )
  if (gaps.length + exceptions.length > 0) return { kind: 'Inconclusive', reasons: [...exceptions, ...gaps], coverage }
  if ((abstract.counts.get('establish') ?? 0) === 0) return { kind: 'Inconclusive', reasons: [NO_LEADER], coverage }
  return { kind: 'Consistent', coverage }
}

/** Describes the properties that the recorded kinds of events allow the checker to verify. */
const checkedPropertiesOf = ({ storage, deliveries }: RecordedEventKinds): readonly string[] => [
  'messages between servers follow the rules for promises, histories, acknowledgements and commits',
  ...(storage
    ? ['each write is durable before a message depends on it']
    : ['no server reports losing state that it acknowledged (disk writes are not observed)']),
  ...(deliveries ? ['each server applies only committed transactions, in order'] : []),
]

/** Checks that a received transaction has the content that the leader proposed. */
const checkReceivedEntry = (
  { abstract }: CheckContext,
  server: ServerId,
  { zxid, transaction }: Entry<Content>,
): void => {
  const known = abstract.histories.contentOf(zxid)
  if (known !== undefined && known !== transaction)
    abstract.refute({
      property: 'H2',
      clauses: ['BCAST-1', 'BCAST-2'],
      what: `Server ${server} receives ${Zxids.show(zxid)} with content that differs from the proposal.`,
    })
}
