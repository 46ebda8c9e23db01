/**
 * `zab/oracle`: checks client histories and protocol events of any ZAB implementation, without any I/O.
 * {@link runLibrary} connects a JavaScript library to `zab fuzz --node`.
 *
 * {@includeCode ../docs/examples/oracle.ts}
 *
 * @module zab/oracle
 */
import { isLeft } from 'fp-ts/lib/Either.js'
import { checkParsedHistory } from './history/checker.js'
import { createParsedHistory, readText } from './history/reader.js'
import type { CheckResult } from './report/results.js'
import { renderText as renderWithOptions } from './report/text.js'
import type { Verdict } from './verdict.js'
import { inconclusive } from './verdict.js'

export type { Consistent, Coverage, Evidence, Inconclusive, Place, Verdict, Violation } from './verdict.js'
export type { Content, EventDetail, ProtocolEvent } from './protocol/event.js'
export type { ProtocolChecker, ProtocolOptions } from './protocol/checker.js'
export { checkProtocol, createProtocolChecker } from './protocol/checker.js'
export type { CheckResult } from './report/results.js'
export type { Adapter, BlockingDisk, Disk, SimulatedServer } from './runners/library/adapter.js'
export { runLibrary } from './runners/library/run-library.js'

/** Returns a text report that ends with a newline. Violations come first. Control characters in the input are escaped. */
export const renderText = (results: readonly CheckResult[]): string => renderWithOptions(results)

/**
 * Returns the verdict on a client history with one JSON event per line. An invalid line gives an inconclusive verdict
 * that includes `source` and the line number. docs/schemas/history.schema.json defines the events.
 */
export const checkHistory = (lines: Iterable<string>, source = 'history'): Verdict => {
  const reading = createParsedHistory()
  let line = 0
  for (const text of lines) {
    line += 1
    if (text.trim() === '') continue
    const done = readText(reading, line, text)
    if (isLeft(done)) return inconclusive(`${source}:${line}: ${done.left}`)
  }
  return checkParsedHistory(source, reading)
}
