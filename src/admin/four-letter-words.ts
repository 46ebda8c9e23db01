/**
 * The four-letter words. An administrator sends a word as the first four bytes of a connection to the client port. The
 * server responds with text and closes the connection. The responses are defined in commands.ts.
 */
import type { AdminTarget, FourLetterResponse, Whitelist } from './commands.js'
import { COMMANDS, isWhitelisted } from './commands.js'
import { REPORT_WORD, reportOf } from './report.js'

/** A key of `FOUR_LETTER_WORDS`, or `REPORT_WORD`. */
export type FourLetterWord = string

/** Maps each of ZooKeeper's words to its response. */
export const FOUR_LETTER_WORDS = new Map(COMMANDS.flatMap(({ word }) => (word === undefined ? [] : [word])))

/** The size of the argument that follows `stmk`. */
export const ARGUMENT_BYTES = 8

/** The bytes that telnet sends on an interrupt. The server closes the connection without responding. */
export const TELNET_CLOSE = 0xfff4fffd

/** Apache ZooKeeper's default trace mask. */
export const DEFAULT_TRACE_MASK = 306n

const codeOf = (word: FourLetterWord): number => new DataView(new TextEncoder().encode(word).buffer).getUint32(0)

const BY_CODE = new Map([...FOUR_LETTER_WORDS.keys(), REPORT_WORD].map((word) => [codeOf(word), word]))

/** Decodes a four-letter word from an unsigned big-endian integer. Returns undefined for an unknown command. */
export const wordOf = (code: number): FourLetterWord | undefined => BY_CODE.get(code)

/** Returns a handler for four-letter words. The handler calls `server.view` only if the command needs it. */
export const makeFourLetterHandler =
  (whitelist: Whitelist, server: AdminTarget) =>
  (word: FourLetterWord, argument = 0n): FourLetterResponse => {
    if (word === REPORT_WORD) return `${JSON.stringify(reportOf(server.view()))}\n`
    const respond = isWhitelisted(whitelist, word) ? FOUR_LETTER_WORDS.get(word) : undefined
    return respond?.(server, argument) ?? `${word} is not executed because it is not in the whitelist.\n`
  }
