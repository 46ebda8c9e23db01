/** Tests that the gate's cache of Lake's build saves work, and never changes a verdict. */
import { readdirSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { addLeanToPath } from '../../groups/lean.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { read } from '../../../proofs/source/project.js'
import { ROOT } from '../../support/server-process.js'
import { buildWithCache } from './cache.js'

/** As in the real project, the audit needs the proofs without importing them. */
const lakefileWith = (roots: readonly string[]): string => `name = "fixture"
lean_lib = [{ name = "Proofs", roots = ${JSON.stringify(roots)} }, { name = "Audit", needs = ["Proofs"] }]`

const PROJECT = {
  'lean-toolchain': read(ROOT, 'lean-toolchain'),
  'lakefile.toml': lakefileWith(['Core', 'Proof']),
  'Core.lean': 'def quorum := 2',
  'Proof.lean': 'import Core\ntheorem isMajority : quorum = 2 := rfl',
  'Audit.lean': '',
}

const COLD = { isSuccess: true, built: ['Core', 'Proof', 'Audit'] }
const WARM = { isSuccess: true, built: [] }

let cache = ''

/** Builds the project with some files replaced or added. Returns the modules that Lean has compiled. */
const build = async (changes: Readonly<Record<string, string>> = {}) => {
  const files = new Map(Object.entries({ ...PROJECT, ...changes }))
  const { isSuccess, output } = await buildWithCache(files, { jobs: 1, targets: ['Audit'] }, cache)
  return { isSuccess, built: output.match(/(?<=\] Built )\w+/g) ?? [] }
}

beforeAll(addLeanToPath)

beforeEach(() => {
  cache = temporaryDirectory()
})

it('rejects a changed core, and still reuses the last successful build', async () => {
  expect(await build()).toEqual(COLD)
  expect(await build({ 'Core.lean': 'def quorum := 1' })).toMatchObject({ isSuccess: false })
  expect(await build()).toEqual(WARM)
})

it('repeats the audit after a change of a proof', async () => {
  await build()
  const { built } = await build({ 'Proof.lean': PROJECT['Proof.lean'].replace('rfl', 'sorry') })
  expect(built).toEqual(['Proof', 'Audit'])
})

it('does not load a module that has left the lakefile', async () => {
  await build()
  expect(await build({ 'lakefile.toml': lakefileWith(['Proof']) })).toMatchObject({ isSuccess: false })
})

it('starts from nothing after the deletion of a module, and keeps one archive', async () => {
  await build({ 'Deleted.lean': '' })
  writeFileSync(join(cache, 'interrupted.partial'), '')
  expect(await build()).toEqual(COLD)
  expect(readdirSync(cache)).toHaveLength(1)
})

it('ignores a damaged archive', async () => {
  await build()
  for (const archive of readdirSync(cache).map((name) => join(cache, name)))
    truncateSync(archive, statSync(archive).size - 1)
  expect(await build()).toEqual(COLD)
})

it('only warns if it cannot write the archive', async () => {
  const warn = vi.spyOn(console, 'warn').mockReturnValue()
  onTestFinished(() => warn.mockRestore())
  cache = '/dev/null/cache'
  expect(await build()).toEqual(COLD)
  expect(warn).toHaveBeenCalledOnce()
})
