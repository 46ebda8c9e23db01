/** Runs TypeDoc's validation. One run covers the package and a badly documented module, because it takes seconds. */
import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { ROOT } from '../support/server-process.js'

/** The names in badly-documented.ts that must each cause one warning. */
const FAULTS = ['Hidden', 'missingTarget', 'undocumentedExport', 'undocumentedMethod', 'undocumentedOption']

it('finds no fault in the TSDoc of the public API, and each fault of a badly documented module', () => {
  const args = ['--import', 'tsx', 'tools/scripts/site/validate-api.ts', 'test/deploy/badly-documented.ts']
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8' })
  const warnings = `${stdout}${stderr}`.trim().split('\n')
  // A warning about the public API names none of the faults, so the difference shows its whole text.
  expect(warnings.map((line) => FAULTS.find((name) => line.includes(name)) ?? line).toSorted()).toEqual(FAULTS)
  expect(status).toBe(1)
})
