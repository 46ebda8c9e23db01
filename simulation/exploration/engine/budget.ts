/**
 * A budget counts the bounded actions that a path has taken so far, for example two timeouts and one restart. It packs
 * one counter per kind of action into a single integer.
 *
 * Each counter has four value bits and one guard bit, which `isWithin` uses. The last counter has only three bits in
 * total, which leaves space for a transition index in the same 32 bits.
 */

/** Adding `UNITS[i]` to a budget increments counter i. */
export const UNITS = [1, 2 ** 5, 2 ** 10, 2 ** 15, 2 ** 20] as const

/** The width of a packed budget. */
export const BUDGET_BITS = 23

const COUNTER_MASK = 2 ** 5 - 1
/** The highest bit of each counter, which is always 0 in a budget. */
const GUARD_BITS = 0x484210

/** The largest value of a five-bit counter. */
export const MAX_BOUND = 15
export const MAX_LAST_BOUND = 3

/** Returns the value of one counter. `unit` is that counter's entry in `UNITS`. */
export const counterOf = (budget: number, unit: number): number => Math.floor(budget / unit) & COUNTER_MASK

/**
 * Returns true if no counter in `first` exceeds the corresponding counter in `second`. One subtraction compares all
 * counters: the guard bits start at 1, and a counter that goes below zero clears its guard bit.
 */
export const isWithin = (first: number, second: number): boolean =>
  (((second | GUARD_BITS) - first) & GUARD_BITS) === GUARD_BITS
