/** What systemd hears: each word in its order, nothing where nobody listens, and a failure that is a warning. */
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { makeServiceManager } from '../../../src/shell/runtime/service-manager.js'
import { untilTrue } from '../../support/wait.js'
import type { LogEvent } from '../../../src/server/log-event.js'
import { eventLine, tagged } from '../../support/messages.js'

let folder = ''
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'zab-notify-'))
  writeFileSync(join(folder, 'said'), '')
  writeFileSync(join(folder, 'notify'), `#!/bin/sh\necho "$*" >> ${folder}/said\n`)
  chmodSync(join(folder, 'notify'), 0o755)
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

const said = (): string => readFileSync(join(folder, 'said'), 'utf8')

const manager = (socket: string, program = 'notify') => {
  const warnings: string[] = []
  const warn = (text: string, event: LogEvent): void => void warnings.push(tagged(text, event))
  const log = { info: warn, warn, error: warn }
  return { warnings, ...makeServiceManager(log, { NOTIFY_SOCKET: socket }, join(folder, program)) }
}

it('says all in order', async () => {
  const { ready, status, stopping } = manager('/run/systemd/notify')
  ready()
  status('leading, epoch 3')
  stopping()
  await untilTrue('all is said', () => said().split('\n').length === 4)
  expect(said()).toMatch(/^--ready\n--status=leading, epoch 3\nSTOPPING=1 --status=.+\n$/)
})

it('says nothing where nobody listens', async () => {
  const { ready } = manager('')
  const other = manager('/run/systemd/notify')
  ready()
  other.status('after')
  await untilTrue('the other is heard', () => said() !== '')
  expect(said()).toBe('--status=after\n')
})

it('warns when the program is not there', async () => {
  const { ready, warnings } = manager('/run/systemd/notify', 'none')
  ready()
  await untilTrue('it warns', () => warnings.length > 0)
  expect(warnings).toEqual([expect.stringMatching(eventLine('manager.untold', 'none --ready', 'ENOENT'))])
})
