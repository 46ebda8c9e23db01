/** TLS settings from zoo.cfg, for either client connections (`ssl.*`) or peer connections (`ssl.quorum.*`). */
import type { ServerId } from '../core/configuration.js'
import type { Secret } from '../service/secret.js'
import type { Revocations } from './revocations.js'

export interface TlsSettings {
  /** The prefix of these settings in zoo.cfg. */
  readonly prefix: 'ssl.' | 'ssl.quorum.'
  /** The local private key and its certificate. */
  readonly keyStore: StoreFile | undefined
  /** The certificates of trusted authorities or of individual peers. */
  readonly trustStore: StoreFile | undefined
  /** The enabled TLS versions. Never empty. */
  readonly protocols: readonly TlsVersion[]
  /** IANA names, in order of preference. */
  readonly cipherSuites: readonly string[]
  /** Whether incoming connections must present a certificate. */
  readonly clientAuth: 'none' | 'want' | 'need'
  /** Whether the remote server's certificate must match the dialled host. */
  readonly verifiesHost: boolean
  /** Whether a client's certificate must match its source address. */
  readonly verifiesClientHost: boolean
  /** Whether to check certificates against the revocation lists in the trust store. */
  readonly usesRevocationLists: boolean
  /** Whether to reload the stores when their files change. */
  readonly isReloaded: boolean
  /** The time within which an incoming connection must complete its handshake. */
  readonly handshakeTimeoutMs: number
  /** Undefined for a client or a standalone server. */
  readonly owner?: Owner | undefined
}

/** The member of an ensemble that presents the certificate in a key store. */
export interface Owner {
  readonly id: ServerId
  /** The hosts in its server line, without wildcards. */
  readonly hosts: readonly string[]
}

export type TlsVersion = 'TLSv1.2' | 'TLSv1.3'

export interface StoreFile {
  readonly path: string
  readonly password: Secret | undefined
  /** A file that contains the password. Overrides `password`. */
  readonly passwordPath: string | undefined
}

/** Keys and certificates in PEM, and the protocol options. The field names are those of Node's `createSecureContext`. */
export interface TlsCredentials {
  readonly key?: string
  readonly cert?: string
  readonly ca?: string[]
  readonly allowPartialTrustChain?: boolean
  readonly crl?: string[]
  readonly minVersion?: TlsVersion
  readonly maxVersion?: TlsVersion
  readonly ciphers?: string
  readonly honorCipherOrder?: boolean
  readonly secureOptions?: number
  /** Present if there are any. Node ignores this field. */
  readonly revocations?: StoredRevocations
}

/** The revocations of `zab init --revoke`. */
export interface StoredRevocations {
  readonly trustStore: string
  /** Those in that file. */
  readonly listed: Revocations
  /** Those that the server has ever loaded from it. */
  readonly remembered: Revocations
}

/** The loaded content of a key store and a trust store. */
export interface KeyFiles {
  readonly credentials: TlsCredentials
  /** A summary of the files' metadata, which changes when any file changes. */
  readonly fingerprint: string
}
