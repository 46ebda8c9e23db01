/** Tests quorum TLS and client TLS with real zab and Apache ZooKeeper servers. */
import { appendFileSync, copyFileSync, cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { connect, isError, permission, type Client } from '../../src/client/node/index.js'
import { SUPERBLOCK, VERSION_DIRECTORY } from '../../src/storage/files/names.js'
import { decodeSuperblock } from '../../src/storage/superblock/superblock.js'
import { Authority } from '../support/certificates.js'
import type { Ensemble, Options } from '../support/ensemble.js'
import { makeEnsemble, temporaryDirectory } from '../support/ensemble.js'
import { mentioning } from '../support/messages.js'
import { freePorts } from '../support/ports.js'
import { runKazoo } from '../support/kazoo.js'
import type { Kind, ServerProcess } from '../support/server-process.js'
import { expectEqualTrees, expectToServe } from '../support/trees.js'
import { untilTrue } from '../support/wait.js'
import { runZab } from '../support/zab-process.js'
import { inFullRun } from '../support/campaign.js'

type Lines = Readonly<Record<string, string | number | boolean>>

/** Appends settings to the zoo.cfg of a stopped server. */
const configure = ({ directory }: ServerProcess, lines: Lines): void => {
  const text = Object.entries(lines).map(([key, value]) => `${key}=${value}\n`)
  appendFileSync(join(directory, 'zoo.cfg'), text.join(''))
}

/** Creates an ensemble in which each server has its own certificate for its IP address. */
const makeSecureEnsemble = async (authority: Authority, options: Options, lines: Lines = {}): Promise<Ensemble> => {
  const ensemble = await makeEnsemble(options)
  for (const server of ensemble.servers)
    configure(server, {
      sslQuorum: true,
      'ssl.quorum.keyStore.location': authority.issue({
        subject: `/CN=server-${server.id}`,
        names: `IP:127.0.0.${options.hasDistinctAddresses === true ? server.id : 1}`,
      }),
      'ssl.quorum.trustStore.location': authority.file,
      ...lines,
    })
  return ensemble
}

describe('an ensemble with quorum TLS', () => {
  it('works with Apache ZooKeeper as a follower and as the leader', async () => {
    const authority = new Authority(temporaryDirectory())
    const ensemble = await makeSecureEnsemble(authority, { kinds: ['zab', 'apache', 'zab'] })
    await ensemble.startLedByThird()
    await expectToServe(ensemble, 'following')
    await ensemble.waitForSync()
    await ensemble.server(3).kill()
    await ensemble.server(2).waitForMode('leader')
    await expectToServe(ensemble, 'leading')
  })

  it('keeps an old copy of a disk out of the election, and then updates it (ELEC-16)', async () => {
    const ensemble = await makeSecureEnsemble(new Authority(temporaryDirectory()), {})
    const [first, third, image] = [ensemble.server(1), ensemble.server(3), temporaryDirectory()]
    const filesOf = ({ dataDirectory }: ServerProcess): string => join(dataDirectory, VERSION_DIRECTORY)
    const floorOfThird = () => decodeSuperblock(readFileSync(join(filesOf(first), SUPERBLOCK)))?.floors?.get(3)
    await ensemble.start()
    await third.pause()
    cpSync(filesOf(third), image, { recursive: true })
    third.signal('SIGCONT')
    await expectToServe(ensemble, 'later')
    await untilTrue('server 1 has a floor', () => (floorOfThird()?.counter ?? 0) > 0)
    await ensemble.killAll()
    rmSync(filesOf(third), { recursive: true })
    cpSync(image, filesOf(third), { recursive: true })
    for (const server of [first, third]) server.start()
    await third.waitForLog(mentioning('[disk.outdated]'))
    expect(await third.mode()).toBeUndefined()
    ensemble.server(2).start()
    await ensemble.waitUntilServing()
    await expectEqualTrees(ensemble)
  })

  it('rejects a server with another host’s certificate until it reloads a matching one', async () => {
    const authority = new Authority(temporaryDirectory())
    const lines = { sslQuorumReloadCertFiles: true }
    const ensemble = await makeSecureEnsemble(authority, { hasDistinctAddresses: true }, lines)
    const third = ensemble.server(3)
    const store = authority.issue({ names: 'IP:127.0.0.2' })
    configure(third, { 'ssl.quorum.keyStore.location': store })
    for (const server of ensemble.servers) server.start()
    await Promise.all([ensemble.server(1).waitUntilServing(), ensemble.server(2).waitUntilServing()])
    // The error names the server id that the peer claimed, and the host name that is missing from its certificate.
    const refusal = mentioning('[election-link.closed]', 3, '127.0.0.3')
    await untilTrue('the connection is rejected', () =>
      [1, 2].flatMap((id) => ensemble.server(id).log().split('\n')).some((line) => refusal.test(line)),
    )
    expect(await third.mode()).toBeUndefined()
    copyFileSync(authority.issue({ names: 'IP:127.0.0.3' }), store)
    await third.waitUntilServing()
    await third.waitForLog(mentioning('[tls.renewed]', 'ssl.quorum.*'))
    await expectToServe(ensemble, 'named')
  })

  it('reloads the revocation list and rejects a revoked server until it has a new certificate', {
    tags: 'full',
  }, async () => {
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
    const haveOthersLogged = (text: string): boolean => [1, 2].every((id) => ensemble.server(id).log().includes(text))
    await untilTrue('the other servers have reloaded the trust store', () => haveOthersLogged('[tls.renewed]'))
    third.start()
    await untilTrue('the revoked certificate is rejected', () => haveOthersLogged('CERT_REVOKED'))
    expect(await third.mode()).toBeUndefined()
    copyFileSync(authority.issue(), store)
    await third.waitUntilServing()
    await expectToServe(ensemble, 'with a new one')
  })

  it('also accepts plaintext during a rolling migration to TLS', { tags: 'full' }, async () => {
    const ensemble = await makeSecureEnsemble(new Authority(temporaryDirectory()), {}, { portUnification: true })
    configure(ensemble.server(2), { sslQuorum: false })
    await ensemble.start()
    await expectToServe(ensemble, 'either')
  })
})

interface TlsEndpoint {
  readonly address: string
  readonly authority: Authority
  /** Connects a client whose certificate has the given subject. */
  readonly as: (subject: string) => Promise<Client>
}

/** Starts a standalone server with a TLS client port. */
const startTlsServer = async (kind: Kind, lines: Lines = {}): Promise<TlsEndpoint> => {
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

/** Returns the operation's error code, or `OK`. */
const codeOf = (request: Promise<unknown>): Promise<string> =>
  request.then(
    () => 'OK',
    (error: unknown) => (isError(error) ? error.code : String(error)),
  )

describe.each<Kind>(['zab', ...inFullRun('apache')])('the TLS client port of %s', (kind) => {
  it('uses the certificate subject as the identity for ACLs', async () => {
    const { as } = await startTlsServer(kind)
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

  it('serves zab cli, zab status and kazoo', async () => {
    const { address, authority } = await startTlsServer(kind)
    const store = authority.issue()
    const access = ['--tls-ca', authority.file, '--tls-key', store]
    expect(runZab('cli', ...access, address, 'ls', '/')).toMatchObject({ status: 0, stdout: '[zookeeper]\n' })
    expect(runZab('status', ...access, address)).toMatchObject({ status: 0, stdout: expect.stringContaining(address) })
    expect(await runKazoo(address, authority.file, store)).toBe('done\n')
  })
})
