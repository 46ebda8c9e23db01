/** The known key that an unknown one was most likely meant to be. Pure. */
import leven from 'leven'
import { KNOWN_KEYS, plainKey } from './keys.js'

/** Maximum Levenshtein distance of a suggestion. A transposition counts as two edits. */
const MOST_SLIPS = 3
/** … and no more than this part of the key, or short keys would be near to anything. */
const GREATEST_SHARE = 0.34
/** Characters of a key that is compared; no key is longer. */
const LONGEST_KEY = 64

/** Undefined when nothing is near. Upper and lower case make no difference, and no slip. */
export const nearestKey = (key: string): string | undefined => {
  const plain = plainKey(key)
  // Too long to be compared, and too long to be made small for each known key.
  if (plain.length > LONGEST_KEY) return undefined
  const small = plain.toLowerCase()
  let nearest: string | undefined
  let least = Math.min(MOST_SLIPS, plain.length * GREATEST_SHARE)
  for (const known of [...numberedLike(plain), ...KNOWN_KEYS]) {
    const slips = leven(small, known.toLowerCase())
    if (slips <= least && (nearest === undefined || slips < least)) {
      nearest = known
      least = slips
    }
  }
  return nearest
}

/** `server.1` and the like, for a key that ends with a number. */
const numberedLike = (key: string): readonly string[] => {
  const number = /[0-9]{1,9}$/.exec(key)?.[0]
  return number === undefined ? [] : ['server', 'group', 'weight'].map((name) => `${name}.${number}`)
}
