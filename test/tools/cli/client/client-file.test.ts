/** Tests the client files of `zab init`, Java's options, and the flags that both supply. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { chmodSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { Command } from 'commander'
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { connect } from '../../../../src/client/node/index.js'
import { readClientFile } from '../../../../tools/cli/client/client-file.js'
import {
  type AccessFlags,
  accessOf,
  type ClientFileFlags,
  credentialsOf,
  withAccess,
} from '../../../../tools/cli/client/credentials.js'
import { readJavaOptions } from '../../../../tools/cli/client/java-options.js'
import { addInit } from '../../../../tools/cli/commands/init.js'
import { ADMIN } from '../../../../src/operator/folders/settings.js'
import { Authority, storeAt } from '../../../support/certificates.js'
import { value } from '../../../support/decoded.js'
import { sharedDirectory, temporaryDirectory } from '../../../support/ensemble.js'
import { runCommand } from '../../../support/run-command.js'
import { settingsFor, withKeys } from '../../../transport/node/tls/support.js'
import { startTestServer } from '../../../shell/support.js'

const SECURE = 'zookeeper.client.secure=true\n'
const SUITE = 'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256'

const out = sharedDirectory()
const inClients = (name: string): string => join(out, 'clients', name)
beforeAll(() => runCommand(addInit, ['init', '--hosts', 'a,[::1]', '--out-dir', out]))

/** Returns the flags after parsing, or rejects with a usage error. */
const parse = async (variable: string, ...args: readonly string[]) => {
  vi.stubEnv('ZAB_CLIENT', variable)
  onTestFinished(() => void vi.unstubAllEnvs())
  const command = new Command()
    .argument('[place]')
    .exitOverride()
    .configureOutput({ writeErr: () => undefined })
  await withAccess(
    command.action(() => undefined),
    () => readJavaOptions(args.includes('image')),
  ).parseAsync([...args], { from: 'user' })
  return command.opts<AccessFlags & ClientFileFlags>()
}

const subjectOf = (pem: string | Buffer = ''): string => new X509Certificate(pem).subject

const fileWith = (text: string): string => {
  const file = join(temporaryDirectory(), 'client.properties')
  writeFileSync(file, text)
  return file
}

it("takes the addresses, the certificates and the admin's password from ZAB_CLIENT", async () => {
  const flags = await parse(inClients('admin.properties'))
  expect(flags.clientFile?.servers).toBe('a:2281,[::1]:2281')
  expect(subjectOf(flags.tlsCa)).toBe(subjectOf(readFileSync(inClients('authority.pem'))))
  expect(subjectOf(flags.tlsKey)).toBe(ADMIN)
  const password = readFileSync(inClients('admin.password'), 'utf8').trim()
  expect(credentialsOf(flags)).toEqual([{ scheme: 'digest', auth: `admin:${password}` }])
})

it('prefers --client to ZAB_CLIENT, and ignores an empty variable', async () => {
  const flags = await parse('/missing', '--client', inClients('program.properties'))
  expect([subjectOf(flags.tlsKey), credentialsOf(flags)]).toEqual([
    subjectOf(readFileSync(inClients('program.pem'))),
    [],
  ])
  expect((await parse('')).clientFile).toBeUndefined()
})

it("does not send the file's password with another identity", async () => {
  const admin = inClients('admin.properties')
  const asProgram = await parse(admin, '--tls-key', inClients('program.pem'))
  expect([asProgram.tlsKey, credentialsOf(asProgram)]).toEqual([readFileSync(inClients('program.pem'), 'utf8'), []])
  const asBob = await parse(admin, '--auth', 'digest:bob:secret')
  expect(credentialsOf(asBob)).toEqual([{ scheme: 'digest', auth: 'bob:secret' }])
})

it('finds the keys beside a file whose folder has moved', async () => {
  const [first, second] = [join(temporaryDirectory(), 'first'), join(temporaryDirectory(), 'second')]
  await runCommand(addInit, ['init', '--hosts', 'a', '--out-dir', first])
  renameSync(first, second)
  expect(value(readClientFile(join(second, 'clients/admin.properties'))).tls).toMatchObject({
    keyStore: { path: expect.stringMatching(/second.clients.admin\.pem$/) },
  })
})

it('escapes an accent in a path, and also reads it in UTF-8, as 0.1.0 wrote it', async () => {
  const accented = join(temporaryDirectory(), 'josé')
  await runCommand(addInit, ['init', '--hosts', 'a', '--out-dir', accented])
  const text = readFileSync(join(accented, 'clients/admin.properties'), 'utf8')
  expect(text).toMatch(/^[\n -~]+$/)
  for (const form of [text, text.replaceAll('\\u00e9', 'é')])
    expect(value(readClientFile(fileWith(form))).tls?.keyStore?.path).toBe(join(accented, 'clients/admin.pem'))
})

it('finds a store from the working directory, as Java does', () => {
  const file = fileWith(`${SECURE}zookeeper.ssl.trustStore.location=./package.json`)
  expect(value(readClientFile(file)).tls?.trustStore?.path).toBe(resolve('package.json'))
})

it("uses TLS with Node's CAs if the file names no store", async () => {
  expect(accessOf(await parse(fileWith(SECURE))).tls).toMatchObject({ ca: undefined, verifiesHost: true })
})

it.each([
  ['\n', 'Missing', 0, ''],
  ['zab.servers=a:b', 'Invalid', 1, 'zab.servers'],
  ['zab.servers=', 'Invalid', 1, 'zab.servers'],
  ['zab.servers=a:1\nzab.server=b:1', 'Invalid', 2, 'zab.server'],
  ['Zab.auth=digest:bob:hidden', 'Invalid', 1, 'Zab.auth'],
  ['zab.auth="digest:bob:hidden"', 'Invalid', 1, 'zab.auth'],
  ['zab.auth=digest:bob # hidden', 'Invalid', 1, 'zab.auth'],
])('rejects the file %j', (text, kind, line, key) => {
  const read = readClientFile(fileWith(text))
  expect(read).toMatchObject({ left: [{ kind, line, key }] })
  expect(JSON.stringify(read)).not.toContain('hidden')
})

it('reports a missing client file and an invalid key store as usage errors', async () => {
  await expect(parse('/missing')).rejects.toThrow('/missing')
  const file = fileWith(`${SECURE}zookeeper.ssl.keyStore.location=${inClients('admin.password')}\n`)
  await expect(parse(file)).rejects.toThrow('admin.password')
})

it('connects with a file of zkCli.sh, and obeys its password and its TLS keys', async () => {
  const directory = temporaryDirectory()
  const authority = new Authority(directory)
  const serverStore = authority.issue({ names: 'DNS:other.example.org' })
  const stores = { keyStore: storeAt(serverStore), trustStore: storeAt(authority.file) }
  const server = await startTestServer({
    secureClientAddress: { host: '127.0.0.1', port: 0 },
    clientTls: await withKeys(
      settingsFor({ prefix: 'ssl.', protocols: ['TLSv1.2'], cipherSuites: [SUITE], ...stores }),
    ),
  })
  onTestFinished(server.dispose)
  const own = readFileSync(authority.issue(), 'utf8')
  const key = createPrivateKey(own).export({ type: 'pkcs8', format: 'pem', cipher: 'aes-128-cbc', passphrase: 'pw' })
  const locked = fileWith(`${new X509Certificate(own).toString()}${key}`)
  const revoked = fileWith(readFileSync(authority.file, 'utf8') + authority.revoke(serverStore))
  const isServed = async (...lines: readonly string[]): Promise<boolean> => {
    const all = [`keyStore.location=${locked}`, `trustStore.location=${authority.file}`, ...lines]
    const flags = await parse(fileWith(SECURE + all.map((line) => `zookeeper.ssl.${line}\n`).join('')))
    const refused = new AbortController()
    const options = { ...accessOf(flags), signal: refused.signal, onConnectionLost: () => refused.abort() }
    const client = await connect(`127.0.0.1:${server.ports.secureClient}`, options).catch(() => undefined)
    await client?.close()
    return client !== undefined
  }
  await expect(isServed()).rejects.toThrow('zookeeper.ssl.keyStore.password')
  const working = ['keyStore.password=pw', 'hostnameVerification=false', `trustStore.location=${revoked}`]
  expect(await isServed(...working)).toBe(true)
  const otherSuite = `ciphersuites=${SUITE.replace('128_GCM_SHA256', '256_GCM_SHA384')}`
  for (const line of ['hostnameVerification=true', 'protocol=TLSv1.3', 'crl=true', otherSuite])
    expect(await isServed(...working, line), line).toBe(false)
})

describe("Java's options", () => {
  const TLS = '-Dzookeeper.client.secure=true'
  const keyStore = (name: string): string => `-Dzookeeper.ssl.keyStore.location=${inClients(name)}`
  const jaas = (text: string): string => `-Djava.security.auth.login.config=${fileWith(text)}`
  const login = (section: string, options: string): string => jaas(`${section} { a.Module required ${options}; };`)
  const BOB = 'username="bob" password="a:b"'

  const parseWith = (variables: Readonly<Record<string, string>>, ...args: readonly string[]) => {
    vi.unstubAllEnvs()
    for (const [name, text] of Object.entries(variables)) vi.stubEnv(name, text)
    return parse('', ...args)
  }

  it.each(['CLIENT_JVMFLAGS', 'JVMFLAGS', 'JAVA_TOOL_OPTIONS', 'JDK_JAVA_OPTIONS', '_JAVA_OPTIONS'])(
    'give TLS and a login in %s',
    async (variable) => {
      const flags = await parseWith({ [variable]: `-Xmx1g ${TLS} ${keyStore('admin.pem')} ${login('Client', BOB)}` })
      expect([subjectOf(flags.tlsKey), credentialsOf(flags)]).toEqual([ADMIN, [{ scheme: 'sasl', auth: 'bob:a:b' }]])
    },
  )

  it("ignore a server's settings, and a disabled login", async () => {
    const ofServer = { JVMFLAGS: `${keyStore('admin.pem')} ${login('Server', 'user_a="b"')}`, SERVER_JVMFLAGS: TLS }
    for (const variables of [ofServer, { CLIENT_JVMFLAGS: `${login('Client', BOB)} -Dzookeeper.sasl.client=false` }])
      expect(accessOf(await parseWith(variables))).toEqual({ credentials: [], tls: undefined })
  })

  it('complete a client file, and yield to it and to --auth', async () => {
    const CLIENT_JVMFLAGS = `${TLS} ${keyStore('program.pem')} ${login('Own', BOB)} -Dzookeeper.sasl.clientconfig=Own`
    const file = fileWith(`zookeeper.ssl.keyStore.location=${inClients('admin.pem')}`)
    const flags = await parseWith({ CLIENT_JVMFLAGS }, '--client', file)
    expect([subjectOf(flags.tlsKey), credentialsOf(flags)]).toEqual([ADMIN, [{ scheme: 'sasl', auth: 'bob:a:b' }]])
    expect(credentialsOf(await parseWith({ CLIENT_JVMFLAGS }, '--auth', 'sasl:eve:c'))).toEqual([
      { scheme: 'sasl', auth: 'eve:c' },
    ])
  })

  it.each<[string, () => string, string]>([
    ['CLIENT_JVMFLAGS', () => keyStore('admin.pem'), 'keyStore.location'],
    ['CLIENT_JVMFLAGS', () => '-Dzookeeper.client.secure="true"', 'client.secure'],
    ['CLIENT_JVMFLAGS', () => '@options', 'word 1'],
    ['CLIENT_JVMFLAGS', () => login('Server', BOB), 'Client'],
    ['JVMFLAGS', () => '-Dzookeeper.client.secur=true', 'client.secur'],
    ['JVMFLAGS', () => `${TLS} -Djavax.net.ssl.trustStore=a`, 'javax.net.ssl.trustStore'],
    ['JVMFLAGS', () => `${TLS} -Djdk.tls.client.protocols=TLSv1.3`, 'jdk.tls.client.protocols'],
    ['JVMFLAGS', () => login('Client', 'useKeyTab=true'), 'Kerberos'],
    ['JVMFLAGS', () => login('Client', 'username="a" password="${b}"'), 'login.config'],
    ['JVMFLAGS', () => '-Djava.security.auth.login.config=/missing', '/missing'],
  ])('are refused if they cannot be obeyed (%#)', async (variable, options, cause) => {
    await expect(parseWith({ [variable]: options() })).rejects.toThrow(cause)
  })

  // The script needs Bash, which `npm test` must do without.
  it('come from java.env only in the image, and never from a script that root runs', { tags: 'gate' }, async () => {
    const ZOOCFGDIR = temporaryDirectory()
    chmodSync(ZOOCFGDIR, 0o755)
    writeFileSync(join(ZOOCFGDIR, 'java.env'), `[ $UID = 0 ] || CLIENT_JVMFLAGS=${TLS}`)
    expect(accessOf(await parseWith({ ZOOCFGDIR })).tls).toBeUndefined()
    expect(accessOf(await parseWith({ ZOOCFGDIR }, 'image')).tls).toBeDefined()
  })
})
