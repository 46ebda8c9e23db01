/** Tests the totals that `npm test` prints, by running Vitest on a few sample files. */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { expect, it } from 'vitest'
import { sharedDirectory } from '../support/ensemble.js'

const VITEST = join(import.meta.dirname, '../../node_modules/vitest/vitest.mjs')

const OPTIONS = {
  globals: true,
  tags: [{ name: 'gate' }, { name: 'full' }],
  tagsFilter: ['!gate && !full'],
  reporters: join(import.meta.dirname, 'summary-reporter.ts'),
}

const FILES = {
  'vitest.config.mjs': `export default { test: ${JSON.stringify(OPTIONS)} }`,
  'mixed.test.js': `
    it('passes', () => {})
    it('fails', () => expect(1).toBe(2))
    it.skip('is disabled', () => {})
    it('is slow', { tags: 'gate' }, () => {})`,
  'slow.test.js': `
    describe('slow tests', { tags: 'gate' }, () => {
      it('is slow', () => {})
      it('is slower', { tags: 'full' }, () => {})
    })`,
  'broken.test.js': 'throw new Error()',
}

const directory = sharedDirectory()

it('counts the tests of longer runs separately, and still counts failed and disabled tests', { tags: 'gate' }, () => {
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(directory, name), text)
  const { status, stdout } = spawnSync(process.execPath, [VITEST, 'run'], { cwd: directory, encoding: 'utf8' })
  const output = stripVTControlCharacters(stdout)
  expect(status).toBe(1)
  expect(output).toMatch(/^ 2 .* test:all slow$/m)
  expect(output).toMatch(/^ 1 .* --full slow$/m)
  expect(output).toMatch(/Test Files +2 failed \(2\)/)
  expect(output).toMatch(/Tests +1 failed \| 1 passed \| 1 skipped \(3\)/)
})
