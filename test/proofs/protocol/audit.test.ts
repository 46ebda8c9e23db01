/** The audit detects a guard, an update or a whole action that escapes the locality check. */
import { expect, it } from 'vitest'
import { isInductive } from '../../../proofs/induction/obligations.js'
import { auditLocality } from '../../../proofs/protocol/audit.js'
import { isGhost } from '../../../proofs/protocol/locality.js'
import { and } from '../../../spec/logic/formula.js'
import { zxid } from '../../../spec/protocol/action.js'
import { commit } from '../../../spec/protocol/broadcast.js'
import { lineageOfSource, startEpoch } from '../../../spec/protocol/discovery.js'
import { committed } from '../../../spec/protocol/symbols.js'
import { protocol } from '../../../spec/protocol/system.js'
import { protocolSubject } from '../../../tools/cli/prove/subject.js'

const obligations = protocolSubject.obligations.filter((each) => !isInductive(each))

it('finds no gap in the generated obligations', () => {
  expect(auditLocality(protocol, obligations)).toEqual([])
})

it('given no obligations, reports each one as missing', () => {
  expect(new Set(auditLocality(protocol, []))).toEqual(
    new Set(obligations.map(({ name }) => ({ kind: 'MissingObligation', obligation: name }))),
  )
})

it('reports an action for which the generator has no obligation', () => {
  const ghost = {
    ...commit,
    name: 'ghost',
    guards: [],
    updates: commit.updates.filter(({ symbol }) => isGhost(symbol)),
  }
  expect(auditLocality({ ...protocol, actions: [...protocol.actions, ghost] }, obligations)).toEqual([
    { kind: 'MissingObligation', obligation: expect.stringMatching(/^ghost \//) },
  ])
})

it('reports the exempt guard if it says more than the lineage of the source', () => {
  const stronger = { ...lineageOfSource, formula: and(lineageOfSource.formula, committed(zxid)) }
  expect(auditLocality({ ...protocol, actions: [{ ...startEpoch, guards: [stronger] }] }, obligations)).toEqual([
    { kind: 'MissingObligation', obligation: `startEpoch / "${stronger.name}" is local` },
  ])
})

it('rejects a locality obligation that assumes the invariant', () => {
  const assuming = obligations.map((each) => ({ ...each, premises: protocolSubject.invariant.slice(0, 1) }))
  expect(new Set(auditLocality(protocol, assuming).map(({ kind }) => kind))).toEqual(new Set(['UnjustifiedHypothesis']))
})
