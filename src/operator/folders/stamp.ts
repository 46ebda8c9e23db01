/**
 * The *stamp* of a derived file is a comment with a checksum of each value that was written. It tells an edit, which must
 * stop a command, from an outdated value, which the command overwrites. It stays true in any copy of the file. Pure.
 */
import { sha256 } from '@noble/hashes/sha2.js'
import { utf8ToBytes } from '@noble/hashes/utils.js'
import { differingKeys, type Values } from './settings.js'

export const STAMP = '# Checksums of what zab has written:'

/** Returns a short checksum, which detects edits. */
export const checksumOf = (text: string): string => sha256(utf8ToBytes(text)).toHex().slice(0, 16)

/**
 * Returns a key's entry in the stamp. It begins with a checksum of the key alone, so that a deleted key shows even if
 * the source has changed its value.
 */
const markOf = (key: string, value?: string): string =>
  checksumOf(key).slice(0, 6) + (value === undefined ? '' : checksumOf(key + value).slice(0, 6))

/** Returns the stamp of a file with these values. */
export const stampOf = (values: Values): string =>
  [STAMP, ...[...values].map(([key, value]) => markOf(key, value)).toSorted()].join(' ')

/** Returns the stamp that the text carries, if any. */
export const stampIn = (text: string): string | undefined =>
  text
    .split(/[\r\n]/)
    .map((line) => line.trim())
    .findLast((line) => line.startsWith(STAMP))

/**
 * Returns the keys whose state in a file is neither what was written nor what the source gives now. Without a stamp,
 * every difference counts.
 */
export const editedKeysIn = (text: string, present: Values, derived: Values): readonly string[] => {
  const stamp = stampIn(text)
  // A present key must have its mark in the stamp, and an absent key must have none.
  const isAsWritten = (key: string): boolean =>
    stamp?.includes(` ${markOf(key, present.get(key))}`) === present.has(key)
  return differingKeys(present, derived).filter((key) => !isAsWritten(key))
}
