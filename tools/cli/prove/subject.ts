/** The theorem that `zab prove` gives to Z3. */
import type { Gap } from '../../../proofs/induction/audit.js'
import { audit } from '../../../proofs/induction/audit.js'
import type { Obligation } from '../../../proofs/induction/obligations.js'
import type { Proof } from '../../../proofs/induction/proof.js'
import { proofOf } from '../../../proofs/induction/proof.js'
import { auditLocality } from '../../../proofs/protocol/audit.js'
import { localityOf, stabilityOf } from '../../../proofs/protocol/locality.js'
import { protocolProof } from '../../../proofs/protocol/proof.js'
import type { Protocol } from '../../../spec/protocol/system.js'
import { protocol } from '../../../spec/protocol/system.js'

/** A proof with all the obligations that Z3 must discharge, which may be more than those of the induction. */
export interface Subject extends Proof {
  /** Returns the reasons why discharging the given obligations would not prove the theorem. */
  readonly audit: (obligations: readonly Obligation[]) => readonly Gap[]
  /** The conclusion of the theorem, in lines of at most 80 columns. */
  readonly conclusion: readonly string[]
  /** The path of the recorded unsat cores in a checkout. */
  readonly coresFile: string
}

/** Returns the proof that the protocol, or a variant of it, is safe and that its actions are local. */
export const subjectOf = (system: Protocol): Subject => {
  const proof = proofOf({ ...protocolProof, system })
  return {
    ...proof,
    obligations: [...proof.obligations, ...system.actions.flatMap(localityOf), ...system.actions.flatMap(stabilityOf)],
    audit: (obligations) => [...audit(system, proof.invariant, obligations), ...auditLocality(system, obligations)],
    conclusion: [
      'Then every execution of the protocol (spec/protocol), whose voters are fixed,',
      'has the six delivery properties (spec/properties.ts), even if disks are lost.',
      `Each of its ${system.actions.length} actions reads only the state and the messages of its actor,`,
      'except for one guard that names a ghost value.',
    ],
    coresFile: 'proofs/protocol/recorded-cores.json',
  }
}

export const protocolSubject = subjectOf(protocol)
