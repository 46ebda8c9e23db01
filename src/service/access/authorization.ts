/** Validates ACLs and checks permissions against them. */
import { compile, permits } from './compiled-acl.js'
import { contains, isRange } from '../../addresses/ip.js'
import type { CompiledAcl } from './compiled-acl.js'
import type { Acl, Id } from '../acl.js'
import { isAnyone, OPEN, permission, SUPER } from '../acl.js'
import { isDistinguishedName } from './distinguished-name.js'
import { intern, keyOf } from './interned-acls.js'
import * as SortedMaps from '../../collections/sorted-map.js'
import type { ServiceSettings } from '../settings.js'

/**
 * Returns whether a client with these identities has any of the `needed` permission bits. An empty ACL allows
 * everything, and the superuser passes every check.
 */
export const isAllowed = (acl: readonly Acl[], needed: number, ids: readonly Id[]): boolean => {
  const first = acl[0]
  if (first === undefined) return true
  if ((first.permissions & needed) !== 0 && isAnyone(first.id)) return true
  return isGranted(acl, needed, ids) || ids.some((id) => id.scheme === SUPER.scheme)
}

/**
 * Estimates the size in bytes of the `auth` entries in these ACLs after expansion, counting duplicates. Each entry
 * expands to all of the client's authenticated identities, so even a short request could exhaust memory.
 */
export const expansionBytes = (acls: Iterable<readonly Acl[] | null>, ids: readonly Id[]): number => {
  const each = ids.filter(isAuthenticated).reduce((bytes, { scheme, id }) => bytes + 12 + scheme.length + id.length, 0)
  let entries = 0
  for (const list of acls) for (const { id } of list ?? []) if (id.scheme === 'auth') entries += 1
  return entries * each
}

/** Schemes that are valid in an ACL only if the server is configured for them. */
type EnabledSchemes = Pick<ServiceSettings, 'sasl' | 'x509'>

/**
 * Returns the ACL to store, with duplicates removed and `auth` replaced by the client's authenticated identities.
 * Returns `undefined` (INVALIDACL) if the ACL is null, is empty or has an invalid entry.
 */
export const expand = (
  acl: readonly Acl[] | null,
  ids: readonly Id[],
  enabled: EnabledSchemes = {},
): readonly Acl[] | undefined => {
  if (acl === null || acl.length === 0) return undefined
  if (isOpen(acl)) return OPEN
  const expanded = withoutDuplicates(acl).map((entry) => expandEntry(entry, ids, enabled))
  return expanded.some((entries) => entries.length === 0) ? undefined : expanded.flat()
}

/**
 * Returns the canonical instance of an ACL, so that znodes with equal ACLs share one copy. Also compiles a long ACL, so
 * that the first permission check does not pay that cost.
 */
export const canonicalAcl = (acl: readonly Acl[]): readonly Acl[] => {
  if (isOpen(acl)) return OPEN
  const list = intern(acl)
  if (!isShort(list)) compiledAclOf(list)
  return list
}

const isOpen = (acl: readonly Acl[]): boolean => {
  const only = acl.length === 1 ? acl[0] : undefined
  return only !== undefined && only.permissions === permission.ALL && isAnyone(only.id)
}

/**
 * An ACL that exceeds these limits is compiled into lookup tables, so that a client cannot make permission checks slow.
 */
const MAX_SHORT_ACL_ENTRIES = 8
const MAX_SHORT_ID_LENGTH = 64

const isShort = (acl: readonly Acl[]): boolean =>
  acl.length <= MAX_SHORT_ACL_ENTRIES && acl.every(({ id }) => id.id.length <= MAX_SHORT_ID_LENGTH)

const isGranted = (acl: readonly Acl[], needed: number, ids: readonly Id[]): boolean =>
  isShort(acl)
    ? acl.some((entry) => (entry.permissions & needed) !== 0 && (isAnyone(entry.id) || ids.some(matches(entry.id))))
    : permits(compiledAclOf(acl), needed, ids)

const withoutDuplicates = (acl: readonly Acl[]): readonly Acl[] => {
  if (acl.length === 1) return acl
  const seen = SortedMaps.mutable<string, true>()
  return acl.filter((entry) => seen.set(keyOf(entry), true))
}

/** Compiled ACLs, cached by object identity. This is safe because ACLs are immutable. */
const compiled = new WeakMap<readonly Acl[], CompiledAcl>()

const compiledAclOf = (acl: readonly Acl[]): CompiledAcl => compiled.getOrInsertComputed(acl, compile)

/** Expands one ACL entry. Returns an empty array if the entry is invalid. */
const expandEntry = (entry: Acl, ids: readonly Id[], { sasl, x509 }: EnabledSchemes): readonly Acl[] => {
  switch (entry.id.scheme) {
    case 'world':
      return entry.id.id === 'anyone' ? [entry] : []
    case 'auth':
      return ids.filter(isAuthenticated).map((id) => ({ permissions: entry.permissions, id }))
    case 'digest':
      return isDigest(entry.id.id) ? [entry] : []
    case 'ip':
      return isRange(entry.id.id) ? [entry] : []
    case 'sasl':
      return sasl !== undefined && isPrincipal(entry.id.id) ? [entry] : []
    case 'x509':
      return x509 !== undefined && isDistinguishedName(entry.id.id) ? [entry] : []
    default:
      return []
  }
}

/** Excludes `ip`, which is not authenticated, and `super`, which is not allowed in an ACL. */
const isAuthenticated = (id: Id): boolean => id.scheme === 'digest' || id.scheme === 'sasl' || id.scheme === 'x509'

/** Accepts any name without a realm. A name with a realm must have the form `user@REALM` or `user/host@REALM`. */
const isPrincipal = (id: string): boolean => {
  const at = id.indexOf('@')
  return at < 0 || (at === id.lastIndexOf('@') && !id.includes('/', at) && id.indexOf('/') === id.lastIndexOf('/'))
}

/** Checks for the form `user:hash`. Trailing colons are ignored, as in Java's `String.split`. */
const isDigest = (id: string): boolean => {
  let end = id.length
  while (end > 0 && id[end - 1] === ':') end--
  const colon = id.indexOf(':')
  return colon >= 0 && colon < end && id.lastIndexOf(':', end - 1) === colon
}

const matches =
  (entry: Id) =>
  (id: Id): boolean =>
    id.scheme === entry.scheme && (entry.scheme === 'ip' ? contains(entry.id, id.id) : entry.id === id.id)
