/** The interface to X.509, and the lifetimes of the certificates. src/operator/node has the real implementation. */
import type { Revocable } from '../../configuration/revocations.js'

/** A certificate and its key, in PEM. */
export interface Identity {
  readonly certificate: string
  readonly key: string
}

export interface CertificateRequest {
  readonly subject: string
  /** A server's DNS name or IP address. A certificate without a host is valid only for a client. */
  readonly host?: string | undefined
  /** The lifetime from now on. It ends no later than that of the authority. */
  readonly days: number
  /** The generation that the client's last revocation has begun, if any. See src/configuration/revocations.ts. */
  readonly generation?: number | undefined
}

export interface CertificateFacts extends Revocable {
  readonly subject: string
  readonly expiresAtMs: number
  readonly hasHost: (host: string) => boolean
  /** Whether this PEM text is the certificate's private key. */
  readonly hasKey: (key: string) => boolean
}

export interface Certificates {
  /** Returns a new self-signed certificate authority (CA) that is valid for `AUTHORITY_DAYS`. */
  readonly makeAuthority: () => Promise<Identity>
  /** Issues a certificate with a new key. */
  readonly issue: (authority: Identity, request: CertificateRequest) => Promise<Identity>
  /** Describes the first certificate in a PEM file. Returns undefined if there is no valid one. */
  readonly inspect: (pem: string) => CertificateFacts | undefined
}

export const DAY_MS = 86_400_000
export const AUTHORITY_DAYS = 3650

/** The shortest lifetime of a certificate. Servers warn several weeks before expiry. */
export const ISSUED_DAYS = 365
/**
 * The number of days between the expiry dates of successive certificates. If the operator forgets to renew, only one
 * server fails at first and the ensemble keeps its quorum.
 */
const STAGGER_DAYS = 14

/** Returns the lifetime of the certificate with this position in the order of expiry, which starts at 0. */
export const daysOf = (rank: number): number => ISSUED_DAYS + rank * STAGGER_DAYS

/** Returns the first `count` ranks for `daysOf` that expire at least a week apart from each kept certificate. */
export const freeRanks = (count: number, kept: readonly CertificateFacts[], nowMs: number): readonly number[] => {
  const taken = kept.map(({ expiresAtMs }) => Math.round(((expiresAtMs - nowMs) / DAY_MS - ISSUED_DAYS) / STAGGER_DAYS))
  return [...Array(count + kept.length).keys()].filter((rank) => !taken.includes(rank)).slice(0, count)
}

/** Formats a date in UTC, such as `2027-12-22`. */
export const showDate = (ms: number): string => new Date(ms).toISOString().slice(0, 10)
