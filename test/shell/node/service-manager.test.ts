/** Tests systemd notifications with a fake `systemd-notify`. */
import { chmodSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, it } from 'vitest'
import { makeServiceManager } from '../../../src/shell/node/service-manager.js'
import { untilTrue } from '../../support/wait.js'
import type { LogEvent } from '../../../src/server/log-event.js'
import { eventLine, tagged } from '../../support/messages.js'
import { temporaryDirectory } from '../../support/ensemble.js'

let folder = ''
beforeEach(() => {
  folder = temporaryDirectory()
  writeFileSync(join(folder, 'said'), '')
  writeFileSync(join(folder, 'notify'), `#!/bin/sh\necho "$*" >> ${folder}/said\n`)
  chmodSync(join(folder, 'notify'), 0o755)
})

const notifications = (): string => readFileSync(join(folder, 'said'), 'utf8')

const manager = (socket: string, program = 'notify') => {
  const warnings: string[] = []
  const warn = (text: string, event: LogEvent): void => void warnings.push(tagged(text, event))
  const log = { info: warn, warn, error: warn }
  return { warnings, ...makeServiceManager(log, { NOTIFY_SOCKET: socket }, join(folder, program)) }
}

it('sends notifications in order', async () => {
  const { ready, status, stopping } = manager('/run/systemd/notify')
  ready()
  status('leading, epoch 3')
  stopping()
  await untilTrue('all notifications are sent', () => notifications().split('\n').length === 4)
  expect(notifications()).toMatch(/^--ready\n--status=leading, epoch 3\nSTOPPING=1 --status=.+\n$/)
})

it('sends nothing without NOTIFY_SOCKET', async () => {
  const { ready } = manager('')
  const other = manager('/run/systemd/notify')
  ready()
  other.status('after')
  await untilTrue('the second manager has sent its status', () => notifications() !== '')
  expect(notifications()).toBe('--status=after\n')
})

it('warns if systemd-notify is missing', async () => {
  const { ready, warnings } = manager('/run/systemd/notify', 'none')
  ready()
  await untilTrue('a warning is logged', () => warnings.length > 0)
  expect(warnings).toEqual([expect.stringMatching(eventLine('systemd.unreachable', 'none --ready', 'ENOENT'))])
})
