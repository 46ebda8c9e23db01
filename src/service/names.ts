/** The names of a node's children, as an answer holds them. */
import * as Childrens from './children.js'
import type { Children } from './children.js'

/** A list of texts, of which only the length is known without going through it. An array is one. */
export interface ChildNames extends Iterable<string> {
  readonly length: number
}

/** Names of more children than so many are not copied: they are read off the tree, which never changes, when they are asked for. */
const MOST_COPIED = 1000

/** One object for one version of the children: what is once known of their names need not be found out again. */
const lazy = new WeakMap<Children<unknown>, ChildNames>()

export const namesOf = (children: Children<unknown>): ChildNames => {
  // ZooKeeper promises no order. Ascending order would hide the bug of a client that does not sort sequential nodes.
  if (children.size <= MOST_COPIED) return Childrens.names(children).toReversed()
  const known = lazy.get(children)
  if (known !== undefined) return known
  const names = { length: children.size, [Symbol.iterator]: () => walk(children) }
  lazy.set(children, names)
  return names
}

function* walk(children: Children<unknown>): Generator<string, void> {
  const next = Childrens.nameCursor(children)
  for (let name = next(); name !== undefined; name = next()) yield name
}
