/** Settings for client authentication and optional features. */
import type { Users } from './sasl/server.js'
import type { Secret } from './secret.js'
import { PUBLIC_KEY, type SessionKeys } from './session-key.js'

/** These settings should match on all servers. Writes are validated with the leader's settings. */
export interface ServiceSettings {
  /** Whether clients may create TTL znodes (`extendedTypesEnabled`). */
  readonly hasExtendedTypes: boolean
  /** Whether hard quotas are enforced and soft quota violations are reported (`enforceQuota`). */
  readonly enforcesQuotas: boolean
  /** Hashes `user:password` for the `digest` scheme. Defaults to SHA-1 (`DigestAuthenticationProvider.digestAlg`). */
  readonly digest: (bytes: Uint8Array) => Uint8Array
  /** The superuser's `name:digest`, if configured (`DigestAuthenticationProvider.superDigest`). */
  readonly superDigest: Secret | undefined
  /** The keys for session passwords (`sessionSecrets`). */
  readonly sessionKeys: SessionKeys
  /** If not empty, a client must first authenticate with one of these schemes (`enforce.auth.schemes`). */
  readonly requiredSchemes: readonly string[]
  /** Settings for the `sasl` scheme. Absent if the scheme is disabled. */
  readonly sasl?: SaslSettings | undefined
  /** Settings for the `x509` scheme, where `superUser` is a certificate subject. Absent if the scheme is disabled. */
  readonly x509?: { readonly superUser: string | undefined } | undefined
}

export interface SaslSettings {
  readonly users: Users
  /** The superuser's name, if configured (`superUser`). */
  readonly superUser: string | undefined
  /** Returns the nonce for a connection's SASL exchange. It must be unpredictable and unique per connection. */
  readonly nonceOf: (connection: number) => string
}

/** Insecure settings for simulations and tests. Passwords are not hashed. */
export const withoutSecrets: ServiceSettings = {
  hasExtendedTypes: true,
  enforcesQuotas: true,
  digest: (bytes) => bytes,
  superDigest: undefined,
  sessionKeys: [PUBLIC_KEY],
  requiredSchemes: [],
}
