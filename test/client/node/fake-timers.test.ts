/**
 * Tests `zab/client` under Vitest's fake timers.
 *
 * @module-tag gate
 */
import { afterAll, beforeAll, it, vi } from 'vitest'
import * as testing from '../../../simulation/testing/index.js'
import { sharedDirectory } from '../../support/ensemble.js'
import type { ServerProcess } from '../../support/server-process.js'
import { startStandalone } from '../../support/standalone.js'
import { registerFakeTimerCases } from './fake-timers-cases.js'

const directory = sharedDirectory()
let server: ServerProcess
beforeAll(async () => {
  server = await startStandalone('zab', directory, ['minSessionTimeout=3000'])
})
afterAll(() => server.kill())

registerFakeTimerCases({
  test: it,
  runner: vi,
  importClient: () => import('../../../src/client/node/index.js'),
  testing,
  importTesting: () => import('../../../simulation/testing/index.js'),
  port: () => server.clientPort,
})
