/** Finds the values in a result of `zab/client` or `zab/testing` that ordinary JavaScript handles wrongly. */

const hasZxidObject = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  (('epoch' in value && 'counter' in value) || Object.values(value).some(hasZxidObject))

const isWritable = (value: unknown): boolean => {
  try {
    JSON.stringify(value)
    return true
  } catch {
    return false
  }
}

/** Returns `zxid` if the value holds one of the core's zxids, and `json` if `JSON.stringify` throws on it. */
export const trapsIn = (value: unknown): readonly ('zxid' | 'json')[] => [
  ...(hasZxidObject(value) ? (['zxid'] as const) : []),
  ...(isWritable(value) ? [] : (['json'] as const)),
]
