/**
 * Parses the arguments of shell commands. As in zkCli.sh, a quoted argument may contain spaces, and a flag has one dash
 * and may appear anywhere among the arguments.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'

/** Maps each flag name, without its dash, to whether the flag takes a value. */
export type Flags = Readonly<Record<string, 'boolean' | 'value'>>

export interface CommandArguments {
  /** The positional arguments. */
  readonly words: readonly string[]
  /** The flags and their values. A flag without a value maps to `''`. */
  readonly flags: ReadonlyMap<string, string>
}

/**
 * Separates flags from positional arguments. Negative numbers and all arguments after `--` are positional. Returns Left
 * for an unknown flag or a missing value.
 */
export const argumentsOf = (flags: Flags, words: readonly string[]): Either<string, CommandArguments> => {
  const found = new Map<string, string>()
  const others: string[] = []
  for (let index = 0; index < words.length; index++) {
    const word = words[index] ?? ''
    if (word === '--') return right({ words: [...others, ...words.slice(index + 1)], flags: found })
    const isFlag = /^-[^\d]/.test(word)
    if (!isFlag) {
      others.push(word)
      continue
    }
    const names = namesIn(flags, word.slice(1))
    if (names === undefined)
      return left(`Unrecognized option: ${word}; put -- before an argument that starts with a dash`)
    for (const name of names) {
      // A flag with a value consumes the next word.
      const value = flags[name] === 'value' ? words[++index] : ''
      if (value === undefined) return left(`Missing argument for option: ${name}`)
      found.set(name, value)
    }
  }
  return right({ words: others, flags: found })
}

/** Expands combined flags, such as `-sw` to `-s -w`. Returns undefined for an unknown flag. */
const namesIn = (flags: Flags, text: string): readonly string[] | undefined => {
  if (Object.hasOwn(flags, text)) return [text]
  const letters = [...text]
  return letters.every((letter) => Object.hasOwn(flags, letter) && flags[letter] === 'boolean') ? letters : undefined
}

/**
 * Returns the arguments of a line, or Left for an unclosed quote. Quotes are special only at the start of an argument,
 * so compact JSON needs no quoting.
 */
export const splitArguments = (line: string): Either<string, readonly string[]> => {
  const words: string[] = []
  for (const [word, double, single] of line.matchAll(/"[^"]*("?)|'[^']*('?)|\S+/g)) {
    // The closing quote is undefined for an unquoted word, and empty if the line ends inside the quotes.
    const closingQuote = double ?? single
    if (closingQuote === '') return left(`unclosed quote ${word.charAt(0)} before ${word.slice(1)}`)
    words.push(closingQuote === undefined ? word : word.slice(1, -1))
  }
  return right(words)
}
