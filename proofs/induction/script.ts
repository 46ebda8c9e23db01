/**
 * Runs scripts. A script is an execution of a transition system, written as a list of actions.
 *
 * A *structure* is a finite state of that system. Its elements, such as server `1` or zxid `1:1`, have names and
 * numeric ids.
 */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Guard, System } from '../../spec/logic/system.js'
import type { CompiledSystem } from '../../spec/logic/perform.js'
import type { Change, Structure } from '../../spec/logic/structure.js'
import { idOf, nameOf, sizeOf } from '../../spec/logic/structure.js'

/** An action and its named arguments. For omitted arguments, `play` searches for values that satisfy the guards. */
export interface ScriptStep {
  readonly action: string
  readonly of: Readonly<Record<string, string>>
}

export type Script = readonly ScriptStep[]

export interface ExecutedStep {
  /** The step with all arguments filled in. */
  readonly step: ScriptStep
  readonly changes: readonly Change[]
}

export interface RejectedStep {
  /** The zero-based index of the step in the script. */
  readonly at: number
  readonly step: ScriptStep
  readonly guards: readonly Guard[]
}

export interface Options {
  readonly reference?: CompiledSystem
  readonly observe?: (taken: ExecutedStep, at: number) => void
}

/**
 * Runs the script on the structure, in place, and stops at the first step whose guards fail. Calls `observe` after each
 * step. Returns the step whose guards failed, if any. That step has not modified the structure.
 * For a mutant, pass the original system as `reference`. Omitted arguments are then chosen to satisfy both systems
 * where possible.
 * @throws RangeError if the script names an unknown action or element.
 */
export const play = (
  compiled: CompiledSystem,
  structure: Structure,
  script: Script,
  { reference = compiled, observe = () => undefined }: Options = {},
): RejectedStep | undefined => {
  for (const [at, incomplete] of script.entries()) {
    const argumentIds = complete(compiled, reference, structure, incomplete)
    const step = { ...incomplete, of: namesOf(compiled.system, structure, incomplete, argumentIds) }
    const outcome = compiled.perform(structure, step.action, argumentIds)
    if (isLeft(outcome)) return { at, step, guards: outcome.left.failed }
    observe({ step, changes: outcome.right }, at)
  }
  return undefined
}

type Ids = Readonly<Record<string, number>>

/**
 * Fills in omitted arguments so that as few guards as possible fail. If some still fail, the caller reports them.
 * `compiled` may be a mutant of the `reference` system. Ties go to the arguments that suit the reference best, so that
 * a script uses the mutant's missing guard only where it must.
 */
const complete = (
  compiled: CompiledSystem,
  reference: CompiledSystem,
  structure: Structure,
  { action, of }: ScriptStep,
): Ids => {
  let best: Ids = {}
  let fewest = Number.POSITIVE_INFINITY
  for (const candidate of argumentCombinations(compiled.system, structure, action, of)) {
    const failing = (system: CompiledSystem): number => system.failing(structure, action, candidate).length
    // The factor makes one failed guard of `compiled` outweigh all failed guards of `reference`.
    const weight = MAX_GUARDS * failing(compiled) + failing(reference)
    if (weight >= fewest) continue
    best = candidate
    fewest = weight
    if (weight === 0) break
  }
  return best
}

/** An upper bound on the number of guards per action. */
const MAX_GUARDS = 100

/** Returns every assignment of element ids to the action's parameters that agrees with the arguments given in `of`. */
const argumentCombinations = (
  system: System,
  structure: Structure,
  action: string,
  of: Readonly<Record<string, string>>,
): readonly Ids[] =>
  parametersOf(system, action).reduce<readonly Ids[]>(
    (partial, { name, sort }) => {
      const given = of[name]
      const ids =
        given === undefined
          ? Array.from({ length: sizeOf(structure, sort) }, (_, id) => id)
          : [requireId(structure, sort, given)]
      return partial.flatMap((assignment) => ids.map((id) => ({ ...assignment, [name]: id })))
    },
    [{}],
  )

const requireId = (structure: Structure, sort: string, name: string): number => {
  const id = idOf(structure, sort, name)
  if (id === undefined) throw new RangeError(`unknown ${sort} ${name}`)
  return id
}

const parametersOf = (system: System, action: string): System['actions'][number]['parameters'] =>
  system.actions.find(({ name }) => name === action)?.parameters ?? []

/** Returns the step's arguments by element name, given the id chosen for each parameter. */
const namesOf = (system: System, structure: Structure, { action, of }: ScriptStep, ids: Ids): ScriptStep['of'] => ({
  ...of,
  ...Object.fromEntries(
    parametersOf(system, action).map(({ name, sort }) => [name, nameOf(structure, sort, ids[name] ?? 0)]),
  ),
})
