/** The two Lean projects, and the theorems that each must prove. */
import { abstractProof } from '../induction/proof.js'
import { protocolProof } from '../protocol/proof.js'
import { abstractHints, protocolHints } from './hints.js'
import type { Project } from './modules.js'

/** The proof that the protocol is safe. Its modules are checked in. */
export const protocolProject: Project = {
  ...protocolProof,
  hints: protocolHints,
  namespace: 'Zab',
  about: `# ZAB with servers and messages

The statement of \`Zab.safe\` uses only the definitions in this file: if \`R\` satisfies \`Axioms\`, then every \`Reachable\`
state satisfies \`Safety\`. The sorts, such as \`Node\` and \`Epoch\`, are arbitrary types, finite or infinite.

* A \`Transaction\` is a zxid. A log is the set of its zxids, ordered by \`atMost\`. Every log contains \`origin\`, the zxid
  ⟨0, 0⟩ of epoch \`genesis\`.
* A \`Connection\` c joins the server \`learnerOf c\` to the leader of the epoch \`epochOn c\`. A leader keeps its own log
  through a connection to itself.
* A message, such as \`sentTrunc c t\`, is a fact that stays true. Its receiver may act on it at any later time, or never.

spec/symbols.ts and spec/protocol/symbols.ts explain each field of \`Rigid\` and \`State\`.`,
  witnesses: ['Witness'],
  statements: new Map([
    [
      'Zab.safe',
      '{Node Quorum Epoch Transaction Connection : Type} {R : Zab.Rigid Node Quorum Epoch Transaction Connection} ' +
        '{s : Zab.State R} (a : Zab.Axioms R) (reachable : Zab.Reachable R s) : Zab.Safety R s',
    ],
    ['Zab.Witness.axioms_hold', ': Zab.Axioms Zab.Witness.R'],
    [
      'Zab.Witness.truncates_and_delivers',
      ': ∃ s, Zab.Reachable Zab.Witness.R s ∧ s.broadcast 1 ∧ s.reported 0 2 1 ∧ s.sentTrunc (0, 2, 0) 0 ∧ ' +
        '¬s.log 0 1 ∧ s.sentUntrusted (2, 2, 0) ∧ s.isFresh (2, 2, 0) 11 ∧ ¬s.isIncomplete 2 ∧ ' +
        '∀ (n : Fin 3), s.delivered n 11',
    ],
  ]),
}

/** The proof that the abstract system is safe, including reconfiguration. Its modules are generated on demand. */
export const abstractProject: Project = {
  ...abstractProof,
  hints: abstractHints,
  namespace: 'Zab.Abstract',
  about: 'ZAB with reconfiguration, without messages. The statement of `Zab.Abstract.safe` uses no other definitions.',
  witnesses: ['ReconfigurationWitness'],
  statements: new Map([
    [
      'Zab.Abstract.safe',
      '{Node Quorum Epoch Transaction Configuration : Type} ' +
        '{R : Zab.Abstract.Rigid Node Quorum Epoch Transaction Configuration} ' +
        '{s : Zab.Abstract.State R} (a : Zab.Abstract.Axioms R) (reachable : Zab.Abstract.Reachable R s) : ' +
        'Zab.Abstract.Safety R s',
    ],
    ['Zab.Abstract.Witness.axioms_hold', ': Zab.Abstract.Axioms Zab.Abstract.Witness.R'],
    [
      'Zab.Abstract.Witness.replaces_all_voters',
      ': ∃ s, Zab.Abstract.Reachable Zab.Abstract.Witness.R s ∧ s.delivered 0 1 ∧ s.delivered 1 11 ∧ ' +
        '¬s.promised 0 2 ∧ ¬s.log 0 11',
    ],
  ]),
}
