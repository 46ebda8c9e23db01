/** The options of `connect`. */
import type { SessionOptions } from '../api/options.js'
import { sessionRules } from '../api/options.js'
import { abortSignal, arrayOf, flag, limit, oneOf, optionsOf, text, textOrBytes } from '../validation.js'

/** Certificates and keys in PEM. */
export interface ClientTls {
  /** The trusted certificates: roots, issuing CAs or those of the servers themselves. Defaults to Node's built-in CAs. */
  readonly ca?: string | Uint8Array | undefined
  /** The client certificate, for servers that require one. */
  readonly cert?: string | Uint8Array | undefined
  /** The private key of `cert`. */
  readonly key?: string | Uint8Array | undefined
  /** Decrypts `key`, if it is encrypted. */
  readonly passphrase?: string | undefined
  /** Revocation lists, one for each CA in `ca`. */
  readonly crl?: readonly string[] | undefined
  /** The oldest allowed version of TLS. Default: TLSv1.2. */
  readonly minVersion?: 'TLSv1.2' | 'TLSv1.3' | undefined
  /** The newest allowed version of TLS. Default: TLSv1.3. */
  readonly maxVersion?: 'TLSv1.2' | 'TLSv1.3' | undefined
  /** The allowed cipher suites, as OpenSSL's names with colons between them. Defaults to those of Node. */
  readonly ciphers?: string | undefined
  /** If false, any certificate from a trusted CA passes for any server. Default: true. */
  readonly verifiesHost?: boolean | undefined
}

/** The options of {@link connect}. An option set to undefined has its default. */
export interface ConnectOptions extends SessionOptions {
  /**
   * Connects over TLS, to each server's `secureClientPort`. Certificates must match the hosts in the connect string.
   */
  readonly tls?: ClientTls | undefined
  /** The maximum time to establish a session. Default: 15 s. */
  readonly connectTimeoutMs?: number | undefined
  /** Cancels `connect`. It has no effect once the session is established. */
  readonly signal?: AbortSignal | undefined
}

const tlsVersion = oneOf(['TLSv1.2', 'TLSv1.3'])

export const connectOptions = optionsOf<ConnectOptions>({
  ...sessionRules,
  tls: optionsOf<ClientTls>({
    ca: textOrBytes,
    cert: textOrBytes,
    key: textOrBytes,
    passphrase: text,
    crl: arrayOf(text),
    minVersion: tlsVersion,
    maxVersion: tlsVersion,
    ciphers: text,
    verifiesHost: flag,
  }),
  connectTimeoutMs: limit,
  signal: abortSignal,
})
