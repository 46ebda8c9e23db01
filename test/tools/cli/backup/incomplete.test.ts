/**
 * Tests that a backup fails if it would miss any write. The test data directory has no superblock, just like
 * a directory that Apache ZooKeeper wrote.
 */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { backUp as save } from '../../../../src/operator/backup/back-up.js'
import { nodeHost } from '../../../../src/shell/node/host.js'
import { addCheckData } from '../../../../tools/cli/check/data.js'
import { addBackup } from '../../../../tools/cli/commands/backup.js'
import { addRestore } from '../../../../tools/cli/commands/restore.js'
import { ZERO, zxid } from '../../../../src/core/zxid.js'
import { OPEN } from '../../../../src/service/acl.js'
import { applyRecord } from '../../../../src/service/apply.js'
import { digestOf, empty, nodeCount } from '../../../../src/service/database.js'
import { acquireLock } from '../../../../src/storage/node/lock.js'
import { makeRecordBatch } from '../../../../src/storage/log/log-writer.js'
import { fileName } from '../../../../src/storage/files/names.js'
import { snapshotChunks } from '../../../../src/storage/snapshots/snapshots.js'
import { BLANK, encodeSuperblock, type Superblock } from '../../../../src/storage/superblock/superblock.js'
import { encodeTransaction } from '../../../../src/wire/transaction.js'
import { startTestServer } from '../../../shell/support.js'
import { temporaryDirectory } from '../../../support/ensemble.js'
import { eventLine, mentioning } from '../../../support/messages.js'
import { freePort } from '../../../support/ports.js'
import { runCommand } from '../../../support/run-command.js'

const EMPTY_SNAPSHOT = Buffer.concat([...snapshotChunks(ZERO, empty)])
const ZXIDS = [zxid(1, 1), zxid(1, 2), zxid(1, 3), zxid(2, 1), zxid(2, 2)]

/** Writes a snapshot of the empty tree and five log files with one create transaction each. */
const makeFiles = () => {
  const [data, logs] = [temporaryDirectory(), temporaryDirectory()]
  for (const directory of [data, logs]) fs.mkdirSync(join(directory, 'version-2'))
  const log = (index: number): string => join(logs, 'version-2', fileName('log', ZXIDS[index] ?? ZERO))
  let database = empty
  const snapshots = ZXIDS.map((at, index) => {
    const record = {
      type: 'create',
      path: `/n${index}`,
      data: null,
      acl: OPEN,
      ephemeral: false,
      parentCversion: index + 1,
    } as const
    const header = { sessionId: 1n, cxid: index, timeMs: 1 }
    database = applyRecord(database, { ...header, zxid: at }, record).database
    const batch = makeRecordBatch()
    batch.add(encodeTransaction(at, { ...header, record, digest: digestOf(database) }))
    fs.writeFileSync(log(index), batch.withHeader())
    return Buffer.concat([...snapshotChunks(at, database)])
  })
  const snapshot = (index: number, bytes: Uint8Array | string = snapshots[index] ?? ''): void =>
    fs.writeFileSync(join(data, 'version-2', fileName('snapshot', ZXIDS[index] ?? ZERO)), bytes)
  fs.writeFileSync(join(data, 'version-2/snapshot.0'), EMPTY_SNAPSHOT)
  return { data, logs, both: `${data}:${logs}`, log, snapshot, snapshots }
}

type Files = ReturnType<typeof makeFiles>

const backUp = async (source: string, ...flags: readonly string[]) => {
  const directory = temporaryDirectory()
  const out = join(directory, 'backup')
  const result = await runCommand(addBackup, ['backup', source, '--out', out, '--json', ...flags])
  expect(fs.readdirSync(directory)).toEqual(result.status === 0 ? ['backup'] : [])
  return { ...result, out }
}

it.each<[string, (files: Files) => void, readonly number[]]>([
  ['all logs', () => undefined, [0, 1, 2, 3, 4]],
  ['the first log', () => undefined, [0]],
  ['a middle log', () => undefined, [1]],
  ['the last log of an epoch', () => undefined, [2]],
  ['a whole epoch', () => undefined, [0, 1, 2]],
  ['all but stale logs', ({ snapshot }) => snapshot(2), [2, 3, 4]],
  ['the log that replaces a damaged snapshot', ({ snapshot }) => snapshot(4, 'damaged'), [4]],
  ['the log that completes a fuzzy snapshot', ({ snapshot, snapshots }) => snapshot(3, snapshots[4]), [4]],
])('a backup succeeds with all files present, but fails without %s', async (_, prepare, lost) => {
  const files = makeFiles()
  prepare(files)
  const complete = await backUp(files.both)
  expect(complete.status, complete.stderr).toBe(0)
  expect(JSON.parse(complete.stdout)).toMatchObject({ zxid: '2:2' })
  for (const index of lost) fs.rmSync(files.log(index))
  expect((await backUp(files.both)).status).toBe(1)
})

const overwrite =
  (name: string, bytes: string | Buffer) =>
  ({ data }: Files) =>
    fs.writeFileSync(join(data, 'version-2', name), bytes)
const record = (content: Partial<Superblock>) => overwrite('superblock', encodeSuperblock({ ...BLANK, ...content }))
const corruptLog = ({ log }: Files) => fs.writeFileSync(log(3), fs.readFileSync(log(3)).fill(7, 40, 44))
const loseLog =
  (index: number) =>
  ({ log }: Files) =>
    fs.rmSync(log(index))

/** A backup of a restored server that has logged nothing gives one warning, with the id. */
const ONLY_RESTORED: unknown = expect.stringMatching(/^.*restored-\d+-.*\n$/)

it.each<[string, readonly ((files: Files) => void)[], string, number]>([
  ['a corrupt record', [corruptLog], '1:3', 3],
  ['a corrupt superblock', [overwrite('superblock', 'x')], '2:2', 5],
  ['an old superblock', [record({ standing: 'Complete', acceptedEpoch: 1, committed: zxid(1, 1) })], '2:2', 5],
  ['a suspect history', [record({ standing: 'Suspect', acceptedEpoch: 2 })], '2:2', 5],
  ['a wrong digest', [loseLog(2)], '2:2', 4],
  ['no valid snapshot', [overwrite('snapshot.0', 'x')], '2:2', 5],
  ['no valid snapshot and no first epoch', [overwrite('snapshot.0', 'x'), ...[0, 1, 2].map(loseLog)], '0:0', 0],
])('restores the readable writes over a directory with %s', async (_, faults, backupZxid, created) => {
  const files = makeFiles()
  for (const inject of faults) inject(files)
  const zooCfg = join(files.data, 'zoo.cfg')
  fs.writeFileSync(
    zooCfg,
    `dataDir=${files.data}\ndataLogDir=${files.logs}\nclientPort=${await freePort()}\nensembleId=a`,
  )
  expect((await backUp(zooCfg)).status).toBe(1)
  const { out } = await backUp(zooCfg, '--allow-incomplete')
  const { stderr, stdout } = await runCommand(addRestore, ['restore', out, '--config', zooCfg, '--json'])
  expect(JSON.parse(stdout || '{}'), stderr).toMatchObject({ backupZxid, nodes: nodeCount(empty) + created })
  expect(await backUp(zooCfg)).toMatchObject({ status: 0, stderr: ONLY_RESTORED })
  const { kept }: { readonly kept: readonly string[] } = JSON.parse(stdout)
  const old = [files.data, files.logs].map((parent) => kept.find((folder) => folder.includes(parent)))
  expect(JSON.parse((await backUp(old.join(':'), '--allow-incomplete')).stdout)).toMatchObject({ zxid: backupZxid })
})

it('warns that a backup is empty', async () => {
  const { both, data, log } = makeFiles()
  // The files have no superblock, so the one warning is that Apache ZooKeeper may be running on them.
  expect(await backUp(both)).toMatchObject({ status: 0, stderr: expect.stringMatching(/^.*zoo\.cfg.*\n$/) })
  for (const index of ZXIDS.keys()) fs.rmSync(log(index))
  expect(await backUp(both, '--allow-incomplete')).toMatchObject({ status: 0, stderr: mentioning(data) })
})

it('backs up a directory that has lost its superblock only on request', async () => {
  const directory = temporaryDirectory()
  const zooCfg = join(directory, 'zoo.cfg')
  fs.writeFileSync(zooCfg, `dataDir=${directory}\nclientPort=${await freePort()}`)
  await runCommand(addRestore, ['restore', (await backUp(makeFiles().both)).out, '--config', zooCfg])
  fs.rmSync(join(directory, 'version-2/superblock'))
  expect((await backUp(zooCfg)).status).toBe(1)
  expect(JSON.parse((await backUp(zooCfg, '--allow-incomplete')).stdout)).toMatchObject({ zxid: '1002:2' })
})

it('refuses a partially copied log file, but accepts a log whose last record was torn by a crash', {
  tags: 'gate',
}, async () => {
  const { both, log } = makeFiles()
  fs.appendFileSync(log(3), fs.readFileSync(log(4)).subarray(16, -30))
  fs.rmSync(log(4))
  expect((await backUp(both)).status).toBe(1)
  fs.truncateSync(log(3), 4096)
  expect(await backUp(both)).toMatchObject({ status: 0, stderr: expect.stringContaining(log(3)) })
})

it.each<[string, (file: string) => void]>([
  ['is empty', (file) => fs.truncateSync(file, 0)],
  ['has only its header', (file) => fs.truncateSync(file, 16)],
  ['ends inside its first record', (file) => fs.truncateSync(file, 40)],
  ['contains only zeros', (file) => fs.writeFileSync(file, Buffer.alloc(4096))],
  ['has a suffix', (file) => fs.renameSync(file, `${file}.gz`)],
])(
  'refuses a directory whose newest log %s, unless the history continues past that log',
  { tags: 'gate' },
  async (_, damage) => {
    const { both, log } = makeFiles()
    damage(log(4))
    expect(await backUp(both)).toMatchObject({ status: 1, stderr: expect.stringContaining(log(4)) })
    expect((await backUp(both, '--allow-incomplete')).status).toBe(0)
    const later = makeFiles()
    later.snapshot(3)
    damage(later.log(2))
    expect((await backUp(later.both)).status).toBe(0)
  },
)

it('zab backup, zab check data and the server each detect that dataDir lacks its logs', { tags: 'gate' }, async () => {
  const { data, logs, snapshot } = makeFiles()
  snapshot(1)
  expect((await backUp(logs)).status).toBe(1)
  expect(await backUp(data)).toMatchObject({ status: 1, stderr: expect.stringMatching(mentioning('dataLogDir')) })
  expect(await backUp(data, '--allow-incomplete')).toMatchObject({ status: 0, stderr: expect.stringContaining(data) })
  expect((await runCommand(addCheckData, ['data', data, '--voters', '1', '--committed', '2:2'])).status).toBe(4)
  expect((await runCommand(addCheckData, ['data', data, '--explain'])).status).toBe(1)
  const server = await startTestServer({ dataDir: data, dataLogDir: data })
  onTestFinished(server.dispose)
  expect(server.warnings.waiting.join('\n')).toMatch(eventLine('log.incomplete', data))
})

it.each([
  [[], []],
  [
    [1, 2, 3],
    [2, 3],
  ],
])(
  'restoring with members %j lists the servers still to be restored, and the result can be backed up again',
  async (members, remaining) => {
    const { out } = await backUp(makeFiles().both)
    const directory = temporaryDirectory()
    const lines = [`dataDir=${directory}`, `clientPort=${await freePort()}`, 'initLimit=5', 'syncLimit=5']
    for (const id of members) lines.push(`server.${id}=127.0.0.1:${await freePort()}:${await freePort()}`)
    const configuration = join(directory, 'zoo.cfg')
    fs.writeFileSync(configuration, lines.join('\n'))
    fs.writeFileSync(join(directory, 'myid'), '1')
    const { status, stdout } = await runCommand(addRestore, ['restore', out, '--config', configuration, '--json'])
    expect([status, JSON.parse(stdout)]).toMatchObject([0, { otherServers: remaining }])
    expect(await backUp(configuration)).toMatchObject({ status: 0, stderr: ONLY_RESTORED })
  },
)

it.each([100, EMPTY_SNAPSHOT.length])('refuses a truncated download with Content-Length %d', async (length) => {
  const port = await freePort()
  const server = createServer((_, response) => {
    response.writeHead(200, { 'content-type': 'application/octet-stream', 'content-length': length })
    response.write(EMPTY_SNAPSHOT.subarray(0, 100), () => response.destroy())
  })
  onTestFinished(() => void server.close())
  await once(server.listen(port, '127.0.0.1'), 'listening')
  expect((await backUp(`127.0.0.1:${port}`)).status).toBe(1)
})

it('never overwrites a device, or a file created during the backup', async () => {
  const file = join(temporaryDirectory(), 'backup')
  fs.symlinkSync('/dev/null', `${file}.link`)
  expect((await runCommand(addBackup, ['backup', makeFiles().both, '--out', `${file}.link`])).status).toBe(2)
  const written = await save(
    nodeHost,
    () => {
      fs.writeFileSync(file, 'other')
      return Promise.resolve([EMPTY_SNAPSHOT])
    },
    file,
  )
  expect([written._tag, fs.readFileSync(file, 'utf8')]).toEqual(['Left', 'other'])
})

// This needs tar, which a machine with only Node lacks.
it('accepts the documented copy of a locked directory, which skips the lock', { tags: 'gate' }, async () => {
  const { data, logs } = makeFiles()
  fs.cpSync(logs, data, { recursive: true })
  onTestFinished((await acquireLock(data)).release)
  const page = fs.readFileSync(new URL('../../../../docs/operate.md', import.meta.url), 'utf8')
  const commands = /## Start from a copy of the files[^]*?\n#/.exec(page)?.[0].match(/(?<=```sh\n).*/g) ?? []
  const script = [...commands, 'mkdir unpacked', 'tar -xf copy-1.tar -C unpacked'].join('\n')
  const cwd = temporaryDirectory()
  const result = spawnSync('sh', ['-ec', script.replaceAll('/var/lib/zab', data)], { cwd, encoding: 'utf8' })
  expect(result).toMatchObject({ status: 0, stderr: '' })
  expect((await backUp(join(cwd, 'unpacked'))).status).toBe(0)
})
