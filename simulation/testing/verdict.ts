/** Checks the client history of a simulated ensemble. Clients may use features that the checker does not model. */
import { showAcl } from '../../src/client/acl-text.js'
import { OPEN } from '../../src/service/acl.js'
import { isLocal } from '../../src/service/path.js'
import type { MultiOperation } from '../../src/service/request.js'
import { checkWithZxids } from '../../model/consistency/check.js'
import type { History } from '../../model/consistency/history/history.js'
import { showCall, showEvent } from '../../model/consistency/history/history.js'
import type { Verdict } from '../../model/consistency/verdict.js'
import { inconclusive } from '../../model/consistency/verdict.js'
import type { Operation } from '../../model/sequential/service.js'

/** A clause or property that the servers violated. It is a bug in this package. */
export interface RunViolation {
  readonly kind: 'Violation'
  /** The id of a clause in spec/clauses, such as `SESS-3`, or the name of a property. */
  readonly clause: string
  /** A description for people. Its wording may change. */
  readonly what: string
  /** One line per call or watch event that demonstrates the violation. The wording may change. */
  readonly evidence: readonly string[]
}

/** The result of checking a run. Only `Consistent` is a pass. `Inconclusive` gives its reason in `why`. */
export type RunVerdict =
  { readonly kind: 'Consistent' } | RunViolation | { readonly kind: 'Inconclusive'; readonly why: string }

/** Replaces the checker's records with text, because their zxids and session ids do not suit an application. */
export const runVerdictOf = (verdict: Verdict): RunVerdict => {
  switch (verdict.kind) {
    case 'Consistent':
      return { kind: verdict.kind }
    case 'Inconclusive':
      return { kind: verdict.kind, why: verdict.why }
    case 'Violation': {
      const { kind, clause, what, calls, events = [] } = verdict
      return { kind, clause, what, evidence: [...calls.map(showCall), ...events.map(showEvent)] }
    }
  }
}

/** Returns the features that this operation uses but the history checker does not model. */
const unmodelledIn = (operation: Operation | MultiOperation): readonly string[] => {
  if (operation.op === 'multi') return operation.operations.flatMap(unmodelledIn)
  if (operation.op === 'createTTL' || operation.op === 'createContainer') return ['TTL and container nodes']
  if ('path' in operation && isLocal(operation.path)) return ['nodes below /zookeeper']
  return 'acl' in operation && operation.acl?.map(showAcl).join() !== OPEN.map(showAcl).join() ? ['ACLs'] : []
}

/** Checks the history. A violation becomes `Inconclusive` if the program used a feature that is not modelled. */
export const verdictOf = (history: History): Verdict => {
  const verdict = checkWithZxids(history)
  if (verdict.kind !== 'Violation') return verdict
  const [feature] = history.calls.flatMap(({ operation }) => unmodelledIn(operation))
  return feature === undefined
    ? verdict
    : inconclusive(`the checker does not model ${feature}, which may explain this: ${verdict.what}`)
}
