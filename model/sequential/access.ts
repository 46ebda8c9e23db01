/** ACL checks in the sequential model. */
import type { Acl, Id } from '../../src/service/acl.js'

export type Permission = 'read' | 'write' | 'create' | 'delete' | 'admin'

const bits: Readonly<Record<Permission, number>> = { read: 1, write: 2, create: 4, delete: 8, admin: 16 }

/**
 * The identities of a client. The value `everything` bypasses ACL checks, and is used for client histories that do not
 * record identities.
 */
export type Identities = 'everything' | readonly Id[]

const sameId = (one: Id, other: Id): boolean => one.scheme === other.scheme && one.id === other.id

/** Returns whether the id of an ACL entry matches an identity of the client. */
const matchesIdentity = (entry: Id, own: Id): boolean => {
  if (entry.scheme !== 'ip' || own.scheme !== 'ip') return sameId(entry, own)
  // An `ip` entry is a CIDR range. It matches an address of the same family that starts with the range's prefix.
  const range = rangeOf(entry.id)
  const address = bitsOf(own.id)
  return (
    range !== undefined &&
    address?.length === range.bits.length &&
    address.startsWith(range.bits.slice(0, range.length))
  )
}

/** Parses a CIDR range into binary digits and a prefix length. Returns undefined if it is invalid. */
const rangeOf = (text: string): { readonly bits: string; readonly length: number } | undefined => {
  const [address = '', prefix, ...more] = text.split('/')
  const bits = bitsOf(address)
  if (more.length > 0 || bits === undefined) return undefined
  const length = prefix === undefined ? bits.length : numberOf(prefix, bits.length)
  return length === undefined ? undefined : { bits, length }
}

/** Parses an address into 32 or 128 binary digits. Returns undefined if it is invalid. */
const bitsOf = (address: string): string | undefined => {
  // IPv6 has 8 groups of 16 bits, and IPv4 has 4 groups of 8 bits.
  const [parts, count, width] = address.includes(':')
    ? [groupsOf(address), 8, 16]
    : [address.split('.').map((part) => numberOf(part, 255)), 4, 8]
  if (parts.length !== count || parts.includes(undefined)) return undefined
  return parts.map((part = 0) => part.toString(2).padStart(width, '0')).join('')
}

/** Parses the groups of an IPv6 address. A single `::` stands for one or more groups of zeros. */
const groupsOf = (address: string): readonly (number | undefined)[] => {
  const [head = [], tail, ...more] = address.split('::').map((half) => (half === '' ? [] : half.split(':')))
  // A second `::` is invalid. The caller rejects the empty list.
  if (more.length > 0) return []
  const zeros = Array.from({ length: tail === undefined ? 0 : Math.max(1, 8 - head.length - tail.length) }, () => '0')
  return [...head, ...zeros, ...(tail ?? [])].map((group) =>
    /^[0-9a-f]{1,4}$/i.test(group) ? parseInt(group, 16) : undefined,
  )
}

/** Parses an integer as Java does, with an optional sign and any Unicode digits. */
const numberOf = (text: string, max: number): number | undefined => {
  const digits = text.replace(/\p{Nd}/gu, (digit) => String(digitOf(digit.codePointAt(0) ?? 0)))
  const value = /^[+-]?[0-9]+$/.test(digits) ? Number(digits) : -1
  return value >= 0 && value <= max ? value : undefined
}

/** Returns the value of a digit. Unicode stores the digits 0 to 9 of each script consecutively. */
const digitOf = (code: number): number =>
  /\p{Nd}/u.test(String.fromCodePoint(code - 1)) ? (digitOf(code - 1) + 1) % 10 : 0

/** Returns whether the ACL grants the permission to a client with these identities. */
export const hasPermission = (ids: Identities, acl: readonly Acl[], permission: Permission): boolean =>
  ids === 'everything' ||
  ids.some(({ scheme }) => scheme === 'super') ||
  acl.some(
    ({ permissions, id }) =>
      // `permissions` is a bit mask. This tests the bit of the requested permission.
      Math.floor(permissions / bits[permission]) % 2 !== 0 &&
      (id.scheme === 'world' || ids.some((own) => matchesIdentity(id, own))),
  )

/** The optional schemes that the server has. */
type Schemes = Readonly<Record<'hasSasl' | 'hasX509', boolean>>

/** Returns the ACL in the form that a server stores, or undefined if it is invalid. */
export const normalizeAcl = (
  { ids, ...schemes }: Schemes & { readonly ids: Identities },
  acl: readonly Acl[] | null,
): readonly Acl[] | undefined => {
  if (ids === 'everything') return acl ?? []
  if (acl === null || acl.length === 0) return undefined
  const entries: Acl[] = []
  for (const [index, entry] of acl.entries()) {
    // As in ZooKeeper, duplicates are removed before `auth` is expanded.
    if (acl.slice(0, index).some(({ permissions, id }) => permissions === entry.permissions && sameId(id, entry.id)))
      continue
    const expanded = expandEntry(ids, entry, schemes)
    if (expanded.length === 0) return undefined
    entries.push(...expanded)
  }
  return entries
}

/** Expands an `auth` entry to the client's authenticated identities. Returns no entries for an invalid entry. */
const expandEntry = (ids: readonly Id[], entry: Acl, { hasSasl, hasX509 }: Schemes): readonly Acl[] => {
  const { scheme, id } = entry.id
  if (scheme === 'auth')
    return ids
      .filter((own) => ['digest', 'sasl', 'x509'].includes(own.scheme))
      .map((own) => ({ permissions: entry.permissions, id: own }))
  const isValid =
    (scheme === 'world' && id === 'anyone') ||
    // The form is `user:hash`. ZooKeeper ignores trailing colons.
    (scheme === 'digest' && /^[^:]*:[^:]+:*$/.test(id)) ||
    (scheme === 'ip' && rangeOf(id) !== undefined) ||
    (scheme === 'sasl' && hasSasl && isPrincipal(id)) ||
    (scheme === 'x509' && hasX509 && isSubject(id))
  return isValid ? [entry] : []
}

/** Accepts a plain name or a Kerberos principal (`name@REALM` or `name/host@REALM`). */
const isPrincipal = (id: string): boolean => !id.includes('@') || /^[^/@]*(\/[^/@]*)?@[^/@]*$/.test(id)

/** Accepts a list of `type=value`, such as `CN=bob,O=example`. An escaped or quoted separator is part of its value. */
const isSubject = (id: string): boolean =>
  id
    .replaceAll(/\\.|"(?:[^"\\]|\\.)*"/gs, '_')
    .split(/[,;+]/)
    .every((attribute) => /^\s*[a-z\d.]+\s*=[^"]*$/i.test(attribute))

/** Masks the password digests, as getACL does for a client without the admin permission. */
export const withoutDigests = (acl: readonly Acl[]): readonly Acl[] =>
  acl.map((entry) =>
    entry.id.scheme === 'digest'
      ? { ...entry, id: { scheme: 'digest', id: entry.id.id.replace(/:.*/s, ':x') } }
      : entry,
  )
