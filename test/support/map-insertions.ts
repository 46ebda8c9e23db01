/** Lets a test see which keys the code under test gives to V8's hash tables. */

/** The methods that can add a key to a `Map`. The key is their first argument. */
export const MAP_INSERTIONS = ['set', 'getOrInsert', 'getOrInsertComputed'] as const
