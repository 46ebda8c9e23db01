// Tests that a violation can name every fact that the precondition of a message reads.
import { describe, expect, it } from 'vitest'
import { describeFacts, factsOf } from '../../../simulation/refinement/facts.js'
import { makeUniverse } from '../../../simulation/refinement/universe.js'
import { reasonsFor } from '../../../spec/logic/reasons.js'
import type { Formula } from '../../../spec/logic/formula.js'
import { messagePredicates } from '../../../spec/messages.js'
import * as Zxids from '../../../src/core/zxid.js'
import { numbersIn } from '../../support/messages.js'

// The run starts after epoch 40, so that the index of an epoch differs from its number.
const universe = makeUniverse([7, 8], { kind: 'Majority', voters: [7, 8] }, 10, Zxids.zxid(40, 1))
const bindings = { sender: 0, receiver: 1, epoch: universe.epochOf(42) ?? 0, claimed: 0, zxid: 0 }

/** Returns the operands of nested conjunctions and disjunctions. */
const conditionsOf = (formula: Formula): readonly Formula[] =>
  formula.kind === 'And' || formula.kind === 'Or' ? formula.parts.flatMap(conditionsOf) : [formula]

describe('describeFacts', () => {
  it('names the servers and the epoch of the condition that fails', () => {
    const facts = factsOf(universe, messagePredicates.ACKEPOCH, bindings)
    expect(describeFacts(universe, facts).map(numbersIn)).toEqual([[7, 42, 8]])
  })

  it.each(Object.entries(messagePredicates))('has a text for each fact that %s reads', (_, formula) => {
    const facts = conditionsOf(formula).flatMap((each) => reasonsFor(universe.structure, each, bindings).because)
    expect(facts).not.toEqual([])
    expect(facts.filter((fact) => describeFacts(universe, [fact]).length === 0)).toEqual([])
  })

  it('has no fact only for the comparison of the two epochs of an ACKEPOCH', () => {
    const withoutFacts = Object.entries(messagePredicates).flatMap(([name, formula]) =>
      conditionsOf(formula).flatMap((each) => (factsOf(universe, each, bindings).length === 0 ? [name] : [])),
    )
    // The second entry is `epoch = genesis`, which is one operand of a disjunction whose other operands read facts.
    expect(withoutFacts).toEqual(['ACKEPOCH', 'COMMIT'])
  })
})
