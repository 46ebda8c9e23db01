/** Tests the files that `zab init` generates. */
import { X509Certificate } from 'node:crypto'
import { appendFileSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { isRight, left, mapLeft } from 'fp-ts/lib/Either.js'
import { beforeAll, describe, expect, it } from 'vitest'
import { removedMembersIn, valueIn } from '../../../../src/configuration/server-lines.js'
import type { FolderRefusal } from '../../../../src/operator/folders/refusal.js'
import { nodeHost } from '../../../../src/shell/node/host.js'
import { init, type InitOptions } from '../../../../tools/cli/init/init.js'
import { readStartConfiguration } from '../../../../src/shell/read-configuration.js'
import { Authority } from '../../../support/certificates.js'
import { sharedDirectory } from '../../../support/ensemble.js'
import { optionsIn } from '../../../support/messages.js'
import { freePort } from '../../../support/ports.js'

const directory = sharedDirectory()

const out = join(directory, 'ensemble')
const run = async (options: Partial<InitOptions> = {}) =>
  mapLeft(({ message }: FolderRefusal) => message)(
    await init({
      hosts: 'one.example.org,[::1]',
      observerHosts: undefined,
      out,
      isForSystemd: false,
      insecureLoopback: false,
      renew: false,
      forRestore: false,
      ...options,
    }),
  )

/** Runs `zab init` for the loopback addresses 127.0.9.N, at which no server responds. */
const runFor = (folder: string, voters: readonly number[], options: Partial<InitOptions> = {}) =>
  run({ out: folder, hosts: voters.map((last) => `127.0.9.${last}`).join(), ...options })
const RESTORE = { forRestore: true }

const setFor = (folder: string, lines: string): void => appendFileSync(join(folder, 'source/settings.cfg'), lines)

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
            reconfigEnabled: true,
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
  ])(
    'gives all servers of an ensemble one random $key, and writes no new folder if they differ',
    async ({ key, line }) => {
      const [grown, plain] = [join(directory, `grown-${key.toLowerCase()}`), join(directory, `plain-${key}`)]
      const lineIn = (folder: string, id: number) =>
        line.exec(readFileSync(join(folder, `server.${id}/zoo.cfg`), 'utf8'))?.[0] ?? expect.fail()
      await runFor(grown, [1, 2])
      await runFor(grown, [1, 2, 3], RESTORE)
      await run({ out: plain, hosts: '127.0.0.1', insecureLoopback: true })
      expect(new Set([1, 2, 3].map((id) => lineIn(grown, id))).size).toBe(1)
      expect(new Set([out, grown, plain].map((folder) => lineIn(folder, 1))).size).toBe(3)
      setFor(grown, 'server.2.sessionSecrets=public\n')
      expect(await runFor(grown, [1, 2, 4], RESTORE)).toEqual(left(expect.stringContaining('sessionSecrets')))
    },
  )

  it("gives an added server the ensemble's timeouts, and refuses if they differ", async () => {
    const slow = join(directory, 'slow')
    const timing =
      'tickTime=1000\ninitLimit=60\nsyncLimit=5\nleaderSyncLimit=0\nminSessionTimeout=18000\nmaxSessionTimeout=50000\n'
    const add = () => runFor(slow, [1, 2, 3], RESTORE)
    await runFor(slow, [1, 2])
    setFor(slow, 'server.1.tickTime=1000\n')
    expect(await add()).toEqual(left(expect.stringContaining('tickTime')))
    setFor(slow, timing)
    await add()
    expect(readFileSync(join(slow, 'server.3/zoo.cfg'), 'utf8')).toContain(timing)
  })

  it('gives an added server each common setting, but its own paths and ports', async () => {
    const tuned = join(directory, 'tuned')
    const fileOf = (id: number): string => join(tuned, `server.${id}/zoo.cfg`)
    await runFor(tuned, [1, 2])
    setFor(tuned, 'snapCount=500\nserver.1.maxClientCnxns=1\n')
    await runFor(tuned, [1, 2, 2], RESTORE)
    const keys = ['snapCount', 'maxClientCnxns', 'secureClientPort', 'admin.serverPort']
    expect(keys.map((key) => valueIn(readFileSync(fileOf(3), 'utf8'), key))).toEqual(['500', undefined, '2282', '8081'])
  })

  it('gives an added server the revocation lists, and refuses while there are none', async () => {
    const revoking = join(directory, 'revoking')
    const crl = ['old', 'new'].map((name) => new Authority(directory, name).revoke()).toSorted()
    const add = () => runFor(revoking, [1, 2, 3], RESTORE)
    await runFor(revoking, [1, 2])
    for (const key of ['ssl.crl', 'ssl.quorum.crl']) {
      setFor(revoking, `server.1.${key}=true\n`)
      expect(await add()).toEqual(left(expect.stringContaining(key)))
      setFor(revoking, `${key}=true\n`)
    }
    expect(await add()).toEqual(left(expect.stringContaining('source/trusted.pem')))
    appendFileSync(join(revoking, 'source/trusted.pem'), crl.join(''))
    await add()
    const tls = { keys: { credentials: { crl } } }
    expect(await readStartConfiguration(nodeHost, join(revoking, 'server.3/zoo.cfg'))).toMatchObject({
      right: { configuration: { clientTls: tls, quorumTls: tls } },
    })
  })

  it('refuses a non-empty directory, but replaces certificates with --renew', async () => {
    expect(await run({ hosts: 'other.example.org' })).toEqual(left(expect.stringContaining(out)))
    const [renewed, port] = [join(directory, 'renewed'), await freePort()]
    const read = (name: string): Buffer => readFileSync(join(renewed, name))
    await run({ out: renewed, hosts: `localhost:${port},[::1]:${port}` })
    const [before, authority] = [new X509Certificate(read('server.1/server.pem')), read('authority/certificate.pem')]
    expect(isRight(await run({ out: renewed, hosts: undefined, renew: true }))).toBe(true)
    const after = new X509Certificate(read('server.1/server.pem'))
    expect(after.serialNumber).not.toBe(before.serialNumber)
    expect(after).toMatchObject({ subject: before.subject, subjectAltName: before.subjectAltName })
    expect(new X509Certificate(read('server.2/server.pem')).checkIP('::1')).toBe('::1')
    expect(read('authority/certificate.pem')).toEqual(authority)
  })

  it('rewrites the folders for a restore: kept hosts keep their ids, and no folder allows a first start', async () => {
    const moved = join(directory, 'moved')
    const read = (name: string): string => readFileSync(join(moved, name), 'utf8')
    await runFor(moved, [1, 2, 3])
    const kept = read('server.2/server.pem')
    // The first command has a mistake, which omits server 2.
    await runFor(moved, [7, 8], RESTORE)
    expect(await runFor(moved, [7, 2, 8], { ...RESTORE, observerHosts: '127.0.9.9' })).toMatchObject({
      right: { facts: { removed: [1, 3], servers: [2, 4, 5, 6].map((id) => ({ id })) } },
    })
    expect(read('server.2/server.pem')).toBe(kept)
    expect(certificate('../moved/server.4/server.pem').checkIP('127.0.9.7')).toBe('127.0.9.7')
    const ensemble = { members: [2, 4, 5, 6].map((id) => ({ id })), quorums: { voters: [2, 4, 5] } }
    for (const id of [2, 4, 5, 6]) {
      expect(await readStartConfiguration(nodeHost, join(moved, `server.${id}/zoo.cfg`))).toMatchObject({
        right: { warnings: [], configuration: { self: id, ensemble } },
      })
      expect(valueIn(read(`server.${id}/zoo.cfg`), 'db.autocreate')).toBe('false')
      expect(new Set(removedMembersIn(read(`server.${id}/zoo.cfg`)).map((each) => each.id))).toEqual(new Set([1, 3]))
    }
  })

  it('reports the paths that each zoo.cfg has, after the directory has moved', async () => {
    const [before, after] = [join(directory, 'before'), join(directory, 'after')]
    await runFor(before, [1, 2, 3])
    renameSync(before, after)
    const servers = [before, before, after].map((home, at) => {
      const id = [1, 2, 4][at]
      return {
        folder: join(after, `server.${id}`),
        place: join(home, `server.${id}`),
        dataDir: join(home, `data.${id}`),
      }
    })
    expect(await runFor(after, [1, 2, 7], RESTORE)).toMatchObject({ right: { facts: { servers } } })
    for (const { dataDir, folder } of servers)
      expect(valueIn(readFileSync(join(folder, 'zoo.cfg'), 'utf8'), 'dataDir')).toBe(dataDir)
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
    await runFor(installed.out, [1], { isForSystemd: true })
    expect(await runFor(installed.out, [1, 1], RESTORE)).toEqual(left(expect.stringContaining('--systemd')))
    await runFor(installed.out, [1, 2], RESTORE)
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
    expect(suggested(await run({ renew: true }))).toEqual(left(['--renew']))
    const keyless = join(directory, 'keyless')
    await runFor(keyless, [1])
    rmSync(join(keyless, 'authority'), { recursive: true })
    const noAuthority = left(expect.stringContaining(join(keyless, 'authority/certificate.pem')))
    expect(await runFor(keyless, [1], RESTORE)).toEqual(noAuthority)
    expect(await run({ out: keyless, hosts: undefined, renew: true })).toEqual(noAuthority)
  })
})
