/** Tests which ids are valid for the `x509` ACL scheme. */
import { expect, it } from 'vitest'
import { isDistinguishedName } from '../../../src/service/access/distinguished-name.js'

it.each([
  'CN=bob',
  'CN=bob,O=example',
  'CN=a+UID=b; O=x',
  String.raw`CN=a\,b,O=c`,
  'CN="a,b",O=c',
  '2.5.4.12=#0c024472',
  'CN=',
])('accepts %s as a distinguished name', (name) => expect(isDistinguishedName(name)).toBe(true))

it.each(['bob', '', 'CN=a,b', 'a,CN=b', '=a', 'CN=a,', 'CN="a', 'C N=a', 'bob:secret'])(
  'rejects %s as a distinguished name',
  (name) => expect(isDistinguishedName(name)).toBe(false),
)
