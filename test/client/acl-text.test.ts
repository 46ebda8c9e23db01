/** Parsing and formatting of ACLs. */
import { left, right } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { findMaskedDigest, parseAcl, parseAcls, showAcl } from '../../src/client/acl-text.js'
import { OPEN } from '../../src/service/acl.js'
import { messageWith } from '../support/messages.js'

it.each(['world:anyone:cdrwa', 'digest:bob:fyVmFCwVbTJYrznoSu1koqYEYF0=:r', 'ip:::1:dw', 'x509:CN=a:'])(
  'round-trips %s',
  (text) => {
    const acl = parseAcl(text)
    expect(acl).toHaveProperty('right')
    if (acl._tag === 'Right') expect(showAcl(acl.right)).toBe(text)
  },
)

it('parses comma-separated entries', () => {
  expect(parseAcls('world:anyone:r, ip:10.0.0.0/8:a')).toEqual(
    right([
      { permissions: 1, id: { scheme: 'world', id: 'anyone' } },
      { permissions: 16, id: { scheme: 'ip', id: '10.0.0.0/8' } },
    ]),
  )
})

it.each([
  ['nonsense', 'scheme:id:perm'],
  ['a:b', 'scheme:id:perm'],
  ['world:anyone:rx', 'cdrwa'],
  ['world:anyone:xr', 'cdrwa'],
])('rejects %s', (text, syntax) => {
  expect(parseAcls(text)).toEqual(left(messageWith(text, syntax)))
})

it.each([
  ['digest', 'bob:x', messageWith('digest:bob:x:r')],
  ['digest', 'bob:xyz=', undefined],
  ['sasl', 'bob:x', undefined],
])('warns of %s:%s only if it is a masked digest', (scheme, id, warning) => {
  expect(findMaskedDigest([...OPEN, { permissions: 1, id: { scheme, id } }])).toEqual(warning)
})
