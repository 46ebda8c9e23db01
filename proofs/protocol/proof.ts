import { protocol } from '../../spec/protocol/system.js'
import { proofOf } from '../induction/proof.js'
import { cuts } from './cuts.js'
import { invariant } from './invariant.js'
import recordedCores from './recorded-cores.json' with { type: 'json' }

/** The proof that the system with servers and messages (spec/protocol) is safe. */
export const protocolProof = proofOf({ system: protocol, invariant, cuts, cores: recordedCores })
