/** Reads client histories and traces from files. */
import type { Either } from 'fp-ts/lib/Either.js'
import { bimap, isLeft, left, right } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import { checkParsedHistory } from '../history/checker.js'
import { createParsedHistory, readText } from '../history/reader.js'
import { isJepsen, JepsenReader } from '../history/registers/jepsen.js'
import type { RegisterOptions } from '../history/registers/checker.js'
import { checkRegisters } from '../history/registers/checker.js'
import { linesOf } from './lines.js'
import type { Verdict } from '../verdict.js'
import { problemOf } from '../../src/shell/runtime/problem.js'
import { readLine } from '../trace/line.js'
import type { Trace } from '../trace/checker.js'

/** Reads a client history line by line, in the native or the Jepsen format. */
interface HistoryChecker {
  readonly read: (line: number, text: string) => Either<string, undefined>
  readonly check: () => Either<string, Verdict>
}

const nativeChecker = (file: string, { maxMoves }: RegisterOptions): HistoryChecker => {
  const reading = createParsedHistory()
  return {
    read: (line, text) => readText(reading, line, text),
    check: () => right(checkParsedHistory(file, reading, maxMoves)),
  }
}

const jepsenChecker = (file: string, options: RegisterOptions): HistoryChecker => {
  const reader = new JepsenReader()
  return {
    read: (line, text) => reader.read(line, text),
    check: () =>
      pipe(
        reader.end(),
        bimap(
          (problem) => `${file}: ${problem}`,
          (history) => checkRegisters(file, history, options),
        ),
      ),
  }
}

/** Lines between two progress reports. */
const PROGRESS_LINES = 1000

/**
 * Reads a history, and returns the function that checks it, or a read error as `file:line: reason`. The first line
 * determines the format.
 */
export const readHistoryFile = async (
  file: string,
  options: RegisterOptions,
  onProgress: (text: string) => void,
): Promise<Either<string, HistoryChecker['check']>> => {
  let history: HistoryChecker | undefined
  let line = 0
  try {
    for await (const text of linesOf(file)) {
      line += 1
      if (line % PROGRESS_LINES === 0) onProgress(`read ${file} up to line ${line}`)
      if (text.trim() === '') continue
      history ??= (isJepsen(text) ? jepsenChecker : nativeChecker)(file, options)
      const done = history.read(line, text)
      if (isLeft(done)) return left(`${file}:${line}: ${done.left}`)
    }
  } catch (error) {
    return left(`${file} cannot be read: ${problemOf(error)}`)
  }
  return right((history ?? nativeChecker(file, options)).check)
}

/** Yields the lines of a trace file. On an invalid line, it rejects with `file:line: reason`. */
export async function* openTrace(file: string, onProgress: (text: string) => void): Trace {
  let line = 0
  for await (const text of linesOf(file)) {
    line += 1
    if (line % PROGRESS_LINES === 0) onProgress(`checked ${file} up to line ${line}`)
    if (text.trim() === '') continue
    // Decoding replaces invalid bytes, which would make different contents equal.
    if (text.includes('\ufffd')) throw new Error(`${file}:${line}: invalid UTF-8. Write binary content in hexadecimal`)
    const read = readLine(text)
    if (isLeft(read)) throw new Error(`${file}:${line}: ${read.left}`)
    yield { place: { source: file, unit: 'line', position: line }, line: read.right }
  }
}
