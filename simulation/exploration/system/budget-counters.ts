/** Assigns each bounded kind of action to a counter in the packed budget. */
import { MAX_LAST_BOUND, UNITS, counterOf } from '../engine/budget.js'

export type BudgetCounter = 'timeouts' | 'restarts' | 'transactions' | 'leaderships' | 'elections' | 'reconfigurations'

export const unitOf: Readonly<Record<BudgetCounter, number>> = {
  timeouts: UNITS[0],
  restarts: UNITS[1],
  transactions: UNITS[2],
  // Attempts to lead and elections share a counter, because an exploration bounds only one of the two.
  leaderships: UNITS[3],
  elections: UNITS[3],
  reconfigurations: UNITS[4],
}

export const MAX_RECONFIGURATIONS = MAX_LAST_BOUND

/** Returns the value of one counter in a packed budget. */
export const usageOf = (budget: number, counter: BudgetCounter): number => counterOf(budget, unitOf[counter])
