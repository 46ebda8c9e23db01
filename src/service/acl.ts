/** Types and constants for access control lists (ACLs) and client identities. */

/** An identity: the subject of an ACL entry, or an authenticated client. */
export interface Id {
  /**
   * `world`, `digest`, `ip`, `x509` or `sasl`. In a new ACL, `auth` stands for the client's authenticated identities.
   */
  readonly scheme: string
  /**
   * `anyone` for `world`, `user:base64(sha1(user:password))` for `digest`, and an address or `address/bits` for `ip`.
   */
  readonly id: string
}

/** One ACL entry. A request is allowed if any entry grants it. Nodes do not inherit the ACL of their parent. */
export interface Acl {
  /** A bit mask of {@link permission} values. */
  readonly permissions: number
  /** The identity that gets the permissions. */
  readonly id: Id
}

/**
 * The bits of `Acl.permissions`, as in ZooKeeper's `ZooDefs.Perms`. READ and WRITE cover a node's data, and READ also
 * its list of children. CREATE and DELETE cover its children. ADMIN allows changing its ACL.
 */
export const permission = { READ: 1, WRITE: 2, CREATE: 4, DELETE: 8, ADMIN: 16, ALL: 31 } as const

/** An empty list of identities. */
export const NO_IDS: readonly Id[] = []

export const ANYONE: Id = { scheme: 'world', id: 'anyone' }

/** Grants all permissions to every client. Most znodes have this ACL and share this instance. */
export const OPEN: readonly Acl[] = [{ permissions: permission.ALL, id: ANYONE }]

/** Lets every client read the node. Only the superuser can change its data, its children or its ACL. */
export const READ_ONLY: readonly Acl[] = [{ permissions: permission.READ, id: ANYONE }]

/** The superuser identity, which passes every permission check. It is not allowed in an ACL. */
export const SUPER: Id = { scheme: 'super', id: '' }

/** Returns the `ip` identity of a client address. Every connection starts with this identity. */
export const addressId = (address: string): Id => ({ scheme: 'ip', id: address })

/** Returns whether the identity is `world:anyone`. */
export const isAnyone = (id: Id): boolean => id.scheme === 'world' && id.id === 'anyone'
