/** Directory creation must handle unusual paths and always terminate. */
import { stat, writeFile } from 'node:fs/promises'
import * as path from 'node:path'
import { beforeEach, describe, expect, test } from 'vitest'
import { nodeFileSystem } from '../../../src/storage/node/file-system.js'
import { makeDirectorySync } from '../../../src/host/node/make-directory.js'
import { errorOf } from '../../storage/support/harness.js'
import { temporaryDirectory } from '../../support/ensemble.js'

let root: string

beforeEach(() => {
  root = temporaryDirectory()
})

describe('makeDirectory', () => {
  test.each(['a', 'a/b/c', 'a//b', 'a/b/', './a/./b', 'a/../c', '"quoted"', "'/x y'", 'ü/\u{1f600}', '...'])(
    'creates %j and is idempotent',
    async (name) => {
      const directory = `${root}/${name}`
      await nodeFileSystem.makeDirectory(directory)
      await nodeFileSystem.makeDirectory(directory)
      expect((await stat(path.resolve(directory))).isDirectory()).toBe(true)
    },
  )

  test('resolves a relative path against the working directory', async () => {
    const relative = path.relative(process.cwd(), path.join(root, 'x', 'y'))
    await nodeFileSystem.makeDirectory(relative)
    expect((await stat(path.join(root, 'x', 'y'))).isDirectory()).toBe(true)
    await nodeFileSystem.makeDirectory('.')
    await nodeFileSystem.makeDirectory('/')
  })

  test.each(['/proc/zab/data', '/proc/self/zab/a/b', '/dev/null/a'])('fails for %s', async (directory) => {
    expect(await errorOf(nodeFileSystem.makeDirectory(directory))).toMatchObject({
      kind: 'Io',
      operation: 'create directory',
    })
  })
})

describe('makeDirectorySync', () => {
  test.each(['a/b/c', 'a//b/', './a/../c', 'ü/x y'])('creates %j and is idempotent', async (name) => {
    makeDirectorySync(`${root}/${name}`, 0o700)
    makeDirectorySync(`${root}/${name}`)
    expect((await stat(path.resolve(`${root}/${name}`))).mode & 0o777).toBe(0o700)
  })

  test('throws with the path and error code if the directory cannot be created', async () => {
    const file = path.join(root, 'file')
    await writeFile(file, '')
    for (const [failing, below] of [
      ['/proc/zab', ''],
      ['/proc/self/zab', 'a/b'],
      ['/dev/null', 'a'],
      [file, 'a'],
    ] as const) {
      const make = (): void => makeDirectorySync(path.join(failing, below))
      expect(make).toThrow(failing)
      expect(make).toThrow(/\bE[A-Z]+\b/)
    }
  })
})
