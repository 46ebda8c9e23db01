/**
 * Equal access lists are one object, as long as any node has it. The entry `auth` stands for all that a client has proved to be: so sixty
 * bytes ask for a list of sixty thousand, and a million nodes for that many copies of it.
 */
import type { Acl } from '../acl.js'
import * as SortedMaps from '../sorted-map.js'

/** By their texts, which may be long: no Map (text-table.ts). */
let lists = SortedMaps.empty<string, WeakRef<readonly Acl[]>>()
const members = new WeakSet<readonly Acl[]>()

/** Nobody has the list any more, nor needs its text; but an equal one may have come since. */
const unused = new FinalizationRegistry<string>((text) => {
  if (SortedMaps.get(lists, text)?.deref() === undefined) lists = SortedMaps.remove(lists, text)
})

/** Mostly the next node has the same one. */
let latest: readonly Acl[] | undefined

/** The one list that is equal to this. Who asks with that one itself, as for each node of a snapshot, has nothing compared. */
export const interned = (acl: readonly Acl[]): readonly Acl[] => {
  if (members.has(acl)) latest = acl
  else if (latest === undefined || !isEqual(acl, latest)) latest = firstLike(acl)
  return latest
}

const firstLike = (acl: readonly Acl[]): readonly Acl[] => {
  const text = textOf(acl)
  const known = SortedMaps.get(lists, text)?.deref()
  if (known !== undefined) return known
  lists = SortedMaps.set(lists, text, new WeakRef(acl))
  members.add(acl)
  unused.register(acl, text)
  return acl
}

const isEqual = (one: readonly Acl[], other: readonly Acl[]): boolean =>
  one === other || (one.length === other.length && one.every((entry, index) => isSameEntry(entry, other[index])))

const isSameEntry = ({ id, permissions }: Acl, other: Acl | undefined): boolean =>
  permissions === other?.permissions && id.id === other.id.id && id.scheme === other.id.scheme

/** Another one for each other list: all that a client chooses stands behind its length. */
const textOf = (acl: readonly Acl[]): string =>
  acl.reduce((text, { id, permissions }) => {
    const { scheme, id: name } = id
    return `${text}${permissions},${scheme.length},${name.length},${scheme}${name}`
  }, '')
