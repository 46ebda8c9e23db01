/** Tests the shell's command history file. */
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { historyFileName, MAX_HISTORY_LINES, openHistory } from '../../../../tools/cli/client/history-file.js'
import { temporaryDirectory } from '../../../support/ensemble.js'

const newFile = (): string => {
  const directory = temporaryDirectory()
  return join(directory, 'history')
}

it('saves commands in an owner-only file, omits passwords and returns the newest first', () => {
  const file = newFile()
  const history = openHistory(file)
  for (const line of ['ls /', ' addauth digest bob:secret', '', 'get /a']) history.add(line)
  expect(openHistory(file).lines).toEqual(['get /a', 'ls /'])
  expect(statSync(file).mode & 0o777).toBe(0o600)
})

it('drops the oldest lines above the limit', () => {
  const file = newFile()
  writeFileSync(file, Array.from({ length: MAX_HISTORY_LINES + 5 }, (_, index) => `get /${index}\n`).join(''))
  expect(openHistory(file).lines.at(-1)).toBe('get /5')
  expect(readFileSync(file, 'utf8').split('\n')[0]).toBe('get /5')
})

it('works without a usable history file', () => {
  const history = openHistory('/nowhere/at/all')
  history.add('ls /')
  expect(history.lines).toEqual([])
  expect(historyFileName({ ZAB_HISTORY: '' })).toBe('')
})

it('has no history file without a home directory', () => {
  // Node throws for a user that has neither HOME nor a passwd entry.
  const homedir = vi.spyOn(os, 'homedir').mockImplementation(() => expect.unreachable())
  syncBuiltinESMExports()
  onTestFinished(() => {
    homedir.mockRestore()
    syncBuiltinESMExports()
  })
  expect(historyFileName({})).toBe('')
})
