/** The overlay for a dry run behaves like a file system and lists its changes, but leaves the real files alone. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, it } from 'vitest'
import { nodeHost } from '../../../src/shell/node/host.js'
import { withFile, writeSynced } from '../../../src/storage/files/file-operations.js'
import { diskOf } from '../../../src/storage/inspection/disk.js'
import { type ReadOnlyFiles, readOnlyFiles } from '../../../src/storage/inspection/read-only.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { errorOf } from '../support/harness.js'

let directory = ''
let files: ReadOnlyFiles
const at = (name: string): string => join(directory, name)

beforeEach(() => {
  directory = temporaryDirectory()
  files = readOnlyFiles(diskOf(nodeHost))
  writeFileSync(at('a'), 'abcdef')
})

const truncate = (name: string, size: number) => withFile(files, at(name), (file) => file.truncate(size))
const create = (name: string) => writeSynced(files, at(name), Buffer.from('uvwx'))
const write = (name: string, position: number) =>
  withFile(files, at(name), (file) => file.write(Buffer.from('123'), 2, position))

/** Returns the name, the size and the content after the first byte, as in `a 6 bcdef`. */
const describeFile = (name: string): Promise<string> =>
  withFile(files, at(name), async (file) => {
    const bytes = Buffer.alloc(9)
    return `${name} ${await file.size()} ${bytes.toString('latin1', 0, await file.read(bytes, bytes.length, 1))}`
  })

it.each<[string, readonly (() => Promise<void>)[], string, string]>([
  ['no write to a real file', [() => write('a', 1), () => truncate('a', 6)], 'a 6 bcdef', ''],
  ['truncations', [() => truncate('a', 5), () => truncate('a', 3)], 'a 3 bc', 'Cut a 6 5,Cut a 5 3'],
  ['a deletion, once', [() => files.remove(at('a')), () => files.remove(at('a'))], '', 'Removed a'],
  ['no deletion of a missing file', [() => files.remove(at('b'))], 'a 6 bcdef', ''],
  ['a rename', [() => files.rename(at('a'), at('b'))], 'b 6 bcdef', 'Renamed a b'],
  ['a replaced file', [() => create('a'), () => write('a', 1)], 'a 4 12x', 'Written a'],
  ['a file that grows', [() => create('b'), () => write('b', 3)], 'a 6 bcdef,b 5 vw12', 'Written b'],
  ['a file that shrinks', [() => create('a'), () => truncate('a', 2)], 'a 2 v', 'Written a'],
  ['a file only in its own directory', [() => create('below/b')], 'a 6 bcdef', 'Written below/b'],
])('shows %s', async (_, steps, content, changes) => {
  for (const step of steps) await step()
  const recorded = files.changes().map((change) => Object.values(change).join(' ').replaceAll(at('/'), ''))
  const shown = await Promise.all((await files.list(directory)).map(describeFile))
  expect([shown.join(), recorded.join()]).toEqual([content, changes])
  expect([readdirSync(directory), readFileSync(at('a'), 'latin1')]).toEqual([['a'], 'abcdef'])
})

it('takes a missing directory for empty, and rejects a deleted file, a file as a directory, and a status', async () => {
  expect(await files.list(at('b'))).toEqual([])
  await files.remove(at('a'))
  const calls = [files.open(at('a'), 'update'), files.list(at('a')), files.status(at('a'))]
  expect(await Promise.all(calls.map(errorOf))).toMatchObject(
    ['ENOENT', 'ENOTDIR', 'ENOTSUP'].map((code) => ({ code })),
  )
})
