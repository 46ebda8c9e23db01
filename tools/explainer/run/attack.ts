/**
 * Shows why a guard is needed. It removes the guard from the abstract system and runs an attack, which is a scripted
 * sequence of steps that leads to a violation.
 *
 * A *structure* is one state of the abstract system. A *mutant* is that system without one guard.
 */
import type { Attack } from '../../../proofs/induction/attacks/attack.js'
import { attacks } from '../../../proofs/induction/attacks.js'
import type { AttackOutcome } from '../../../proofs/induction/run-attack.js'
import { runAttack } from '../../../proofs/induction/run-attack.js'
import { invariant } from '../../../proofs/induction/invariant.js'
import { mutantsOf } from '../../../proofs/induction/mutants.js'
import { ORIGIN } from '../../../proofs/induction/finite-instances.js'
import { describeScriptStep } from '../../../proofs/induction/counterexample.js'
import type { RelationSymbol } from '../../../spec/logic/formula.js'
import type { Structure } from '../../../spec/logic/structure.js'
import { holds, nameOf, showChange, sizeOf, valueOf } from '../../../spec/logic/structure.js'
import { properties } from '../../../spec/properties.js'
import * as Symbols from '../../../spec/symbols.js'
import { zab } from '../../../spec/zab.js'
import type { Cell, Logs, EntryStage } from './logs.js'
import type { Finding } from './finding.js'
import { violatedStatementsIn, describeViolation } from './statements.js'
import type { ServerView, View } from './view.js'

export interface PlayedAttack {
  readonly attack: Attack
  readonly views: readonly View[]
}

/** Runs the attack on the named mutant and returns one view per step. Returns undefined if there is no such attack. */
export const playAttack = (name: string): PlayedAttack | undefined => {
  const attack = attacks.find(({ mutant }) => mutant === name)
  const mutant = mutantsOf(zab).find((each) => each.name === name)
  if (attack === undefined || mutant === undefined) return undefined
  // The attack mutates one structure, so the callback captures the displayed state after each step.
  const states: Pick<View, 'servers' | 'logs' | 'broken'>[] = []
  const outcome = runAttack(zab, mutant, attack, [...properties, ...invariant], (structure) =>
    states.push({ servers: serversOf(structure), logs: logsOf(structure), broken: violatedStatementsIn(structure) }),
  )
  return {
    attack,
    views: outcome.played.taken.flatMap(({ step, changes }, index) => {
      const state = states[index]
      const shown = changes.map((change) => showChange(outcome.structure, change))
      const findings = findingsAt(outcome, index)
      return state === undefined
        ? []
        : [
            {
              ...state,
              // The abstract system has no clock, server steps, clients, messages or partitions.
              atMs: undefined,
              title: describeScriptStep(step),
              steps: [],
              abstract: [{ action: step.action, what: describeScriptStep(step), changes: shown }],
              clients: [],
              writes: [],
              messages: [],
              cuts: [],
              isAbstractChecked: true,
              findings,
              isNew: () => true,
            },
          ]
    }),
  }
}

const isProperty = (statement: string): boolean => properties.some(({ name }) => name === statement)

/**
 * Returns the violations to show at step `index`. A violated axiom appears at every step, and the removed guard from
 * the step that it would reject. A violated delivery property appears only at the last step.
 * Attacks have no clock, so `atMs` holds a step index.
 */
const findingsAt = ({ refusal, axiom, violation, played }: AttackOutcome, index: number): readonly Finding[] => [
  ...(axiom === undefined
    ? []
    : [{ kind: 'axiom' as const, clause: axiom.statement.name, what: describeViolation(axiom), atMs: 0 }]),
  ...(refusal === undefined || index < refusal.at
    ? []
    : [
        {
          kind: 'step' as const,
          clause: refusal.step.action,
          what: `the removed guard would reject this step: ${refusal.guards.map(({ name }) => name).join('; ')}`,
          atMs: refusal.at,
        },
      ]),
  ...(violation === undefined || index < played.taken.length - 1 || !isProperty(violation.statement.name)
    ? []
    : [
        {
          kind: 'property' as const,
          clause: violation.statement.name,
          what: describeViolation(violation),
          atMs: index,
        },
      ]),
]

const idsOf = (structure: Structure, sort: string): readonly number[] =>
  Array.from({ length: sizeOf(structure, sort) }, (_, id) => id)

/**
 * Derives the servers' views from an abstract state, which has no roles. A server counts as leading or following once
 * it has adopted the last epoch that it promised. Otherwise it counts as looking.
 */
const serversOf = (structure: Structure): readonly ServerView[] =>
  idsOf(structure, 'node').map((node): ServerView => {
    // Returns the highest epoch for which the relation holds on this server, or 0.
    const last = (symbol: RelationSymbol): number =>
      idsOf(structure, 'epoch').findLast((epoch) => holds(structure, symbol, [node, epoch])) ?? 0
    const adopted = last(Symbols.adopted.symbol)
    const promised = last(Symbols.promised.symbol)
    const leader = valueOf(structure, Symbols.leaderOf.symbol, [adopted])
    const isSettled = adopted > 0 && adopted === promised
    return {
      // Abstract servers count from 0, and the page counts from 1.
      id: node + 1,
      name: nameOf(structure, 'node', node),
      role: isSettled ? (leader === node ? 'leading' : 'following') : 'looking',
      standing: isSettled ? (leader === node ? 'leader' : 'follower') : 'looking',
      phase: isSettled ? `epoch ${adopted}` : undefined,
      leader: isSettled ? nameOf(structure, 'node', leader) : undefined,
      // The abstract system has no pauses or elections.
      isFrozen: false,
      vote: undefined,
      receivedVotes: [],
      round: '',
      promised,
      adopted,
    }
  })

/**
 * Builds the log table of an abstract state: one row per server, and one column per transaction that any server holds.
 */
const logsOf = (structure: Structure): Logs => {
  // `ORIGIN` stands for the empty history and is not a real transaction.
  const transactions = idsOf(structure, 'transaction').filter((id) => nameOf(structure, 'transaction', id) !== ORIGIN)
  const rows = new Map(
    idsOf(structure, 'node').map((node) => {
      const isIn = (symbol: RelationSymbol, transaction: number): boolean =>
        holds(structure, symbol, [node, transaction])
      const cells = transactions
        .filter((transaction) => isIn(Symbols.log.symbol, transaction) || isIn(Symbols.delivered.symbol, transaction))
        .map((transaction): Cell => {
          const stage: EntryStage = isIn(Symbols.delivered.symbol, transaction)
            ? 'delivered'
            : isIn(Symbols.durable.symbol, transaction)
              ? 'durable'
              : 'written'
          const isCommitted = holds(structure, Symbols.committed.symbol, [transaction])
          return { zxid: nameOf(structure, 'transaction', transaction), stage, isCommitted, what: '' }
        })
      return [node + 1, new Map(cells.map((cell) => [cell.zxid, cell]))] as const
    }),
  )
  const columns = transactions
    .map((id) => nameOf(structure, 'transaction', id))
    .filter((zxid) => [...rows.values()].some((row) => row.has(zxid)))
  return { columns, hidden: 0, rows }
}
