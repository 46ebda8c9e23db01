/** Turns the first violation of a run, and each loss of writes, into a caption. The details have the checker's message. */
import * as Zxids from '../../../src/core/zxid.js'
import type { ClientWrite, Finding } from '../run/frame.js'
import type { View } from '../run/view.js'
import { verdictOf } from '../run/view.js'
import { showServers } from '../run/vocabulary.js'
import type { Caption } from './captions.js'
import { listAcknowledged } from './describe-writes.js'
import type { ProtocolEvent, SyncStarted } from './events.js'

/** Returns a caption if `view` has the first violation of its run, or if acknowledged writes are lost in it. */
export const violationCaption = (
  before: View | undefined,
  view: View,
  events: readonly ProtocolEvent[],
): Caption | undefined => {
  const isFirst = verdictOf(view).kind === 'violated' && (before === undefined || verdictOf(before).kind === 'holds')
  const finding = isFirst ? view.findings[0] : undefined
  const text = finding === undefined ? describeLoss(before, view) : withSkipped(describeFinding(finding), view, events)
  return text && { ...text, chapter: isFirst ? 'violation' : 'loss', isViolation: true }
}

/** Names the writes that the client has a ✓ for, and that the leader turns out to lack in this step. */
const describeLoss = (before: View | undefined, { writes }: View): Caption | undefined => {
  const lost = writes.filter(({ id, outcome }) => outcome === 'lost' && before?.writes[id]?.outcome !== 'lost')
  if (lost.length === 0) return undefined
  return {
    headline: `Violation: the new leader lacks ${listAcknowledged(lost)}.`,
    detail: 'Every later leader must have each write for which a client got a ✓.',
  }
}

/** If the violating step is a synchronization that skips acknowledged writes, puts these into the headline. */
const withSkipped = (caption: Caption, view: View, events: readonly ProtocolEvent[]): Caption => {
  const sync = events.find((event) => event.kind === 'SyncStarted')
  const skipped = sync === undefined ? [] : skippedBy(sync, view)
  if (sync === undefined || skipped.length === 0) return caption
  return {
    ...caption,
    headline: `Violation: server ${sync.leader} synchronizes server ${sync.learner} without ${listAcknowledged(skipped)}.`,
    detail: `${caption.headline.replace('Violation:', 'Instead,')} ${caption.detail}`,
  }
}

/** Returns the acknowledged writes that lie between the end of the learner's log and a transaction that it is sent. */
const skippedBy = ({ learner, mode, proposed }: SyncStarted, { writes, logs }: View): readonly ClientWrite[] => {
  const last = [...(logs.rows.get(learner)?.values() ?? [])].at(-1)?.at ?? Zxids.ZERO
  return writes.filter(({ outcome, proposal }) => {
    if (mode === 'SNAP' || outcome !== 'acknowledged' || proposal === undefined) return false
    const next = proposed.find((zxid) => !Zxids.isBefore(zxid, proposal.zxid))
    return Zxids.isAfter(proposal.zxid, last) && next !== undefined && !Zxids.equals(next, proposal.zxid)
  })
}

/** A longer headline does not fit a phone. */
const MAX_HEADLINE_CHARACTERS = 140

/** Says what happened, and which condition or rule forbids it. */
const describeFinding = ({ kind, clause, what }: Finding): Caption => {
  const [line = ''] = withServerNames(what).split('\n', 1)
  // The refinement checker writes: ACTION, but ZAB requires "GUARD" (so far, STATE).
  const [action = line, requirement] = line.split(', but ZAB requires "')
  // A long message continues with its evidence after a colon or a semicolon.
  const [fact = action] = action.length > MAX_HEADLINE_CHARACTERS ? action.split(/[:;] /, 1) : [action]
  const headline = `Violation: ${fact}.`
  if (kind === 'property') return { headline, detail: 'That breaks a rule of the protocol.', rule: clause }
  const [guard] = requirement?.split('"', 1) ?? []
  return guard === undefined
    ? { headline, detail: 'The specification does not allow this step.' }
    : { headline, detail: `This step needs a condition that does not hold here: “${guard}”.` }
}

/** Replaces each list of ids, such as `[3, 1]`, with `servers 1 and 3`. */
const withServerNames = (text: string): string =>
  text.replace(/(?<= )\[(\d+(?:, \d+)*)\]/g, (_, ids: string) => showServers(ids.split(', ').map(Number)))
