/** Authenticates clients and reports their identities. */
import { addressId, SUPER } from './acl.js'
import { isEqual } from './secret.js'
import type { Id } from './acl.js'
import type { ClientInfo } from './response.js'
import type { ServiceSettings } from './settings.js'

/**
 * Returns the identities that an auth packet establishes, or `undefined` for an unsupported scheme or missing
 * credentials. The `digest` scheme accepts any password. A wrong password simply yields an identity that does not match
 * the user's ACL entries.
 *
 * @param address the client's IP address, as seen by the server
 */
export const authenticate = (
  settings: ServiceSettings,
  address: string,
  scheme: string,
  credentials: Uint8Array | null,
): readonly Id[] | undefined => {
  switch (scheme) {
    case 'digest':
      return credentials === null ? undefined : digestIds(settings, credentials)
    case 'ip':
      return [addressId(address)]
    default:
      return undefined
  }
}

/** Decodes the user name separately, because a substring would keep the password in memory. */
const digestIds = (settings: ServiceSettings, credentials: Uint8Array): readonly Id[] => {
  const colon = credentials.indexOf(COLON)
  const user = new TextDecoder().decode(colon < 0 ? credentials : credentials.subarray(0, colon))
  const secret = new TextEncoder().encode(new TextDecoder().decode(credentials))
  const id = `${user}:${settings.digest(secret).toBase64()}`
  const own: Id = { scheme: 'digest', id }
  return withSuper(settings, own)
}

const COLON = 0x3a

/** Returns the identity, together with `SUPER` if it belongs to the superuser. */
export const withSuper = (settings: ServiceSettings, own: Id): readonly Id[] =>
  isSuper(settings, own) ? [SUPER, own] : [own]

/** Returns whether the identity is the configured superuser. Digests are compared in constant time. */
export const isSuper = (
  { sasl, superDigest, x509 }: Pick<ServiceSettings, 'sasl' | 'superDigest' | 'x509'>,
  { scheme, id }: Id,
): boolean => {
  switch (scheme) {
    case 'digest':
      return superDigest !== undefined && isEqual(id, superDigest.reveal())
    case 'sasl':
      return sasl !== undefined && sasl.superUser === id
    case 'x509':
      return x509 !== undefined && x509.superUser === id
    default:
      return false
  }
}

/** Returns whether the client has authenticated with a required scheme. Always true if no scheme is required. */
export const hasRequiredScheme = ({ requiredSchemes }: ServiceSettings, ids: readonly Id[]): boolean =>
  requiredSchemes.length === 0 || ids.some(({ scheme }) => requiredSchemes.includes(scheme))

/** Appends the identities that are not already in `known`. */
export const withIds = (known: readonly Id[], more: readonly Id[]): readonly Id[] => [
  ...known,
  ...more.filter(({ scheme, id }) => !known.some((each) => each.scheme === scheme && each.id === id)),
]

/** Returns the whoAmI entry for an identity, without any password digest. The `super` scheme has no user name. */
export const clientInfo = ({ scheme, id }: Id): ClientInfo => {
  switch (scheme) {
    case 'digest':
      return { scheme, user: id.split(':', 1)[0] ?? '' }
    case 'super':
      return { scheme, user: '' }
    default:
      return { scheme, user: id }
  }
}
