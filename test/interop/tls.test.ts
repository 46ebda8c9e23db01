/** TLS between real servers, ours and Apache's, and with clients: what ours lets in and keeps out, Apache's does too. */
import { appendFileSync, copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { connect, isError, permission, type Client } from '../../src/shell/client/index.js'
import { Authority } from '../support/certificates.js'
import type { Ensemble, Options } from '../support/ensemble.js'
import { makeEnsemble, temporaryDirectory } from '../support/ensemble.js'
import { mentioning } from '../support/messages.js'
import { freePorts } from '../support/ports.js'
import { runKazoo } from '../support/kazoo.js'
import type { Kind, ServerProcess } from '../support/server-process.js'
import { expectToServe } from '../support/trees.js'
import { untilTrue } from '../support/wait.js'
import { runZab } from '../support/zab-process.js'

type Lines = Readonly<Record<string, string | number | boolean>>

/** More lines in the zoo.cfg of a server that does not run. */
const configure = ({ directory }: ServerProcess, lines: Lines): void => {
  const text = Object.entries(lines).map(([key, value]) => `${key}=${value}\n`)
  appendFileSync(join(directory, 'zoo.cfg'), text.join(''))
}

/** Each server has a certificate of its own, for its own address where they have different ones. */
const makeSecureEnsemble = async (authority: Authority, options: Options, lines: Lines = {}): Promise<Ensemble> => {
  const ensemble = await makeEnsemble(options)
  for (const server of ensemble.servers)
    configure(server, {
      sslQuorum: true,
      'ssl.quorum.keyStore.location': authority.issue({
        subject: `/CN=server-${server.id}`,
        names: `IP:127.0.0.${options.isSpread === true ? server.id : 1}`,
      }),
      'ssl.quorum.trustStore.location': authority.file,
      ...lines,
    })
  return ensemble
}

describe('an ensemble that speaks TLS', () => {
  it('has one of Apache’s servers in it, which follows, and then leads', async () => {
    const authority = new Authority(temporaryDirectory())
    const ensemble = await makeSecureEnsemble(authority, { kinds: ['zab', 'apache', 'zab'] })
    await ensemble.start()
    await ensemble.server(3).hasMode('leader')
    await expectToServe(ensemble, 'following')
    await ensemble.server(3).kill()
    await ensemble.server(2).hasMode('leader')
    await expectToServe(ensemble, 'leading')
  })

  it('keeps out who speaks in another’s name, until its certificate names its own host; that is read while it runs', async () => {
    const authority = new Authority(temporaryDirectory())
    const lines = { memberCertificatesMustNameTheirHost: 'yes', sslQuorumReloadCertFiles: true }
    const ensemble = await makeSecureEnsemble(authority, { isSpread: true }, lines)
    const third = ensemble.server(3)
    const store = authority.issue({ names: 'IP:127.0.0.2' })
    configure(third, { 'ssl.quorum.keyStore.location': store })
    for (const server of ensemble.servers) server.start()
    await Promise.all([ensemble.server(1).serves(), ensemble.server(2).serves()])
    // The refusal names the claimed id and the host that the certificate lacks.
    const refusal = mentioning('[election-link.closed]', 3, '127.0.0.3')
    await untilTrue('somebody is turned away', () =>
      [1, 2].flatMap((id) => ensemble.server(id).log().split('\n')).some((line) => refusal.test(line)),
    )
    expect(await third.mode()).toBeUndefined()
    copyFileSync(authority.issue({ names: 'IP:127.0.0.3' }), store)
    await third.serves()
    await third.logged(mentioning('[tls.renewed]', 'ssl.quorum.*'))
    await expectToServe(ensemble, 'named')
  })

  it('keeps out a member whose certificate has been revoked, until it has a new one; both are read while it runs', async () => {
    const authority = new Authority(temporaryDirectory())
    const trusted = join(temporaryDirectory(), 'trusted-and-revoked.pem')
    const revoke = (...stores: readonly string[]): void => {
      const list = authority.revoke(...stores)
      writeFileSync(trusted, `${readFileSync(authority.file, 'utf8')}${list}`)
    }
    revoke()
    const lines = { 'ssl.quorum.trustStore.location': trusted, 'ssl.quorum.crl': true, sslQuorumReloadCertFiles: true }
    const ensemble = await makeSecureEnsemble(authority, {}, lines)
    const third = ensemble.server(3)
    const store = authority.issue()
    configure(third, { 'ssl.quorum.keyStore.location': store })
    await ensemble.start()
    await third.kill()
    revoke(store)
    const othersSay = (text: string): boolean => [1, 2].every((id) => ensemble.server(id).log().includes(text))
    await untilTrue('the others have read whom they trust', () => othersSay('[tls.renewed]'))
    third.start()
    await untilTrue('it is turned away', () => othersSay('CERT_REVOKED'))
    expect(await third.mode()).toBeUndefined()
    copyFileSync(authority.issue(), store)
    await third.serves()
    await expectToServe(ensemble, 'with a new one')
  })

  it('takes plaintext too, while one server after the other is changed over', async () => {
    const ensemble = await makeSecureEnsemble(new Authority(temporaryDirectory()), {}, { portUnification: true })
    configure(ensemble.server(2), { sslQuorum: false })
    await ensemble.start()
    await expectToServe(ensemble, 'either')
  })
})

interface Door {
  readonly address: string
  readonly authority: Authority
  /** A client whose certificate has that subject. */
  readonly as: (subject: string) => Promise<Client>
}

/** A server that is alone, and where clients speak TLS to it. */
const openToTls = async (kind: Kind, lines: Lines = {}): Promise<Door> => {
  const ensemble = await makeEnsemble({ kinds: [kind] })
  const authority = new Authority(temporaryDirectory())
  const [port = 0] = await freePorts(1)
  configure(ensemble.server(1), {
    serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
    secureClientPort: port,
    secureClientPortAddress: '127.0.0.1',
    'ssl.keyStore.location': authority.issue(),
    'ssl.trustStore.location': authority.file,
    'X509AuthenticationProvider.superUser': 'CN=admin,O=example',
    ...lines,
  })
  await ensemble.start()
  const address = `127.0.0.1:${port}`
  const as = async (subject: string): Promise<Client> => {
    const store = readFileSync(authority.issue({ subject }))
    const tls = { ca: readFileSync(authority.file), cert: store, key: store }
    const client = await connect(address, { tls })
    onTestFinished(() => client.close())
    return client
  }
  return { address, authority, as }
}

/** What an operation fails with. */
const codeOf = (asked: Promise<unknown>): Promise<string> =>
  asked.then(
    () => 'OK',
    (error: unknown) => (isError(error) ? error.code : String(error)),
  )

describe.each<Kind>(['zab', 'apache'])('clients that speak TLS to %s', (kind) => {
  it('are known by the subjects of their certificates, which access lists name', async () => {
    const { as } = await openToTls(kind)
    const bob = await as('/O=Example, Inc./CN=bob')
    const own = [{ permissions: permission.ALL, id: { scheme: 'auth', id: '' } }]
    await bob.create('/own', 'x', { acl: own })
    const listed = { scheme: 'x509', id: String.raw`CN=bob,O=Example\, Inc.` }
    expect((await bob.getAcl('/own')).acl).toEqual([{ permissions: permission.ALL, id: listed }])
    const alice = await as('/O=Example, Inc./CN=alice')
    expect(await codeOf(alice.get('/own'))).toBe('NOAUTH')
    const hers = [{ permissions: permission.ALL, id: { scheme: 'x509', id: 'CN=alice' } }]
    expect(await codeOf(alice.create('/hers', 'x', { acl: hers }))).toBe('OK')
    expect(await codeOf(alice.get('/hers'))).toBe('NOAUTH')
    const odd = [{ permissions: permission.ALL, id: { scheme: 'x509', id: 'alice' } }]
    expect(await codeOf(alice.create('/odd', 'x', { acl: odd }))).toBe('INVALIDACL')
    expect(await codeOf((await as('/O=example/CN=admin')).get('/own'))).toBe('OK')
  })

  it('may be zab cli, zab status and kazoo', async () => {
    const { address, authority } = await openToTls(kind)
    const store = authority.issue()
    const access = ['--tls-ca', authority.file, '--tls-key', store]
    expect(runZab('cli', ...access, address, 'ls', '/')).toMatchObject({ status: 0, stdout: '[zookeeper]\n' })
    expect(runZab('status', ...access, address)).toMatchObject({ status: 0, stdout: expect.stringContaining(address) })
    expect(await runKazoo(address, authority.file, store)).toBe('done\n')
  })
})
