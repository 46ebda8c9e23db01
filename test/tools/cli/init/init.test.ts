/** Tests the files that `zab init` generates. */
import { X509Certificate } from 'node:crypto'
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isRight, left, mapLeft } from 'fp-ts/lib/Either.js'
import { beforeAll, describe, expect, it } from 'vitest'
import { removedMembersIn } from '../../../../src/configuration/server-lines.js'
import { nodeHost } from '../../../../src/shell/node/host.js'
import { serverCertificateOf } from '../../../../src/transport/node/tls/names.js'
import { init, type InitOptions } from '../../../../tools/cli/init/run.js'
import { readStartConfiguration } from '../../../../src/shell/read-configuration.js'
import { Authority } from '../../../support/certificates.js'
import { sharedDirectory } from '../../../support/ensemble.js'
import { optionsIn } from '../../../support/messages.js'

const directory = sharedDirectory()

const out = join(directory, 'ensemble')
const run = (options: Partial<InitOptions> = {}) =>
  init({
    hosts: 'one.example.org,[::1]',
    observerHosts: undefined,
    out,
    isForSystemd: false,
    insecureLoopback: false,
    renew: false,
    add: false,
    ...options,
  })

const certificate = (file: string): X509Certificate => new X509Certificate(readFileSync(join(out, file)))

describe('zab init', () => {
  beforeAll(async () => {
    expect(isRight(await run())).toBe(true)
  })

  it('generates TLS configurations that load without warnings', async () => {
    for (const id of [1, 2])
      expect(await readStartConfiguration(nodeHost, join(out, `server.${id}/zoo.cfg`))).toMatchObject({
        right: {
          warnings: [],
          notes: [],
          configuration: {
            self: id,
            reconfigEnabled: false,
            clientAddress: undefined,
            ensemble: { members: ['one.example.org', '::1'].map((host) => ({ clientAddress: { host, port: 2281 } })) },
            quorumListenOnAllIPs: undefined,
            serversSpeakTls: true,
            membersProveTheirHost: true,
            plaintextBeyondLoopback: 'metrics',
            clientTls: { clientAuth: 'need' },
            adminServer: { address: { host: '127.0.0.1' }, hasDefaultHost: false },
            metricsAddress: { host: '127.0.0.1', port: 7000 },
            autopurge: { purgeIntervalMs: 3_600_000 },
          },
        },
      })
  })

  it('puts a host name in server certificates but not in client certificates', () => {
    const authority = certificate('authority/certificate.pem')
    expect(certificate('server.1/server.pem').checkHost('one.example.org')).toBe('one.example.org')
    expect(certificate('server.2/server.pem').checkIP('::1')).toBe('::1')
    for (const file of ['server.1/server.pem', 'clients/admin.pem', 'clients/program.pem'])
      expect(certificate(file).verify(authority.publicKey)).toBe(true)
    expect(certificate('clients/admin.pem')).toMatchObject({ subject: 'CN=admin', subjectAltName: undefined })
  })

  it('makes all files readable only by their owner', () => {
    const files = readdirSync(out, { recursive: true, withFileTypes: true })
    expect(files.length).toBeGreaterThan(10)
    for (const file of files)
      expect(statSync(join(file.parentPath, file.name)).mode & 0o777).toBe(file.isDirectory() ? 0o700 : 0o600)
  })

  it.each([
    { key: 'sessionSecrets', line: /^sessionSecrets=\w{64}$/m },
    { key: 'ensembleId', line: /^ensembleId=\w{16}$/m },
  ])('gives all servers of an ensemble one random $key, and refuses --add if they differ', async ({ key, line }) => {
    const [grown, plain] = [join(directory, `grown-${key.toLowerCase()}`), join(directory, `plain-${key}`)]
    const lineIn = (folder: string, id: number) =>
      line.exec(readFileSync(join(folder, `server.${id}/zoo.cfg`), 'utf8'))?.[0] ?? expect.fail()
    await run({ out: grown })
    await run({ out: grown, hosts: 'three.example.org', add: true })
    await run({ out: plain, hosts: '127.0.0.1', insecureLoopback: true })
    expect(new Set([1, 2, 3].map((id) => lineIn(grown, id))).size).toBe(1)
    expect(new Set([out, grown, plain].map((folder) => lineIn(folder, 1))).size).toBe(3)
    writeFileSync(join(grown, 'server.2/zoo.cfg'), `${key}=public\n`, { flag: 'a' })
    const refused = await run({ out: grown, hosts: 'four.example.org', add: true })
    expect(refused).toEqual(left(expect.stringContaining(key)))
  })

  it("gives an added server the ensemble's timeouts, and refuses --add if they differ", async () => {
    const slow = join(directory, 'slow')
    const timing =
      'tickTime=1000\ninitLimit=60\nsyncLimit=5\nleaderSyncLimit=0\nminSessionTimeout=18000\nmaxSessionTimeout=50000\n'
    const retime = (id: number) => writeFileSync(join(slow, `server.${id}/zoo.cfg`), timing, { flag: 'a' })
    const add = () => run({ out: slow, hosts: 'three.example.org', add: true })
    await run({ out: slow })
    retime(1)
    expect(await add()).toEqual(left(expect.stringContaining('tickTime')))
    retime(2)
    await add()
    expect(readFileSync(join(slow, 'server.3/zoo.cfg'), 'utf8')).toContain(timing)
  })

  it('gives an added server the revocation lists, and refuses --add while a folder lacks them', async () => {
    const revoking = join(directory, 'revoking')
    const crl = ['old', 'new'].map((name) => new Authority(directory, name).revoke()).toSorted()
    const append = (file: string, text: string) => writeFileSync(join(revoking, file), text, { flag: 'a' })
    const add = () => run({ out: revoking, hosts: 'three.example.org', add: true })
    await run({ out: revoking })
    for (const key of ['ssl.crl', 'ssl.quorum.crl']) {
      append('server.1/zoo.cfg', `${key}=true\n`)
      expect(await add()).toEqual(left(expect.stringContaining(key)))
      append('server.2/zoo.cfg', `${key}=true\n`)
    }
    for (const file of ['server.1/authority.pem', 'server.2/authority.pem']) {
      expect(await add()).toEqual(left(expect.stringContaining(file)))
      append(file, crl.join(''))
    }
    await add()
    const tls = { keys: { credentials: { crl } } }
    expect(await readStartConfiguration(nodeHost, join(revoking, 'server.3/zoo.cfg'))).toMatchObject({
      right: { configuration: { clientTls: tls, quorumTls: tls } },
    })
  })

  it('refuses a non-empty directory, but replaces certificates with --renew', async () => {
    expect(await run()).toEqual(left(expect.stringContaining(out)))
    const before = certificate('server.1/server.pem')
    const authority = readFileSync(join(out, 'authority/certificate.pem'))
    expect(isRight(await run({ hosts: undefined, renew: true }))).toBe(true)
    const after = certificate('server.1/server.pem')
    expect(after.serialNumber).not.toBe(before.serialNumber)
    expect(after).toMatchObject({ subject: before.subject, subjectAltName: before.subjectAltName })
    expect(certificate('server.2/server.pem').checkIP('::1')).toBe('::1')
    expect(readFileSync(join(out, 'authority/certificate.pem'))).toEqual(authority)
  })

  it('gives added servers no "initialize" file, and lists all members in every zoo.cfg', async () => {
    const kept = readFileSync(join(out, 'server.1/zoo.cfg'), 'utf8')
    const added = await run({ hosts: 'four.example.org', observerHosts: '[::1]', add: true })
    expect(added).toMatchObject({
      right: { text: expect.stringContaining('server.3=four.example.org:') },
    })
    expect(added).not.toHaveProperty('right.facts.promotion')
    expect(readFileSync(join(out, 'server.1/zoo.cfg'), 'utf8')).toContain(kept)
    expect(certificate('server.3/server.pem').checkHost('four.example.org')).toBe('four.example.org')
    expect(readdirSync(join(out, 'server.4')).toSorted()).toEqual(['authority.pem', 'server.pem', 'zoo.cfg'])
    expect(readdirSync(join(out, 'data.4'))).toEqual([])
    const read = await readStartConfiguration(nodeHost, join(out, 'server.4/zoo.cfg'))
    expect(read).toMatchObject({ right: { warnings: [], configuration: { self: 4 } } })
    const members = isRight(read) ? read.right.configuration.ensemble.members : []
    expect(members.map(({ id, role }) => [id, role])).toEqual([
      [1, 'participant'],
      [2, 'participant'],
      [3, 'participant'],
      [4, 'observer'],
    ])
    // The operator may use any generated folder to replace a lost host, so each folder must list all members.
    for (const id of [1, 2, 3])
      expect(await readStartConfiguration(nodeHost, join(out, `server.${id}/zoo.cfg`))).toMatchObject({
        right: { warnings: [], configuration: { ensemble: { members } } },
      })
  })

  it('adds one voter at a time, and lets the second voter join as an observer', async () => {
    const single = join(directory, 'single')
    const add = (hosts?: string, observerHosts?: string) => run({ out: single, hosts, observerHosts, add: true })
    await run({ out: single, hosts: 'a' })
    expect(await add('b,c')).toEqual(left(expect.stringContaining('--hosts')))
    expect(await add(undefined, 'b')).toMatchObject({
      right: { facts: expect.not.objectContaining({ promotion: expect.anything() }) },
    })
    const promotion = 'server.3=c:2888:3888:participant;c:2281'
    expect(await add('c')).toMatchObject({ right: { text: expect.stringContaining(promotion), facts: { promotion } } })
    for (const id of [1, 2, 3])
      expect(readFileSync(join(single, `server.${id}/zoo.cfg`), 'utf8')).toContain('server.3=c:2888:3888:observer;')
    expect(readdirSync(join(single, 'data.3'))).toEqual([])
    rmSync(join(single, 'server.3'), { recursive: true })
    expect(await add('d')).toEqual(left(expect.stringContaining('server.3')))
  })

  it('does not bring back a removed voter whose folder remains', async () => {
    const shrunk = join(directory, 'shrunk')
    const file = join(shrunk, 'server.1/zoo.cfg')
    await run({ out: shrunk, hosts: 'a,b' })
    writeFileSync(file, readFileSync(file, 'utf8').replace(/^server\.2=.*/m, ''))
    expect(await run({ out: shrunk, hosts: 'c', add: true })).toEqual(left(expect.stringContaining('server.2')))
  })

  it('prints a reconfig request for one voter, and enables reconfiguration on the added servers', async () => {
    const dynamic = join(directory, 'dynamic')
    await run({ out: dynamic, hosts: 'a' })
    writeFileSync(join(dynamic, 'server.1/zoo.cfg'), 'reconfigEnabled=true\n', { flag: 'a' })
    const joins = [expect.stringMatching(/-add 'server\.2=.*:participant;b:2281,server\.3=.*:observer;c:2281'/)]
    expect(await run({ out: dynamic, hosts: 'b,c', add: true })).toEqual(left(expect.stringContaining('--hosts')))
    expect(await run({ out: dynamic, hosts: 'b', observerHosts: 'c', add: true })).toMatchObject({
      right: { facts: { joins } },
    })
    expect(readFileSync(join(dynamic, 'server.3/zoo.cfg'), 'utf8')).toContain('reconfigEnabled=true')
  })

  it('invites a voter with an unused id, and completes the client addresses', async () => {
    const old = join(directory, 'old')
    const fileOf = (id: number): string => join(old, `server.${id}/zoo.cfg`)
    await run({ out: old, hosts: 'a,b,c' })
    rmSync(join(old, 'server.3'), { recursive: true })
    for (const file of [1, 2].map(fileOf))
      writeFileSync(file, `${readFileSync(file, 'utf8').replace(/;.*/g, '')}reconfigEnabled=true\n`)
    const joins = [/;a:2281,.*;b:2281,server\.4=.*:participant;c:2281'$/]
    expect(await run({ out: old, hosts: 'c', add: true })).toMatchObject({
      right: { facts: { joins: joins.map((pattern): unknown => expect.stringMatching(pattern)) } },
    })
    for (const id of [1, 4]) expect(removedMembersIn(readFileSync(fileOf(id), 'utf8'))).toMatchObject([{ id: 3 }])
    expect(
      readFileSync(fileOf(1), 'utf8')
        .match(/^server\.\d|;./gm)
        ?.join(''),
    ).toBe('server.1;aserver.2;bserver.4;c')
    const read = (id: number) => serverCertificateOf(certificate(`../old/server.${id}/server.pem`))
    expect(read(1)).toMatchObject({ id: 1, invitation: undefined })
    expect(read(4)?.invitation?.issuedAtMs).toBeLessThanOrEqual(Date.now())
    await run({ out: old, hosts: undefined, renew: true })
    expect(certificate('../old/server.4/server.pem').subjectAltName).toBe('DNS:c')
  })

  it('allows plaintext only on loopback addresses', async () => {
    const plain = { out: join(directory, 'plain'), insecureLoopback: true }
    expect(await run(plain)).toEqual(left(expect.stringMatching(/one\.example\.org.*--insecure-loopback/)))
    expect(isRight(await run({ ...plain, hosts: '127.0.0.1,127.0.0.1,127.0.0.1' }))).toBe(true)
    expect(await readStartConfiguration(nodeHost, join(plain.out, 'server.3/zoo.cfg'))).toMatchObject({
      right: {
        warnings: [],
        configuration: {
          serverId: 3,
          dataDir: join(plain.out, 'data.3'),
          clientAddress: { port: 2183 },
          ensemble: { members: [2181, 2182, 2183].map((port) => ({ clientAddress: { port } })) },
          metricsAddress: { port: 7002 },
        },
      },
    })
  })

  it('uses the paths of the systemd unit with --systemd, also for added servers, and one server per host', async () => {
    const unit = readFileSync(new URL('../../../../deploy/systemd/zab.service', import.meta.url), 'utf8')
    const [, configuration] = /^ExecStart=.* (\S+)\/zoo\.cfg$/m.exec(unit) ?? []
    const [, state] = /^StateDirectory=(.*)/m.exec(unit) ?? []
    const installed = { out: join(directory, 'installed') }
    expect(await run({ ...installed, hosts: 'a,a', isForSystemd: true })).toEqual(
      left(expect.stringContaining('--systemd')),
    )
    await run({ ...installed, hosts: 'a', isForSystemd: true })
    expect(await run({ ...installed, hosts: 'a', add: true })).toEqual(left(expect.stringContaining('--systemd')))
    await run({ ...installed, hosts: 'b', add: true })
    for (const id of [1, 2])
      expect(readFileSync(join(installed.out, `server.${id}/zoo.cfg`), 'utf8').split('\n')).toEqual(
        expect.arrayContaining([
          `serverId=${id}`,
          `dataDir=/var/lib/${state}`,
          `ssl.keyStore.location=${configuration}/server.pem`,
        ]),
      )
  })

  it('reports missing options and a missing CA', async () => {
    const suggested = mapLeft(optionsIn)
    expect(suggested(await run({ hosts: undefined }))).toEqual(left(['--hosts']))
    expect(suggested(await run({ renew: true }))).toEqual(left(['--add', '--renew']))
    expect(suggested(await run({ hosts: undefined, add: true }))).toEqual(left(['--hosts', '--observer-hosts']))
    const noAuthority = left(expect.stringContaining(join(directory, 'authority/certificate.pem')))
    expect(await run({ out: directory, add: true })).toEqual(noAuthority)
    expect(await run({ out: directory, hosts: undefined, renew: true })).toEqual(noAuthority)
  })
})
