/**
 * Checks that every obligation is in the decidable fragment, which requires an acyclic quantifier alternation graph.
 */
import { describe, expect, it } from 'vitest'
import { abstractProof, proofOf } from '../../../proofs/induction/proof.js'
import { cycleIn, edgesOf } from '../../../proofs/induction/stratification.js'
import { all, some } from '../../../spec/logic/formula.js'
import { e, lineage, n } from '../../../spec/symbols.js'
import { subjects } from '../../../tools/cli/prove/subjects.js'

/** The dependencies between sorts follow the order configuration, transaction, epoch, quorum, node. */
const EDGES = [
  'epoch → node',
  'epoch → quorum',
  'quorum → node',
  'transaction → epoch',
  'transaction → node',
  'transaction → quorum',
]

describe('stratification', () => {
  it.each([
    ['abstract', ['configuration → epoch', 'configuration → transaction', ...EDGES]],
    ['protocol', ['connection → epoch', 'connection → node', 'connection → transaction', ...EDGES]],
  ] as const)('holds for every obligation of the system %s', { tags: 'gate' }, (name, expected) => {
    const { system, obligations } = subjects[name]
    const graphs = obligations.map((obligation) => edgesOf(system, obligation))
    expect(graphs.flatMap((graph) => cycleIn(graph) ?? [])).toEqual([])
    expect(new Set(graphs.flat().map(({ from, to }) => `${from} → ${to}`))).toEqual(new Set(expected))
  })

  it('fails with a cycle if the invariant states that the log of every node derives from some epoch', () => {
    const total = { name: 'total', why: 'injected', formula: all(n)(some(e)(lineage(n, e))) }
    const { system, obligations } = proofOf({ ...abstractProof, invariant: [...abstractProof.invariant, total] })
    const injected = obligations.at(-1)
    expect(injected && cycleIn(edgesOf(system, injected))).toEqual(['epoch', 'node', 'epoch'])
  })
})
