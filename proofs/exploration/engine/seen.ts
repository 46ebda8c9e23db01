/**
 * The states that were seen: a fingerprint of 64 bits each, what was used of the budget, and how it was reached, so that the
 * path to it can be told.
 *
 * Two states with one fingerprint are taken for one. For n states the chance that this ever happens is below n² / 2^65: one
 * in 3,700 for a hundred million.
 */
import { BUDGET_BITS, isWithin } from './budget.js'

// --- model

export interface Seen {
  readonly maxStates: number
  /**
   * A state that was seen earlier with less of the budget used stands for this one. Earlier means in an earlier level, so that
   * the order within a level makes no difference to what is counted.
   */
  readonly subsumes: boolean
  /** Room for so many states. */
  capacity: number
  places: Int32Array
  records: Int32Array
  size: number
  /** So many were seen in earlier levels. */
  sealed: number
}

export const NONE = -1
export const FULL = -2

/** High and low half of the fingerprint, the parent, the budget and above it the step. */
const RECORD = 4
/** Low half of the fingerprint, and the number of the state and one more (0 when the place is free). */
const PLACE = 2
const BUDGET_MASK = 2 ** BUDGET_BITS - 1
const FIRST_CAPACITY = 2 ** 16
/** So many transitions may be enabled in one state; no small ensemble has nearly as many. */
const MAX_STEPS = 2 ** (32 - BUDGET_BITS)

// --- constructors

export const makeSeen = (maxStates: number, subsumes: boolean): Seen => {
  const capacity = Math.min(FIRST_CAPACITY, maxStates)
  return {
    maxStates,
    subsumes,
    capacity,
    places: new Int32Array(PLACE * 2 * FIRST_CAPACITY),
    records: new Int32Array(RECORD * capacity),
    size: 0,
    sealed: 0,
  }
}

// --- operations

/** What is here now counts as earlier from now on. */
export const seal = (seen: Seen): void => {
  seen.sealed = seen.size
}

/** Number of the state if it is new, `NONE` if it need not be looked at, `FULL` if there is no room. */
export const addSeen = (
  seen: Seen,
  high: number,
  low: number,
  budget: number,
  parent: number,
  step: number,
): number => {
  const at = place(seen, high, low, budget)
  if (at === NONE) return NONE
  if (step >= MAX_STEPS) throw new RangeError(`there are more than ${MAX_STEPS} steps from one state`)
  const state = seen.size
  if (state >= seen.maxStates) return FULL
  if (state === seen.capacity) {
    reserve(seen, Math.min(2 * seen.capacity, seen.maxStates))
    put(seen.places, place(seen, high, low, budget), low, state)
  } else put(seen.places, at, low, state)
  const { records } = seen
  const record = RECORD * state
  records[record] = high
  records[record + 1] = low
  records[record + 2] = parent
  records[record + 3] = budget | (step << BUDGET_BITS)
  seen.size = state + 1
  return state
}

export const parentOf = ({ records }: Seen, state: number): number => records[RECORD * state + 2] ?? NONE
export const stepOf = ({ records }: Seen, state: number): number => (records[RECORD * state + 3] ?? 0) >>> BUDGET_BITS
export const seenBytes = ({ places, records }: Seen): number => places.byteLength + records.byteLength

// --- how

/** Where the state goes; `NONE` if another one stands for it. */
const place = (seen: Seen, high: number, low: number, budget: number): number => {
  const { places } = seen
  const mask = places.length / PLACE - 1
  for (let slot = low & mask; ; slot = (slot + 1) & mask) {
    const state = (places[PLACE * slot + 1] ?? 0) - 1
    if (state < 0) return PLACE * slot
    if (places[PLACE * slot] === low && covers(seen, state, high, budget)) return NONE
  }
}

/** Does the state stand for one with this fingerprint and budget? */
const covers = ({ records, subsumes, sealed }: Seen, state: number, high: number, budget: number): boolean => {
  if (records[RECORD * state] !== high) return false
  const own = (records[RECORD * state + 3] ?? 0) & BUDGET_MASK
  return own === budget || (subsumes && state < sealed && isWithin(own, budget))
}

const put = (places: Int32Array, at: number, low: number, state: number): void => {
  places[at] = low
  places[at + 1] = state + 1
}

const reserve = (seen: Seen, states: number): void => {
  seen.capacity = states
  const former = seen.records
  seen.records = new Int32Array(RECORD * states)
  seen.records.set(former.subarray(0, RECORD * seen.size))
  if (seen.places.length < PLACE * 2 * states) arrange(seen)
}

/** Places for all states that there is room for. */
const arrange = (seen: Seen): void => {
  const { records, size, capacity } = seen
  let slots = seen.places.length / PLACE
  while (slots < 2 * capacity) slots *= 2
  const places = new Int32Array(PLACE * slots)
  for (let state = 0; state < size; state += 1) {
    const low = records[RECORD * state + 1] ?? 0
    let slot = low & (slots - 1)
    while (places[PLACE * slot + 1] !== 0) slot = (slot + 1) & (slots - 1)
    put(places, PLACE * slot, low, state)
  }
  seen.places = places
}
