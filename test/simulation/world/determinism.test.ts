// A seed produces exactly the same simulation in every process.
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { digestOf } from './digest.js'

const SEED = 11
const script = fileURLToPath(new URL('digest-process.ts', import.meta.url))

const digestInSubprocess = async (): Promise<string> => {
  const { stdout } = await promisify(execFile)(process.execPath, ['--import', 'tsx', script, String(SEED)], {
    timeout: 50_000,
  })
  return stdout.trim()
}

it('produces identical runs in three processes, and different runs for another seed', async () => {
  const here = digestOf(SEED)
  expect([await digestInSubprocess(), await digestInSubprocess()]).toEqual([here, here])
  expect(digestOf(SEED + 1)).not.toBe(here)
})
