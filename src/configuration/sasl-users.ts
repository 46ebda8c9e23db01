/**
 * Parses SASL users from a JAAS file or from `user:password` lines. Passwords never leave this module, which returns
 * only derived secrets (`secretOf`). Errors quote nothing from the file except section names.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { chain, left, right } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import type { ConfigurationError } from '../service/configuration/error.js'
import { secretOf } from '../service/sasl/digest-md5.js'
import type { Users } from '../service/sasl/server.js'
import type { Secret } from '../service/secret.js'

/** The prefix of login module options that define a user, as in `user_bob="secret"`. */
const USER = 'user_'

/** Parses `user:password` lines, skipping blank lines and comments. Returns an error for the first invalid line. */
export const usersOfLines = (text: string, file: string): Either<ConfigurationError, Users> => {
  const users = new Map<string, Secret>()
  for (const [index, line] of text.split(/\r?\n/).entries()) {
    if (line.trim() === '' || line.startsWith('#')) continue
    const colon = line.indexOf(':')
    if (colon <= 0)
      return left(
        usersError(file, index + 1, 'the line is not in user:password format', 'use a line such as bob:secret'),
      )
    users.set(line.slice(0, colon), secretOf(line.slice(0, colon), line.slice(colon + 1)))
  }
  return right(users)
}

/**
 * Parses the users in one section of a JAAS file. A missing section has no users. Example:
 * `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="secret"; };`
 */
export const usersOfJaas = (text: string, file: string, section: string): Either<ConfigurationError, Users> =>
  pipe(
    readSection(text, file, section),
    chain(({ line, options, hasOtherModule }) => {
      const users = [...options]
        .filter(([name]) => name.startsWith(USER))
        .map(([name, password]) => [name.slice(USER.length), password] as const)
      if (users.some(([, password]) => password.includes('${'))) return left(placeholderError(file, line))
      // An unsupported login module is an error, because ignoring it would lock out users that Apache ZooKeeper admits.
      return users.length === 0 && hasOtherModule
        ? left(noUsersError(file, line, section))
        : right(new Map(users.map(([user, password]) => [user, secretOf(user, password)])))
    }),
  )

/** Java replaces a placeholder with a system property. Taken literally, it would be a password that is no secret. */
const placeholderError = (file: string, line: number): ConfigurationError =>
  usersError(file, line, 'a password refers to a system property, which is not supported', 'write the password itself')

const noUsersError = (file: string, line: number, section: string): ConfigurationError =>
  usersError(
    file,
    line,
    `the section ${section} defines no users, and Kerberos is not supported`,
    `use org.apache.zookeeper.server.auth.DigestLoginModule with ${USER}name="password"`,
  )

interface Section {
  readonly line: number
  /** The section's `name="value"` options. */
  readonly options: ReadonlyMap<string, string>
  /** The first login module is not DigestLoginModule. Usually it is Kerberos. */
  readonly hasOtherModule: boolean
}

/** Parses one named section of a JAAS file, `name { module flag key="value" …; };`. A missing section is empty. */
const readSection = (text: string, file: string, section: string): Either<ConfigurationError, Section> => {
  const tokens = tokenize(text)
  const unterminated = tokens.find(({ kind }) => kind === 'unterminated')
  if (unterminated !== undefined)
    return left(usersError(file, unterminated.line, 'unterminated string or comment', 'add the closing delimiter'))
  const start = startOf(tokens, section)
  const first = tokens[start]
  if (first === undefined) return right({ line: 0, options: new Map(), hasOtherModule: false })
  const end = tokens.findIndex((token, at) => at > start && isPunctuation(token, '}'))
  if (end < 0) return left(usersError(file, first.line, `the section ${section} is not closed`, 'close it with };'))
  const options = new Map<string, string>()
  // Skip the section's name and opening brace, and collect each `name = value` triple.
  for (let at = start + 2; at < end; at++) {
    const [name, equals, value] = [tokens[at], tokens[at + 1], tokens[at + 2]]
    if (name?.kind !== 'word' || !isPunctuation(equals, '=')) continue
    if (value === undefined || value.kind === 'punctuation')
      return left(usersError(file, name.line, 'a user has no password', `use ${USER}name="password"`))
    options.set(name.text, value.text)
  }
  const loginModule = tokens[start + 2]
  const hasOtherModule = loginModule?.kind === 'word' && !loginModule.text.endsWith('DigestLoginModule')
  return right({ line: first.line, options, hasOtherModule })
}

/** Returns the index of the token that names the section, or -1 if the section is missing. */
const startOf = (tokens: readonly Token[], section: string): number =>
  tokens.findIndex(
    (token, at) => token.text === section && token.kind !== 'punctuation' && isPunctuation(tokens[at + 1], '{'),
  )

const usersError = (file: string, line: number, reason: string, remedy: string): ConfigurationError => ({
  kind: 'Invalid',
  file,
  line,
  key: 'users',
  reason,
  remedy,
})

interface Token {
  readonly kind: 'word' | 'quoted' | 'punctuation' | 'unterminated'
  readonly text: string
  readonly line: number
}

const isPunctuation = (token: Token | undefined, mark: string): boolean =>
  token?.kind === 'punctuation' && token.text === mark

/** Matches whitespace, a comment, a string, a punctuation mark or a word. Unterminated strings and comments match too. */
const LEXEME = /\s+|\/\/[^\n]*|\/\*[^]*?(?<commentEnd>\*\/|$)|"(?:[^"\\\n]|\\[^])*(?<stringEnd>"?)|[{}=;]|[^\s{}=;"]+/gy

/** Splits a JAAS file into tokens, skipping comments and whitespace. Stops at an unterminated string or comment. */
const tokenize = (text: string): readonly Token[] => {
  const tokens: Token[] = []
  let line = 1
  for (const { 0: part, groups: { commentEnd, stringEnd } = {} } of text.matchAll(LEXEME)) {
    // Each group captures a closing delimiter. It is empty if the delimiter is missing, and undefined for other tokens.
    if (commentEnd === '' || stringEnd === '') return [...tokens, { kind: 'unterminated', text: '', line }]
    if (stringEnd !== undefined)
      tokens.push({ kind: 'quoted', text: part.slice(1, -1).replaceAll(/\\([^])/g, '$1'), line })
    else if ('{}=;'.includes(part)) tokens.push({ kind: 'punctuation', text: part, line })
    // The remaining text is a word, unless it is whitespace or starts a comment.
    else if (!/^(?:\s|\/[/*])/.test(part)) tokens.push({ kind: 'word', text: part, line })
    line += part.split('\n').length - 1
  }
  return tokens
}
