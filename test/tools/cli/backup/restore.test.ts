/** Tests that `zab restore` gives all hosts one new ensemble, and refuses the likely mistakes. */
import { once } from 'node:events'
import * as fs from 'node:fs'
import { createServer, Socket } from 'node:net'
import { dirname, join } from 'node:path'
import { brotliCompressSync, gzipSync } from 'node:zlib'
import { expect, it, onTestFinished, vi } from 'vitest'
import { type Zxid, zxid } from '../../../../src/core/zxid.js'
import { RESERVED_EPOCH } from '../../../../src/server/peers/claims.js'
import { OPEN } from '../../../../src/service/acl.js'
import { applyRecord } from '../../../../src/service/apply.js'
import { CONFIGURATION_PATH, ID_PATH } from '../../../../src/service/path.js'
import { type Database, empty, withLastProcessed } from '../../../../src/service/database.js'
import { nodeHost } from '../../../../src/shell/node/host.js'
import { nodeFileSystem } from '../../../../src/storage/node/file-system.js'
import { ioFailure } from '../../../../src/storage/files/file-operations.js'
import { writeSnapshot } from '../../../../src/storage/snapshots/snapshots.js'
import { decodeSuperblock, encodeSuperblock } from '../../../../src/storage/superblock/superblock.js'
import { UNFINISHED_RESTORE } from '../../../../src/operator/backup/read-directory.js'
import { addBackup } from '../../../../tools/cli/commands/backup.js'
import { addRestore } from '../../../../tools/cli/commands/restore.js'
import { temporaryDirectory } from '../../../support/ensemble.js'
import { failFileCall } from '../../../support/fail-file-call.js'
import { lastLine, mentioning, messageWith } from '../../../support/messages.js'
import { freePorts } from '../../../support/ports.js'
import { runCommand } from '../../../support/run-command.js'

const makeBackup = async (last: Zxid = zxid(3, 7), database = empty): Promise<string> => {
  const directory = { host: nodeHost, fileSystem: nodeFileSystem, dataDirectory: temporaryDirectory() }
  const file = join(directory.dataDirectory, 'backup')
  await writeSnapshot(directory, file, last, withLastProcessed(database, last))
  return file
}

const withHistoryId = (id: string | undefined): Database => {
  if (id === undefined) return empty
  const node = { path: ID_PATH, data: Buffer.from(id), acl: OPEN, ephemeral: false, parentCversion: -1 }
  return applyRecord(empty, { zxid: zxid(1, 1), timeMs: 0, sessionId: 0n }, { type: 'create', ...node }).database
}

/** Returns the zoo.cfg of a server with an empty directory. */
const makeHost = async (self: number, last = 'ensembleId=old\n', voters = [1, 2, 3]): Promise<string> => {
  const file = join(temporaryDirectory(), 'zoo.cfg')
  const lines = ['# Zürich', `serverId=${self}`, `dataDir=${dirname(file)}`, 'initLimit=5', 'syncLimit=2']
  for (const id of voters) lines.push(`server.${id}=127.0.0.1:${(await freePorts(2)).join(':')}`)
  fs.writeFileSync(file, [...lines, last].join('\n'))
  return file
}

const textOf = (file: string): string => fs.readFileSync(file, 'utf8')
const dataOf = (zooCfg: string): string => join(dirname(zooCfg), 'version-2')

const superblockOf = (zooCfg: string) =>
  decodeSuperblock(fs.readFileSync(join(dataOf(zooCfg), 'superblock'))) ?? expect.unreachable()

/** Returns the name and content of each file. */
const filesIn = (directory: string) =>
  fs.existsSync(directory) &&
  fs
    .readdirSync(directory, { withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ name }) => [name, textOf(join(directory, name))])

const promise = (zooCfg: string, acceptedEpoch: number): void =>
  fs.writeFileSync(join(dataOf(zooCfg), 'superblock'), encodeSuperblock({ ...superblockOf(zooCfg), acceptedEpoch }))

interface Summary {
  readonly ensembleId: string
  readonly zxid: string
  readonly kept: readonly string[]
}

const run = (backup: string, zooCfg: string, ...options: readonly string[]) =>
  runCommand(addRestore, ['restore', backup, '--config', zooCfg, ...options])

const restore = async (...args: Parameters<typeof run>): Promise<Summary> => {
  const { status, stdout, stderr } = await run(...args, '--json')
  expect(status, stderr).toBe(0)
  const result: Summary = JSON.parse(stdout)
  return result
}

const expectRefusal = async (backup: string, zooCfg: string, ...options: readonly string[]): Promise<void> => {
  const before = [textOf(zooCfg), filesIn(dataOf(zooCfg))]
  const { status } = await run(backup, zooCfg, ...options)
  expect([status, textOf(zooCfg), filesIn(dataOf(zooCfg))]).toEqual([1, ...before])
}

it('prints a command that gives another host the same id and snapshot', async () => {
  const [backup, first, second] = [await makeBackup(), await makeHost(1), await makeHost(2)]
  const { stdout } = await run(backup, first, '--reached', '1004')
  const words = lastLine(stdout).replace(first, second).split(' ')
  const args = words.slice(words.indexOf('restore'))
  expect(await runCommand(addRestore, args)).toMatchObject({ status: 0 })
  const snapshotOf = (host: string): Buffer => fs.readFileSync(join(dataOf(host), 'snapshot.7d400000007'))
  expect(snapshotOf(second)).toEqual(snapshotOf(first))
  expect(textOf(join(dirname(second), 'myid'))).toBe('2\n')
  for (const host of [first, second])
    for (const file of [host, join(dataOf(host), 'superblock')]) expect(textOf(file)).toContain(args.at(-1))
})

it('draws an id on another server than the first only on request, and never the same one', async () => {
  const [backup, second] = [await makeBackup(), await makeHost(2)]
  await expectRefusal(backup, second)
  const { ensembleId } = await restore(backup, second, '--ensemble-id', 'new')
  expect((await restore(backup, await makeHost(1))).ensembleId).not.toBe(ensembleId)
})

it('refuses another id, backup, epoch or set of voters on a later host', async () => {
  const [backup, second] = [await makeBackup(), await makeHost(2)]
  const { ensembleId } = await restore(backup, await makeHost(1))
  for (const id of ['old', 'invented', ensembleId.replace('1003', '1004')])
    await expectRefusal(backup, second, '--ensemble-id', id)
  await expectRefusal(await makeBackup(zxid(3, 8)), second, '--ensemble-id', ensembleId)
  await expectRefusal(backup, second, '--ensemble-id', ensembleId, '--reached', '9')
  await expectRefusal(backup, await makeHost(2, '', [1, 2]), '--ensemble-id', ensembleId)
})

it('gives a second restore of one backup a later epoch, and refuses the id of the first', async () => {
  const [backup, host] = [await makeBackup(), await makeHost(1)]
  const first = await restore(backup, host)
  fs.rmSync(dataOf(host), { recursive: true })
  await expectRefusal(backup, host, '--ensemble-id', first.ensembleId)
  expect([first.zxid, (await restore(backup, host)).zxid]).toEqual(['1003:7', '2003:7'])
})

/** Returns a server with data up to 1003:7, whose zoo.cfg does not show that epoch. */
const makeUsedHost = async (self: number): Promise<string> => {
  const host = await makeHost(self)
  const text = textOf(host)
  await restore(await makeBackup(), host, '--ensemble-id', 'new')
  fs.writeFileSync(host, text)
  return host
}

it('keeps the old files without hard links, and warns that it has no lock', async () => {
  const host = await makeUsedHost(1)
  const before = filesIn(dataOf(host))
  failFileCall('link', 'ENOTSUP')
  const { status, stdout, stderr } = await run(await makeBackup(), host, '--json')
  expect([status, stderr]).toEqual([0, expect.stringContaining('ENOTSUP')])
  const { kept }: Summary = JSON.parse(stdout)
  expect(kept.map((folder) => filesIn(join(folder, 'version-2')))).toEqual([before])
})

it('accepts the printed command again, until the server has promised an epoch', async () => {
  const [backup, host] = [await makeBackup(), await makeUsedHost(2)]
  const [id = '', generated] = [superblockOf(host).identity.ensemble, textOf(host)]
  await restore(backup, host, '--ensemble-id', id)
  await restore(backup, host, '--ensemble-id', id)
  promise(host, 1004)
  await expectRefusal(backup, host, '--ensemble-id', id)
  fs.writeFileSync(host, generated)
  await expectRefusal(backup, host, '--ensemble-id', id)
})

it.each([
  [5000, '6000:7'],
  [RESERVED_EPOCH - 2000, '2003:7'],
])('restores over a promise of epoch %d at %s', async (epoch, expected) => {
  const host = await makeUsedHost(1)
  promise(host, epoch)
  expect(await restore(await makeBackup(), host)).toMatchObject({ zxid: expected, replacedZxid: '1003:7' })
})

it('refuses an id whose epoch a later host has reached', async () => {
  const [backup, first, second] = [await makeBackup(), await makeHost(1), await makeUsedHost(2)]
  await expectRefusal(backup, second, '--ensemble-id', (await restore(backup, first)).ensembleId)
  await restore(backup, second, '--ensemble-id', (await restore(backup, first, '--reached', '1003')).ensembleId)
})

it('refuses even a clone while a voter that only the old files name responds', { tags: 'gate' }, async () => {
  const [backup, host] = [await makeBackup(), await makeUsedHost(1)]
  fs.writeFileSync(host, textOf(host).replaceAll(/^server\.[23].*/gm, 'standaloneEnabled=false'))
  const voter = createServer().listen(superblockOf(host).configuration?.members[2]?.electionPort, '127.0.0.1')
  onTestFinished(() => void voter.close())
  await once(voter, 'listening')
  await expectRefusal(backup, host, '--clone')
  await once(voter.close(), 'close')
  expect(await restore(backup, host)).toMatchObject({ leftOut: [2, 3] })
})

it.each([
  ['theirs', 'ours', ['ours']],
  ['ours', 'ours', []],
  [undefined, 'ours', []],
  ['ours', undefined, []],
])('compares the id %s of a backup with the id %s of the old data', async (backupId, oldId, otherHistories) => {
  const host = await makeHost(1)
  fs.mkdirSync(dataOf(host))
  fs.copyFileSync(await makeBackup(zxid(3, 9), withHistoryId(oldId)), join(dataOf(host), 'snapshot.300000009'))
  const { stderr, stdout } = await run(await makeBackup(zxid(3, 7), withHistoryId(backupId)), host, '--json')
  expect(JSON.parse(stdout)).toMatchObject({ otherHistories })
  expect(mentioning('ours').test(stderr)).toBe(otherHistories.length > 0)
})

it('keeps a linked version-2 in place, and removes the file initialize', async () => {
  const [host, disk] = [await makeUsedHost(1), join(temporaryDirectory(), 'disk')]
  const initialize = join(dirname(host), 'initialize')
  fs.renameSync(dataOf(host), disk)
  fs.symlinkSync(disk, dataOf(host))
  fs.writeFileSync(initialize, '')
  await restore(await makeBackup(), host)
  expect([fs.readlinkSync(dataOf(host)), fs.existsSync(initialize)]).toEqual([disk, false])
})

it.each(['remove', 'rename'] as const)('completes a restore that was interrupted at any %s', async (operation) => {
  const backup = await makeBackup()
  const { ensembleId } = await restore(backup, await makeHost(1), '--reached', '2000')
  const original = nodeHost.files[operation]
  for (let allowed = 0; ; allowed += 1) {
    const host = await makeUsedHost(2)
    const before = filesIn(dataOf(host))
    let calls = 0
    const spy = vi
      .spyOn(nodeHost.files, operation)
      .mockImplementation((from: string, to = '') =>
        calls++ < allowed ? original(from, to) : Promise.reject(ioFailure(operation, from, { message: 'injected' })),
      )
    const { status } = await run(backup, host, '--ensemble-id', ensembleId).finally(() => spy.mockRestore())
    if (status === 0) return expect(allowed).toBeGreaterThan(3)
    const untouched = expect.arrayContaining(before || [])
    if (superblockOf(host).identity.ensemble !== UNFINISHED_RESTORE) expect(filesIn(dataOf(host))).toEqual(untouched)
    const { kept } = await restore(backup, host, '--ensemble-id', ensembleId)
    expect(filesIn(join(kept[0] ?? '', 'version-2'))).toEqual(before)
    expect(superblockOf(host)).toMatchObject({ identity: { ensemble: ensembleId }, standing: 'Complete' })
  }
})

it('refuses its old id on a wiped server, even after an interrupted restore with another id', async () => {
  const [backup, host] = [await makeBackup(), await makeHost(1)]
  const { ensembleId } = await restore(backup, host)
  fs.rmSync(dataOf(host), { recursive: true })
  const { rename } = nodeHost.files
  const spy = vi
    .spyOn(nodeHost.files, 'rename')
    .mockImplementation((from, to) =>
      to.endsWith('superblock') ? rename(from, to) : Promise.reject(ioFailure('rename', from, { message: 'injected' })),
    )
  await run(backup, host).finally(() => spy.mockRestore())
  expect(superblockOf(host).identity.ensemble).toBe(UNFINISHED_RESTORE)
  await expectRefusal(backup, host, '--ensemble-id', ensembleId)
})

it('restores containers from their variables, and prints a command for the next one', async () => {
  // As root, the command would change the user of this process.
  const getuid = vi.spyOn(process, 'getuid').mockReturnValue(1000)
  onTestFinished(() => getuid.mockRestore())
  onTestFinished(() => void vi.unstubAllEnvs())
  vi.stubEnv(
    'ZOO_SERVERS',
    textOf(await makeHost(1))
      .match(/^server\..*/gm)
      ?.join(' '),
  )
  let args = ['restore', await makeBackup(), '--from-env']
  for (const server of [1, 2]) {
    const directory = temporaryDirectory()
    for (const name of ['ZOO_CONF_DIR', 'ZOO_DATA_DIR', 'ZOO_DATA_LOG_DIR']) vi.stubEnv(name, directory)
    vi.stubEnv('ZOO_MY_ID', String(server))
    const words = lastLine((await runCommand(addRestore, args)).stdout).split(' ')
    args = words.slice(words.indexOf('restore'))
    expect(superblockOf(join(directory, 'zoo.cfg')).identity).toEqual({ ensemble: args.at(-1), server })
  }
})

it('restores and backs up a server that would refuse to start with its open peer ports', async () => {
  const host = await makeHost(1, 'quorumListenOnAllIPs=true\n')
  const { ensembleId } = await restore(await makeBackup(), host)
  expect(superblockOf(host).identity.ensemble).toBe(ensembleId)
  expect(await runCommand(addBackup, ['backup', host, '--out', `${host}.snapshot`])).toMatchObject({ status: 0 })
})

it('backs up a server with a dynamic file, and warns that only a restore has raised its zxid', async () => {
  const host = await makeHost(1)
  const lines = /^server\..*\n/gm
  fs.writeFileSync(`${host}.dynamic`, textOf(host).match(lines)?.join('') ?? '')
  fs.writeFileSync(host, `${textOf(host).replace(lines, '')}dynamicConfigFile=${host}.dynamic\n`)
  const { ensembleId } = await restore(await makeBackup(), host)
  const { status, stderr } = await runCommand(addBackup, ['backup', host, '--out', `${host}.snapshot`])
  expect([status, stderr]).toEqual([0, expect.stringContaining(ensembleId)])
})

it('refuses while an old voter responds only on its client port', { tags: 'gate' }, async () => {
  const [port = 0] = await freePorts(1)
  const [backup, host] = [await makeBackup(), await makeHost(1)]
  fs.writeFileSync(host, textOf(host).replace(/^server\.2=.*/m, `$&;${port}`))
  await restore(backup, host)
  const standalone = createServer().listen(port, '127.0.0.1')
  onTestFinished(() => void standalone.close())
  await once(standalone, 'listening')
  await expectRefusal(backup, host)
})

const LISTENERS = {
  closes: (socket: Socket) => socket.destroy(),
  resets: (socket: Socket) => socket.resetAndDestroy(),
  responds: (socket: Socket) => socket.end('x'),
  // Like a server that loads or expects TLS, this one closes the connection after unexpected input.
  waits: (socket: Socket) => socket.on('data', () => socket.destroy()),
}

it.for<readonly [number, Partial<Record<'election' | 'client' | 'ownClient', keyof typeof LISTENERS>>]>([
  [0, { election: 'closes' }],
  [0, { election: 'resets' }],
  [0, { election: 'closes', client: 'closes' }],
  [1, { election: 'waits', client: 'closes' }],
  [1, { election: 'responds' }],
  [1, { election: 'closes', client: 'waits' }],
  // These are standalone servers at their connection limits.
  [1, { client: 'closes' }],
  [1, { client: 'resets' }],
  [1, { election: 'closes', ownClient: 'closes' }],
])('exits with %i if the ports of a proxy or server behave as %j', { tags: 'gate' }, async ([status, behaviours]) => {
  const [quorum, election, client, ownClient] = await freePorts(4)
  const lines = `server.2=127.0.0.1:${quorum}:${election};${client}\nclientPort=${ownClient}\n`
  const [backup, host] = [await makeBackup(), await makeHost(1, lines, [1, 3])]
  await restore(backup, host)
  for (const name of ['election', 'client', 'ownClient'] as const) {
    const behaviour = behaviours[name]
    if (behaviour === undefined) continue
    const listener = createServer(LISTENERS[behaviour]).listen({ election, client, ownClient }[name], '127.0.0.1')
    onTestFinished(() => void listener.close())
    await once(listener, 'listening')
  }
  expect(await run(backup, host)).toMatchObject({ status })
})

const errorOf = (code: string): Error => Object.assign(new Error(code), { code })

it.each([errorOf('EPIPE'), new AggregateError(['ECONNREFUSED', 'ECONNRESET'].map(errorOf))])(
  'refuses if its own client port resets the attempt to connect with %s',
  async (error) => {
    const dial = vi.spyOn(nodeHost, 'dial').mockImplementation(() => new Socket().destroy(error))
    onTestFinished(() => dial.mockRestore())
    await expectRefusal(await makeBackup(), await makeHost(1, 'clientPort=2181', []))
  },
)

it.each<[string, line: string, options: readonly string[], status: number]>([
  ['a voter of the backup runs', 'old.test:1:2', [], 1],
  ['only an observer of the backup runs', 'old.test:1:2:observer\nserver.3=stopped.test:1:2', [], 0],
  ['it clones a running ensemble', 'old.test:1:2', ['--clone'], 0],
  ['it clones a running ensemble on its own host', 'old.test:1:2\nserver.3=127.0.0.1:1:2', ['--clone'], 0],
  ['it clones a running ensemble with a wildcard', 'old.test:1:2\nserver.3=0.0.0.0:1:2', ['--clone'], 0],
  ['a clone takes an address of a running ensemble', 'old.test:1:2\nOWN', ['--clone'], 1],
])('decides whether to restore if %s', async (_, line, options, status) => {
  const dial = vi.spyOn(nodeHost, 'dial').mockImplementation(({ host }) => {
    const socket = new Socket()
    setImmediate(() => (host === 'old.test' ? socket.emit('data', 'x') : socket.destroy(errorOf('ECONNREFUSED'))))
    return socket
  })
  onTestFinished(() => dial.mockRestore())
  const host = await makeHost(1)
  const own = /^server\.3=.*/m.exec(textOf(host))?.[0] ?? expect.unreachable()
  const data = Buffer.from(`server.2=${line.replace('OWN', own)}\nversion=100000001`)
  const record = { type: 'setData', path: CONFIGURATION_PATH, data, version: 1 } as const
  const { database } = applyRecord(empty, { zxid: zxid(1, 1), timeMs: 0, sessionId: 0n }, record)
  expect(await run(await makeBackup(zxid(3, 7), database), host, ...options)).toMatchObject({ status })
})

it('refuses to restore into a reserved epoch', async () => {
  await expectRefusal(await makeBackup(zxid(RESERVED_EPOCH - 1, 1)), await makeHost(1))
})

it.each([
  ['tickTime=500', 'tickTime=500\nensembleId=ID\n'],
  [' ensembleId : old\r\n#ensembleId=older\n', 'ensembleId=ID\r\n#ensembleId=older\n'],
])('changes %j in a linked zoo.cfg to %j, and keeps its mode', async (before, after) => {
  const [host, link] = [await makeHost(1, before), join(temporaryDirectory(), 'link')]
  const text = textOf(host)
  fs.chmodSync(host, 0o640)
  fs.symlinkSync(host, link)
  const { ensembleId } = await restore(await makeBackup(), link)
  expect(textOf(host)).toBe(text.replace(before, after.replace('ID', ensembleId)))
  expect(fs.statSync(host).mode & 0o777).toBe(0o640)
})

it('changes no byte of zoo.cfg outside the line of the id', async () => {
  const host = await makeHost(1, '#\r\n\n# no line end')
  const rest = Buffer.from(textOf(host), 'latin1')
  const contentWith = (id: string) => Buffer.concat([Buffer.from(`\uFEFFzookeeper.ensembleId=${id}\r\n`), rest])
  fs.writeFileSync(host, contentWith('old'))
  const { ensembleId } = await restore(await makeBackup(), host)
  expect(fs.readFileSync(host)).toEqual(contentWith(ensembleId))
})

it('refuses a zoo.cfg in UTF-16 before it changes any data', async () => {
  const host = await makeHost(1)
  const bytes = Buffer.from(`\uFEFF${textOf(host)}`, 'utf16le')
  fs.writeFileSync(host, bytes)
  expect(await run(await makeBackup(), host)).toMatchObject({ status: 2, stderr: messageWith(host, 'UTF-16') })
  expect([fs.readFileSync(host), fs.readdirSync(dirname(host))]).toEqual([bytes, ['zoo.cfg']])
})

it('reports a zoo.cfg that it cannot edit, and leaves it unchanged', async () => {
  // The backslash would continue this line with the id.
  const host = await makeHost(1, 'tickTime=500\\')
  const text = textOf(host)
  expect(await restore(await makeBackup(), host)).toMatchObject({ unedited: [host] })
  expect(textOf(host)).toBe(text)
  expect(fs.readdirSync(dirname(host)).filter((name) => name.startsWith('zoo.cfg'))).toEqual(['zoo.cfg'])
})

const inArchive = (bytes: Buffer): Buffer => Buffer.concat([Buffer.alloc(512, 'header'), bytes, Buffer.alloc(1024)])

it.each<[string, (bytes: Buffer) => Buffer, string]>([
  ['download', gzipSync, 'unpack'],
  ['backup.br', brotliCompressSync, 'unpack'],
  ['backup.tar', inArchive, 'unpack'],
  ['backup.tar.gz', (bytes) => gzipSync(inArchive(bytes)), 'unpack'],
  ['unpacked.gz', (bytes) => bytes, 'extension'],
  ['truncated', (bytes) => bytes.subarray(0, -1), 'another'],
  ['empty', () => Buffer.alloc(0), 'another'],
])('gives the one remedy that helps with the backup %s', async (name, change, remedy) => {
  const file = join(temporaryDirectory(), name)
  fs.writeFileSync(file, change(fs.readFileSync(await makeBackup())))
  const { status, stderr } = await run(file, await makeHost(1))
  const remedies = ['unpack', 'extension', 'another'].filter((word) => mentioning(word).test(stderr))
  expect([status, remedies]).toEqual([1, [remedy]])
})

it('does not call a backup damaged because it comes from a pipe or a device', async () => {
  expect(await run('/dev/null', await makeHost(1))).toMatchObject({ status: 1, stderr: messageWith('regular') })
})
