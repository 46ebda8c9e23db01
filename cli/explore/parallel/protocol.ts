/** What the threads of an exploration say to each other, beside the memory that they share. */
import type { Bounds } from '../../../proofs/exploration/system/bounds.js'
import type { Coordination } from '../../../proofs/exploration/engine/parallel/searcher.js'
import type { SharedTable } from '../../../proofs/exploration/engine/parallel/shared-table.js'
import type { Reductions } from '../../../proofs/exploration/reductions.js'
import type { FoundViolation } from '../../../proofs/exploration/engine/partition.js'
import type { Violation } from '../../../proofs/refinement/violation.js'

/** What a thread begins with. */
export interface Start {
  readonly index: number
  readonly bounds: Bounds
  /** Name of a bug of the museum, if the rules are those of one. */
  readonly rules: string | undefined
  readonly reductions: Reductions
  readonly tables: Readonly<Record<string, SharedTable>>
  readonly coordination: Coordination
  readonly maxStates: number
}

export type Found = FoundViolation<Violation>

export type ToWorker =
  | { readonly kind: 'Run' }
  /** How was the state reached? */
  | { readonly kind: 'Parent'; readonly state: number }
  | { readonly kind: 'End' }

export type FromWorker =
  | { readonly kind: 'Ready' }
  | { readonly kind: 'Stopped' }
  | { readonly kind: 'Parent'; readonly parent: number; readonly step: number }
  | { readonly kind: 'Found'; readonly found: Found }
  | { readonly kind: 'Failed'; readonly what: string }
