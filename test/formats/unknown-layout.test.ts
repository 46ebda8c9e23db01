/** No command replaces or changes a directory in which a file has a valid checksum and an unknown layout. */
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { nodeFileSystem } from '../../src/storage/node/file-system.js'
import { filesOf } from '../../src/storage/files/names.js'
import { Writer } from '../../src/wire/jute.js'
import { adler32, encodeLogRecord, LOG_HEADER_SIZE, scanRecord } from '../../src/wire/log.js'
import { addBackup } from '../../tools/cli/commands/backup.js'
import { addCheck } from '../../tools/cli/commands/check.js'
import { addRestore } from '../../tools/cli/commands/restore.js'
import { addStart } from '../../tools/cli/commands/start.js'
import { errorOf, flipped, listing, open, withChecksum } from '../storage/support/harness.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { freePort, freeRange } from '../support/ports.js'
import { runCommand } from '../support/run-command.js'
import { runZab } from '../support/zab-process.js'
import { filesBelow, recorded } from './recordings.js'

const BACKUP = recorded('a9353fb0', 'servers', 'backup.snapshot')

/** Changes a file in `version-2`, and returns its name. */
type Change = (directory: string) => string

const rewrite =
  (prefix: 'superblock' | 'snapshot' | 'log', change: (bytes: Buffer) => Uint8Array, suffix = ''): Change =>
  (directory) => {
    const name = prefix === 'superblock' ? prefix : (filesOf(prefix, readdirSync(directory)).at(-1)?.name ?? '')
    const bytes = change(readFileSync(join(directory, name)))
    rmSync(join(directory, name))
    writeFileSync(join(directory, name + suffix), bytes)
    return name + suffix
  }

const superblockWith = (fields: object): Change =>
  rewrite('superblock', (bytes) =>
    withChecksum(JSON.stringify({ ...JSON.parse(bytes.toString().replace(/^.*/, '')), ...fields })),
  )

/** Appends a checksum and the end marker. */
const sealed = (bytes: Uint8Array): Buffer => {
  const writer = new Writer()
  writer.longFromNumber(adler32(bytes))
  writer.string('/')
  return Buffer.concat([bytes, writer.written()])
}

const withVersion3 = (snapshot: Buffer): Buffer => sealed(Buffer.from(snapshot.subarray(0, -13)).fill(3, 7, 8))
const withTrailer = (snapshot: Buffer): Buffer => sealed(Buffer.concat([snapshot, Buffer.alloc(40, 1)]))

/** Leaves the first record, with a type that no release has. The type ends the 32 bytes of its header. */
const withUnknownType = (log: Buffer): Buffer => {
  const first = scanRecord(log, LOG_HEADER_SIZE, true)
  const writer = new Writer()
  encodeLogRecord(writer, Buffer.from(first.kind === 'Record' ? first.payload : []).fill(99, 28, 32))
  return Buffer.concat([log.subarray(0, LOG_HEADER_SIZE), writer.written()])
}

const newerFormat = superblockWith({ format: 1000 })

/** Returns a standalone server of 0.1.0 in the layout of `zab start`, after one change. */
const makeServer = async (change: Change) => {
  const root = temporaryDirectory()
  const dataDir = join(root, 'server.1')
  cpSync(recorded('a9353fb0', 'servers', 'standalone'), dataDir, { recursive: true })
  const zooCfg = join(dataDir, 'zoo.cfg')
  const lines = [`dataDir=${dataDir}`, 'clientPortAddress=127.0.0.1', `clientPort=${await freePort()}`]
  writeFileSync(zooCfg, [...lines, 'admin.enableServer=false', 'autopurge.purgeInterval=1'].join('\n'))
  const name = change(join(dataDir, 'version-2'))
  // A command takes its lock before it reads the directory, and leaves an empty file when it releases that.
  const contents = () =>
    filesBelow(root)
      .filter((file) => !file.endsWith('.lock.1'))
      .map((file) => [file, readFileSync(join(root, file), 'base64')])
  const before = contents()
  const expectRefusal = (message: string): void => {
    expect(message).toContain('newer-format')
    expect(message).toContain(` ${name} `)
    expect(contents()).toEqual(before)
  }
  return { dataDir, expectRefusal, root, zooCfg }
}

const openStandalone = (dataDir: string) =>
  open(nodeFileSystem, { dataDir, dataLogDir: dataDir, listed: listing([1], { standalone: true }), decidesAlone: true })

describe.each<[string, Change]>([
  ['a superblock of a later format', newerFormat],
  ['a superblock with an unknown field', superblockWith({ secret: 'a' })],
  ['a snapshot of a later version', rewrite('snapshot', withVersion3)],
  ['a compressed snapshot with another trailer', rewrite('snapshot', (bytes) => gzipSync(withTrailer(bytes)), '.gz')],
  ['a log record of an unknown type', rewrite('log', withUnknownType)],
])('%s stays unchanged, and is named by', (_, change) => {
  it('recovery', async () => {
    const { dataDir, expectRefusal } = await makeServer(change)
    const error = await errorOf(openStandalone(dataDir))
    expect(error).toMatchObject({ kind: 'Refused' })
    expectRefusal(JSON.stringify(error))
  })

  it('zab restore', async () => {
    const { expectRefusal, zooCfg } = await makeServer(change)
    const { status, stderr } = await runCommand(addRestore, ['restore', BACKUP, '--config', zooCfg, '--clone'])
    expect(status).toBe(1)
    expectRefusal(stderr)
  })

  it('zab backup, even if it may be incomplete', async () => {
    const { expectRefusal, root, zooCfg } = await makeServer(change)
    const args = ['backup', zooCfg, '--out', join(root, 'backup'), '--allow-incomplete']
    const { status, stderr } = await runCommand(addBackup, args)
    expect(status).toBe(1)
    expectRefusal(stderr)
  })

  it('zab check data --explain', async () => {
    const { expectRefusal, zooCfg } = await makeServer(change)
    const { status, stdout } = await runCommand(addCheck, ['check', 'data', '--explain', '--json', zooCfg])
    expect(status).toBe(1)
    expectRefusal(stdout)
  })
})

describe('a superblock of a later format', () => {
  it('stops zab server, which leaves even the temporary files', { tags: 'gate' }, async () => {
    const { expectRefusal, zooCfg } = await makeServer((directory) => {
      for (const name of ['superblock.tmp', 'saving-snapshot.1']) writeFileSync(join(directory, name), 'a')
      return newerFormat(directory)
    })
    const { status, stderr, stdout } = runZab('server', zooCfg)
    expect(status).toBe(14)
    expectRefusal(stdout + stderr)
  })

  it('stops zab start before it replaces zoo.cfg', async () => {
    const { expectRefusal, root } = await makeServer(newerFormat)
    const args = ['start', '--data', root, '--port', String(await freeRange())]
    const { status, stderr, stdout } = await runCommand(addStart, args)
    expect(status).toBe(2)
    expectRefusal(stdout + stderr)
  })

  it('leaves zab check data without a verdict', async () => {
    const { expectRefusal, zooCfg } = await makeServer(newerFormat)
    const { status, stdout } = await runCommand(addCheck, ['check', 'data', '--json', zooCfg])
    expect(status).toBe(4)
    expectRefusal(stdout)
  })
})

it('refuses to restore a backup of a later version', async () => {
  const { dataDir, expectRefusal, zooCfg } = await makeServer((directory) => {
    writeFileSync(join(dirname(directory), 'later'), withVersion3(readFileSync(BACKUP)))
    return 'later'
  })
  const { status, stderr } = await runCommand(addRestore, ['restore', join(dataDir, 'later'), '--config', zooCfg])
  expect(status).toBe(1)
  expectRefusal(stderr)
})

it('takes a flipped bit in the version of a snapshot for damage, and recovers from an older one', async () => {
  const { dataDir } = await makeServer(rewrite('snapshot', (bytes) => flipped(bytes, 7 * 8)))
  const { recovered, storage } = await openStandalone(dataDir)
  await storage.close()
  expect(recovered).toMatchObject({ label: 'intact', unusable: [expect.anything()] })
})
