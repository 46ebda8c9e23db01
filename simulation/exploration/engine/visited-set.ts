/**
 * The visited set. For each state it stores a 64-bit fingerprint, the budget used, and a parent pointer for path
 * reconstruction.
 *
 * A fingerprint collision merges two distinct states. For n states, the probability of any collision is below n² /
 * 2^65. That is 1 in 3,700 for 100 million states.
 *
 * `records` holds the states in order of discovery, and a state's id is its position there. `table` is an
 * open-addressing hash index into `records`. `high` and `low` are the two halves of a fingerprint. A *budget* counts
 * the timeouts, restarts, etc. on the path to a state. A visited state *subsumes* an equal state with a larger budget.
 */
import { BUDGET_BITS, isWithin } from './budget.js'

export interface VisitedSet {
  readonly maxStates: number
  /**
   * Whether to skip a state that was already visited with a smaller used budget, such as fewer restarts. The visited
   * state *subsumes* the new one: it allows every step that the new one allows. Only states at a lower depth subsume,
   * so the state count does not depend on the order within a search level.
   */
  readonly subsumes: boolean
  /** Number of states that fit in `records`. */
  capacity: number
  table: Int32Array
  records: Int32Array
  size: number
  /** Number of states in earlier levels. */
  sealed: number
}

export const NONE = -1
export const FULL = -2

/** A record has four integers: two fingerprint halves, the parent, and the budget packed with the transition index. */
const RECORD_WIDTH = 4
/** A slot holds the low half of the fingerprint and the state id plus 1 (0 if the slot is free). */
const SLOT_WIDTH = 2
const BUDGET_MASK = 2 ** BUDGET_BITS - 1
const INITIAL_CAPACITY = 2 ** 16
/** Maximum number of enabled transitions per state. Small ensembles stay far below it. */
const MAX_STEPS = 2 ** (32 - BUDGET_BITS)

/** Creates an empty visited set that holds at most `maxStates` states. */
export const makeVisitedSet = (maxStates: number, subsumes: boolean): VisitedSet => {
  const capacity = Math.min(INITIAL_CAPACITY, maxStates)
  return {
    maxStates,
    subsumes,
    capacity,
    // Two slots per state keep the table at most half full.
    table: new Int32Array(SLOT_WIDTH * 2 * INITIAL_CAPACITY),
    records: new Int32Array(RECORD_WIDTH * capacity),
    size: 0,
    sealed: 0,
  }
}

/** Ends a level. The states visited so far may now subsume new states. */
export const sealLevel = (visited: VisitedSet): void => {
  visited.sealed = visited.size
}

/**
 * Adds a state and returns its id. Returns `NONE` if the state is visited or subsumed, and `FULL` if the set is full.
 * @throws RangeError if the transition index `step` does not fit in a record.
 */
export const addVisited = (
  visited: VisitedSet,
  high: number,
  low: number,
  budget: number,
  parent: number,
  step: number,
): number => {
  const at = findSlot(visited, high, low, budget)
  if (at === NONE) return NONE
  if (step >= MAX_STEPS)
    throw new RangeError(`a state has more than ${MAX_STEPS} enabled transitions. Use smaller bounds`)
  const state = visited.size
  if (state >= visited.maxStates) return FULL
  if (state === visited.capacity) {
    reserve(visited, Math.min(2 * visited.capacity, visited.maxStates))
    // `reserve` may have rebuilt the table, so `at` is no longer valid.
    put(visited.table, findSlot(visited, high, low, budget), low, state)
  } else put(visited.table, at, low, state)
  const { records } = visited
  const record = RECORD_WIDTH * state
  records[record] = high
  records[record + 1] = low
  records[record + 2] = parent
  records[record + 3] = budget | (step << BUDGET_BITS)
  visited.size = state + 1
  return state
}

/** Returns whether the set contains or subsumes the state. */
export const hasVisited = (visited: VisitedSet, high: number, low: number, budget: number): boolean =>
  findSlot(visited, high, low, budget) === NONE

/** Returns the id of the state's parent, or `NONE` for the initial state. */
export const parentOf = ({ records }: VisitedSet, state: number): number => records[RECORD_WIDTH * state + 2] ?? NONE
/** Returns the index of the transition from the state's parent to the state. */
export const stepOf = ({ records }: VisitedSet, state: number): number =>
  (records[RECORD_WIDTH * state + 3] ?? 0) >>> BUDGET_BITS
/** Returns the allocated size of the set in bytes. */
export const visitedBytes = ({ table, records }: VisitedSet): number => table.byteLength + records.byteLength

/** Returns the offset of a free slot for the state, or `NONE` if the state is visited or subsumed. */
const findSlot = (visited: VisitedSet, high: number, low: number, budget: number): number => {
  const { table } = visited
  // Linear probing. The slot count is a power of two, so `& mask` wraps around.
  const mask = table.length / SLOT_WIDTH - 1
  for (let slot = low & mask; ; slot = (slot + 1) & mask) {
    // A slot holds `low` and the state id plus 1, so a free slot gives −1. `covers` compares `high` and the budget.
    const state = (table[SLOT_WIDTH * slot + 1] ?? 0) - 1
    if (state < 0) return SLOT_WIDTH * slot
    if (table[SLOT_WIDTH * slot] === low && covers(visited, state, high, budget)) return NONE
  }
}

/** Returns true if the visited `state` equals or subsumes a state with this fingerprint and budget. */
const covers = ({ records, subsumes, sealed }: VisitedSet, state: number, high: number, budget: number): boolean => {
  if (records[RECORD_WIDTH * state] !== high) return false
  const storedBudget = (records[RECORD_WIDTH * state + 3] ?? 0) & BUDGET_MASK
  // Ids below `sealed` belong to earlier search levels. Only those states may subsume.
  return storedBudget === budget || (subsumes && state < sealed && isWithin(storedBudget, budget))
}

/** Fills the slot at offset `at`. The id is stored plus 1, because 0 marks a free slot. */
const put = (table: Int32Array, at: number, low: number, state: number): void => {
  table[at] = low
  table[at + 1] = state + 1
}

/** Grows `records` to hold `states` states. Also grows the hash table if it could become more than half full. */
const reserve = (visited: VisitedSet, states: number): void => {
  visited.capacity = states
  const oldRecords = visited.records
  visited.records = new Int32Array(RECORD_WIDTH * states)
  visited.records.set(oldRecords.subarray(0, RECORD_WIDTH * visited.size))
  if (visited.table.length < SLOT_WIDTH * 2 * states) rehash(visited)
}

/** Rebuilds the hash table for the current capacity. */
const rehash = (visited: VisitedSet): void => {
  const { records, size, capacity } = visited
  let slots = visited.table.length / SLOT_WIDTH
  while (slots < 2 * capacity) slots *= 2
  const table = new Int32Array(SLOT_WIDTH * slots)
  for (let state = 0; state < size; state += 1) {
    const low = records[RECORD_WIDTH * state + 1] ?? 0
    let slot = low & (slots - 1)
    // Probe linearly for a free slot. The slot count is a power of two, so the mask wraps around.
    while (table[SLOT_WIDTH * slot + 1] !== 0) slot = (slot + 1) & (slots - 1)
    put(table, SLOT_WIDTH * slot, low, state)
  }
  visited.table = table
}
