/** The few places where src/core may use a construct whose translation is not right in general. */
import ts from 'typescript'
import { refuse } from './refusal.js'
import { isTopLevel } from './types.js'

/** Each entry is a top-level constant, and the code that it may contain. Source/Js.lean states the assumptions. */
const REVIEWED: ReadonlyMap<string, string> = new Map([
  // These fractions end up only in `afterMs` of a timer.
  ['leaderLivenessTimer', 'leaderSyncLimitMs(timing) / 2'],
  ['pingTimer', 'tickTimeMs / 2'],
  ['SHORT_CHECK_TICKS', '1 / 50'],
  // These fractions only decide when an attempt times out.
  ['watchVoter', 'timing.tickTimeMs / 2'],
  ['onPolled', 'config.timing.tickTimeMs / 2'],
  // These type guards accept only values of their type.
  ['isLeading', "peer.role.kind === 'Leading'"],
  ['isLearning', "peer.role.kind === 'Following' || peer.role.kind === 'Observing'"],
  ['isFromIncarnation', "completion.kind !== 'Nothing' && completion.incarnation === incarnation"],
])

/** The type guards that also accept every value of their type. */
export const TWO_SIDED_GUARDS: readonly string[] = ['isLeading', 'isLearning', 'isRight']

/** Refuses an expression, or the body of a function, that is not in the list above. */
export const requireReviewed = (node: ts.Node, construct: string, remedy: string): void => {
  const constant = ts.findAncestor(node, isTopLevel)
  const code = ts.isArrowFunction(node) ? node.body : node
  if (REVIEWED.get(constant?.name.getText() ?? '') !== code.getText()) refuse(construct, remedy)
}
