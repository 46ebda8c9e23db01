/**
 * Parses a JAAS file as Java's `ConfigFile` does. Errors quote nothing from the file except section names.
 *
 *     Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="secret"; };
 *
 * It also accepts slips that Java refuses and that have one meaning: missing or extra semicolons, a comma after a string,
 * comments with `#`, and unquoted words such as `1234` or `user_bob@example.org`.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { ConfigurationError } from '../text/configuration-error.js'
import { MAX_SETTING_LENGTH, type Property, SETTING_TOO_LONG } from '../text/properties.js'
import { countLineEnds, encodingErrorIn, excessLinesIn, MAX_LINES } from './text-file.js'

export interface Section {
  readonly line: number
  /** The class names of the login modules. */
  readonly modules: readonly string[]
  /** The options of all modules, in their order. Placeholders such as `${user.home}` are not expanded. */
  readonly options: readonly Property[]
}

/** Returns the sections by name, or the first error. */
export const parseJaas = (text: string, file: string): Either<ConfigurationError, ReadonlyMap<string, Section>> => {
  const tokenized = tokenize(text, file)
  if (isLeft(tokenized)) return tokenized
  const tokens = tokenized.right
  const sections = new Map<string, Section>()
  for (let at = 0; at < tokens.length; at++) {
    const name = tokens[at]
    if (name === undefined || name.kind === ';') continue
    const fail = (reason: string, remedy: string) => left(syntaxError(file, name.line, reason, remedy))
    if (name.kind !== 'text' || tokens[at + 1]?.kind !== '{')
      return fail('this text is outside every section', 'move it between the braces of a section, as in Server { … };')
    if (sections.has(name.text)) return fail(`there are two sections ${name.text}`, 'merge them')
    const start = at + 2
    do at++
    while (at < tokens.length && tokens[at]?.kind !== '}')
    const body = tokens.slice(start, at)
    if (at === tokens.length || body.some(({ kind }) => kind === '{'))
      return fail(`the section ${name.text} is not closed`, 'close it with }; and put values with { in double quotes')
    const section = parseBody(body, file)
    if (isLeft(section)) return section
    sections.set(name.text, { line: name.line, ...section.right })
  }
  return right(sections)
}

const FLAG = /^(?:required|requisite|sufficient|optional)$/i

/** Parses the tokens between the braces of a section: `module flag` and `key = value`. */
const parseBody = (body: readonly Token[], file: string): Either<ConfigurationError, Omit<Section, 'line'>> => {
  const modules: string[] = []
  const options: Property[] = []
  for (let at = 0; at < body.length; at++) {
    const [first, second, third] = body.slice(at, at + 3)
    if (first === undefined || first.kind === ';') continue
    if (first.kind === 'text' && second?.kind === 'text' && FLAG.test(second.text)) {
      modules.push(first.text)
      at += 1
    } else if (first.kind === 'text' && second?.kind === '=' && third?.kind === 'text') {
      options.push({ key: first.text, value: third.text, line: first.line })
      at += 2
    } else {
      const remedy = 'write an option as name="value", and "required" after the class of a login module'
      return left(syntaxError(file, first.line, 'this is neither an option nor a login module', remedy))
    }
  }
  return right({ modules, options })
}

interface Token {
  /** Java makes no difference between a word and a string, so both are `text`. */
  readonly kind: 'text' | (typeof MARKS)[number]
  readonly text: string
  readonly line: number
}

const MARKS = ['{', '}', '=', ';'] as const

/**
 * Matches whitespace or a comment, the start of a string, a mark, a word, or a stray character.
 *
 * Java begins a comment at any slash. Two such slashes are stray here: one within a value, as in `user_bob=a/b`, which
 * would shorten a password, and one at the end of a line, which would hide the next line.
 */
const LEXEME =
  /(?<ignored>\s+|\/\*[^]*?\*\/|(?:#|\/\/|(?<![^\s;{}"])\/[^*\r\n])[^\r\n]*)|["{}=;]|[^\s{}=;"'/,“”„‘’]+|(?<stray>[^])/y

/** The engine needs memory for each character, so this pattern never gets more text than a setting may have. */
const STRING = /^"((?:[^"\\\r\n]|\\[^])*)(",?)?/

/** This allows an option and a semicolon on every line. */
const MAX_TOKENS = 4 * MAX_LINES

/** Splits a file into tokens, without comments and whitespace. */
const tokenize = (text: string, file: string): Either<ConfigurationError, readonly Token[]> => {
  const excess = excessLinesIn(text, file)
  if (excess !== undefined) return left(excess)
  const tokens: Token[] = []
  for (let at = 0, line = 1; at < text.length;) {
    LEXEME.lastIndex = at
    const { 0: lexeme = '', groups: { ignored, stray } = {} } = LEXEME.exec(text) ?? {}
    const string = lexeme === '"' ? STRING.exec(text.slice(at, at + MAX_SETTING_LENGTH + 2)) : null
    const [part, content, end] = string ?? [lexeme]
    if (ignored === undefined) {
      if (part.length > MAX_SETTING_LENGTH) return left({ ...SETTING_TOO_LONG, file, line })
      if (stray !== undefined || (string !== null && end === undefined)) return left(strayError(lexeme, file, line))
      const error = tokens.length < MAX_TOKENS ? encodingErrorIn(part, { file, line }) : tooManyTokens(file, line)
      if (error !== undefined) return left(error)
      const kind = MARKS.find((mark) => mark === part) ?? 'text'
      tokens.push({ kind, text: content?.replaceAll(ESCAPE, unescape) ?? part, line })
    }
    at += part.length
    line += countLineEnds(part)
  }
  return right(tokens)
}

/** Java's `StreamTokenizer` knows the escapes of C, with octal numbers up to 377. It has no `\u`. */
const ESCAPE = /\\(?:([0-3][0-7]{2}|[0-7]{1,2})|([^]))/g
const CONTROLS: Readonly<Record<string, string>> = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' }

const unescape = (_: string, octal: string | undefined, character: string): string =>
  octal === undefined ? (CONTROLS[character] ?? character) : String.fromCharCode(parseInt(octal, 8))

const tooManyTokens = (file: string, line: number): ConfigurationError =>
  syntaxError(file, line, `the file has more than ${MAX_TOKENS} words and marks`, 'check that it is the right file')

const strayError = (character: string, file: string, line: number): ConfigurationError =>
  character === '"'
    ? syntaxError(file, line, 'a string is not closed', 'end it with ". Within a string, write \\" and \\\\')
    : syntaxError(
        file,
        line,
        'the line has a /, a comma or a quotation mark other than " outside a string, or a comment that is not closed',
        'put each value in double quotes, separate options by spaces, and close the comment with */',
      )

const syntaxError = (file: string, line: number, reason: string, remedy: string): ConfigurationError => ({
  kind: 'Malformed',
  file,
  line,
  key: '',
  reason,
  remedy,
})
