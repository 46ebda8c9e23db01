import { closeSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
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
