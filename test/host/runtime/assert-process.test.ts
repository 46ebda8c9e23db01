/** A failed assertion must end a real process at once. */
import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { ROOT } from '../../support/server-process.js'

it('reaches the listener for uncaught exceptions before any catch', () => {
  const program = `
    import { assert } from './dist/src/host/runtime/assert.js'
    process.on('uncaughtException', () => process.exit(7))
    try { assert(false, 'injected') } catch { process.exit(0) }`
  expect(spawnSync(process.execPath, ['--input-type=module', '--eval', program], { cwd: ROOT }).status).toBe(7)
})
