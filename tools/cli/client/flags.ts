/**
 * Parses the arguments of shell commands. As in zkCli.sh, a quoted argument may contain spaces, and a flag has one dash
 * and may appear anywhere among the arguments.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'

/**
 * Maps each flag name, without its dash, to its kind. A `list` is a value with commas, and a repetition extends it. Any
 * other flag can have only one value.
 */
export type Flags = Readonly<Record<string, 'boolean' | 'value' | 'list'>>

export interface CommandArguments {
  /** The positional arguments. */
  readonly words: readonly string[]
  /** The flags and their values. A flag without a value maps to `''`. */
  readonly flags: ReadonlyMap<string, string>
}

/**
 * Separates flags from positional arguments. Negative numbers and all arguments after `--` are positional. Returns Left
 * for an unknown flag, a missing value or a second value.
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
    const given = flagsIn(flags, word.slice(1))
    if (given === undefined)
      return left(`Unrecognized option: ${word}; put -- before an argument that starts with a dash`)
    for (const [name, attached] of given) {
      // A flag whose value is not attached consumes the next word.
      const value = attached ?? words[++index]
      if (value === undefined) return left(`Missing argument for option: ${name}`)
      const before = found.get(name) ?? value
      if (before !== value && flags[name] !== 'list') return left(`Option -${name} is given twice; give it once`)
      found.set(name, before === value ? value : `${before},${value}`)
    }
  }
  return right({ words: others, flags: found })
}

type GivenFlag = readonly [name: string, value: string | undefined]

/** Reads the forms that zkCli.sh accepts: `-v`, `-v=5`, `-v5`, `-sw` and `-sv5`. Returns undefined for an unknown flag. */
const flagsIn = (flags: Flags, text: string): readonly GivenFlag[] | undefined => {
  const kindOf = (name: string) => (Object.hasOwn(flags, name) ? flags[name] : undefined)
  const takesValue = (name: string): boolean => kindOf(name) === 'value' || kindOf(name) === 'list'
  const [name = ''] = text.split('=', 1)
  if (takesValue(name)) return [[name, name === text ? undefined : text.slice(name.length + 1)]]
  const given: GivenFlag[] = []
  for (const [at, letter] of [...text].entries()) {
    // Attached values are numbers, so that data such as `-very` is not taken for a flag.
    const rest = text.slice(at + 1)
    if (takesValue(letter) && /^(?:-?\d+)?$/.test(rest)) return [...given, [letter, rest || undefined]]
    if (kindOf(letter) !== 'boolean') return undefined
    given.push([letter, ''])
  }
  return given
}

/**
 * Returns the arguments of a line, or Left for an unclosed quote. Quotes are special only at the start of an argument,
 * so compact JSON needs no quoting. As in zkCli.sh, only ASCII white space separates, so a no-break space is data.
 */
export const splitArguments = (line: string): Either<string, readonly string[]> => {
  const words: string[] = []
  for (const [word, double, single] of line.matchAll(/"[^"]*("?)|'[^']*('?)|[^\t-\r ]+/g)) {
    // The closing quote is undefined for an unquoted word, and empty if the line ends inside the quotes.
    const closingQuote = double ?? single
    if (closingQuote === '')
      return left(
        `unclosed quote ${word.charAt(0)} before ${word.slice(1)}; close it, or put the other kind of quotes around the argument`,
      )
    words.push(closingQuote === undefined ? word : word.slice(1, -1))
  }
  return right(words)
}
