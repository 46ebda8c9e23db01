/** A *mutant* is the protocol with one injected bug. An *attack* is a scripted counterexample for it. */
import type { Action, System } from '../../spec/logic/system.js'
import { protocol } from '../../spec/protocol/system.js'
import type { FiniteInstance } from '../induction/finite-instances.js'
import { fiveServers, threeServers } from '../induction/finite-instances.js'
import type { Script } from './script.js'
import { connectionsIn } from './script.js'

/**
 * A missing guard, a missing update, another version of an action, or wrong quorums. `refusedBy` is the
 * `action / guard` that stops the attack in the intact system.
 */
export type Bug =
  | { readonly kind: 'Guard'; readonly action: string; readonly guard: string }
  | { readonly kind: 'Update'; readonly action: string; readonly symbol: string; readonly refusedBy: string }
  | { readonly kind: 'Action'; readonly replacement: Action; readonly refusedBy: string }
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
    if (bug.kind === 'Action') return bug.replacement.name === action.name ? bug.replacement : action
    if (bug.kind === 'Quorums' || bug.action !== action.name) return action
    return bug.kind === 'Guard'
      ? { ...action, guards: action.guards.filter(({ name }) => name !== bug.guard) }
      : { ...action, updates: action.updates.filter(({ symbol }) => symbol.name !== bug.symbol) }
  }),
})

/** Returns the instance of an attack: three voters, three and the observer 4, or five voters, as the script needs. */
export const instanceOf = ({ bug, script }: Attack): FiniteInstance => {
  const steps = script.flatMap((passage) => passage.steps)
  const hasServer = (server: string): boolean => steps.some(({ of }) => of['server'] === server)
  return {
    ...threeServers,
    ...(hasServer('4') && { nodes: [...threeServers.nodes, '4'] }),
    ...(hasServer('5') && fiveServers),
    ...(bug.kind === 'Quorums' && { quorums: bug.quorums }),
    connections: connectionsIn(steps),
  }
}
