/** Runs the contract against `zab/client` on a real server. */
import { afterAll, beforeAll, describe } from 'vitest'
import { connect } from '../../../src/client/node/index.js'
import { sharedDirectory } from '../../support/ensemble.js'
import type { ServerProcess } from '../../support/server-process.js'
import { startStandalone } from '../../support/standalone.js'
import { type Backend, testContract } from './contract.js'

const directory = sharedDirectory()
let server: ServerProcess
let roots = 0
beforeAll(async () => {
  server = await startStandalone('zab', directory)
})
afterAll(() => server.kill())

const real: Backend = (program) => {
  const root = `/app-${(roots += 1)}`
  return program((options, chroot = root) => connect(server.address + chroot, options))
}

describe('zab/client', () => testContract(real))
