/**
 * The sentences that describe protocol events. A headline states a fact of the current run. Its detail usually explains
 * a rule of the protocol.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { ClientRead, Cut } from '../run/frame.js'
import type { ServerView, View } from '../run/view.js'
import { titleOfChange } from '../run/view.js'
import { capitalize, conjunction, showServers } from '../run/vocabulary.js'
import { explainDrop, listWrites, nameWrite } from './describe-writes.js'
import { discardedBy } from './discarded.js'
import type { ProtocolEvent, SyncStarted } from './events.js'
import { isIsolated, isRunning } from './faults.js'
import type { Overlap } from './quorums.js'
import { compareWithCandidate } from './quorums.js'
import { isUsers } from './user-paths.js'

export interface Caption {
  /** One short sentence. */
  readonly headline: string
  /** An invitation to act, which follows the headline in bold. */
  readonly prompt?: string
  readonly detail?: string
  /** The title of the chapter that this caption starts. */
  readonly chapter?: string
  /** The comparison of quorums to draw while the caption is shown. */
  readonly overlap?: Overlap
  /** The answer, if the headline is a question. */
  readonly answer?: Caption
  readonly isViolation?: true
  /** The id of the clause or invariant that a violation breaks. */
  readonly rule?: string
  /** The event that a generated caption describes. */
  readonly event?: ProtocolEvent
}

/** The chapters of every change of leader, in order. */
export const FAILOVER_CHAPTERS = ['elected', 'promised', 'synchronized', 'committed'] as const
const [ELECTED, PROMISED, SYNCHRONIZED, COMMITTED] = FAILOVER_CHAPTERS

const logOf = ({ logs }: View, id: ServerId): readonly string[] => [...(logs.rows.get(id)?.keys() ?? [])]

/** Splits a paragraph into its first sentence and the rest. */
export const captionOfText = (text: string): Caption => {
  const end = text.indexOf('. ')
  return end < 0 ? { headline: text } : { headline: text.slice(0, end + 1), detail: text.slice(end + 2) }
}

/** Describes an ensemble that commits writes, and suggests what to try next. */
export const steadyCaption = (view: View): Caption | undefined => {
  const { servers } = view
  const leader = servers.find(({ status, isFrozen }) => status === 'leader' && !isFrozen)
  if (leader === undefined) return undefined
  const absent = servers.find((server) => server !== leader && (!isRunning(server) || isIsolated(server.id, view)))
  const looking = servers.find(({ status }) => status === 'looking')
  if (absent === undefined && looking !== undefined)
    return {
      headline: `Server ${leader.id} leads, and server ${looking.id} has not found it yet.`,
      detail: 'A server without a leader repeats its vote. When the others respond, it learns which server leads.',
    }
  return {
    headline: `Server ${leader.id} leads.`,
    prompt: absent === undefined ? 'Stop it.' : `Bring server ${absent.id} back.`,
    detail:
      'This is ZAB, the protocol with which ZooKeeper replicates writes. Select a server to act on it. ' +
      `The leader numbers each write: ${leader.adopted}:2 is write 2 of its term, called epoch ${leader.adopted}. ` +
      'When a majority has reported the write on disk, the leader commits it, and the client gets a ✓.',
  }
}

/** Invites a write to a leader that is isolated, and still takes one. */
export const withInvitation = (isolated: Caption, leader: ServerId, isPlaying: boolean): Caption => ({
  ...isolated,
  prompt: `Send a write to server ${leader}.`,
  detail:
    'It has not noticed yet, so it still takes writes until a timeout expires. Can it commit them?' +
    (isPlaying ? '' : ` The run continues when you send one with the button “${leader}” below, or press Play.`),
})

/** Describes an ensemble that makes no progress until the user acts. */
export const STALLED: Caption = {
  headline: 'No majority can communicate, so no write can commit.',
  prompt: 'Bring a server back.',
  detail: 'ZAB waits rather than risk two different logs. Everything that was committed is still on disk.',
}

/** Describes a live run that has reached the maximum number of frames. */
export const RUN_LIMIT: Caption = { headline: 'This run has reached its maximum length.', prompt: 'Open a scenario.' }

/** Describes an event that has led to `view`. Returns undefined if the event needs no caption. */
export const captionOf = (event: ProtocolEvent, view: View, overlap: Overlap | undefined): Caption | undefined => {
  switch (event.kind) {
    case 'Crashed':
    case 'Restarted':
    case 'Frozen':
    case 'Resumed':
    case 'Isolated':
      return changeCaption(event.kind, event.server)
    case 'LinksCut':
      return cutCaption(event.cuts)
    case 'LinksHealed':
      return { headline: 'All links work again.' }
    case 'Read':
      return readCaption(event.read)
    case 'Dropped':
      return droppedCaption(event)
    case 'ElectionStarted':
      return {
        headline: `Server ${event.server.id} ${event.server.timeout?.kind === 'expired' ? 'times out and ' : ''}starts an election.`,
        detail:
          'It has no working leader. Each server first votes for itself, and then for any ' +
          'server with a more recent log.',
      }
    case 'QuorumLost':
      return {
        headline: `Server ${event.leader} can no longer reach a majority.`,
        detail: 'It still acts as the leader until a timeout expires, but a write needs a majority to commit.',
      }
    case 'Elected':
      return electedCaption(event.candidate, view)
    case 'Promised':
      return promisedCaption(event, overlap)
    case 'SyncStarted':
      return syncCaption(event, view)
    case 'Synchronized':
      return {
        chapter: SYNCHRONIZED,
        headline: `Server ${event.follower} adopts epoch ${event.epoch}.`,
        detail: 'A follower stores the candidate’s log and then the new epoch. Only then does it acknowledge.',
      }
    case 'Established':
      return establishedCaption(event, view, overlap)
    case 'ClientServed':
      return undefined
  }
}

/**
 * Like `captionOf`, for a run with an injected bug. Such a run may break any rule, so the caption states only facts. It
 * also reports what clients see, and omits the routine parts of a change of leader.
 */
export const factOf: typeof captionOf = (event, view, overlap) => {
  if (event.kind === 'ClientServed') return { headline: `${view.title}.` }
  if (event.kind === 'ElectionStarted' || event.kind === 'Synchronized') return undefined
  // Without the quorums, the start of an epoch asks no question.
  const caption = captionOf(event, view, event.kind === 'Established' ? undefined : overlap)
  if (caption === undefined) return undefined
  const { detail: _rule, ...fact } = caption
  return fact.overlap === undefined ? fact : { ...fact, detail: describeOverlap(fact.overlap) }
}

/** The predicate and the explanation of each event that concerns one server. */
const CHANGES = {
  Crashed: ['crashes.', 'Its memory is gone, including its record of which writes are committed. Its disk remains.'],
  Restarted: ['restarts.', 'It reads its log and its epochs from disk, and then looks for a leader.'],
  Frozen: ['freezes.', 'Its connections stay open, so the other servers notice only after a timeout.'],
  Resumed: ['resumes.', 'It continues exactly where it stopped.'],
  Isolated: ['is isolated.', 'Its links to the other servers no longer carry messages. Clients can still reach it.'],
} as const

const changeCaption = (kind: keyof typeof CHANGES, { status, name }: ServerView): Caption => {
  const [predicate, detail] = CHANGES[kind]
  return {
    headline: `${status === 'leader' ? `The leader, server ${name},` : `Server ${name}`} ${predicate}`,
    detail,
  }
}

/** The number of directions that fit in a headline. */
const MAX_DIRECTIONS = 2

const cutCaption = (cuts: readonly Cut[]): Caption => {
  const directions = [...new Set(cuts.map(({ from, to }) => `from server ${from} to server ${to}`))]
  const what = cuts.every(({ port }) => port === 'election') ? 'votes' : 'messages'
  return {
    headline:
      directions.length > MAX_DIRECTIONS
        ? 'The network starts to block several links.'
        : `The network starts to block ${what} ${conjunction.format(directions)}.`,
  }
}

const readCaption = (read: ClientRead): Caption => {
  const result = titleOfChange({ kind: 'read', read })
  if (read.missed === undefined) return { headline: `${result}.`, detail: 'This result is up to date.' }
  return {
    chapter: 'stale read',
    headline: `${result}. That result is stale.`,
    detail:
      `Client ${read.missed.client} already had a ✓ for write ${nameWrite(read.missed)}, but server ${read.server} ` +
      'had not applied it. A server answers reads from its own copy, which may lag. A client that must see the ' +
      'confirmed writes of other clients sends sync first.',
  }
}

const droppedCaption = ({ writes, fate }: Extract<ProtocolEvent, { readonly kind: 'Dropped' }>): Caption => {
  const isOne = writes.length === 1
  const names = listWrites(writes.map(nameWrite))
  const reason = explainDrop(fate)
  return {
    headline: `${writes.some(isUsers) ? `Your ${names}` : capitalize(names)} ${isOne ? 'is' : 'are'} dropped.`,
    detail: writes.every(({ outcome }) => outcome === 'pending' || outcome === 'unknown')
      ? `${reason} The client never got a ✓ for ${isOne ? 'it' : 'any of them'}.`
      : reason,
  }
}

const electedCaption = (candidate: ServerId, view: View): Caption => {
  const last = logOf(view, candidate).at(-1)
  return {
    chapter: ELECTED,
    headline: `Server ${candidate} wins the vote, but is only a candidate.`,
    detail:
      `Votes go to the most recent log, and the higher id breaks a tie. Its log ` +
      `${last === undefined ? 'is empty' : `ends at ${last}`}. Before it may lead, it needs promises from a majority.`,
  }
}

const promisedCaption = (
  { promisers, epoch }: Extract<ProtocolEvent, { readonly kind: 'Promised' }>,
  overlap: Overlap | undefined,
): Caption => {
  const verb = promisers.length === 1 ? 'promises' : 'promise'
  const headline = `${capitalize(showServers(promisers.map(({ id }) => id)))} ${verb} epoch ${epoch}.`
  const meaning = 'From now on, they refuse leaders of older epochs.'
  return overlap === undefined
    ? { chapter: PROMISED, headline, detail: meaning }
    : { chapter: PROMISED, headline, overlap, detail: `${meaning} ${describeOverlap(overlap)}` }
}

/** States what the shared servers prove about the candidate's log. */
const describeOverlap = (overlap: Overlap): string => {
  const { shared, commit, promisers, candidate } = overlap
  const [witness] = shared
  if (witness === undefined) return `None of them stored ${commit.zxid} when it was committed.`
  const ahead = promisers.find((promiser) => compareWithCandidate(overlap, promiser) === 'ahead')
  return ahead === undefined
    ? `Server ${witness} is also in the majority that stored ${commit.zxid}. No log here is ahead of the candidate’s, ` +
        `so server ${candidate} may lead.`
    : `Server ${ahead.id} is ahead of the candidate, so server ${candidate} should step down.`
}

const syncCaption = (sync: SyncStarted, view: View): Caption | undefined => {
  const { leader, learner, mode, zxid } = sync
  if (mode === 'DIFF') return diffCaption(sync, view)
  const chapter = mode === 'TRUNC' ? 'truncated' : 'snapshot'
  const means =
    mode === 'TRUNC'
      ? `Server ${leader} sends TRUNC, which removes everything after ${Zxids.show(zxid)}.`
      : `Server ${leader} sends a snapshot of its data at ${Zxids.show(zxid)} (SNAP), which replaces the log of server ${learner}.`
  const names = discardedBy(sync, view).map(({ name }) => name)
  if (names.length === 0) return { chapter, headline: means }
  return {
    chapter,
    headline: `Server ${learner} must discard ${listWrites(names)}.`,
    detail: `The new leader’s log is final, and lacks ${names.length === 1 ? 'this uncommitted write' : 'these uncommitted writes'}. ${means}`,
  }
}

const diffCaption = ({ leader, learner }: SyncStarted, view: View): Caption | undefined => {
  const { columns } = view.logs
  const after = columns.slice(columns.indexOf(logOf(view, learner).at(-1) ?? '') + 1)
  const missing = after.filter((entry) => logOf(view, leader).includes(entry))
  if (missing.length === 0) return undefined
  const what = missing.length > 3 ? 'the writes that it lacks' : `what it lacks: ${conjunction.format(missing)}`
  return { headline: `Server ${leader} sends server ${learner} ${what}.`, detail: 'This is called a DIFF.' }
}

/** Describes the start of an epoch. If the last committed write survived, the caption asks why. */
const establishedCaption = (
  { leader, epoch }: Extract<ProtocolEvent, { readonly kind: 'Established' }>,
  view: View,
  overlap: Overlap | undefined,
): Caption => {
  const detail = `A majority has stored the log of server ${leader}, so all of it is committed, including writes that were still uncommitted.`
  const established = `Server ${leader} now leads epoch ${epoch}.`
  if (overlap === undefined || overlap.shared.length === 0 || !logOf(view, leader).includes(overlap.commit.zxid))
    return { chapter: COMMITTED, headline: established, detail }
  const { zxid } = overlap.commit
  return {
    chapter: COMMITTED,
    headline: overlap.wasCommitKnown
      ? `${zxid} survived the election. Why?`
      : `${zxid} survived, although no running server knew that it was committed. Why?`,
    detail: `${established} ${detail}`,
    answer: answerOf(overlap),
  }
}

const answerOf = (overlap: Overlap): Caption => ({
  headline: 'Because any two majorities share a server.',
  detail:
    `A majority stored ${overlap.commit.zxid}, and a majority promised. If a server that promised is ahead, with a ` +
    'later epoch or else a longer log, the candidate must step down. ' +
    `So every new leader has ${overlap.commit.zxid}, and it commits its whole log.`,
  overlap,
})
