import fs, { closeSync, openSync, readFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { lineWriter } from '../../../src/shell/node/standard-streams.js'
import { temporaryDirectory } from '../../support/ensemble.js'

it('writes each line at once, and returns the code of a failure instead of throwing', () => {
  const file = join(temporaryDirectory(), 'log')
  const results = ['w', 'r'].map((mode) => {
    const descriptor = openSync(file, mode)
    onTestFinished(() => closeSync(descriptor))
    return ['a\n', 'b\n'].map(lineWriter(descriptor))
  })
  expect(results.flat()).toEqual([undefined, undefined, 'EBADF', 'EBADF'])
  expect(readFileSync(file, 'utf8')).toBe('a\nb\n')
})

it('ends a partly written line before the next one', () => {
  const write = vi.spyOn(fs, 'writeSync')
  for (const count of [0, 1, 0, 4, 3]) write.mockReturnValueOnce(count)
  syncBuiltinESMExports()
  const results = ['aa\n', 'bb\n', 'cc\n', 'dd\n', 'ee\n'].map(lineWriter(-1))
  const written = write.mock.calls.map(([, bytes]) => Buffer.from(bytes).toString())
  write.mockRestore()
  syncBuiltinESMExports()
  expect(written).toEqual(['aa\n', 'bb\n', '\ncc\n', '\ndd\n', 'ee\n'])
  expect(results.map((failure) => failure !== undefined)).toEqual([true, true, true, false, false])
})
