/** The abstract system, run beside the real one: each action is performed or is a violation, and the first violation ends it. */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { Observe } from '../../model/simulator/observer.js'
import type { Violation } from '../../spec/logic/monitor.js'
import type { CompiledSystem, Refusal } from '../../spec/logic/perform.js'
import { compileSystem } from '../../spec/logic/perform.js'
import type { Change, Structure } from '../../spec/logic/structure.js'
import { zab } from '../../spec/zab.js'
import type { ExplainedViolation } from './violation.js'
import { showChange, showViolation } from './violation.js'
import { note } from './situations.js'
import type { Asked } from './quorums.js'
import type { Universe } from './universe.js'
import type { Quorums } from './monitors.js'
import { watcher } from './monitors.js'

export interface RefinementOptions {
  /** How often the whole invariant is evaluated and not only what may have changed: every so many abstract steps; or never. */
  readonly wholeEvery?: number
  /** Told the name of each action performed, and of each remarkable situation (`marks`). */
  readonly count?: (what: string) => void
  /** Told each action performed: its name, what it was in the run, and what it changed in the abstract state. */
  readonly performed?: (action: string, show: string, changes: readonly string[]) => void
  /** Told the abstract state after each change, which is judged there: here a run goes on whatever statement it breaks. */
  readonly judge?: (state: Structure) => void
  /** Another one than that of spec/zab.ts, to see whether runs tell them apart. */
  readonly system?: CompiledSystem
}

/** The interval that `zab fuzz` uses. A run of 60 commands has some hundreds of abstract steps. */
export const WHOLE_EVERY = 200

/** Who is told of a violation. */
type Host = Observed<Observe<unknown>>
type Observed<O> = O extends (host: infer H) => unknown ? H : never

type Parameters = Readonly<Record<string, number>>

export interface AbstractRun {
  /** Begins a step of the run: violations from now on are in it. */
  readonly begin: (what: () => string) => void
  readonly violated: (id: string, what: string, clauses: readonly string[]) => void
  /** `show`: what has been done in the run, for the violation. */
  readonly perform: (action: string, show: string, parameters: Parameters) => void
  /**
   * The action with a quorum among those servers for which it may happen, if there is one. `asked`: of which quorums, when
   * they are not those of the first voters.
   */
  readonly performWithQuorum: (
    action: string,
    show: string,
    among: readonly ServerId[],
    parameters: Parameters,
    asked?: Asked,
  ) => void
  /** Nothing is checked any more. */
  readonly isOver: () => boolean
}

// --- compiled once

const shipped = compileSystem(zab)
const clausesOfAction = new Map(zab.actions.map(({ name, clauses }) => [name, clauses]))

// --- constructors

/** The abstract system in its initial state. */
export const makeAbstractRun = (
  universe: Universe,
  report: Host['report'],
  { wholeEvery, count, performed: tell, judge, system = shipped }: RefinementOptions,
  quorums: Quorums = 'Fixed',
): AbstractRun => {
  const { structure } = universe
  const monitor = watcher(quorums)
  let step: () => string = () => 'start'
  let changed: Change[] = []
  let performed = 0
  let over = false

  system.initialize(structure)

  const violated = (id: string, what: string, clauses: readonly string[]): void => {
    if (over) return
    over = true
    const finding: ExplainedViolation = {
      id,
      what,
      clauses,
      step: step(),
      changes: changed.map((change) => showChange(structure, change)),
    }
    report(id, showViolation(finding))
  }

  const begin = (what: () => string): void => {
    step = what
    if (changed.length > 0) changed = []
  }

  const watch = (changes: readonly Change[]): void => {
    for (const change of changes) changed.push(change)
    if (judge !== undefined) {
      judge(structure)
      return
    }
    performed += 1
    const isWhole = wholeEvery !== undefined && performed % wholeEvery === 0
    const violation = isWhole ? monitor.checkAll(structure) : monitor.check(structure, changes)
    if (violation !== undefined) violatedStatement(violated, violation)
  }

  const { perform, performWithQuorum } = makePerformer(universe, violated, {
    system,
    isOver: () => over,
    performed: (action, changes, show) => {
      tell?.(
        action,
        show,
        changes.map((change) => showChange(structure, change)),
      )
      if (count !== undefined) note(count, action, changes)
      watch(changes)
    },
    grown: watch,
  })

  return { begin, violated, perform, performWithQuorum, isOver: () => over }
}

interface Told {
  readonly system?: CompiledSystem
  readonly isOver: () => boolean
  readonly performed: (action: string, changes: readonly Change[], show: string) => void
  /** Elements have come into being. */
  readonly grown: (changes: readonly Change[]) => void
  /** Told instead of `violated` that guards do not hold, by who explains that better. */
  readonly refused?: (show: string, refusal: Refusal, parameters: Parameters) => void
}

/** Performs actions of the system, or objects with the nearest one and the guards that failed. */
export const makePerformer = (
  universe: Universe,
  violated: AbstractRun['violated'],
  { system = shipped, isOver, performed, grown, refused }: Told,
): Pick<AbstractRun, 'perform' | 'performWithQuorum'> => {
  const perform = (action: string, show: string, parameters: Parameters): void => {
    if (isOver()) return
    const growth = universe.takeGrowth()
    if (growth.length > 0) grown(growth)
    const result = system.perform(universe.structure, action, parameters)
    if (isLeft(result)) {
      if (refused !== undefined) return refused(show, result.left, parameters)
      const guards = result.left.failed.map(({ name }) => `"${name}"`).join(' and ')
      violated(
        action,
        `${show}, which ZAB allows only when ${guards} (${action} in spec/zab.ts)`,
        clausesOfAction.get(action) ?? [],
      )
      return
    }
    performed(action, result.right, show)
  }

  const voters: Asked = { quorums: universe.quorums, of: 'the voters', clauses: [] }
  const performWithQuorum = (
    action: string,
    show: string,
    among: readonly ServerId[],
    parameters: Parameters,
    asked = voters,
  ): void => {
    const candidates = asked.quorums.filter(({ members }) => members.every((member) => among.includes(member)))
    const [first] = candidates
    if (first === undefined) {
      violated(action, `${show}: [${among.join(', ')}] is no quorum of ${asked.of}`, [
        'QUO-1',
        ...(clausesOfAction.get(action) ?? []),
        ...asked.clauses,
      ])
      return
    }
    const failing = (id: number): number =>
      system.failing(universe.structure, action, { ...parameters, quorum: id }).length
    // Where it may happen with none of them, the nearest says most about why.
    let nearest = { id: first.id, failing: failing(first.id) }
    for (const { id } of candidates.slice(1)) {
      if (nearest.failing === 0) break
      const count = failing(id)
      if (count < nearest.failing) nearest = { id, failing: count }
    }
    perform(action, show, { ...parameters, quorum: nearest.id })
  }

  return { perform, performWithQuorum }
}

/** A broken statement, as a violation. */
export const violatedStatement = (
  violated: AbstractRun['violated'],
  { statement: { name, why }, assignment }: Violation,
): void => {
  const where = Object.entries(assignment).map(([variable, element]) => `${variable} = ${element}`)
  violated(name, `violated: ${name} (${why}), for ${where.join(', ')}`, [])
}
