/** Client authentication on leaders and followers. */
import { describe, expect, it } from 'vitest'
import { ZERO } from '../../../src/core/zxid.js'
import { errorCode } from '../../../src/service/error.js'
import { MAX_ID_LENGTH_PER_CONNECTION, MAX_IDS_PER_CONNECTION } from '../../../src/server/limits.js'
import { withoutSecrets } from '../../../src/service/settings.js'
import type { Client } from '../client.js'
import { Ensemble } from '../ensemble.js'
import { bytes, create, getData, setData } from '../requests.js'
import { secret } from '../../../src/service/secret.js'

const started = (): Ensemble => Ensemble.started({ participants: 3 })

const authenticate = (client: Client, secret: string, scheme = 'digest'): number | undefined =>
  client.request({ op: 'auth', scheme, auth: bytes(secret) })?.error

const OWN = [{ permissions: 31, id: { scheme: 'auth', id: '' } }]

describe('authentication', () => {
  it('restricts a node with an auth ACL to its creator, on every server', () => {
    const ensemble = started()
    const [first, second] = ensemble.followers.map((id) => ensemble.connect(id))
    if (first === undefined || second === undefined) throw new Error('no followers')
    expect(first.request({ ...create('/own'), acl: OWN })?.error).toBe(errorCode.INVALIDACL)
    expect(authenticate(first, 'bob:secret')).toBe(errorCode.OK)
    expect(first.request({ ...create('/own'), acl: OWN })?.error).toBe(errorCode.OK)
    expect(second.request(getData('/own'))?.error).toBe(errorCode.NOAUTH)
    expect(second.request(setData('/own', 'x'))?.error).toBe(errorCode.NOAUTH)
    expect(authenticate(second, 'bob:secret')).toBe(errorCode.OK)
    expect(second.request(setData('/own', 'x'))?.error).toBe(errorCode.OK)
    expect(second.request({ op: 'whoAmI' })?.body).toMatchObject({
      clients: [
        { scheme: 'ip', user: '127.0.0.1' },
        { scheme: 'digest', user: 'bob' },
      ],
    })
  })

  it('closes the connection on an unknown scheme or too many identities', () => {
    const ensemble = started()
    const client = ensemble.connect(ensemble.leader)
    expect(authenticate(client, 'x', 'kerberos')).toBe(errorCode.AUTHFAILED)
    expect(client.isClosed).toBe(true)
    const many = ensemble.connect(ensemble.leader)
    const errors = Array.from({ length: MAX_IDS_PER_CONNECTION }, (_, index) => authenticate(many, `u${index}:x`))
    expect(errors.slice(0, -1).every((error) => error === errorCode.OK)).toBe(true)
    expect([errors.at(-1), many.isClosed]).toEqual([errorCode.AUTHFAILED, true])
    expect(client.received.at(-1)).toMatchObject({ zxid: ZERO })
  })

  it('closes the connection if its identities are too long', () => {
    const ensemble = started()
    const client = ensemble.connect(ensemble.leader)
    const name = 'n'.repeat(MAX_ID_LENGTH_PER_CONNECTION / 4)
    expect(authenticate(client, `${name}:x`)).toBe(errorCode.OK)
    expect([authenticate(client, `other${name}:x`), client.isClosed]).toEqual([errorCode.AUTHFAILED, true])
  })

  it('rejects an ACL that expands beyond the transaction size limit', () => {
    const ensemble = started()
    const client = ensemble.connect(ensemble.leader)
    authenticate(client, `${'n'.repeat(10_000)}:x`)
    const acl = Array.from({ length: 50_000 }, (_, index) => ({ permissions: index, id: { scheme: 'auth', id: '' } }))
    expect(client.request({ ...create('/own'), acl })?.error).toBe(errorCode.MARSHALLINGERROR)
    const operations = acl.map((entry, index) => ({ ...create(`/own${index}`), acl: [entry] }))
    expect(client.request({ op: 'multi', operations })?.error).toBe(errorCode.MARSHALLINGERROR)
    expect(client.request(getData('/'))?.error).toBe(errorCode.OK)
  })

  it('serves only authenticated clients if authentication is required', () => {
    const service = { ...withoutSecrets, requiredSchemes: ['digest'] }
    const ensemble = Ensemble.started({ participants: 3, serving: { service } })
    const silent = ensemble.connect(ensemble.leader)
    expect([silent.request(getData('/'))?.error, silent.isClosed]).toEqual([
      errorCode.SESSIONCLOSEDREQUIRESASLAUTH,
      true,
    ])
    const known = ensemble.connect(ensemble.leader)
    authenticate(known, 'bob:secret')
    expect(known.request(getData('/'))?.error).toBe(errorCode.OK)
  })

  it('lets the superuser bypass ACLs when connected to a follower', () => {
    const service = { ...withoutSecrets, superDigest: secret(`root:${bytes('root:secret').toBase64()}`) }
    const ensemble = Ensemble.started({ participants: 3, serving: { service } })
    const [id = 1] = ensemble.followers
    const owner = ensemble.connect(id)
    authenticate(owner, 'bob:secret')
    owner.request({ ...create('/own'), acl: OWN })
    const root = ensemble.connect(id)
    expect(root.request(setData('/own', 'x'))?.error).toBe(errorCode.NOAUTH)
    authenticate(root, 'root:secret')
    expect(root.request(setData('/own', 'x'))?.error).toBe(errorCode.OK)
  })
})
