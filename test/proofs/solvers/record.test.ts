/** Checks the search for unsat cores, with a solver whose verdicts do not depend on time. */
import { expect, it } from 'vitest'
import { hypothesesOf } from '../../../proofs/induction/obligations.js'
import { protocolProof } from '../../../proofs/protocol/proof.js'
import type { Engine } from '../../../proofs/solvers/engine.js'
import { findCore, updateCore } from '../../../proofs/solvers/record.js'
import { showFormula } from '../../../spec/logic/smt-lib.js'

const obligation = protocolProof.obligations.at(-1) ?? expect.fail('no obligation')
const [NEEDED, OTHER] = ['commit quorum', 'quorums intersect']
const needed = hypothesesOf(obligation).find(({ name }) => name === NEEDED) ?? expect.fail(NEEDED)

/** Returns a solver that proves exactly the queries that contain `part`. Its unsat cores contain every hypothesis. */
const needing = (part: string): Engine => ({
  name: 'fake',
  check: async ({ text, assumptions }) => {
    const verdict = text.includes(part) ? 'unsat' : 'unknown'
    return { verdict, reason: '', core: assumptions, model: '', ms: 1 }
  },
  close: () => undefined,
})
const withCore = (core: readonly string[]) => ({ ...protocolProof, cores: { [obligation.name]: core } })

it.each([
  ['keeps a valid core', updateCore, [OTHER, NEEDED], [OTHER, NEEDED]],
  ['replaces an insufficient core', updateCore, [OTHER], [NEEDED]],
  ['replaces a core with an unknown hypothesis', updateCore, [NEEDED, 'nonsense'], [NEEDED]],
  ['minimizes a valid core on request', findCore, [OTHER, NEEDED], [NEEDED]],
])('%s', async (_, search, recorded, expected) => {
  expect(await search(needing(showFormula(needed.formula)), withCore(recorded), obligation)).toEqual(expected)
})

it('finds no core for an obligation that the solver cannot prove', async () => {
  expect(await updateCore(needing('nonsense'), withCore([NEEDED]), obligation)).toBeUndefined()
})
