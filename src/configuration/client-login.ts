/** Finds the SASL login that Java's client would take from a JAAS file. No error quotes a name or a password. */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { ConfigurationError } from '../text/configuration-error.js'
import { parseJaas } from './jaas.js'
import { CLIENT_VARIABLE, JAAS_KEY, type Setting } from './java-options.js'

const SWITCH = 'zookeeper.sasl.client'
const SECTION = 'zookeeper.sasl.clientconfig'

/** The remedy for a JAAS file that is not meant for `zab cli`. */
const DISABLE = `To connect without this login, add -D${SWITCH}=false to ${CLIENT_VARIABLE}`

/**
 * Returns `user:password`, or undefined if the settings ask for no login.
 *
 * @param options the system properties, in Java's order
 * @param lines the properties of the client file, which override them
 * @param read returns the text of the JAAS file
 */
export const clientLoginOf = (
  options: readonly Setting[],
  lines: readonly Setting[],
  read: (file: string) => Either<ConfigurationError, string>,
): Either<ConfigurationError, string | undefined> => {
  const settings = new Map([...options, ...lines].map(({ key, value }) => [key, value]))
  const jaas = options.findLast(({ key }) => key === JAAS_KEY)
  if (jaas === undefined || jaas.value === '' || settings.get(SWITCH)?.toLowerCase() === 'false')
    return right(undefined)
  const file = jaas.value
  const fail = (line: number, reason: string, remedy: string) =>
    left({ kind: 'Invalid', file, line, key: JAAS_KEY, reason, remedy: `${remedy}. ${DISABLE}` } as const)
  const text = read(file)
  const sections = isLeft(text) ? text : parseJaas(text.right, file)
  if (isLeft(sections)) return fail(sections.left.line, sections.left.reason, sections.left.remedy)
  const name = settings.get(SECTION) ?? 'Client'
  const section = sections.right.get(name)
  // A variable that the server also reads may name a file that has only the server's users.
  if (section === undefined && jaas.variable !== CLIENT_VARIABLE && !settings.has(SECTION)) return right(undefined)
  if (section === undefined) return fail(0, `the file has no section ${name}`, `add it, or set ${SECTION}`)
  const [user, password] = ['username', 'password'].map(
    (key) => section.options.findLast((each) => each.key === key)?.value,
  )
  if (user === undefined || password === undefined)
    return fail(
      section.line,
      `the section ${name} lacks a username or a password, and Kerberos is not supported`,
      'use org.apache.zookeeper.server.auth.DigestLoginModule with username="bob" password="secret"',
    )
  if ([user, password].some((value) => value.includes('${')))
    return fail(section.line, 'the login refers to a system property, which is not supported', 'write the value itself')
  if (user.includes(':')) return fail(section.line, 'a username with a colon is not supported', 'choose another user')
  return right(`${user}:${password}`)
}
