/** Builds and checks the lines of a history file. */
import * as E from 'fp-ts/lib/Either.js'
import { readEvent } from '../../../oracle/history/codec.js'
import { checkParsedHistory } from '../../../oracle/history/checker.js'
import { createParsedHistory, read } from '../../../oracle/history/reader.js'
import type { Verdict } from '../../../oracle/verdict.js'

const MOVES = 20_000

export const checkLines = (lines: readonly string[], moves = MOVES): Verdict | string => {
  const reading = createParsedHistory()
  for (const [index, text] of lines.entries()) {
    const done = E.chain((event: Parameters<typeof read>[2]) => read(reading, index + 1, event))(readEvent(text))
    if (E.isLeft(done)) return `${index + 1}: ${done.left}`
  }
  return checkParsedHistory('run.ndjson', reading, moves)
}

export const kindOf = (verdict: Verdict | string): string => (typeof verdict === 'string' ? verdict : verdict.kind)

export const invokeLine = (session: string, xid: number, operation: object): string =>
  JSON.stringify({ event: 'invoke', session, xid, operation })
export const returnLine = (session: string, xid: number, zxid: string | undefined, result: object): string =>
  JSON.stringify({ event: 'return', session, xid, zxid, result })

export const create = { op: 'create', path: '/a', data: 'old' }
export const set = { op: 'setData', path: '/a', data: 'new' }
export const get = { op: 'getData', path: '/a' }

export const written = [
  invokeLine('writer', 1, create),
  returnLine('writer', 1, '1:1', { path: '/a' }),
  invokeLine('writer', 2, set),
  returnLine('writer', 2, '1:2', {}),
]

/** A request and its response. */
export const call = (
  session: string,
  xid: number,
  operation: object,
  result: object,
  zxid?: string,
): readonly string[] => [invokeLine(session, xid, operation), returnLine(session, xid, zxid, result)]

/** Returns the violated clause, or the kind of verdict if there is no violation. */
export const outcomeOf = (...lines: readonly (string | readonly string[])[]): string => {
  const verdict = checkLines(lines.flat())
  return typeof verdict === 'object' && verdict.kind === 'Violation' ? verdict.clauses.join() : kindOf(verdict)
}

/** Declares that the zxids in reply headers have ZooKeeper's meaning. */
export const EXACT = JSON.stringify({ event: 'history', version: 1, zxids: 'exact' })

export const HEADER = JSON.stringify({ event: 'history', version: 1, records: ['connections', 'watches'] })
