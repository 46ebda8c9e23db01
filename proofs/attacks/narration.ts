/** Describes the steps of the protocol, and violations of the properties, in the terms of ZooKeeper. */
import type { Relation } from '../../spec/logic/formula.js'
import type { Violation } from '../../spec/logic/monitor.js'
import type { Structure } from '../../spec/logic/structure.js'
import { nameOf, valueOf } from '../../spec/logic/structure.js'
import * as Added from '../../spec/protocol/symbols.js'
import { epochHistory, leaderOf, promisedTo, started } from '../../spec/symbols.js'
import { EMPTY, elementsOf, holdsFor } from '../induction/finite-instances.js'
import type { ScriptStep } from '../induction/script.js'
import { endsOf, showServers } from './script.js'

/** A message that a step sends or receives. A leader sends no messages to itself. */
export interface Message {
  readonly event: 'sent' | 'received'
  /** The packet type of ZooKeeper, such as `TRUNC`. */
  readonly type: string
  readonly from: string
  readonly to: string
  readonly zxid: string | undefined
  readonly connection: string
}

type Argument = 'connection' | 'server' | 'leader' | 'epoch' | 'quorum' | 'current' | 'zxid' | 'point' | 'last'

/** The arguments of a step, with the epoch and both ends filled in. Other missing arguments are empty. */
type Context = Readonly<Record<Argument, string>> & { readonly state: Structure }

const contextOf = ({ of }: ScriptStep, state: Structure): Context => {
  const { candidacy, connection = '', quorum = '', current = '', zxid = '', point = '', last = '' } = of
  const named = candidacy ?? connection
  const ends = named === '' ? { server: '', epoch: zxid.charAt(0) } : endsOf(named)
  const { server = ends.server, epoch = ends.epoch } = of
  const leader = candidacy === undefined ? leaderIn(state, epoch, server) : ends.server
  return { state, connection, server, leader, epoch, quorum, current, zxid, point, last }
}

/** Returns the leader of an epoch. Before the epoch starts, that is the candidate that `server` has promised it to. */
const leaderIn = (state: Structure, epoch: string, server: string): string =>
  epoch !== '' && holdsFor(state, started, epoch)
    ? nameOf(state, 'node', valueOf(state, leaderOf.symbol, [Number(epoch)]))
    : (elementsOf(state, 'node').find((node) => holdsFor(state, promisedTo, server, epoch, node)) ?? '')

/** Returns the zxids, except for 0:0, that a relation assigns to the connection. */
const zxidsOn = (
  { state, connection }: Context,
  relation: Relation<['connection', 'transaction']>,
): readonly string[] =>
  elementsOf(state, 'transaction').filter((zxid) => zxid !== EMPTY && holdsFor(state, relation, connection, zxid))

/**
 * Checks whether the learner has used another connection to this leader. If not, `promise` and `connect` together are
 * its first ACKEPOCH.
 */
const isRejoining = ({ state, connection, server, epoch }: Context): boolean =>
  elementsOf(state, 'connection')
    .filter((other) => other !== connection && holdsFor(state, Added.wasOpened, other))
    .filter((other) => !holdsFor(state, Added.sentLeaderInfo, other))
    .map(endsOf)
    .some((ends) => ends.server === server && ends.epoch === epoch)

// --- sentences

/** Describes a step in one sentence, given the state after it. */
export const describeStep = (step: ScriptStep, state: Structure): string => {
  const context = contextOf(step, state)
  const sentence = sentences[step.action]
  if (sentence === undefined) throw new RangeError(`no sentence describes the action ${step.action}`)
  return sentence(context) + connectionNote(step.action, context)
}

const connectionNote = (action: string, { state, connection, server, leader }: Context): string => {
  // A leader cannot know that the learner has closed a connection. It only knows that it has answered a newer one.
  if (action === 'receiveAck' && holdsFor(state, Added.isAnswered, connection))
    return holdsFor(state, Added.isServed, connection) ? '' : `, on a connection that server ${leader} has replaced`
  const isInUse = [Added.isOpen, Added.isRecovering].some((relation) => holdsFor(state, relation, connection))
  if (connection === '' || isInUse) return ''
  return holdsFor(state, Added.wasOpened, connection)
    ? `, on a connection that server ${server} has closed`
    : `, on a connection that server ${server} has not used yet`
}

/** Describes a sync mode and the sync batch that follows it. */
const answer = (context: Context, mode: string): string => {
  const committed = zxidsOn(context, Added.inBatch)
  const proposals = zxidsOn(context, Added.sentProposal).map((zxid) =>
    committed.includes(zxid) ? `PROPOSAL and COMMIT ${zxid}` : `PROPOSAL ${zxid}`,
  )
  return `Server ${context.leader} sends server ${context.server} ${[mode, ...proposals].join(', then ')}`
}

const describeSnapshot = (context: Context): string => {
  const zxids = zxidsOn(context, Added.inSnapshot)
  return zxids.length === 0 ? 'an empty state' : `the state after ${zxids.join(' and ')}`
}

/** Describes the learner's log after DIFF, TRUNC or SNAP. */
const describeLog = (context: Context): string => {
  const zxids = zxidsOn(context, Added.settled)
  return zxids.length === 0 ? 'an empty log' : `the log ${zxids.join(', ')}`
}

/** Describes the initial history of the epoch that has just started. */
const describeHistory = ({ state, epoch }: Context): string => {
  const zxids = elementsOf(state, 'transaction').filter(
    (zxid) => zxid !== EMPTY && holdsFor(state, epochHistory, epoch, zxid),
  )
  return zxids.length === 0 ? 'an empty history' : `the history ${zxids.join(', ')}`
}

/** Returns the message, if any, from which a follower has learned the commit point of a delivery. */
const causeOfDelivery = (context: Context): readonly Message[] => {
  const { state, connection, point, server, leader } = context
  if (server === leader) return []
  if (holdsFor(state, Added.settled, connection, point)) return [toLearner('received', context, 'UPTODATE')]
  const isCommitSent = [Added.inBatch, Added.sentCommit].some((sent) => holdsFor(state, sent, connection, point))
  return isCommitSent ? [toLearner('received', context, 'COMMIT', point)] : []
}

const sentences: Readonly<Record<string, (context: Context) => string>> = {
  promise: ({ server, leader, epoch }) =>
    server === leader
      ? `Server ${server} sends LEADERINFO for epoch ${epoch}`
      : `Server ${server} receives LEADERINFO from server ${leader} and promises epoch ${epoch}`,
  receiveAckEpoch: ({ server, leader, current, last }) =>
    `Server ${leader} counts ACKEPOCH from server ${server}, with currentEpoch ${current} and last zxid ${last}`,
  startEpoch: (context) => `Server ${context.leader} starts epoch ${context.epoch} with ${describeHistory(context)}`,
  connect: (context) =>
    isRejoining(context)
      ? `Server ${context.server} opens a new connection to server ${context.leader} and sends ACKEPOCH with last zxid ${context.last}`
      : `Server ${context.server} reports the last zxid ${context.last} to server ${context.leader} in ACKEPOCH`,
  sendDiff: (context) => answer(context, `DIFF from ${context.last}`),
  sendTrunc: (context) => answer(context, `TRUNC to ${context.point}`),
  sendSnap: (context) => answer(context, `SNAP at ${context.point} with ${describeSnapshot(context)}`),
  applyDiff: (context) => `Server ${context.server} applies DIFF and keeps ${describeLog(context)}`,
  applyTrunc: ({ server, point }) => `Server ${server} applies TRUNC and truncates its log to ${point}`,
  applySnap: (context) => `Server ${context.server} applies SNAP, which leaves it with ${describeLog(context)}`,
  installSnap: ({ server }) => `Server ${server} replaces its state machine with the snapshot`,
  append: ({ server, zxid }) => `Server ${server} logs ${zxid}`,
  flush: ({ server, point }) => `Server ${server} syncs its log to disk up to ${point}`,
  adopt: ({ server, epoch }) => `Server ${server} sets its currentEpoch to ${epoch} and acknowledges NEWLEADER`,
  establish: ({ leader, epoch }) => `Server ${leader} establishes epoch ${epoch}, which commits its history`,
  sendUpToDate: ({ server, leader }) =>
    `Server ${leader} sends UPTODATE to ${server === leader ? 'itself' : `server ${server}`}`,
  propose: ({ leader, epoch, zxid }) => `Server ${leader} proposes ${zxid} in epoch ${epoch}`,
  acknowledge: ({ server, zxid }) => `Server ${server} sends ACK ${zxid}`,
  receiveAck: ({ server, leader, zxid }) => `Server ${leader} counts ACK ${zxid} from server ${server}`,
  commit: ({ leader, zxid, quorum }) => `Server ${leader} commits ${zxid} for the quorum of ${showServers(quorum)}`,
  deliver: (context) => {
    const causes = causeOfDelivery(context).map(({ type, zxid = '' }) => ` after ${`${type} ${zxid}`.trim()}`)
    return `Server ${context.server} delivers ${context.zxid}${causes.join('')}`
  },
  crash: ({ server, point }) =>
    `Server ${server} crashes and restarts with ${point === EMPTY ? 'an empty log' : `its log up to ${point}`}`,
  loseDisk: ({ server }) => `Server ${server} loses its disk`,
  rejoin: ({ server, leader, epoch }) =>
    `Server ${server} sends server ${leader} ACKEPOCH with zxid −1 in epoch ${epoch}`,
  fence: ({ server, leader }) => `Server ${leader} places the fence for server ${server}`,
  recover: (context) =>
    `Server ${context.server} recovers in epoch ${context.epoch} with ${describeLog(context)} and acknowledges NEWLEADER`,
}

// --- messages

/** Returns the messages that a step receives and sends, given the state after it. */
export const messagesOf = (step: ScriptStep, state: Structure): readonly Message[] =>
  (traffic[step.action]?.(contextOf(step, state)) ?? []).filter(({ from, to }) => from !== to)

type Traffic = (context: Context) => readonly Message[]

const toLearner = (event: Message['event'], context: Context, type: string, zxid?: string): Message => {
  const { leader, server, connection } = context
  return { event, type, from: leader, to: server, zxid, connection }
}

const toLeader: typeof toLearner = (event, context, type, zxid) => ({
  ...toLearner(event, context, type, zxid),
  from: context.server,
  to: context.leader,
})

/** The sync mode, the committed part of the sync batch, NEWLEADER and the outstanding proposals (SYNC-5). */
const syncBatch = (context: Context, mode: string, start: string): readonly Message[] => {
  const send = (type: string, zxid?: string): Message => toLearner('sent', context, type, zxid)
  const committed = zxidsOn(context, Added.inBatch)
  const outstanding = zxidsOn(context, Added.sentProposal).filter((zxid) => !committed.includes(zxid))
  return [
    send(mode, start),
    ...committed.flatMap((zxid) => [send('PROPOSAL', zxid), send('COMMIT', zxid)]),
    send('NEWLEADER'),
    ...outstanding.map((zxid) => send('PROPOSAL', zxid)),
  ]
}

/** The leader sends a message to its forwarding set. */
const forward =
  (type: string): Traffic =>
  (context) =>
    elementsOf(context.state, 'connection')
      .filter((connection) => holdsFor(context.state, Added.isServed, connection))
      .map((connection) => ({ ...context, ...endsOf(connection), connection }))
      .filter(({ epoch }) => epoch === context.epoch)
      .map((each) => toLearner('sent', each, type, context.zxid))

const traffic: Readonly<Record<string, Traffic>> = {
  promise: (context) => [
    toLearner('received', context, 'LEADERINFO'),
    toLeader('sent', context, 'ACKEPOCH', context.last),
  ],
  connect: (context) => (isRejoining(context) ? [toLeader('sent', context, 'ACKEPOCH', context.last)] : []),
  sendDiff: (context) => syncBatch(context, 'DIFF', context.last),
  sendTrunc: (context) => syncBatch(context, 'TRUNC', context.point),
  sendSnap: (context) => syncBatch(context, 'SNAP', context.point),
  applyDiff: (context) => [toLearner('received', context, 'DIFF')],
  applyTrunc: (context) => [toLearner('received', context, 'TRUNC', context.point)],
  applySnap: (context) => [toLearner('received', context, 'SNAP')],
  append: (context) => [toLearner('received', context, 'PROPOSAL', context.zxid)],
  adopt: (context) => [toLeader('sent', context, 'ACK')],
  sendUpToDate: (context) => [toLearner('sent', context, 'UPTODATE')],
  propose: forward('PROPOSAL'),
  acknowledge: (context) => [toLeader('sent', context, 'ACK', context.zxid)],
  receiveAck: (context) => [toLeader('received', context, 'ACK', context.zxid)],
  commit: forward('COMMIT'),
  deliver: causeOfDelivery,
  rejoin: (context) => [toLeader('sent', context, 'ACKEPOCH', '−1')],
  recover: (context) => [toLearner('received', context, 'SNAP'), toLeader('sent', context, 'ACK')],
}

// --- verdicts

/** States the facts of the run that contradict a property. */
export const describeVerdict = ({ statement, assignment: { n, m, t, u } }: Violation): string => {
  const facts: Readonly<Record<string, string>> = {
    integrity: `server ${n} delivered ${t}, which no leader proposed`,
    'total order': `server ${n} delivered ${t} before ${u}, but server ${m} delivered ${u} without ${t} before it`,
    agreement: `server ${n} delivered ${t} and server ${m} delivered ${u}, and neither server delivered both`,
    'local primary order': `the leader proposed ${t} before ${u}, but server ${n} delivered ${u} without ${t} before it`,
    'global primary order': `server ${n} delivered ${u} before ${t}, which is from an earlier epoch`,
    'primary integrity': `server ${n} delivered ${t}, but the leader of a later epoch proposed ${u} without having delivered ${t}`,
  }
  return facts[statement.name] ?? statement.why
}
