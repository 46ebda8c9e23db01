/** Tests `zab prove` on a machine that has only Node. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { LEAN_VERSION } from '../../../groups/groups.js'
import { temporaryDirectory } from '../../../support/ensemble.js'
import { ROOT } from '../../../support/server-process.js'

it('names the version to install and zab explore, and exits with 2', () => {
  const { status, stdout, stderr } = spawnSync(process.execPath, [join(ROOT, 'dist/bundle/main.js'), 'prove'], {
    encoding: 'utf8',
    env: { PATH: temporaryDirectory() },
  })
  expect(stderr).toContain(`lean4=${LEAN_VERSION}`)
  expect(stderr).toMatch(/ explore\b/)
  expect({ status, stdout }).toEqual({ status: 2, stdout: '' })
})
