/** The description of a museum bug. */
import type { WorkloadName } from '../schedules/workloads/workloads.js'
import type { CheckSelection, WorldOptions } from '../world/options.js'
import type { ClauseId } from '../../src/core/clause.js'
import type { Fault } from '../bugs/fault.js'

/** An injected fault, and the conditions under which the simulator exposes it. */
export interface Variation extends Partial<Fault> {
  /** The simulator options needed to expose the bug, such as observers or a short committed window. */
  readonly options?: Partial<Omit<WorldOptions, 'seed' | 'rules' | 'checks' | 'monitors' | 'isRecorded'>>
  /** The workload that generates the commands. The default is the simulator's random mix of faults. */
  readonly schedule?: WorkloadName
  /** Extra checks, for a violation that the museum's usual ones do not cover. */
  readonly checks?: CheckSelection
}

export interface Bug {
  readonly id: string
  readonly title: string
  /** The origin and cause of the bug, in a few sentences. */
  readonly background: string
  readonly breaks: readonly ClauseId[]
  /** Whether the bug affects agreement, progress, or only the client-facing service. */
  readonly kind: 'safety' | 'liveness' | 'service'
  readonly variation: Variation
}
