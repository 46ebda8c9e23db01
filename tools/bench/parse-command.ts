/** Splits a command line into arguments. Quoting is the only supported shell syntax. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'

/** The placeholder for the path of zoo.cfg. */
const CONFIG_PLACEHOLDER = '{cfg}'

/**
 * Parses a command template. Returns a function that builds the argument list for a given zoo.cfg path, or a Left with
 * the syntax error.
 */
export const parseCommand = (text: string): Either<string, (zooCfg: string) => readonly string[]> => {
  // An argument is a run of quoted strings and other non-space characters.
  const tokens = text.match(/(?:[^\s"']|"[^"]*"|'[^']*')+/g) ?? []
  // A quote that remains after removing all quoted strings has no partner.
  if (/["']/.test(text.replace(/"[^"]*"|'[^']*'/g, ''))) return left('A quote is not closed.')
  const unquoted = tokens.map((token) => token.replace(/"([^"]*)"|'([^']*)'/g, '$1$2'))
  if (!unquoted.some((token) => token.includes(CONFIG_PLACEHOLDER)))
    return left(`The command must contain ${CONFIG_PLACEHOLDER}, the placeholder for the path of zoo.cfg.`)
  return right((zooCfg) => unquoted.map((token) => token.replaceAll(CONFIG_PLACEHOLDER, zooCfg)))
}
