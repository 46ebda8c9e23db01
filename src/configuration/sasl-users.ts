/**
 * Parses SASL users from a JAAS file or from `user:password` lines. Passwords never leave this module, which returns
 * only derived secrets (`secretOf`). Errors quote nothing from the file except section names.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { ConfigurationError } from '../text/configuration-error.js'
import { MAX_SETTING_LENGTH, SETTING_TOO_LONG } from '../text/properties.js'
import { secretOf } from '../service/sasl/digest-md5.js'
import type { Users } from '../service/sasl/server.js'
import type { Secret } from '../service/secret.js'
import { parseJaas } from './jaas.js'
import { encodingErrorIn, excessLinesIn, isQuoted } from './text-file.js'

/** The prefix of login module options that define a user, as in `user_bob="secret"`. */
const USER = 'user_'

/** Parses `user:password` lines, skipping blank lines and comments. Returns an error for the first invalid line. */
export const usersOfLines = (text: string, file: string): Either<ConfigurationError, Users> => {
  const excess = excessLinesIn(text, file)
  if (excess !== undefined) return left(excess)
  const users = new Map<string, Secret>()
  for (const [index, indented] of text.split(/\r\n?|\n/).entries()) {
    const line = indented.trimStart()
    if (line === '' || line.startsWith('#')) continue
    if (line.length > MAX_SETTING_LENGTH) return left({ ...SETTING_TOO_LONG, file, line: index + 1 })
    const misread = encodingErrorIn(line, { file, line: index + 1, key: 'users' })
    if (misread !== undefined) return left(misread)
    const user = line.slice(0, Math.max(0, line.indexOf(':')))
    if (user === '' || user !== user.trimEnd()) return left(usersError(file, index + 1, NOT_A_USER))
    const password = line.slice(user.length + 1)
    if (password !== password.trim() || /\s#/.test(password))
      return left(usersError(file, index + 1, AMBIGUOUS_PASSWORD))
    if ([user, password, line].some(isQuoted)) return left(usersError(file, index + 1, QUOTED))
    const derived = secretOf(user, password)
    if (users.has(user) && users.get(user)?.reveal() !== derived.reveal())
      return left(usersError(file, index + 1, REPEATED_USER))
    users.set(user, derived)
  }
  return right(users)
}

/** Parses the users in one section of a JAAS file. A missing section has no users. The last password of a user counts. */
export const usersOfJaas = (text: string, file: string, section: string): Either<ConfigurationError, Users> => {
  const sections = parseJaas(text, file)
  if (isLeft(sections)) return sections
  const { line = 0, modules = [], options = [] } = sections.right.get(section) ?? {}
  const users = options.filter(({ key }) => key.startsWith(USER))
  const placeholder = users.find(({ value }) => value.includes('${'))
  if (placeholder !== undefined) return left(usersError(file, placeholder.line, PLACEHOLDER))
  // An unsupported login module is an error, because ignoring it would lock out users that Apache ZooKeeper admits.
  if (users.length === 0 && modules.some((name) => !name.endsWith('DigestLoginModule')))
    return left(usersError(file, line, withoutUsers(section)))
  const passwords = users.map(({ key, value }) => [key.slice(USER.length), value] as const)
  return right(new Map(passwords.map(([user, password]) => [user, secretOf(user, password)])))
}

type Problem = Pick<ConfigurationError, 'reason' | 'remedy'>

const NOT_A_USER: Problem = {
  reason: 'the line is not in user:password format',
  remedy: 'use a line such as bob:secret, without spaces around the colon',
}

const AMBIGUOUS_PASSWORD: Problem = {
  reason: 'the password has spaces around it, or a comment after it',
  remedy: 'remove them. If they belong to the password, move the user to a JAAS file',
}

const QUOTED: Problem = {
  reason: 'the user or the password is in quotation marks, which would count as a part of it',
  remedy: 'remove them. If they belong to it, move the user to a JAAS file',
}

const REPEATED_USER: Problem = { reason: 'an earlier line gives this user another password', remedy: 'remove one line' }

/** Java replaces a placeholder with a system property. Taken literally, it would be a password that is no secret. */
const PLACEHOLDER: Problem = {
  reason: 'a password refers to a system property, which is not supported',
  remedy: 'write the password itself. If it contains ${, move the user to saslUsersFile',
}

const withoutUsers = (section: string): Problem => ({
  reason: `the section ${section} defines no users, and Kerberos is not supported`,
  remedy: `use org.apache.zookeeper.server.auth.DigestLoginModule with ${USER}name="password"`,
})

const usersError = (file: string, line: number, problem: Problem): ConfigurationError => ({
  kind: 'Invalid',
  file,
  line,
  key: 'users',
  ...problem,
})
