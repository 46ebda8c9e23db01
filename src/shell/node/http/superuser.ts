/**
 * Checks that an HTTP request comes from the superuser. Neither `skipACL` nor the root's ACL can replace that login.
 * The admin port lacks the other restrictions of the client port, and by default any client may change the root's ACL.
 */
import { limits } from '../../../configuration/limits.js'
import { type Id, SUPER } from '../../../service/acl.js'
import type { HttpRequest } from './http-port.js'

/** Returns the identities that the credential proves, or undefined if it is invalid. */
export type Authenticate = (request: HttpRequest, scheme: string, proof: Uint8Array | null) => readonly Id[] | undefined

export interface Refusal {
  readonly status: 401 | 403
  readonly reason: string
}

/** Returns why the caller is not the superuser, or undefined if it is. Each reason starts as in Apache ZooKeeper. */
export const checkSuperuser = (authenticate: Authenticate, request: HttpRequest): Refusal | undefined => {
  const { authorization } = request.headers
  if (authorization === undefined) return { status: 401, reason: `Auth info is missing for the command. ${REMEDY}` }
  const ids = idsOf(authenticate, authorization, request)
  if (ids === undefined) return { status: 401, reason: `Not authenticated. ${REMEDY}` }
  if (ids.some(({ scheme }) => scheme === SUPER.scheme)) return undefined
  // A wrong digest password is not rejected, but yields an identity without permissions.
  return {
    status: 403,
    reason: `Not authorized: the user name or password is wrong, or this server has no superuser. ${REMEDY}`,
  }
}

const REMEDY =
  "Only the superuser may run this command. Send the header 'Authorization: digest NAME:PASSWORD' with the login that " +
  'DigestAuthenticationProvider.superDigest defines in zoo.cfg (see docs/monitoring.md#commands-for-the-superuser)'

/**
 * Authenticates an Authorization header such as `digest name:password`. The password may contain spaces. HTTP names no
 * encoding for it: curl sends UTF-8, but `fetch` and Python send Latin-1, as Apache ZooKeeper expects. Both are tried.
 */
const idsOf = (authenticate: Authenticate, authorization: string, request: HttpRequest): readonly Id[] | undefined => {
  if (authorization.length > limits.httpCredentialCharacters) return undefined
  const space = authorization.indexOf(' ')
  if (space < 0) return authenticate(request, authorization, null)
  const [scheme, proof] = [authorization.slice(0, space), authorization.slice(space + 1)]
  // Node has read each byte as one character. So `latin1` restores the bytes, and `utf8` converts them from Latin-1.
  const [asSent, converted] = (['latin1', 'utf8'] as const).map((encoding) =>
    authenticate(request, scheme, Buffer.from(proof, encoding)),
  )
  return asSent && [...asSent, ...(converted ?? [])]
}
