/** ACLs in zkCli.sh notation, where `cdrwa` means all permissions. */
import { permission } from '../../../../src/service/acl.js'
import type { Acl } from '../../../../src/service/acl.js'

const bits = [
  ['c', permission.CREATE],
  ['d', permission.DELETE],
  ['r', permission.READ],
  ['w', permission.WRITE],
  ['a', permission.ADMIN],
] as const

/** Returns an ACL with one entry. */
export const entry = (scheme: string, id: string, letters = 'cdrwa'): readonly Acl[] => [
  {
    permissions: bits.reduce((sum, [letter, bit]) => (letters.includes(letter) ? sum | bit : sum), 0),
    id: { scheme, id },
  },
]

/** Returns an ACL that grants these permissions to world:anyone. */
export const anyone = (letters: string): readonly Acl[] => entry('world', 'anyone', letters)
