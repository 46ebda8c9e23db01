/** Tests of the checker scripts in `spec/vectors`, shared by their JavaScript and Python versions. */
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
const CHECKERS = {
  traces: 'node dist/bundle/main.js check trace {files}',
  directories: 'node dist/bundle/main.js check data --voters 1,2,3 {files}',
}

export const testCheckers = (program: string, extension: string): void => {
  it('accepts the reference core and rejects a core that acknowledges too early', () => {
    const check = `spec/vectors/steps/check.${extension}`
    expect(run([program, check, CORE])).toMatchObject({
      status: 0,
      output: expect.stringMatching(/\b([1-9]\d*)\D+\1\b/),
    })
    expect(run([program, check, `${CORE} --acknowledge-early`]).status).toBe(1)
  })

  it.each(Object.entries(CHECKERS))('accepts the verdicts of the oracle on %s', (family, checker) => {
    for (const part of ['held', 'ZK-115'])
      expect(run([program, `spec/vectors/check-verdicts.${extension}`, family, checker, part])).toMatchObject({
        status: 0,
        output: expect.stringMatching(/^same: .*\nsame: /),
      })
  })

  it.each(Object.keys(CHECKERS))('rejects a faulty checker that accepts all %s', (family) => {
    expect(run([program, `spec/vectors/check-verdicts.${extension}`, family, 'true {files}']).status).toBe(1)
  })
}
