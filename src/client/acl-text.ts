/** ACLs in the syntax of ZooKeeper's shell: `world:anyone:r,digest:bob:hash=:cdrwa`. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right, traverseArray } from 'fp-ts/lib/Either.js'
import type { Acl } from '../service/acl.js'
import { permission } from '../service/acl.js'
import { plainValue } from '../text/plain-text.js'

/** The permission letters, in output order. */
const LETTERS: readonly (readonly [letter: string, permission: number])[] = [
  ['c', permission.CREATE],
  ['d', permission.DELETE],
  ['r', permission.READ],
  ['w', permission.WRITE],
  ['a', permission.ADMIN],
]

/** Formats a permission mask as letters, such as `cdrwa`. */
export const showPermissions = (permissions: number): string =>
  LETTERS.map(([letter, bit]) => ((permissions & bit) === 0 ? '' : letter)).join('')

/** Formats one ACL entry as `scheme:id:perm`. */
export const showAcl = ({ id, permissions }: Acl): string => `${id.scheme}:${id.id}:${showPermissions(permissions)}`

/** Parses one `scheme:id:perm` entry. The id may contain colons. Returns Left with a message for invalid input. */
export const parseAcl = (text: string): Either<string, Acl> => {
  const [first, last] = [text.indexOf(':'), text.lastIndexOf(':')]
  if (first < 0 || first === last) return left(`${text} does not have the form scheme:id:perm`)
  const letters = text.slice(last + 1)
  const bits = [...letters].map((each) => LETTERS.find(([letter]) => letter === each)?.[1])
  const permissions = bits.reduce<number | undefined>(
    (all, bit) => (all === undefined || bit === undefined ? undefined : all | bit),
    0,
  )
  return permissions === undefined
    ? left(`${text}: unknown permission. Use the letters cdrwa (create, delete, read, write, admin)`)
    : right({ permissions, id: { scheme: text.slice(0, first), id: text.slice(first + 1, last) } })
}

/** Parses comma-separated ACL entries. Returns Left with a message for the first invalid entry. */
export const parseAcls = (text: string): Either<string, readonly Acl[]> =>
  traverseArray((part: string) => parseAcl(part.trim()))(text.split(','))

/**
 * Returns an error message if the ACL has a masked digest. Servers replace password digests with `x` for clients that
 * lack the ADMIN permission on a node. No password matches such a digest, so it must not be stored.
 */
export const findMaskedDigest = (acl: readonly Acl[]): string | undefined => {
  const masked = acl.find(({ id }) => id.scheme === 'digest' && id.id.endsWith(':x'))
  return (
    masked &&
    `${plainValue(showAcl(masked))} has a masked digest, and storing it would lock that user out. ` +
      'Read the original ACL with --auth, as the superuser or a user with the ADMIN permission'
  )
}
