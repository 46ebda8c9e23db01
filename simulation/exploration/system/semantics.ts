/** The parts of the model that can vary: the core's step function, and whether elections are real or abstract. */
import type { CoreConfig } from '../../../src/core/config.js'
import type { Event } from '../../../src/core/event.js'
import type { Peer } from '../../../src/core/peer.js'
import type { Rules } from '../../../src/core/rules.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { CoreProgram } from '../../bugs/fault.js'
import type { Violation } from '../../refinement/violation.js'
import type { Transaction } from './node-state.js'

export interface Semantics {
  /** True if election notifications and timers are modelled. Otherwise an oracle elects leaders. */
  readonly hasElections: boolean
  /** True if timers fire at their deadlines. Otherwise the explorer fires them nondeterministically. */
  readonly hasDeadlines: boolean
  /** Returns one server's configuration. Voters have equal weight, and all other members are observers. */
  readonly configurationOf: (
    rules: Rules,
    self: ServerId,
    members: readonly ServerId[],
    voters: readonly ServerId[],
    window: number | undefined,
    reconfiguration: CoreConfig['reconfiguration'],
  ) => CoreConfig
  readonly step: CoreProgram
  /** Resets the fields that do not affect the explored behaviour. */
  readonly normalize: (peer: Peer<Transaction>) => Peer<Transaction>
  /** Checks properties that the abstract system does not cover. */
  readonly violationOf: (
    before: Peer<Transaction>,
    event: Event<Transaction>,
    after: Peer<Transaction>,
  ) => Violation | undefined
}
