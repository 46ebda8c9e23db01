/** The contents of a key store or trust store, independent of the file format. */
import type { KeyObject, X509Certificate } from 'node:crypto'
import type { Revocations } from '../../../configuration/revocations.js'

export interface Store {
  readonly keys: readonly KeyObject[]
  readonly certificates: readonly X509Certificate[]
  /** The certificates that Java trusts if this is a trust store: all of a PEM file, or those that PKCS#12 marks. */
  readonly trusted: readonly X509Certificate[]
  /** Revocation lists in PEM format. */
  readonly revocationLists: readonly string[]
  /** Only a PEM file can have these. */
  readonly revocations?: Revocations
}

/** Why a store cannot be used, and what to do. */
export interface StoreProblem {
  readonly code:
    | 'Unreadable'
    | 'UnsupportedFormat'
    | 'Damaged'
    | 'NoPassword'
    | 'WrongPassword'
    | 'NoKey'
    | 'NoCertificate'
    | 'NoRevocationList'
    | 'NoRoot'
    | 'Expired'
    | 'NotYetValid'
    | 'OtherOwner'
    | 'OtherHost'
    | 'OtherAuthority'
    | 'RejectedByOpenSsl'
  readonly reason: string
  readonly remedy: string
}

/** Returns the error for a store that cannot be decrypted with this password, which may be empty. */
export const passwordProblem = (password: string): StoreProblem =>
  password === ''
    ? {
        code: 'NoPassword',
        reason: 'the file is password-protected or corrupt',
        remedy: 'configure the password or regenerate the file',
      }
    : {
        code: 'WrongPassword',
        reason: 'the password is wrong or the file is corrupt',
        remedy: 'check the configured password',
      }
