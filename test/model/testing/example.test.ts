// Runs docs/examples/lock.ts in the checkout, where `zab/testing` resolves to dist/.
import { spawnSync } from 'node:child_process'
import { beforeAll, expect, it } from 'vitest'
import { build, ROOT } from '../../support/server-process.js'

beforeAll(build)

const runExample = (...options: readonly string[]) =>
  spawnSync(process.execPath, ['--import', 'tsx', 'docs/examples/lock.ts', ...options], {
    cwd: ROOT,
    encoding: 'utf8',
    timeout: 60_000,
  })

it('accepts a lock whose holder checks its session', () => {
  const { status, stderr } = runExample()
  expect(status, stderr).toBe(0)
})

it('detects two lock holders if the lock ignores session expiry', () => {
  const { status, stderr } = runExample('--broken')
  expect(status).toBe(1)
  expect(stderr).toContain('ERR_ASSERTION')
  expect(stderr).toMatch(/request,.*inject\(/)
})
