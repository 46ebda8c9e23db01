/** A *mutant* is the protocol with one injected bug. An *attack* is a scripted counterexample for it. */
import type { Action, System } from '../../spec/logic/system.js'
import { protocol } from '../../spec/protocol/system.js'
import type { FiniteInstance } from '../induction/finite-instances.js'
import { threeServers } from '../induction/finite-instances.js'
import type { Script } from './script.js'

/** A missing guard, a missing update or wrong quorums. `refusedBy` is the `action / guard` that the update protects. */
export type Bug =
  | { readonly kind: 'Guard'; readonly action: string; readonly guard: string }
  | { readonly kind: 'Update'; readonly action: string; readonly symbol: string; readonly refusedBy: string }
  | { readonly kind: 'Quorums'; readonly quorums: readonly string[] }

export interface Attack {
  /** A unique name: the removed `action / guard`, or a description of the bug. */
  readonly mutant: string
  readonly bug: Bug
  /** What goes wrong, in one or two sentences. */
  readonly summary: string
  /** The name of the property that the last state violates. */
  readonly violates: string
  readonly script: Script
}

type Run = Pick<Attack, 'summary' | 'script'> & Partial<Pick<Attack, 'violates'>>

/** Returns an attack on the system without one guard. By default, it violates agreement. */
export const without = (action: string, guard: string, run: Run): Attack => ({
  mutant: `${action} / ${guard}`,
  bug: { kind: 'Guard', action, guard },
  violates: 'agreement',
  ...run,
})

/** Returns the system with the bug. Wrong quorums change only the instance. */
export const mutantOf = (bug: Bug): System => ({
  ...protocol,
  actions: protocol.actions.map((action): Action => {
    if (bug.kind === 'Quorums' || bug.action !== action.name) return action
    return bug.kind === 'Guard'
      ? { ...action, guards: action.guards.filter(({ name }) => name !== bug.guard) }
      : { ...action, updates: action.updates.filter(({ symbol }) => symbol.name !== bug.symbol) }
  }),
})

/** Returns the instance of an attack: three voters, and the observer 4 if the script needs it. */
export const instanceOf = ({ bug, script }: Attack): FiniteInstance => {
  const steps = script.flatMap((passage) => passage.steps)
  return {
    ...threeServers,
    ...(steps.some(({ of }) => of['server'] === '4') && { nodes: [...threeServers.nodes, '4'] }),
    ...(bug.kind === 'Quorums' && { quorums: bug.quorums }),
    connections: [...new Set(steps.flatMap(({ of }) => of['connection'] ?? []))],
  }
}
