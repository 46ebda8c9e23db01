/** Tests both readers of small files on everything that a path can name. */
import { spawn, spawnSync } from 'node:child_process'
import { symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fold } from 'fp-ts/lib/Either.js'
import { describe, expect, it, onTestFinished } from 'vitest'
import { MAX_FILE_BYTES } from '../../src/configuration/limits.js'
import { readBytesSync, readStrictTextSync, smallFiles } from '../../src/host/node/small-file.js'
import { type FileError, fileErrorOf, InputError, orThrow, readBytes, readText } from '../../src/host/small-file.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { messageWith } from '../support/messages.js'

const fileOf = (size: number): string => {
  const file = join(temporaryDirectory(), 'file')
  writeFileSync(file, '')
  truncateSync(file, size)
  return file
}

describe.each([
  ['a command', async (file: string) => readBytesSync(file)],
  ['a server', (file: string) => readBytes(smallFiles, file)],
])('the reader of %s', (_, read) => {
  const outcomeOf = async (file: string): Promise<string | number> =>
    fold<FileError, Uint8Array, string | number>(
      (error) => (error.file === file ? error.code : 'another file'),
      ({ length }) => length,
    )(await read(file))

  it('reads a file up to the limit, and names the cause for any other path', async () => {
    const files = [fileOf(0), fileOf(MAX_FILE_BYTES), fileOf(MAX_FILE_BYTES + 1), '/dev/zero', temporaryDirectory()]
    const outcomes = await Promise.all([...files, `${fileOf(0)}.not`, `${fileOf(0)}/a`].map(outcomeOf))
    expect(outcomes).toEqual([0, MAX_FILE_BYTES, 'EFBIG', 'EFBIG', 'EISDIR', 'ENOENT', 'ENOTDIR'])
  })

  it('passes on a rare cause, such as a loop of links', async () => {
    const link = join(temporaryDirectory(), 'link')
    symlinkSync(link, link)
    expect(await outcomeOf(link)).toBe('ELOOP')
  })

  // This needs mkfifo, which a machine with only Node lacks.
  it('reads a pipe to its end, although it has no size', { tags: 'gate' }, async () => {
    const [file, pipe] = [fileOf(200_000), join(temporaryDirectory(), 'pipe')]
    spawnSync('mkfifo', [pipe])
    const writer = spawn('sh', ['-c', 'exec cat "$0" > "$1"', file, pipe])
    onTestFinished(() => void writer.kill())
    expect(await outcomeOf(pipe)).toBe(200_000)
  })
})

it('decodes a text, and refuses a wrong encoding where a command could not continue', async () => {
  const file = fileOf(0)
  writeFileSync(file, 'Zürich')
  const texts = [await readText(smallFiles, file), readStrictTextSync(file)].map(orThrow)
  expect(texts).toEqual(['Zürich', 'Zürich'])
  writeFileSync(file, 'Zürich', 'latin1')
  expect(() => orThrow(readStrictTextSync(file))).toThrow(InputError)
})

it('calls a large file invalid, so that a service manager does not retry the start', () => {
  const results = [fileOf(MAX_FILE_BYTES + 1), temporaryDirectory()].map(readBytesSync)
  expect(results).toMatchObject([{ left: { kind: 'Invalid' } }, { left: { kind: 'Unreadable' } }])
})

it.each([
  ['EFBIG', `${MAX_FILE_BYTES / 2 ** 20} MiB`],
  ['EISDIR', 'directory'],
  ['EIO', 'EIO'],
])('gives the cause and a remedy for %s', (code, cause) => {
  const error = fileErrorOf('file', Object.assign(new Error(), { code }))
  expect(error).toMatchObject({ reason: messageWith(cause), remedy: messageWith() })
})
