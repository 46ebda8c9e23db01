/**
 * A running instance of a specification (spec/zab.ts or spec/protocol), on which a mapping performs its actions.
 *
 * An *action* is a transition of the specification, and its *guards* are its preconditions. The *universe* holds the
 * servers, quorums, epochs and zxids of the run. An `attempt` describes the real step for violation messages.
 */
import { isRight } from 'fp-ts/lib/Either.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { CompiledSystem } from '../../spec/logic/perform.js'
import { compileSystem } from '../../spec/logic/perform.js'
import type { Change } from '../../spec/logic/structure.js'
import type { Guard } from '../../spec/logic/system.js'
import { zab } from '../../spec/zab.js'
import { ConfigurationTracker } from './configuration-tracker.js'
import type { QuorumRequirement } from './quorums.js'
import type { Reader } from './reader.js'
import { makeReader } from './reader.js'
import type { Universe } from './universe.js'
import type { Violation } from './violation.js'

/** The index in the model of each parameter of an action. */
export type Parameters = Readonly<Record<string, number>>

/** A failed guard or message predicate. The oracle uses it to explain the violation. */
export interface FailedGuard {
  /** A description of the concrete step. */
  readonly attempt: string
  readonly guard: Guard
  readonly parameters: Parameters
}

export interface AbstractSystemOptions {
  readonly universe: Universe
  /** The system to run: spec/zab.ts by default, spec/protocol, or a mutant. It must have the universe's symbols. */
  readonly specification?: CompiledSystem | undefined
  /** Compares two transactions. The default is `Object.is`. */
  readonly isSame?: ((first: unknown, second: unknown) => boolean) | undefined
  /** Returns whether a violation has ended checking. */
  readonly isOver: () => boolean
  readonly onViolation: (violation: Violation, failed?: FailedGuard) => void
  /** Called after each action. If the universe has grown instead, `step` is absent. */
  readonly onChange: (changes: readonly Change[], step?: { readonly action: string; readonly attempt: string }) => void
}

export interface AbstractSystem {
  /** The system whose actions are performed. A run may continue on another system with the same symbols. */
  specification: CompiledSystem
  readonly universe: Universe
  readonly reader: Reader
  /** The content of each proposed transaction, by its index in the model. Every log must agree with it (H2). */
  readonly contents: unknown[]
  readonly isSame: (first: unknown, second: unknown) => boolean
  /** Determines the required quorums. */
  readonly configurations: ConfigurationTracker
  readonly isOver: () => boolean
  /** Reports a violation, unless checking has already ended. */
  readonly violated: AbstractSystemOptions['onViolation']
  /** Performs an action, or reports its failed guards. `attempt` describes the concrete step for that report. */
  readonly perform: (action: string, attempt: string, parameters: Parameters) => void
  /**
   * Adds a required quorum within `among` to the parameters, preferably one that enables the action. Reports a
   * violation and returns undefined if `among` contains no such quorum.
   */
  readonly chooseQuorum: (
    action: string,
    attempt: string,
    parameters: Parameters,
    among: readonly ServerId[],
    required: QuorumRequirement,
  ) => Parameters | undefined
}

const compiledZab = compileSystem(zab)

const clausesOf = ({ system }: CompiledSystem, action: string): readonly string[] =>
  system.actions.find(({ name }) => name === action)?.clauses ?? []

/** Returns the abstract system in its initial state. */
export const makeAbstractSystem = (options: AbstractSystemOptions): AbstractSystem => {
  const { universe, specification = compiledZab, isSame = Object.is, isOver, onViolation, onChange } = options
  const { structure } = universe
  specification.initialize(structure)

  const violated: AbstractSystem['violated'] = (violation, failed) => {
    if (!isOver()) onViolation(violation, failed)
  }

  /** Performs an action and passes its changes to `onChange`, or reports the guards that fail. */
  const perform: AbstractSystem['perform'] = (action, attempt, parameters) => {
    if (isOver()) return
    // Report the epochs, zxids, etc. added since the last action first, so that they are checked too.
    const growth = universe.takeGrowth()
    if (growth.length > 0) onChange(growth)
    const result = system.specification.perform(structure, action, parameters)
    if (isRight(result)) return onChange(result.right, { action, attempt })
    const { failed } = result.left
    const names = failed.map(({ name }) => `"${name}"`).join(' and ')
    const clauses = clausesOf(system.specification, action)
    const what = `${attempt}, but ZAB requires ${names} (${action} in ${system.specification.system.name})`
    violated({ id: action, what, clauses }, failed[0] && { attempt, guard: failed[0], parameters })
  }

  const chooseQuorum: AbstractSystem['chooseQuorum'] = (action, attempt, parameters, among, required) => {
    // If no quorum enables the action, the quorum with the fewest failed guards gives the clearest message.
    let best: { readonly chosen: Parameters; readonly failures: number } | undefined
    for (const { id: quorum, members } of required.quorums) {
      if (!members.every((member) => among.includes(member))) continue
      const chosen = { ...parameters, quorum }
      const failures = system.specification.failing(structure, action, chosen).length
      if (failures === 0) return chosen
      if (best === undefined || failures < best.failures) best = { chosen, failures }
    }
    if (best !== undefined) return best.chosen
    const what = `${attempt}: [${among.join(', ')}] is not a quorum of ${required.description}`
    violated({
      id: action,
      what,
      clauses: ['QUO-1', ...clausesOf(system.specification, action), ...required.clauses],
    })
    return undefined
  }

  const reader = makeReader(universe, violated)
  const system: AbstractSystem = {
    specification,
    universe,
    reader,
    contents: [],
    isSame,
    configurations: new ConfigurationTracker(universe, reader, violated),
    isOver,
    violated,
    perform,
    chooseQuorum,
  }
  return system
}
