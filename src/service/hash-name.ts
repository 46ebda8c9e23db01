/**
 * Hashes a node name to 32 bits: FNV-1a over UTF-16 code units, then the MurmurHash3 finalizer.
 * The hash is unkeyed, so clients can choose colliding names. Callers must bound the size of a bucket.
 */
export const hashName = (name: string): number => {
  let hash = 0x811c9dc5 | 0
  for (let index = 0; index < name.length; index++) hash = Math.imul(hash ^ name.charCodeAt(index), 0x01000193)
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return hash ^ (hash >>> 16)
}
