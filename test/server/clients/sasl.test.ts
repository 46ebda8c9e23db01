/** SASL authentication on the server, and its effect on ACL checks. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { errorCode } from '../../../src/service/error.js'
import { respondToChallenge, INITIAL_TOKEN } from '../../../src/service/sasl/client.js'
import { secretOf } from '../../../src/service/sasl/digest-md5.js'
import { withoutSecrets } from '../../../src/service/settings.js'
import type { Client } from '../client.js'
import { Ensemble } from '../ensemble.js'

const sasl = {
  superUser: undefined,
  users: new Map([['bob', secretOf('bob', 'secret')]]),
  nonceOf: (connection: number) => `n${connection}`,
}
const startWithSasl = (): Ensemble =>
  Ensemble.started({ participants: 3, serving: { service: { ...withoutSecrets, sasl } } })

const ofBob = {
  op: 'create',
  path: '/bobs',
  data: null,
  acl: [{ permissions: 31, id: { scheme: 'sasl', id: 'bob' } }],
  flags: 0,
} as const
const read = { op: 'getData', path: '/bobs', watch: false } as const

const tokenFor = (client: Client, token: Uint8Array | null): Uint8Array => {
  const body = client.request({ op: 'sasl', token })?.body
  return body?.op === 'sasl' && body.token !== null ? body.token : INITIAL_TOKEN
}

/** Logs in as bob and returns the error code of the last reply. */
const authenticate = (client: Client, password: string): number | undefined => {
  const response = respondToChallenge({ user: 'bob', password }, 'client', tokenFor(client, INITIAL_TOKEN))
  return isLeft(response) ? undefined : client.request({ op: 'sasl', token: response.right.token })?.error
}

describe('SASL', () => {
  it('grants access on every server to the authenticated user only', () => {
    const ensemble = startWithSasl()
    const [bob, again, other] = [ensemble.connect(1), ensemble.connect(3), ensemble.connect(1)]
    expect(authenticate(bob, 'secret')).toBe(errorCode.OK)
    expect(bob.request(ofBob)?.error).toBe(errorCode.OK)
    expect(bob.request(read)?.error).toBe(errorCode.OK)
    expect(authenticate(again, 'secret')).toBe(errorCode.OK)
    expect(again.request(read)?.error).toBe(errorCode.OK)
    expect(other.request(read)?.error).toBe(errorCode.NOAUTH)
  })

  it('closes the connection on a wrong password or a second login', () => {
    const ensemble = startWithSasl()
    const [wrong, twice] = [ensemble.connect(1), ensemble.connect(1)]
    expect(authenticate(wrong, 'other')).toBe(errorCode.AUTHFAILED)
    expect(wrong.isClosed).toBe(true)
    expect(authenticate(twice, 'secret')).toBe(errorCode.OK)
    // The Java client reads the token before the error, so the reply needs a body.
    const refused = { error: errorCode.AUTHFAILED, body: { op: 'sasl', token: null } }
    expect(twice.request({ op: 'sasl', token: null })).toMatchObject(refused)
    expect(twice.isClosed).toBe(true)
  })

  it('rejects every login when it is enabled without users', () => {
    const service = { ...withoutSecrets, sasl: { ...sasl, users: new Map<string, never>() } }
    const ensemble = Ensemble.started({ participants: 1, serving: { service } })
    for (const password of ['', 'secret'])
      expect(authenticate(ensemble.connect(1), password)).toBe(errorCode.AUTHFAILED)
  })

  it('returns a null token and rejects sasl ACLs if it is not configured', () => {
    const client = Ensemble.started({ participants: 1 }).connect(1)
    expect(client.request({ op: 'sasl', token: null })).toMatchObject({ error: errorCode.OK, body: { token: null } })
    expect(client.request(ofBob)?.error).toBe(errorCode.INVALIDACL)
  })

  it('grants superuser rights only to clients of the leader, because a follower could forge the user name', () => {
    const service = { ...withoutSecrets, sasl: { ...sasl, superUser: 'bob' } }
    const ensemble = Ensemble.started({ participants: 3, serving: { service } })
    const acl = [{ permissions: 1, id: { scheme: 'world', id: 'anyone' } }]
    const write = { op: 'setData', path: '/read-only', data: null, version: -1 } as const
    const [atLeader, atFollower] = [ensemble.leader, ensemble.followers[0] ?? 1].map((id) => ensemble.connect(id))
    if (atLeader === undefined || atFollower === undefined) throw new Error('no clients')
    for (const client of [atLeader, atFollower]) expect(authenticate(client, 'secret')).toBe(errorCode.OK)
    atLeader.request({ ...ofBob, path: '/read-only', acl })
    expect(atFollower.request(write)?.error).toBe(errorCode.NOAUTH)
    expect(atLeader.request(write)?.error).toBe(errorCode.OK)
  })
})
