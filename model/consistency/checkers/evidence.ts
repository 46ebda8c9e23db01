/** Prevents a vacuous pass. If a server served nothing, its history violates no guarantee. */
import type { CompletedCall, History } from '../history/history.js'
import { isSessionOperation } from '../history/history.js'
import { checkable } from '../history/indeterminate.js'
import type { Verdict } from '../verdict.js'
import { consistent, inconclusive } from '../verdict.js'

/** Returns `Inconclusive` unless at least one response depends on the tree. */
export const checkEvidence = ({ calls }: History): Verdict =>
  checkable(calls).some(dependsOnTree)
    ? consistent
    : inconclusive('the history has no response that the model can check against the tree')

const dependsOnTree = ({ operation, outcome }: CompletedCall): boolean =>
  !isSessionOperation(operation) && outcome.result.error !== 'SESSIONEXPIRED'
