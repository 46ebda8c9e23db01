/** Tests how a server recognizes the certificates of `zab init`. */
import { expect, it } from 'vitest'
import { authoritySubjectOf, certifiedIdOf, serverSubjectOf } from '../../src/configuration/generated.js'

const OURS = authoritySubjectOf(new Date(0))

it.each([
  [serverSubjectOf(12), OURS, 12],
  ['CN=server-1\nO=other', OURS, undefined],
  ['O=other\nCN=server-1', OURS, undefined],
  [undefined, OURS, undefined],
  ['CN=server-1', 'CN=authority 1', undefined],
  ['CN=server-1', `O=other\n${OURS}`, undefined],
  ['CN=server-1', `${OURS}\nO=other`, undefined],
])('reads from the subject %j and the issuer %j the id %s', (subject, issuer, id) => {
  expect(certifiedIdOf(subject, issuer)).toBe(id)
})
