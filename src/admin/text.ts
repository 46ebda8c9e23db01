/** Formats numbers as Apache ZooKeeper does, and splits long responses into chunks. */
import { limits } from '../configuration/limits.js'
import { pluralize } from '../text/quantities.js'

/** Formats a number with one to four decimal places, such as `0.0` or `3.6667`. */
export const showDecimal = (value: number): string => {
  const rounded = Math.round(value * 10_000) / 10_000
  return Number.isInteger(rounded) ? rounded.toFixed(1) : String(rounded)
}

/** Joins parts and yields one chunk per time slice. An empty part is a unit of work that produced no output. */
export function* inChunks(parts: Iterable<string>): Generator<string, void> {
  let chunk = ''
  let steps = 0
  for (const part of parts) {
    chunk += part
    steps += 1
    if (steps < limits.listingLinesPerSlice && chunk.length < limits.sliceBytes) continue
    yield chunk
    chunk = ''
    steps = 0
  }
  yield chunk
}

/**
 * Returns the chunks of a listing. Lines beyond the size limit are dropped, but the
 * closing text `end` is always written.
 */
export function* listing(lines: Iterable<string>, end = '', header = ''): Generator<string, void> {
  /** Yields the header, the lines that fit in the size limit, a count of the omitted lines, and `end`. */
  function* bounded(): Generator<string, void> {
    let remaining: number = limits.listingCharacters
    let omitted = 0
    yield header
    for (const line of lines) {
      remaining -= line.length
      if (remaining < 0 && line !== '') omitted += 1
      yield remaining < 0 ? '' : line
    }
    yield (omitted === 0 ? '' : `(${pluralize(omitted, 'more line')} omitted: the response reached its size limit)\n`) +
      end
  }
  yield* inChunks(bounded())
}
