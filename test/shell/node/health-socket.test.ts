import { join } from 'node:path'
import { expect, it } from 'vitest'
import { silentLog } from '../../../src/host/runtime/log.js'
import { checkHealth, healthSocketOf, serveHealth } from '../../../src/shell/node/health-socket.js'
import { view } from '../../admin/view.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { NEVER_MS } from '../../support/limits.js'
import { messageWith } from '../../support/messages.js'

it('names the socket after the data directory, however its path is spelled', () => {
  const [one, other] = [temporaryDirectory(), temporaryDirectory()]
  const paths = [one, `${one}/.`, other, join(one, 'missing')]
  const names = paths.map((ZOO_DATA_DIR) => healthSocketOf({ ZOO_DATA_DIR }))
  expect(names.map((name) => names.indexOf(name))).toEqual([0, 0, 2, 3])
})

it('reports the role of a ready server, and otherwise only the failed checks', async () => {
  // Only Linux has abstract sockets.
  const name = join(temporaryDirectory(), 'health')
  expect(await checkHealth(name, NEVER_MS)).toMatchObject({ left: messageWith('ENOENT') })
  let isStalled = false
  serveHealth(name, () => ({ ...view, disk: { ...view.disk, isStalled } }), silentLog)
  expect(await checkHealth(name, NEVER_MS)).toMatchObject({ right: 'Mode: leader' })
  isStalled = true
  expect(await checkHealth(name, NEVER_MS)).toMatchObject({ left: expect.stringMatching(/^disk: no[^\n]*$/) })
  const event = new Promise((resolve) => serveHealth(name, () => view, { ...silentLog, warn: (_, id) => resolve(id) }))
  expect(await event).toBe('health.unavailable')
})
