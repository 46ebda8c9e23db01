/**
 * Runs a server's rare paths under the restrictions of the systemd unit. Most tests use the strict filter, so they also
 * detect a forbidden call whose error the server or Node ignores.
 */
import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { backupDirectoryOf, dailyBackupsIn, nameOf } from '../../src/admin/daily-backups.js'
import { connect } from '../../src/client/node/index.js'
import { limits } from '../../src/configuration/limits.js'
import { Authority } from '../support/certificates.js'
import { makeEnsemble, type Options, temporaryDirectory } from '../support/ensemble.js'
import { get, withHttp } from '../support/http.js'
import { logsContain, newestLog, recordsOf } from '../support/log-files.js'
import { eventLine } from '../support/messages.js'
import { freePorts } from '../support/ports.js'
import { ROOT, ServerProcess } from '../support/server-process.js'
import { giveToUnitUser, UNIT_USER, underUnit, type UnitOptions } from '../support/unit.js'
import { untilTrue, WAIT_TIMEOUT_MS } from '../support/wait.js'
import { startInstallation, startZab, zabProgram } from '../support/zab-process.js'

interface Installation extends Options {
  readonly unit?: Partial<UnitOptions>
  /** Environment variables, as `NAME=VALUE`. */
  readonly variables?: readonly string[]
}

const fileOf = ({ directory }: ServerProcess, name = 'zoo.cfg'): string => join(directory, name)
const textOf = (server: ServerProcess, name?: string): string => fs.readFileSync(fileOf(server, name), 'utf8')
const edit = (server: ServerProcess, change: (text: string) => string): void =>
  fs.writeFileSync(fileOf(server), change(textOf(server)))
const dataFiles = ({ dataDirectory }: ServerProcess): readonly string[] =>
  fs.readdirSync(join(dataDirectory, 'version-2'))

/** The script ignores the command that ServerProcess appends, because the unit hides the zoo.cfg in that command. */
const serverCommand = (zooCfg: string): readonly string[] => [
  ...['sh', '-c', 'exec "$0" "$1" server "$2"'],
  ...[process.execPath, zabProgram(), zooCfg],
]

/** Creates an ensemble without starting it. Server 1 runs under the unit, and its directory appears as /etc/zab. */
const install = async ({ unit, variables = [], ...options }: Installation) => {
  const plain = await makeEnsemble(options)
  const { clientPort, dataDirectory, directory } = plain.server(1)
  const server = new ServerProcess(1, 'zab', directory, clientPort, [
    ...underUnit({ configuration: directory, data: dataDirectory, isStrict: true, ...unit }),
    ...['env', ...variables],
    ...serverCommand('/etc/zab/zoo.cfg'),
  ])
  edit(server, (text) => text.replace(dataDirectory, '/var/lib/zab'))
  giveToUnitUser(directory)
  return { ensemble: plain.with(server), server }
}

const clientOf = async ({ address }: ServerProcess) => {
  const client = await connect(address, { connectTimeoutMs: WAIT_TIMEOUT_MS })
  onTestFinished(() => client.close().catch(() => undefined))
  return client
}

const start = async (server: ServerProcess): Promise<void> => {
  server.start()
  await server.waitUntilServing()
}

const ALONE = { kinds: ['zab'] } as const

describe('a reconfiguration', () => {
  /** Creates a sole voter that accepts reconfigurations. `addObserver` starts it, and returns the resulting event. */
  const installVoter = async (installation: Installation = {}) => {
    const settings = { reconfigEnabled: 'true', standaloneEnabled: 'false', skipACL: 'yes' }
    const { server } = await install({ kinds: ['zab', 'zab'], observers: 1, joiners: [2], settings, ...installation })
    const addObserver = async (): Promise<string | undefined> => {
      await start(server)
      const [quorum, election, client] = await freePorts(3)
      const line = `server.2=127.0.0.1:${quorum}:${election}:observer;127.0.0.1:${client}`
      await (await clientOf(server)).reconfig({ joining: [line] })
      const outcome = /\[(configuration\.(?:un)?written)\]/
      return outcome.exec(await server.waitForLog(outcome))?.[1]
    }
    return { server, addObserver }
  }

  const accessOf = (file: string) => {
    const { gid, mode, uid } = fs.statSync(file)
    return { uid, gid, mode: mode & 0o777 }
  }

  it('rewrites zoo.cfg, and keeps its owner and mode', async () => {
    const { server, addObserver } = await installVoter()
    fs.chmodSync(fileOf(server), 0o640)
    expect(await addObserver()).toBe('configuration.written')
    expect(textOf(server)).toContain('server.2=')
    expect(accessOf(fileOf(server))).toEqual({ uid: UNIT_USER, gid: UNIT_USER, mode: 0o640 })
  })

  it('writes a new dynamic file', async () => {
    const { server, addObserver } = await installVoter()
    const [line = ''] = /^server\.1=.*/m.exec(textOf(server)) ?? []
    fs.writeFileSync(fileOf(server, 'members'), line)
    edit(server, (text) => text.replace(line, 'dynamicConfigFile=/etc/zab/members'))
    giveToUnitUser(server.directory)
    await addObserver()
    await untilTrue('zoo.cfg names a file that lists server 2', () =>
      textOf(server, /^dynamicConfigFile=\/etc\/zab\/(.*)/m.exec(textOf(server))?.[1]).includes('server.2='),
    )
  })

  /** PrivateUsers hides this id from the server. */
  const OTHER = 1234

  it.each([
    { gid: OTHER, mode: 0o644 },
    { gid: 0, mode: 0o600 },
  ])('rewrites a zoo.cfg of another group that has no rights of its own, with gid $gid', async ({ gid, mode }) => {
    const { server, addObserver } = await installVoter({ unit: { isStrict: false } })
    fs.chownSync(fileOf(server), UNIT_USER, gid)
    fs.chmodSync(fileOf(server), mode)
    expect(await addObserver()).toBe('configuration.written')
    expect(accessOf(fileOf(server))).toEqual({ uid: UNIT_USER, gid: UNIT_USER, mode })
  })

  it.each([
    { name: 'another group may read', uid: UNIT_USER, gid: OTHER, mode: 0o640 },
    { name: 'another user owns', uid: OTHER, gid: UNIT_USER, mode: 0o666 },
  ])('warns, and keeps a zoo.cfg that $name', async ({ uid, gid, mode }) => {
    const { server, addObserver } = await installVoter({ unit: { isStrict: false } })
    fs.chownSync(fileOf(server), uid, gid)
    fs.chmodSync(fileOf(server), mode)
    expect(await addObserver()).toBe('configuration.unwritten')
    expect(server.log()).toMatch(eventLine('configuration.unwritten', 'EPERM'))
    expect(accessOf(fileOf(server))).toEqual({ uid, gid, mode })
  })

  it('only warns if /etc/zab belongs to root', async () => {
    const { server, addObserver } = await installVoter()
    for (const path of [server.directory, fileOf(server)]) {
      fs.chownSync(path, 0, UNIT_USER)
      fs.chmodSync(path, 0o750)
    }
    expect(await addObserver()).toBe('configuration.unwritten')
    expect(await server.stop()).toBe(0)
  })
})

it('starts without /etc/zab if an override names another zoo.cfg', async () => {
  const { ensemble, server } = await install(ALONE)
  const { clientPort, dataDirectory, directory } = server
  const unit = underUnit({ data: dataDirectory, mounts: { '/etc/zookeeper': directory }, isStrict: true })
  const other = new ServerProcess(1, 'zab', directory, clientPort, [
    ...unit,
    ...serverCommand('/etc/zookeeper/zoo.cfg'),
  ])
  await ensemble.with(other).start()
  expect(await other.stop()).toBe(0)
})

it.each(['', 'gz', 'snappy'])(
  'writes snapshots with compression "%s", rolls and purges logs, and recovers after kill -9',
  async (method) => {
    const settings = { snapCount: 10, 'autopurge.purgeInterval': '1s', 'snapshot.compression.method': method }
    const { server } = await install({ ...ALONE, settings })
    await start(server)
    const client = await clientOf(server)
    for (let count = 1; count <= 100; count++) await client.set('/', String(count))
    await untilTrue('the first log is purged', () => !dataFiles(server).includes('log.100000001'))
    expect(dataFiles(server)).toContainEqual(expect.stringMatching(`^snapshot\\.\\w+\\.?${method}$`))
    await server.kill()
    await start(server)
    expect(String((await client.get('/')).data)).toBe('100')
    expect(server.log()).not.toMatch(eventLine('storage.unlocked'))
    await client.close()
    expect(await server.stop()).toBe(0)
  },
)

it('truncates its log, sets a damaged log aside, and receives a snapshot', async () => {
  const { ensemble, server } = await install({})
  const [second, third] = [ensemble.server(2), ensemble.server(3)]
  // Server 2 misses the first write, so server 1 becomes the next leader.
  await ensemble.startLedByThird()
  await second.stop()
  await (await clientOf(third)).create('/kept', 'value')
  await third.kill()
  await start(second)
  await server.waitForMode('leader')

  const client = await clientOf(server)
  await second.pause()
  client.create('/uncommitted').catch(() => undefined)
  await untilTrue('only the leader has logged the write', () => logsContain(server, '/uncommitted'))
  await ensemble.killAll()
  await Promise.all([second, third].map(start))
  await start(server)
  expect(server.recentLog()).toMatch(eventLine('history.dropped'))
  expect(logsContain(server, '/uncommitted')).toBe(false)

  expect(await server.stop()).toBe(0)
  const log = newestLog(server)
  const [first] = recordsOf(log)
  fs.writeFileSync(log, fs.readFileSync(log).fill(0xff, first?.offset, first?.end))
  await start(server)
  expect(server.recentLog()).toMatch(eventLine('storage.set-aside'))
  expect((await ensemble.leader()).log()).toMatch(eventLine('learner.synchronized', 1, 'SNAP'))
  expect(String((await (await clientOf(server)).get('/kept')).data)).toBe('value')
})

it('reports on its process and machine, sends a snapshot, and rotates the audit log', async () => {
  const superuser = { 'DigestAuthenticationProvider.superDigest': 'super:xQJmxLMiHGwaqBvst5y6rkB6HQs=' }
  const { server } = await install({ ...ALONE, settings: { 'audit.enable': 'true', ...superuser } })
  const { admin, metrics } = (await withHttp([server])).get(server) ?? expect.fail()
  const audit = join(server.dataDirectory, 'audit.log')
  fs.writeFileSync(audit, Buffer.alloc(limits.auditFileBytes))
  giveToUnitUser(audit)
  await start(server)

  for (const word of ['conf', 'cons', 'dirs', 'envi', 'stat']) expect(await server.fourLetter(word), word).toBeTruthy()
  for (const name of ['zk_open_file_descriptor_count', 'zk_max_file_descriptor_count'])
    expect(Number(await server.metric(name)), name).toBeGreaterThan(0)
  expect((await get(metrics, '/metrics')).text).toMatch(/^process_resident_memory_bytes [1-9]/m)
  const snapshot = await get(admin, '/commands/snapshot', { Authorization: 'digest super:admin' })
  expect([snapshot.status, snapshot.text.slice(0, 4)]).toEqual([200, 'ZKSN'])

  expect(await server.stop()).toBe(0)
  expect(fs.statSync(`${audit}.1`).size).toBe(limits.auditFileBytes)
  expect(fs.readFileSync(audit, 'utf8')).toContain('operation=serverStop')
})

it("answers the timer's service, which saves a private backup under its own restrictions", async () => {
  const { server } = await install(ALONE)
  await start(server)
  await (await clientOf(server)).create('/kept')
  const backups = temporaryDirectory()
  const service = fs.readFileSync(join(ROOT, 'deploy/systemd/zab-backup.service'), 'utf8')
  const [, command = ''] = /^ExecStart=\S+ zab (.*)/m.exec(service) ?? []
  const directories = {
    configuration: server.directory,
    data: server.dataDirectory,
    mounts: { '/var/lib/zab-backups': backups },
  }
  const unit = underUnit({ ...directories, name: 'zab-backup', isStrict: true })
  const { code, output } = await startZab(command.split(' '), unit).waitForExit()
  expect(code, output).toBe(0)
  const saved = dailyBackupsIn(fs.readdirSync(backups)).map((each) => fs.statSync(join(backups, nameOf(each))))
  expect(saved).toMatchObject([{ uid: UNIT_USER, mode: 0o100600 }])
})

it('owns the daily backups even if root saves the first one', async () => {
  const { server } = await install(ALONE)
  await start(server)
  await (await clientOf(server)).create('/kept')
  // Like /var/lib, the parent of dataDir belongs to root.
  fs.chownSync(server.directory, 0, 0)
  const { code, output } = await startZab(['backup', server.dataDirectory, '--keep', '1']).waitForExit()
  expect(code, output).toBe(0)
  const backups = backupDirectoryOf(server.dataDirectory)
  for (const name of ['.', ...fs.readdirSync(backups)]) expect(fs.statSync(join(backups, name)).uid).toBe(UNIT_USER)
})

it('notifies systemd that it is ready', async () => {
  const name = temporaryDirectory()
  const listener = startInstallation(
    ['/usr/bin/python3', '-u', '-c'],
    [
      `import socket
listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
listener.bind('\\0${name}')
print('bound')
while True: print(listener.recv(4096))`,
    ],
  )
  await listener.waitForOutput(/bound/)
  const { server } = await install({ ...ALONE, variables: [`NOTIFY_SOCKET=@${name}`] })
  await start(server)
  await listener.waitForOutput(/READY=1/)
  expect(await server.stop()).toBe(0)
  expect(server.log()).not.toMatch(eventLine('systemd.unreachable'))
})

it('resolves names from /etc/hosts, and queries DNS for others', async () => {
  const [hosts, resolver] = [join(temporaryDirectory(), 'hosts'), join(temporaryDirectory(), 'resolv.conf')]
  fs.writeFileSync(hosts, '127.0.0.1 two.test\n', { mode: 0o644 })
  fs.writeFileSync(resolver, 'nameserver 127.0.0.1\n', { mode: 0o644 })
  const { ensemble, server } = await install({
    unit: { mounts: { '/etc/hosts': hosts, '/etc/resolv.conf': resolver } },
  })
  edit(server, (text) => text.replace('.2=127.0.0.1', '.2=two.test').replace('.3=127.0.0.1', '.3=three.invalid'))
  await Promise.all([server, ensemble.server(2)].map(start))
  await server.waitForLog(eventLine('host.unresolved', 'three.invalid'))
  expect(await server.stop()).toBe(0)
})

describe('with a certificate', () => {
  const startSecure = async (installation: Installation = {}) => {
    const [secureClientPort = 0] = await freePorts(1)
    const settings = {
      secureClientPort,
      secureClientPortAddress: '127.0.0.1',
      'client.certReload': 'true',
      'ssl.keyStore.location': '/etc/zab/server.pem',
      'ssl.trustStore.location': '/etc/zab/authority.pem',
      ...installation.settings,
    }
    const { server } = await install({ ...ALONE, ...installation, settings })
    const authority = new Authority(server.directory)
    const replaceCertificate = (file: string): void => {
      giveToUnitUser(server.directory)
      fs.renameSync(file, fileOf(server, 'server.pem'))
    }
    replaceCertificate(authority.issue())
    await start(server)
    return { authority, replaceCertificate, secureClientPort, server }
  }

  it('reloads it, and serves over TLS', async () => {
    const { authority, replaceCertificate, secureClientPort, server } = await startSecure()
    replaceCertificate(authority.issue())
    await server.waitForLog(eventLine('tls.renewed'))
    const own = fs.readFileSync(authority.issue())
    const tls = { ca: fs.readFileSync(authority.file), cert: own, key: own }
    await (await connect(`127.0.0.1:${secureClientPort}`, { tls })).close()
    expect(await server.stop()).toBe(0)
  })

  it('kills itself if a file operation hangs while it stops', { tags: 'full' }, async () => {
    // Opening the FIFO blocks the only thread for file operations, so the next purge hangs.
    const settings = { 'autopurge.purgeInterval': '1s' }
    const { replaceCertificate, server } = await startSecure({ settings, variables: ['UV_THREADPOOL_SIZE=1'] })
    execFileSync('mkfifo', [fileOf(server, 'fifo')])
    replaceCertificate(fileOf(server, 'fifo'))
    await server.waitForLog(eventLine('disk.stalled'))
    expect(await server.stop()).toBe('SIGKILL')
    expect(server.log()).toMatch(eventLine('server.killed'))
  })
})
