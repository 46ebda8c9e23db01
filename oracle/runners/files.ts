/** Reads client histories and traces from files. */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, map, right } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import { checkParsedHistory } from '../history/checker.js'
import { createParsedHistory, readText } from '../history/reader.js'
import { createRegisters, isJepsen, readOperation, registersOf } from '../history/registers/jepsen.js'
import { checkRegisters } from '../history/registers/checker.js'
import { linesOf } from './lines.js'
import type { Verdict } from '../verdict.js'
import { problemOf } from '../../src/shell/runtime/problem.js'
import { readLine } from '../trace/codec.js'
import type { TraceSource } from '../trace/merge.js'

export interface HistoryOptions {
  /** The initial value of Jepsen registers. */
  readonly initial: string
  /** The limit on the steps of the search for a valid order. */
  readonly maxMoves: number
}

/** Reads a client history line by line, in the native or the Jepsen format. */
interface HistoryChecker {
  readonly read: (line: number, text: string) => Either<string, undefined>
  readonly check: () => Either<string, Verdict>
}

const nativeChecker = (file: string, { maxMoves }: HistoryOptions): HistoryChecker => {
  const reading = createParsedHistory()
  return {
    read: (line, text) => readText(reading, line, text),
    check: () => right(checkParsedHistory(file, reading, maxMoves)),
  }
}

const jepsenChecker = (file: string, { initial, maxMoves }: HistoryOptions): HistoryChecker => {
  const registers = createRegisters()
  return {
    read: (line, text) => readOperation(registers, line, text),
    check: () =>
      pipe(
        registersOf(registers),
        map((all) => checkRegisters(file, all, { initial, maximumMoves: maxMoves }, registers.failed)),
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
  options: HistoryOptions,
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

/** Opens a trace file. On an invalid line, `next` rejects with `file:line: reason`. */
export const openTrace = (file: string, onProgress: (text: string) => void): TraceSource => {
  const lines = linesOf(file)
  let line = 0
  return {
    name: file,
    next: async () => {
      for (;;) {
        const { done, value: text } = await lines.next()
        if (done === true) return undefined
        line += 1
        if (line % PROGRESS_LINES === 0) onProgress(`checked ${file} up to line ${line}`)
        if (text.trim() === '') continue
        const read = readLine(text)
        if (isLeft(read)) throw new Error(`${file}:${line}: ${read.left}`)
        return { line, value: read.right }
      }
    },
  }
}
