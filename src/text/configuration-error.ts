/** Configuration errors and warnings, with their location, reason and suggested fix. */

export interface FileLocation {
  readonly file: string
  /** The 1-based line number, or 0 if the problem is a missing line. */
  readonly line: number
}

export interface ConfigurationError extends FileLocation {
  readonly kind: 'Unreadable' | 'Unsupported' | 'Malformed' | 'Missing' | 'Invalid' | 'Conflict'
  /** The setting, or the empty string if the error concerns none. */
  readonly key: string
  readonly reason: string
  readonly remedy: string
}

/** A warning about a setting that is ignored or may have an unintended effect. */
export interface ConfigurationWarning extends FileLocation {
  readonly key: string
  readonly reason: string
}

/** Real paths are shorter than a word may be, and our own sentences are shorter than a part. */
const [MAX_WORD_LENGTH, MAX_PART_LENGTH] = [300, 1000]

/** Omits the middle of a text above `length`. It keeps both ends, because a sentence may name its cause after the value. */
export const elide = (text: string, length: number): string =>
  text.length <= length ? text : `${text.slice(0, length / 4)}…${text.slice(-length / 4)}`

/** Any part of a message may quote a value. This keeps the part short, and on its line. */
const showPart = (text: string): string =>
  elide(
    text.replaceAll(/[^ ]+/g, (word) => elide(word, MAX_WORD_LENGTH)),
    MAX_PART_LENGTH,
  ).replaceAll('\n', '\\u000a')

/** Formats a warning as `file:line: key: reason`. */
export const showWarning = ({ file, line, key, reason }: ConfigurationWarning): string =>
  `${showPart(file)}${line === 0 ? '' : `:${line}`}: ${key && `${showPart(key)}: `}${showPart(reason)}`

/** Formats an error as `file:line: key: reason; remedy`. */
export const showError = (error: ConfigurationError): string => `${showWarning(error)}; ${showPart(error.remedy)}`

/** Returns one line per problem, until the lines exceed `maxLength` characters. A last line then counts the rest. */
const firstLines = <A>(problems: readonly A[], show: (problem: A) => string, maxLength: number): readonly string[] => {
  const lines: string[] = []
  let length = 0
  for (const problem of problems) {
    if (length > maxLength) return [...lines, `… and at least ${problems.length - lines.length} more`]
    const line = show(problem)
    lines.push(line)
    // An unprintable character is printed as an escape.
    length += line.replaceAll(/\p{C}/gu, '\\u0000').length
  }
  return lines
}

/** Formats about a screen of errors, one per line. A wrong file may have an error on every line. */
export const errorLines = (errors: readonly ConfigurationError[]): readonly string[] =>
  firstLines(errors, showError, 6000)

/** Formats the warnings, one per line. The server starts despite them, so it shows many more than errors. */
export const warningLines = (warnings: readonly ConfigurationWarning[]): readonly string[] =>
  firstLines(warnings, showWarning, 50_000)
