/**
 * Interns ACLs, so that equal ACLs share one object while any znode uses them. An `auth` entry expands to all of a
 * client's identities, so a 60-byte request can produce a 60 kB ACL. Without interning, every znode would hold a copy.
 */
import type { Acl } from '../acl.js'
import * as SortedMaps from '../../collections/sorted-map.js'

/** ACLs by their serialized form. A `Map` would be slow, because V8 hashes very long strings by length alone. */
let aclsByKey = SortedMaps.empty<string, WeakRef<readonly Acl[]>>()
/** The serialized form of each interned ACL. */
const internedAcls = new WeakMap<readonly Acl[], string>()

/** Removes the entry of a garbage-collected ACL, unless an equal ACL has been interned since. */
const unused = new FinalizationRegistry<string>((text) => {
  if (SortedMaps.get(aclsByKey, text)?.deref() === undefined) aclsByKey = SortedMaps.remove(aclsByKey, text)
})

/** The last interned ACL. Consecutive znodes usually have the same ACL. */
let latest: readonly Acl[] | undefined

/** Returns the canonical instance of an ACL. Takes constant time if the argument is already canonical. */
export const intern = (acl: readonly Acl[]): readonly Acl[] => {
  if (internedAcls.has(acl)) latest = acl
  else if (latest === undefined || !isEqual(acl, latest)) latest = findOrInsert(acl)
  return latest
}

/** Returns a string that identifies the ACL. Takes constant time if the argument is canonical. */
export const textOf = (acl: readonly Acl[]): string => internedAcls.get(acl) ?? acl.map(keyOf).join('')

const findOrInsert = (acl: readonly Acl[]): readonly Acl[] => {
  const text = textOf(acl)
  const known = SortedMaps.get(aclsByKey, text)?.deref()
  if (known !== undefined) return known
  aclsByKey = SortedMaps.set(aclsByKey, text, new WeakRef(acl))
  internedAcls.set(acl, text)
  unused.register(acl, text)
  return acl
}

const isEqual = (one: readonly Acl[], other: readonly Acl[]): boolean =>
  one === other || (one.length === other.length && one.every((entry, index) => isSameEntry(entry, other[index])))

const isSameEntry = ({ id, permissions }: Acl, other: Acl | undefined): boolean =>
  permissions === other?.permissions && id.id === other.id.id && id.scheme === other.id.scheme

/** Serializes an ACL entry. Length prefixes ensure that different entries and lists produce different strings. */
export const keyOf = ({ permissions, id: { scheme, id } }: Acl): string =>
  `${permissions},${scheme.length},${id.length},${scheme}${id}`
