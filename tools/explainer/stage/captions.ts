/**
 * The sentences that describe protocol events. A headline states a fact of the current run. Its detail usually explains
 * a rule of the protocol.
 */
import type { Command } from '../../../simulation/world/command.js'
import type { ServerId } from '../../../src/core/configuration.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { View } from '../run/view.js'
import { capitalize, conjunction, showServers } from '../run/vocabulary.js'
import type { ProtocolEvent, SyncStarted } from './events.js'
import { isIsolated, isRunning } from './faults.js'
import type { Overlap } from './quorums.js'
import { compareWithCandidate } from './quorums.js'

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
  const leader = servers.find(({ standing, isFrozen }) => standing === 'leader' && !isFrozen)
  if (leader === undefined) return undefined
  const absent = servers.find((server) => server !== leader && (!isRunning(server) || isIsolated(server.id, view)))
  return {
    headline: `Server ${leader.id} leads.`,
    prompt: absent === undefined ? 'Stop it.' : `Bring server ${absent.id} back.`,
    detail:
      'This is ZAB, the protocol with which ZooKeeper replicates writes. Select a server to act on it. ' +
      `The leader numbers each write: ${leader.adopted}:2 is write 2 of its term, called epoch ${leader.adopted}. ` +
      'When a majority has reported the write on disk, the leader commits it, and the client gets a ✓.',
  }
}

/** Describes an ensemble that makes no progress until the user acts. */
export const STALLED: Caption = {
  headline: 'No majority can communicate, so no write can commit.',
  prompt: 'Bring a server back.',
  detail: 'ZAB waits rather than risk two different logs. Everything that was committed is still on disk.',
}

/** Describes a live run that has reached the maximum number of frames. */
export const RUN_LIMIT: Caption = { headline: 'This run has reached its maximum length.', prompt: 'Open a scenario.' }

/** Describes an event. `before` and `view` surround it. Returns undefined if the event needs no caption. */
export const captionOf = (
  event: ProtocolEvent,
  before: View,
  view: View,
  overlap: Overlap | undefined,
): Caption | undefined => {
  switch (event.kind) {
    case 'Command':
      return commandCaption(event.command, before)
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
export const factOf: typeof captionOf = (event, before, view, overlap) => {
  if (event.kind === 'ClientServed') return { headline: `${view.title}.` }
  if (event.kind === 'ElectionStarted' || event.kind === 'Synchronized') return undefined
  // Without the quorums, the start of an epoch asks no question.
  const caption = captionOf(event, before, view, event.kind === 'Established' ? undefined : overlap)
  if (caption === undefined) return undefined
  const { detail: _rule, ...fact } = caption
  return fact.overlap === undefined ? fact : { ...fact, detail: describeOverlap(fact.overlap) }
}

/** Describes a fault or a repair. */
const commandCaption = (command: Command, before: View): Caption | undefined => {
  const target = before.servers.find(({ id }) => 'server' in command && id === command.server)
  const subject = `${target?.standing === 'leader' ? 'The leader, server' : 'Server'} ${target?.name ?? ''}`
  const comma = target?.standing === 'leader' ? ',' : ''
  const about = (predicate: string, detail: string): Caption => ({
    headline: `${subject}${comma} ${predicate}`,
    detail,
  })
  switch (command.kind) {
    case 'crash':
      // A crash with `at` or `effect` happens later, in the middle of a step.
      return command.at === undefined && command.effect === undefined
        ? about('crashes.', 'Its memory is gone, including its record of which writes are committed. Its disk remains.')
        : undefined
    case 'pause':
      return about('freezes.', 'Its connections stay open, so the other servers notice only after a timeout.')
    case 'isolate':
      return about('is isolated.', 'It keeps running, but its links to the other servers no longer carry messages.')
    case 'restart':
      return about('restarts.', 'It reads its log and its epochs from disk, and then looks for a leader.')
    case 'repair':
      return target?.isFrozen === true ? about('resumes.', 'It continues exactly where it stopped.') : undefined
    case 'heal':
      return { headline: 'All links work again.' }
    default:
      return undefined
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

const syncCaption = ({ leader, learner, mode, zxid }: SyncStarted, view: View): Caption | undefined => {
  switch (mode) {
    case 'DIFF': {
      const { columns } = view.logs
      const after = columns.slice(columns.indexOf(logOf(view, learner).at(-1) ?? '') + 1)
      const missing = after.filter((entry) => logOf(view, leader).includes(entry))
      if (missing.length === 0) return undefined
      const what = missing.length > 3 ? 'the writes that it lacks' : `what it lacks: ${conjunction.format(missing)}`
      return { headline: `Server ${leader} sends server ${learner} ${what}.`, detail: 'This is called a DIFF.' }
    }
    case 'TRUNC':
      return {
        chapter: 'truncated',
        headline: `Server ${learner} must discard everything after ${Zxids.show(zxid)}.`,
        detail: `The new leader’s log is final, and these entries are not in it. Server ${leader} sends TRUNC.`,
      }
    case 'SNAP':
      return {
        chapter: 'snapshot',
        headline: `Server ${leader} sends server ${learner} a snapshot.`,
        detail: `The snapshot contains all writes up to ${Zxids.show(zxid)} and replaces the old log. This is called SNAP.`,
      }
  }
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
