/** What a file of keys and certificates holds, whatever its form. */
import type { KeyObject, X509Certificate } from 'node:crypto'

export interface Store {
  readonly keys: readonly KeyObject[]
  readonly certificates: readonly X509Certificate[]
  /** In PEM. */
  readonly revocationLists: readonly string[]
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
    | 'Expired'
    | 'NotYetValid'
    | 'RejectedByOpenSsl'
  readonly reason: string
  readonly remedy: string
}

export const lockedWith = (password: string): StoreProblem =>
  password === ''
    ? {
        code: 'NoPassword',
        reason: 'it has a password, or is damaged',
        remedy: 'give the password, or write the file again',
      }
    : {
        code: 'WrongPassword',
        reason: 'the password is wrong, or it is damaged',
        remedy: 'give the password that it was written with',
      }
