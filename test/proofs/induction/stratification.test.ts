/**
 * Checks that every obligation is in the decidable fragment, which requires an acyclic quantifier alternation graph.
 */
import { describe, expect, it } from 'vitest'
import { proofOf } from '../../../proofs/induction/proof.js'
import { cycleIn, edgesOf } from '../../../proofs/induction/stratification.js'
import { all, some } from '../../../spec/logic/formula.js'
import { e, lineage, n } from '../../../spec/symbols.js'
import { protocolSubject } from '../../../tools/cli/prove/subject.js'

/** The dependencies between sorts follow the order connection, transaction, epoch, quorum, node. */
const EDGES = [
  'connection → epoch',
  'connection → node',
  'connection → transaction',
  'epoch → node',
  'epoch → quorum',
  'quorum → node',
  'transaction → epoch',
  'transaction → node',
  'transaction → quorum',
]

describe('stratification', () => {
  it('holds for every obligation', { tags: 'gate' }, () => {
    const { system, obligations } = protocolSubject
    const graphs = obligations.map((obligation) => edgesOf(system, obligation))
    expect(graphs.flatMap((graph) => cycleIn(graph) ?? [])).toEqual([])
    expect(new Set(graphs.flat().map(({ from, to }) => `${from} → ${to}`))).toEqual(new Set(EDGES))
  })

  it('fails with a cycle if the invariant states that the log of every node derives from some epoch', () => {
    const total = { name: 'total', why: 'injected', formula: all(n)(some(e)(lineage(n, e))) }
    const { system, obligations } = proofOf({ ...protocolSubject, invariant: [...protocolSubject.invariant, total] })
    const injected = obligations.at(-1)
    expect(injected && cycleIn(edgesOf(system, injected))).toEqual(['epoch', 'node', 'epoch'])
  })
})
