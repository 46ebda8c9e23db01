/** Reads the argument of `zab fuzz --replay`: a token, a schedule in JSON, or a file with any number of them. */
import { existsSync } from 'node:fs'
import type { Either } from 'fp-ts/lib/Either.js'
import { bimap, isLeft, isRight, left, traverseReadonlyNonEmptyArrayWithIndex } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import type { ReadonlyNonEmptyArray } from 'fp-ts/lib/ReadonlyNonEmptyArray.js'
import { readStrictTextSync } from '../../../src/host/node/small-file.js'
import { showError } from '../../../src/text/configuration-error.js'
import type { Replayable } from './token.js'
import { TOKEN_HINT, unpackToken } from './token.js'

export interface SavedSchedule {
  /** The line on which the schedule begins, counted from 1. */
  readonly line: number
  readonly scenario: Replayable
}

/** All schedules are decoded before the first runs, and a short token can stand for megabytes. */
export const MAX_SCHEDULES = 1000

/** Returns every schedule of the source, or the first error with its line. */
export const readSchedules = (source: string): Either<string, ReadonlyNonEmptyArray<SavedSchedule>> => {
  if (/^\s*(?:\{|zab\d+\.)/.test(source)) return parseSchedules(source, () => '')
  if (!existsSync(source)) return left(`${source} is neither a file nor a replay token. ${TOKEN_HINT}`)
  const text = readStrictTextSync(source)
  return isLeft(text) ? left(showError(text.left)) : parseSchedules(text.right, (line) => `${source}:${line}: `)
}

const parseSchedules = (
  text: string,
  placeOf: (line: number) => string,
): Either<string, ReadonlyNonEmptyArray<SavedSchedule>> => {
  const [first = { line: 1, parts: [] }, ...others] = entriesOf(text)
  const parse = (entry: Entry): Either<string, SavedSchedule> =>
    pipe(
      unpackToken(entry.parts.join(isJson(entry) ? '\n' : '').trim()),
      bimap(
        (why) => placeOf(entry.line) + why,
        (scenario) => ({ line: entry.line, scenario }),
      ),
    )
  const excess = others[MAX_SCHEDULES - 1]
  // If the first entry is invalid too, the file is probably something else, and that entry's error says more.
  if (excess !== undefined && isRight(parse(first)))
    return left(`${placeOf(excess.line)}a file may have at most ${MAX_SCHEDULES} schedules. Split it`)
  return traverseReadonlyNonEmptyArrayWithIndex((_, entry: Entry) => parse(entry))([first, ...others])
}

/** The lines of one schedule. */
interface Entry {
  readonly line: number
  readonly parts: string[]
}

/**
 * Splits a text into its schedules, and omits blank lines and the comments between them, which begin with `#`.
 * A terminal may have wrapped a token, so a line without a prefix continues it. Within JSON, a closing brace is never
 * followed by an opening one, so those two separate schedules.
 */
const entriesOf = (text: string): readonly Entry[] => {
  const entries: Entry[] = []
  for (const [index, whole] of text.split(/\r\n?|\n/).entries()) {
    const part = whole.trim()
    const last = entries.at(-1)
    // An empty part keeps the line numbers in an error about JSON.
    if (part === '' || part.startsWith('#')) last?.parts.push('')
    else if (last !== undefined && continues(last, part)) last.parts.push(part)
    else if (entries.push({ line: index + 1, parts: [part] }) > MAX_SCHEDULES) break
  }
  return entries
}

const isJson = ({ parts: [first = ''] }: Entry): boolean => /^[{[]/.test(first)

const continues = (entry: Entry, part: string): boolean => {
  if (!isJson(entry)) return /^[\w-]+$/.test(part)
  return !/^zab\d+\./.test(part) && !(part.startsWith('{') && entry.parts.findLast(Boolean)?.endsWith('}') === true)
}
