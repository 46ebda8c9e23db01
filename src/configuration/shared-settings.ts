/** The values of the keys that all servers of an ensemble should share. Any client may read them, so they hold no secret. */
import { sha256 } from '@noble/hashes/sha2.js'
import { utf8ToBytes } from '@noble/hashes/utils.js'
import { ROWS } from './keys.js'

/** The values by key, in one spelling each. An unset key has the empty value. */
export type SharedSettings = Readonly<Record<string, string>>

const SHARED = ROWS.filter(({ sharing }) => sharing !== undefined)

/** Returns the shared settings among the values that `valueOf` knows. */
export const sharedSettingsOf = (valueOf: (key: string) => string | undefined): SharedSettings =>
  Object.fromEntries(
    SHARED.flatMap(({ name, sharing }) => {
      const value = valueOf(name)
      if (value === undefined) return []
      return [[name, sharing === 'fingerprint' ? fingerprintOf(value) : value.split(',').toSorted().join()]]
    }),
  )

/** Sixteen bits show almost every difference, and fit too many names to reveal one. */
const fingerprintOf = (value: string): string =>
  value === '' ? '' : `fingerprint ${sha256(utf8ToBytes(value)).toHex().slice(0, 4)}`
