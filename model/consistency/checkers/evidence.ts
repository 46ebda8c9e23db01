/** Prevents a vacuous pass. If a server served nothing, its history violates no guarantee. */
import { failureOf } from '../../sequential/result.js'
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

/** The errors that a server can return without reading the tree. */
const TREE_INDEPENDENT = ['SESSIONEXPIRED', 'BADARGUMENTS']

const dependsOnTree = ({ operation, outcome }: CompletedCall): boolean =>
  !isSessionOperation(operation) &&
  !('operations' in operation && operation.operations.length === 0) &&
  !TREE_INDEPENDENT.includes(failureOf(outcome.result))
