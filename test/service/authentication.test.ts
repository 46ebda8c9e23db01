/** Tests digest authentication, the superuser and whoAmI entries. */
import { createHash } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { authenticate, clientInfo, hasRequiredScheme, isSuper, withIds } from '../../src/service/authentication.js'
import type { ServiceSettings } from '../../src/service/settings.js'
import { secret } from '../../src/service/secret.js'
import { PUBLIC_KEY } from '../../src/service/session-key.js'

const SECRET = 'bob:fyVmFCwVbTJYrznoSu1koqYEYF0='
const settings: ServiceSettings = {
  hasExtendedTypes: false,
  enforcesQuotas: false,
  digest: (bytes) => createHash('sha1').update(bytes).digest(),
  superDigest: undefined,
  sessionKeys: [PUBLIC_KEY],
  requiredSchemes: [],
}
const proof = (text: string): Uint8Array => new TextEncoder().encode(text)

describe('authenticate', () => {
  it('computes the same digest id as ZooKeeper', () => {
    const ids = authenticate(settings, '127.0.0.1', 'digest', proof('bob:secret'))
    expect(ids).toEqual([{ scheme: 'digest', id: SECRET }])
    expect(ids?.map(clientInfo)).toEqual([{ scheme: 'digest', user: 'bob' }])
  })

  it('recognizes the superuser only by an exact digest match', () => {
    const withSuperuser = { ...settings, superDigest: secret(SECRET) }
    expect(authenticate(withSuperuser, '', 'digest', proof('bob:secret'))?.map(({ scheme }) => scheme)).toEqual([
      'super',
      'digest',
    ])
    expect(authenticate(withSuperuser, '', 'digest', proof('bob:Secret'))?.map(({ scheme }) => scheme)).toEqual([
      'digest',
    ])
    for (const id of ['', SECRET.slice(0, -1), `${SECRET}=`, SECRET + SECRET])
      expect([id, isSuper(withSuperuser, { scheme: 'digest', id })]).toEqual([id, false])
    expect(isSuper(withSuperuser, { scheme: 'sasl', id: SECRET })).toBe(false)
  })

  it('accepts any credentials for the ip scheme and rejects unsupported schemes', () => {
    expect(authenticate(settings, '::1', 'ip', proof('x'))).toEqual([{ scheme: 'ip', id: '::1' }])
    for (const scheme of ['world', 'super', 'auth', 'sasl', 'x509', ''])
      expect(authenticate(settings, '::1', scheme, proof('bob:secret'))).toBeUndefined()
  })

  it('accepts null credentials for the ip scheme but not for the digest scheme', () => {
    expect(authenticate(settings, '::1', 'ip', null)).toEqual([{ scheme: 'ip', id: '::1' }])
    expect(authenticate(settings, '::1', 'digest', null)).toBeUndefined()
  })

  it('does not add a duplicate identity', () => {
    const [bob] = authenticate(settings, '', 'digest', proof('bob:secret')) ?? []
    if (bob === undefined) throw new Error('not authenticated')
    const others = [
      { ...bob, scheme: 'sasl' },
      { ...bob, id: 'other' },
    ]
    expect(withIds([bob, { scheme: 'ip', id: '::1' }], [{ ...bob }, ...others]).slice(2)).toEqual(others)
  })

  it.each(['sasl', 'x509'] as const)('recognizes the %s superuser only in its own scheme', (scheme) => {
    const own = { [scheme]: { superUser: 'root', users: new Map(), nonceOf: () => '' } }
    const isSuperIn = (enabled: object, id: string): boolean => isSuper({ ...settings, ...enabled }, { scheme, id })
    expect([isSuperIn(own, 'root'), isSuperIn(own, 'bob'), isSuperIn({}, 'root')]).toEqual([true, false, false])
    expect(isSuper({ ...settings, ...own }, { scheme: 'ip', id: 'root' })).toBe(false)
  })

  it('requires one of the configured schemes, if there are any', () => {
    const ids = ['ip', 'sasl'].map((scheme) => ({ scheme, id: '' }))
    const required = [[], ['digest', 'sasl'], ['digest']]
    expect(required.map((requiredSchemes) => hasRequiredScheme({ ...settings, requiredSchemes }, ids))).toEqual([
      true,
      true,
      false,
    ])
  })

  it('shows no user for the superuser, and the whole id for a scheme without a password', () => {
    expect(['super', 'ip'].map((scheme) => clientInfo({ scheme, id: 'a::1' }))).toEqual([
      { scheme: 'super', user: '' },
      { scheme: 'ip', user: 'a::1' },
    ])
  })
})

it('takes digest credentials without a colon for the user name, and allows an empty name', () => {
  const users = ['bob', ':secret'].flatMap((text) => authenticate(settings, '', 'digest', proof(text))?.map(clientInfo))
  expect(users).toMatchObject([{ user: 'bob' }, { user: '' }])
})
