/** The vectors that are given away: our own programs agree with them, in both languages, and another one does not. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { rules } from '../../src/core/rules.js'
import { build, ROOT } from '../support/server-process.js'

const run = (command: readonly string[]): { readonly status: number | null; readonly output: string } => {
  build()
  const [program = '', ...args] = command
  const { status, stdout, stderr } = spawnSync(program, args, { cwd: ROOT, encoding: 'utf8', timeout: 55_000 })
  return { status, output: `${stdout}${stderr}` }
}

const CORE = 'node dist/oracle/runners/node/reference.js'
const JUDGES = {
  traces: 'node dist/cli/main.js check trace {files}',
  directories: 'node dist/cli/main.js check data --voters 1,2,3 {files}',
}

describe.each([
  ['node', 'mjs'],
  ['python3', 'py'],
])('%s', (program, extension) => {
  it('finds our core the same, and one with a fault not', () => {
    const check = `vectors/steps/check.${extension}`
    expect(run([program, check, CORE])).toMatchObject({
      status: 0,
      output: expect.stringMatching(/\b([1-9]\d*)\D+\1\b/),
    })
    expect(run([program, check, `${CORE} --acknowledge-early`]).status).toBe(1)
  })

  it.each(Object.entries(JUDGES))('finds the verdicts of our judge on %s the same', (family, judge) => {
    for (const part of ['held', 'ZK-115'])
      expect(run([program, `vectors/judge.${extension}`, family, judge, part])).toMatchObject({
        status: 0,
        output: expect.stringMatching(/^same: .*\nsame: /),
      })
  })

  it.each(Object.keys(JUDGES))('finds those of a judge that never finds anything in %s others', (family) => {
    expect(run([program, `vectors/judge.${extension}`, family, 'true {files}']).status).toBe(1)
  })
})

it('each premise comes up as true and as false: in a life, or asked directly', () => {
  const { vectors, answers } = JSON.parse(readFileSync(`${ROOT}/vectors/steps/steps.json`, 'utf8')) as {
    readonly vectors: readonly { readonly premises: readonly string[] }[]
    readonly answers: readonly { readonly premise: string; readonly holds: boolean }[]
  }
  const asked = answers.map(({ premise, holds }) => `${premise} ${holds}`)
  const seen = new Set([...vectors.flatMap(({ premises }) => premises), ...asked])
  const wanted = Object.keys(rules.premises).flatMap((name) => [`${name} true`, `${name} false`])
  expect(wanted.filter((key) => !seen.has(key))).toEqual([])
})
