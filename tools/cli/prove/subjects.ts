/** The two systems that `zab prove --system` selects. */
import type { Gap } from '../../../proofs/induction/audit.js'
import { audit } from '../../../proofs/induction/audit.js'
import type { Obligation } from '../../../proofs/induction/obligations.js'
import type { Proof } from '../../../proofs/induction/proof.js'
import { abstractProof, proofOf } from '../../../proofs/induction/proof.js'
import { auditLocality } from '../../../proofs/protocol/audit.js'
import { localityOf, stabilityOf } from '../../../proofs/protocol/locality.js'
import { protocolProof } from '../../../proofs/protocol/proof.js'
import type { Protocol } from '../../../spec/protocol/system.js'
import { protocol } from '../../../spec/protocol/system.js'
import type { Flags, SystemName } from './flags.js'

/** A proof with all the obligations that Z3 must discharge, which may be more than those of the induction. */
export interface Subject extends Proof {
  readonly name: SystemName
  /** The heading of its results, in a run that proves both systems. */
  readonly title: string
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
    name: 'protocol',
    title: 'The protocol, with messages and fixed voters',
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

export const subjects: Readonly<Record<SystemName, Subject>> = {
  protocol: subjectOf(protocol),
  abstract: {
    ...abstractProof,
    name: 'abstract',
    title: 'The abstract system, with reconfiguration',
    audit: (obligations) => audit(abstractProof.system, abstractProof.invariant, obligations),
    conclusion: [
      'Then the quorum rules of any number of reconfigurations preserve commits. The',
      'abstract system (spec/zab.ts) has the six properties, but its guards assume',
      'correct synchronization and delivery.',
    ],
    coresFile: 'proofs/induction/recorded-cores.json',
  },
}

/** The subjects of one run. Only a whole proof has more than one. */
export type Subjects = readonly [Subject, ...Subject[]]

/** Returns the chosen system. The default is both for a whole proof, and the protocol for any other task. */
export const subjectsOf = ({ system, only, conjunct, smtlib, record }: Flags): Subjects => {
  if (system !== undefined) return [subjects[system]]
  const isWholeProof = [only, conjunct, smtlib, record].every((flag) => flag === undefined)
  return isWholeProof ? [subjects.protocol, subjects.abstract] : [subjects.protocol]
}
