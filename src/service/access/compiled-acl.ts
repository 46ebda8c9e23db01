/**
 * An ACL compiled for fast permission checks. A check costs one lookup per identity, regardless of the ACL's length. An
 * IP address costs one lookup per distinct prefix length in the ACL.
 *
 * The tables are sorted maps, because a client could choose ids that collide in a hash table.
 */
import { ANYONE } from '../acl.js'
import * as SortedMaps from '../../collections/sorted-map.js'
import { networkKey, parseIpAddress, parseRange } from '../../addresses/ip.js'
import type { Acl, Id } from '../acl.js'
import type { Key, MutableMap } from '../../collections/sorted-map.js'
import type { IpAddress } from '../../addresses/ip.js'

/** Permission bits by id or by network. */
type Grants = MutableMap<Key, number>

export interface CompiledAcl {
  /** The grants by scheme, for the schemes whose ids are compared as strings. */
  readonly exact: ReadonlyMap<string, Grants>
  /** The grants of the `ip` scheme, by address family and prefix length. */
  readonly networks: Readonly<Record<IpAddress['family'], ReadonlyMap<number, Grants>>>
}

/** Compiles an ACL, merging entries for the same identity. */
export const compile = (acl: readonly Acl[]): CompiledAcl => {
  const exact = new Map<string, Grants>()
  const networks = { 4: new Map<number, Grants>(), 6: new Map<number, Grants>() }
  for (const { permissions, id } of acl) {
    const range = id.scheme === 'ip' ? parseRange(id.id) : undefined
    if (range === undefined) grant(exact, id.scheme, id.id, permissions)
    else grant(networks[range.address.family], range.bits, networkKey(range.address, range.bits), permissions)
  }
  return { exact, networks }
}

const grant = <Group>(groups: Map<Group, Grants>, group: Group, key: Key, permissions: number): void => {
  const grants = groups.get(group) ?? SortedMaps.mutable()
  groups.set(group, grants)
  grants.set(key, (grants.get(key) ?? 0) | permissions)
}

/** Returns whether the ACL grants any of the `needed` permission bits to a client with these identities. */
export const permits = (acl: CompiledAcl, needed: number, ids: readonly Id[]): boolean =>
  [ANYONE, ...ids].some((id) => (permissionsOf(acl, id) & needed) !== 0)

const permissionsOf = ({ exact, networks }: CompiledAcl, { scheme, id }: Id): number => {
  if (scheme !== 'ip') return exact.get(scheme)?.get(id) ?? 0
  const address = networks[4].size + networks[6].size === 0 ? undefined : parseIpAddress(id)
  if (address === undefined) return 0
  let permissions = 0
  for (const [bits, grants] of networks[address.family]) permissions |= grants.get(networkKey(address, bits)) ?? 0
  return permissions
}
