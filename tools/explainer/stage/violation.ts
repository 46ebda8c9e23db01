/** Turns the first violation of a run into a caption. The details have the checker's whole message. */
import type { Finding } from '../run/frame.js'
import type { View } from '../run/view.js'
import { verdictOf } from '../run/view.js'
import { showServers } from '../run/vocabulary.js'
import type { Caption } from './captions.js'

/** Returns a caption if `view` has the first violation of its run. */
export const violationCaption = (before: View | undefined, view: View): Caption | undefined => {
  const verdict = verdictOf(view)
  if (verdict.kind === 'holds' || (before !== undefined && verdictOf(before).kind === 'violated')) return undefined
  const [finding] = view.findings
  const text =
    finding === undefined ? { headline: verdict.summary, detail: `${view.title}.` } : describeFinding(finding)
  return { ...text, chapter: 'violation', isViolation: true }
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
