/** List utilities. */

/**
 * Returns the index of the first matching element by binary search, or the length if none matches. The matching
 * elements must form a suffix.
 */
export const firstIndex = <A>(elements: readonly A[], predicate: (element: A) => boolean): number => {
  let low = 0
  let high = elements.length
  while (low < high) {
    const middle = (low + high) >> 1
    const element = elements[middle]
    if (element === undefined || predicate(element)) high = middle
    else low = middle + 1
  }
  return low
}

/** A `Map` or a `TextMap` of lists. */
interface Lists<K, A> {
  readonly get: (key: K) => A[] | undefined
  readonly set: (key: K, list: A[]) => unknown
}

/** Appends an element to the list under `key`, creating the list if needed. */
export const append = <K, A>(lists: Lists<K, A>, key: K, element: A): void => {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [element])
  else list.push(element)
}
