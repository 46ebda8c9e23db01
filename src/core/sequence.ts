/**
 * An immutable sequence with structural sharing, used for the history and the core's queues.
 *
 * Elements are stored in chunks of 32, between a shorter head and tail. An append copies the tail, and every 32nd
 * append also copies the list of chunks. Dropped elements are released immediately, because each may be a request of
 * one megabyte.
 */

import { flatten } from 'fp-ts/lib/ReadonlyArray.js'

const CHUNK = 32

/** The elements of `head`, `chunks` and `tail`, in that order. */
export interface Sequence<A> {
  /** The remainder of a partly dropped chunk. */
  readonly head: readonly A[]
  /** The full chunks. */
  readonly chunks: readonly (readonly A[])[]
  /** The last elements, which do not fill a chunk. */
  readonly tail: readonly A[]
  /** The total number of elements. */
  readonly length: number
}

const NONE: readonly never[] = []
const EMPTY: Sequence<never> = { head: NONE, chunks: NONE, tail: NONE, length: 0 }

/** Returns the empty sequence. */
export const empty = <A>(): Sequence<A> => EMPTY

/** Returns a sequence of the array's elements. */
export const fromArray = <A>(elements: readonly A[]): Sequence<A> => {
  const whole = Math.floor(elements.length / CHUNK)
  return {
    head: NONE,
    chunks: Array.from({ length: whole }, (_, index) => elements.slice(index * CHUNK, (index + 1) * CHUNK)),
    tail: elements.slice(whole * CHUNK),
    length: elements.length,
  }
}

/** Returns whether the sequence has no elements. */
export const isEmpty = <A>(sequence: Sequence<A>): boolean => sequence.length === 0

/** Returns the sequence with `element` added at the end. */
export const append =
  <A>(element: A) =>
  (sequence: Sequence<A>): Sequence<A> => {
    // `toSpliced` allocates the exact size. A spread would over-allocate by 50% plus 16 slots.
    const tail = sequence.tail.toSpliced(sequence.tail.length, 0, element)
    const { head, chunks, length } = sequence
    return tail.length === CHUNK
      ? { head, chunks: [...chunks, tail], tail: NONE, length: length + 1 }
      : { head, chunks, tail, length: length + 1 }
  }

/** Returns the sequence with `elements` added at the end. */
export const appendAll =
  <A>(elements: readonly A[]) =>
  (sequence: Sequence<A>): Sequence<A> =>
    sequence.length === 0
      ? fromArray(elements)
      : elements.reduce((result, element) => append(element)(result), sequence)

/** Returns the element at `index`, or undefined if the index is out of range. */
export const at = <A>({ head, chunks, tail, length }: Sequence<A>, index: number): A | undefined => {
  if (index < 0 || index >= length) return undefined
  if (index < head.length) return head[index]
  const position = index - head.length
  const chunk = Math.floor(position / CHUNK)
  return (chunk < chunks.length ? chunks[chunk] : tail)?.[position % CHUNK]
}

/** Returns the first element, or undefined if the sequence is empty. */
export const first = <A>(sequence: Sequence<A>): A | undefined => at(sequence, 0)

/** Returns the last element, or undefined if the sequence is empty. */
export const last = <A>(sequence: Sequence<A>): A | undefined => at(sequence, sequence.length - 1)

/** Returns the sequence without its first `count` elements. */
export const drop =
  (count: number) =>
  <A>(sequence: Sequence<A>): Sequence<A> => {
    if (count <= 0) return sequence
    if (count >= sequence.length) return EMPTY
    const { head, chunks, tail } = sequence
    const length = sequence.length - count
    if (count < head.length) return { head: head.slice(count), chunks, tail, length }
    const position = count - head.length
    const whole = Math.floor(position / CHUNK)
    const firstKept = chunks[whole]
    // All full chunks are dropped, so the remainder lies within the tail.
    if (firstKept === undefined) return { head: NONE, chunks: NONE, tail: tail.slice(position % CHUNK), length }
    return position % CHUNK === 0
      ? { head: NONE, chunks: chunks.slice(whole), tail, length }
      : { head: firstKept.slice(position % CHUNK), chunks: chunks.slice(whole + 1), tail, length }
  }

/** Returns a sequence of the first `count` elements. */
export const take =
  (count: number) =>
  <A>(sequence: Sequence<A>): Sequence<A> => {
    if (count >= sequence.length) return sequence
    if (count <= 0) return EMPTY
    const { head, chunks, tail } = sequence
    if (count <= head.length) return { head: NONE, chunks: NONE, tail: head.slice(0, count), length: count }
    const position = count - head.length
    const whole = Math.floor(position / CHUNK)
    return {
      head,
      chunks: chunks.slice(0, whole),
      tail: (chunks[whole] ?? tail).slice(0, position % CHUNK),
      length: count,
    }
  }

/** Returns the elements with start ≤ index < end as an array. Large ranges do not overflow the call stack. */
export const slice = <A>(sequence: Sequence<A>, start = 0, end = sequence.length): readonly A[] => {
  const { head, chunks, tail } = sequence
  const from = Math.max(0, start)
  const to = Math.min(end, sequence.length)
  if (from >= to) return []
  if (to <= head.length) return head.slice(from, to)
  // These indexes are relative to the end of the head.
  const first = Math.max(0, from - head.length)
  const last = to - head.length
  const firstChunk = Math.floor(first / CHUNK)
  const lastChunk = Math.floor((last - 1) / CHUNK)
  // Returns the part of one chunk that is in the range. The tail counts as the chunk after the last full one.
  const part = (number: number): readonly A[] =>
    (chunks[number] ?? tail).slice(Math.max(0, first - number * CHUNK), Math.min(CHUNK, last - number * CHUNK))
  if (from >= head.length && firstChunk === lastChunk) return part(firstChunk)
  const parts = Array.from({ length: lastChunk - firstChunk + 1 }, (_, index) => part(firstChunk + index))
  return flatten([head.slice(from), ...parts])
}

/** Returns all elements as an array. */
export const toArray = <A>(sequence: Sequence<A>): readonly A[] => slice(sequence)

/**
 * Returns the index of the first element that satisfies `predicate`, or the length if none does. Uses binary search, so
 * the predicate must also hold for all later elements.
 */
export const lowerBound = <A>(sequence: Sequence<A>, predicate: (element: A) => boolean): number => {
  const search = (low: number, high: number): number => {
    if (low >= high) return low
    const middle = low + Math.floor((high - low) / 2)
    const element = at(sequence, middle)
    return element !== undefined && predicate(element) ? search(low, middle) : search(middle + 1, high)
  }
  return search(0, sequence.length)
}

/** Returns whether the parts have the sizes that the other functions rely on. */
export const isWellFormed = <A>({ head, chunks, tail, length }: Sequence<A>): boolean =>
  head.length < CHUNK &&
  tail.length < CHUNK &&
  chunks.every((chunk) => chunk.length === CHUNK) &&
  length === head.length + chunks.length * CHUNK + tail.length
