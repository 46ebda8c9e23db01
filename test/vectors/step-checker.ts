/** Tests the script that checks `spec/vectors/steps`, in its JavaScript or Python version. */
import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { build, ROOT } from '../support/server-process.js'

const run = (command: readonly string[]): { readonly status: number | null; readonly output: string } => {
  build()
  const [program = '', ...args] = command
  const { status, stdout, stderr } = spawnSync(program, args, { cwd: ROOT, encoding: 'utf8', timeout: 55_000 })
  return { status, output: `${stdout}${stderr}` }
}

const CORE = 'node dist/oracle/runners/node/reference.js'

export const testStepChecker = (program: string, extension: string): void => {
  it('accepts the reference core and rejects a core that acknowledges too early', () => {
    const check = `spec/vectors/steps/check.${extension}`
    expect(run([program, check, CORE])).toMatchObject({
      status: 0,
      output: expect.stringMatching(/\b([1-9]\d*)\D+\1\b/),
    })
    expect(run([program, check, `${CORE} --acknowledge-early`]).status).toBe(1)
  })
}
